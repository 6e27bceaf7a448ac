import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  isFatal,
  isNoLeaderError,
  isNoQuorumError,
  isNotLeaderError,
  isRetryable,
  openDataDirectory,
  Sessions,
  systemClock,
  type TuttiError,
} from '../../../node/src/consensus/index.ts';
import { LeaderClient } from '../../../node/src/consensus/admin/leader-client.ts';
import { errorReasons } from '../../../node/src/lib/error-reasons.ts';
import { logDamaged } from '../../../node/src/consensus/storage/disk/disk-errors.ts';
import { MemoryCluster, type MemoryMember, openTrio, type Trio } from './member/memory-cluster.ts';
import { Recorder } from './member/test-doubles.ts';

const reasonOf = (error: unknown): unknown => (error as TuttiError).reason;

async function threeMembers(): Promise<Trio & { readonly others: readonly MemoryMember[] }> {
  const trio = await openTrio();
  await trio.cluster.time.until('all met', () => trio.leader.consensus.status().membership?.unmet === 0);
  return { ...trio, others: [trio.follower, trio.other] };
}

describe('the reason of an error', () => {
  it('tells apart another leader, no leader, and no majority that could elect one', async () => {
    const { cluster, leader, others } = await threeMembers();
    const [follower] = others;
    const refused = await cluster.propose(follower!, 'x');
    expect(refused).toMatchObject({ code: 'NOT_LEADER', reason: 'notLeader' });
    expect([isNotLeaderError(refused), isNoLeaderError(refused), isRetryable(refused)]).toEqual([true, false, true]);

    cluster.isolate(follower!.id);
    await cluster.time.until('the loss', () => follower!.consensus.status().leaderId === null);
    const alone = await cluster.propose(follower!, 'x');
    expect(alone).toMatchObject({ code: 'NOT_LEADER', reason: 'noQuorum' });
    expect([isNoQuorumError(alone), isNotLeaderError(alone), isRetryable(alone)]).toEqual([true, false, true]);

    const unknown = cluster.outcome(leader.consensus.propose(Buffer.from('y')));
    for (const { id } of others) cluster.isolate(id);
    expect(await unknown).toMatchObject({ code: 'OUTCOME_UNKNOWN', reason: 'noQuorum', isRetryable: false });
  });

  it('is noQuorum for a change of the members whose leader loses its majority', async () => {
    const { cluster, leader, others } = await threeMembers();
    for (const { id } of others) cluster.isolate(id);
    const error = await cluster.outcome(leader.consensus.addNode('d', 'd:7000'));
    expect(error).toMatchObject({ code: 'OUTCOME_UNKNOWN', reason: 'noQuorum' });
  });

  it('is noLeader during an election', async () => {
    const { cluster, leader, others } = await threeMembers();
    await cluster.stop(leader);
    const [first] = others;
    await cluster.time.until('the loss', () => first!.consensus.status().leaderId === null);
    const error = await cluster.propose(first!, 'x');
    expect(error).toMatchObject({ code: 'NOT_LEADER', reason: 'noLeader' });
    expect([isNoLeaderError(error), isNoQuorumError(error)]).toEqual([true, false]);
  });

  it('names what is wrong with a change of the members or the leader', async () => {
    const { cluster, leader, others } = await threeMembers();
    const { consensus } = leader;
    const outcomes = {
      nodeNotFound: [() => consensus.removeNode('d'), () => consensus.transferLeadership('d')],
      peerExists: [() => consensus.addNode(others[0]!.id, '127.0.0.1:1')],
      notLeader: [() => others[0]!.consensus.transferLeadership(), () => others[0]!.consensus.removeNode('a')],
    };
    for (const [reason, calls] of Object.entries(outcomes)) {
      for (const call of calls) expect(reasonOf(await cluster.outcome(call()))).toBe(reason);
    }
    expect(await cluster.outcome(consensus.transferLeadership('d'))).toMatchObject({
      code: 'TRANSFER_FAILED',
      isRetryable: false,
    });
    // The target gets no entries, so it never stands for election.
    cluster.onSend = (_from, to, frame) => to !== others[0]!.id || frame.kind !== 'raft';
    const late = await cluster.outcome(consensus.transferLeadership(others[0]!.id));
    expect(late).toMatchObject({ code: 'TRANSFER_FAILED', reason: 'electionTimeout', isRetryable: true });
  });

  it('is insufficientPeers if too few members would remain', async () => {
    const cluster = await MemoryCluster.open('a');
    const { consensus } = await cluster.leader();
    expect(await cluster.outcome(consensus.removeNode('a'))).toMatchObject({ reason: 'insufficientPeers' });
    expect(await cluster.outcome(consensus.transferLeadership())).toMatchObject({ reason: 'insufficientPeers' });
  });

  it('distinguishes the start, the end, the snapshots and the disk of a member', async () => {
    const cluster = await MemoryCluster.openWith(
      {
        policy: { intervalMs: 1e9, entries: 1e9, logBytes: 1e9, maxBytesPerSecond: 1e9 },
        around: (machine) =>
          Object.assign(machine, {
            snapshot: () => {
              throw new Error('full');
            },
          }),
      },
      'a',
    );
    const member = await cluster.leader();
    await cluster.propose(member, 'x');
    expect(await cluster.outcome(member.consensus.snapshot())).toMatchObject({ reason: 'snapshotFailed' });
    const early = await new Sessions(new Recorder()).open(member.consensus).catch(reasonOf);
    expect(early).toBe('notStarted');
    cluster.syncs.set('a', () => Promise.reject(new Error('EIO')));
    await cluster.propose(member, 'y');
    const fatal = member.events.find((event) => event.kind === 'fatal')!.error;
    expect(fatal).toMatchObject({ reason: 'storageUnavailable' });
    expect([isFatal(fatal), isRetryable(fatal)]).toEqual([true, false]);
    expect(await cluster.propose(member, 'z')).toMatchObject({ code: 'SHUTTING_DOWN', reason: 'notStarted' });
    expect(logDamaged('wal', 0, 'a wrong checksum')).toMatchObject({ reason: 'logInconsistent' });
  });

  it('is alreadyStarted if another member uses the data directory', async () => {
    const path = await mkdtemp(join(tmpdir(), 'tutti-reason-'));
    const directory = await openDataDirectory(path, { nodeId: 'a', fallbackNodeId: 'a' });
    try {
      const again = openDataDirectory(path, { nodeId: 'a', fallbackNodeId: 'a' });
      await expect(again).rejects.toMatchObject({ code: 'DATA_DIR_UNUSABLE', reason: 'alreadyStarted' });
    } finally {
      directory.close();
      await rm(path, { recursive: true });
    }
  });

  it('covers the conditions of other services, and no helper claims to know other errors', () => {
    expect(Object.keys(errorReasons)).toHaveLength(13);
    const foreign = new Error('x');
    for (const is of [isNotLeaderError, isNoLeaderError, isNoQuorumError, isRetryable, isFatal])
      expect(is(foreign)).toBe(false);
  });
});

it.each(['leader', 'follower'])('a %s that removes itself through the admin API reports success', async (role) => {
  const { cluster, leader, others } = await threeMembers();
  const members = role === 'leader' ? [leader, ...others] : [...others, leader];
  const [client] = members.map(({ consensus }) => new LeaderClient(consensus, systemClock));
  const { id } = members[0]!;
  const answers: unknown[] = [];
  await cluster.outcome(client!.perform({ kind: 'remove', id }).then((done) => answers.push(done)));
  expect(answers).toEqual([{ message: `"${id}" is no longer a member`, node_id: id }]);
});
