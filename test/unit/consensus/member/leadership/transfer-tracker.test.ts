import { describe, expect, it } from 'vitest';
import { timingProfiles } from '../../../../../node/src/consensus/raft/types.ts';
import { turn } from '../manual-time.ts';
import { openTrio } from '../memory-cluster.ts';
import { openRig } from '../scripted-rig.ts';
import { errorWith } from '../../../../support/error-with.ts';

const { electionTimeoutMinMs } = timingProfiles.lan;

describe('a leadership transfer', () => {
  it('makes the named member the leader in much less than an election timeout, and loses nothing', async () => {
    const { cluster, leader: first, follower: target } = await openTrio();
    await cluster.propose(first, 'x');
    const beganMs = cluster.time.nowMs;
    expect(await cluster.outcome(first.consensus.transferLeadership(target.id))).toBeUndefined();
    expect(first.consensus.status()).toMatchObject({ role: 'follower', leaderId: target.id });
    // Closing `first` now takes no vote or acknowledgement from a leader that has just begun.
    expect(target.consensus.status().leading).toBe(true);
    expect(cluster.time.nowMs - beganMs).toBeLessThan(electionTimeoutMinMs / 2);
    await cluster.propose(target, 'y');
    await cluster.allApplied(['x', 'y']);
  });

  it('settles earlier proposals, and answers later ones with BUSY', async () => {
    const { cluster, leader: first } = await openTrio();
    const before = first.consensus.propose(Buffer.from('x'));
    // Proposals of one turn are appended at its end.
    cluster.time.runDeferred();
    const transfer = first.consensus.transferLeadership();
    expect(await cluster.propose(first, 'y')).toMatchObject({ code: 'BUSY' });
    expect(await cluster.outcome(transfer)).toBeUndefined();
    expect(await cluster.outcome(before)).toMatchObject({ result: 'X' });
    await cluster.allApplied(['x']);
  });

  it('fails with the reason if the target cannot take over, and the leader continues', async () => {
    const { cluster, leader: first, follower: target } = await openTrio();
    const answer = cluster.hang(target);
    await cluster.propose(first, 'x');
    expect(await cluster.outcome(first.consensus.transferLeadership(target.id))).toMatchObject(
      errorWith('TRANSFER_FAILED', `${target.id} did not catch up within 300 ms`),
    );
    expect(await cluster.propose(first, 'y')).toMatchObject({ result: 'Y' });
    answer();
  });

  it.each([200, 280])('takes one term, under load on disks that take %d ms', async (syncMs) => {
    const { cluster, leader: first } = await openTrio();
    const { clock } = cluster.time;
    for (const id of ['a', 'b', 'c']) {
      cluster.syncs.set(id, () => new Promise((resolve) => clock.at(clock.nowMs() + syncMs, resolve)));
    }
    for (const text of ['u', 'v', 'w']) await cluster.propose(first, text);
    const { term } = first.consensus.status();
    const pending = first.consensus.propose(Buffer.from('x'));
    cluster.time.runDeferred();
    // The target must write that entry, too, before its own vote.
    expect(await cluster.outcome(first.consensus.transferLeadership())).toBeUndefined();
    expect(first.consensus.status()).toMatchObject({ role: 'follower', term: term + 1 });
    expect(await cluster.outcome(pending)).toMatchObject({ result: 'X' });
  });

  it('is refused to a second caller, on a follower, and after the end', async () => {
    const { cluster, leader: first } = await openTrio();
    const one = first.consensus.transferLeadership();
    expect(await cluster.outcome(first.consensus.transferLeadership())).toMatchObject({
      message: expect.stringContaining('another transfer') as string,
    });
    expect(await cluster.outcome(one)).toBeUndefined();
    expect(await cluster.outcome(first.consensus.transferLeadership())).toMatchObject({ code: 'TRANSFER_FAILED' });
    await cluster.stop(first);
    expect(await cluster.outcome(first.consensus.transferLeadership())).toMatchObject({ code: 'SHUTTING_DOWN' });
  });

  it('resolves at once if the named member already leads, so that a failed transfer that succeeds late can be repeated', async () => {
    const { cluster, leader: first } = await openTrio();
    expect(await cluster.outcome(first.consensus.transferLeadership(first.id))).toBeUndefined();
    const transfer = first.consensus.transferLeadership();
    expect(await cluster.outcome(first.consensus.transferLeadership(first.id))).toMatchObject({
      message: expect.stringContaining('another transfer') as string,
    });
    expect(await cluster.outcome(transfer)).toBeUndefined();
    expect(await cluster.outcome(first.consensus.transferLeadership(first.id))).toMatchObject({
      code: 'TRANSFER_FAILED',
    });
  });

  it('is rejected when the node ends', async () => {
    const { cluster, leader: first } = await openTrio();
    const transfer = cluster.outcome(first.consensus.transferLeadership());
    await cluster.stop(first);
    expect(await transfer).toMatchObject({ code: 'SHUTTING_DOWN' });
  });
});

describe('a leader that steps down during a transfer', () => {
  it('waits for the transfer, which gives the target time to catch up', async () => {
    const { cluster, leader: first, follower: target } = await openTrio();
    const { term } = first.consensus.status();
    const { clock } = cluster.time;
    cluster.syncs.set(target.id, () => new Promise((resolve) => clock.at(clock.nowMs() + 100, resolve)));
    await cluster.propose(first, 'x');
    const transfer = first.consensus.transferLeadership(target.id);
    expect(await cluster.outcome(first.consensus.stepDown())).toBeUndefined();
    expect(await cluster.outcome(transfer)).toBeUndefined();
    expect(target.consensus.status()).toMatchObject({ leading: true, term: term + 1 });
    expect(first.events).not.toContainEqual(expect.objectContaining({ reason: 'this node was asked to step down' }));
  });

  it('also waits for a transfer that the core started, and resigns if that fails', async () => {
    const { core, consensus, step, time } = await openRig();
    core.state = { ...core.state, role: 'leader', isTransferring: true };
    const down = consensus.stepDown();
    await turn();
    expect(core.fedKinds()).not.toContain('resign');
    step({ events: [{ kind: 'transferFailed', to: 'b', term: 1, reason: 'b did not take over' }] });
    await down;
    expect(core.fedKinds()).not.toContain('transfer');
    expect(core.fedKinds().at(-1)).toBe('resign');
    // So does a leader that only transfers the leadership, as a node does when it ends.
    const handedOver = consensus.transferLeadership();
    await turn();
    step({ events: [{ kind: 'transferFailed', to: 'b', term: 1, reason: 'b did not take over' }] });
    await expect(time.settled(handedOver)).rejects.toThrow('b did not take over');
    expect(core.fedKinds()).not.toContain('transfer');
  });
});
