import { describe, expect, it } from 'vitest';
import { applySliceMs, maxUnappliedBytes } from '../../../../../node/src/consensus/member/driver/applier.ts';
import type { StateMachine } from '../../../../../node/src/consensus/member/consensus.ts';
import type { AppendRequest } from '../../../../../node/src/consensus/raft/messages.ts';
import { timingProfiles } from '../../../../../node/src/consensus/raft/types.ts';
import type { Entry } from '../../../../../node/src/consensus/raft/types.ts';
import type { SnapshotPolicy } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import { MemoryCluster, openTrio } from '../memory-cluster.ts';
import type { MemoryMember } from '../memory-cluster.ts';
import { onRequest } from '../snapshots/snapshot-trio.ts';
import { openRig } from '../scripted-rig.ts';
import { heartbeat, peer, ScriptedCore } from '../test-doubles.ts';
import type { Rig } from '../scripted-rig.ts';

const command = Buffer.alloc(2 * 1024 * 1024);
/** How many of these commands fill a member. */
const full = maxUnappliedBytes / command.length;
const commandAt = (index: number): Entry => ({ index, term: 1, kind: 'command', data: command });

/** Each command takes a slice of time, which `pass` advances. */
const slow = (pass: (ms: number) => void): StateMachine<string> => ({
  apply: ({ length }) => {
    pass(applySliceMs);
    return String(length);
  },
});

/** A member around a scripted core that has committed enough commands to fill it, plus one that is already applied. */
async function openFull(role: 'leader' | 'follower', recovered = 0): Promise<Rig> {
  const core = new ScriptedCore();
  core.state = { ...core.state, role, lastIndex: recovered };
  core.respond = ({ kind }) =>
    kind === 'propose' ? { proposal: { accepted: false, reason: 'notLeader', leaderId: 'b' } } : {};
  const rig: Rig = await openRig({ core, stateMachine: slow((ms) => (rig.time.nowMs += ms)) });
  rig.step({ committed: Array.from({ length: full + 1 }, (_, at) => commandAt(at + 1)) });
  expect(rig.consensus.status().appliedIndex).toBe(1);
  return rig;
}

describe('a member that applies more slowly than the cluster commits', () => {
  const appendAt = (commitIndex: number): AppendRequest => {
    return { ...heartbeat(0), kind: 'appendRequest', prevLogIndex: 0, prevLogTerm: 0, entries: [], commitIndex };
  };
  /** An append from a leader that has committed more than this member has. */
  const append = appendAt(full + 2);
  const isTaken = ({ core, transport }: Rig, message: AppendRequest | ReturnType<typeof heartbeat>): boolean => {
    const before = core.inputs.length;
    transport.handlers.onFrame(peer('b'), { kind: 'raft', message: { ...message, from: 'b', to: 'a' } });
    return core.inputs.length > before;
  };

  it('accepts no appends until half of its backlog is applied, but always heartbeats', async () => {
    const rig = await openFull('follower');
    for (let left = full; left > full / 2 - 1; left -= 1) {
      expect([isTaken(rig, append), isTaken(rig, heartbeat(1))]).toEqual([false, true]);
      rig.time.runDeferred();
    }
    expect(isTaken(rig, append)).toBe(true);
  });

  it('accepts appends as soon as it is no longer full if it has everything committed, since writes may wait for it', async () => {
    const rig = await openFull('follower');
    rig.core.state = { ...rig.core.state, lastIndex: full + 1 };
    expect(isTaken(rig, appendAt(full + 1))).toBe(false);
    rig.time.runDeferred();
    expect([isTaken(rig, append), isTaken(rig, appendAt(full + 1))]).toEqual([false, true]);
  });

  it('accepts appends although it is full once the leader commits nothing more, since a majority may need it', async () => {
    const rig = await openFull('follower');
    expect(isTaken(rig, append)).toBe(false);
    rig.time.nowMs += timingProfiles.lan.electionTimeoutMaxMs;
    expect([isTaken(rig, append), isTaken(rig, appendAt(full + 3))]).toEqual([true, false]);
  });

  it('then accepts four times as much, and continues at its own pace, since a cluster without writes looks the same', async () => {
    const rig = await openFull('follower');
    rig.step({ committed: Array.from({ length: 3 * full }, (_, at) => commandAt(full + 2 + at)) });
    const later = appendAt(4 * full + 2);
    expect(isTaken(rig, later)).toBe(false);
    rig.time.nowMs += timingProfiles.lan.electionTimeoutMaxMs;
    expect(isTaken(rig, later)).toBe(false);
    rig.time.runDeferred();
    expect(isTaken(rig, later)).toBe(true);
  });

  it('still accepts them if more than its limit has arrived after that log, until the log is applied', async () => {
    const rig = await openFull('follower', 2);
    rig.step({ committed: [commandAt(full + 2)] });
    expect(isTaken(rig, append)).toBe(true);
    rig.time.runDeferred();
    expect(isTaken(rig, append)).toBe(false);
  });

  it('answers BUSY as the leader, and names the leader as a follower', async () => {
    const outcome = async (rig: Rig): Promise<unknown> => {
      const proposed = rig.consensus.propose(Buffer.from('x')).catch((error: unknown) => error);
      rig.time.runDeferred();
      return rig.time.settled(proposed);
    };
    const leader = await openFull('leader');
    expect(await outcome(leader)).toMatchObject({ code: 'BUSY' });
    // One command has been applied meanwhile, and the core is asked.
    expect(await outcome(leader)).toMatchObject({ code: 'NOT_LEADER' });
    expect(await outcome(await openFull('follower'))).toMatchObject({ code: 'NOT_LEADER' });
    // The log found at the start does not count: other members have applied it and can lead.
    expect(await outcome(await openFull('leader', full + 1))).toMatchObject({ code: 'NOT_LEADER' });
  });

  it('tells the core when the replay of its log begins and ends', async () => {
    const rig = await openFull('follower', full + 1);
    const told = (): boolean[] =>
      rig.core.inputs.flatMap((input) => (input.kind === 'replaying' ? [input.isReplaying] : []));
    expect(told()).toEqual([true]);
    while (rig.consensus.status().appliedIndex <= full) rig.time.runDeferred();
    expect(told()).toEqual([true, false]);
  });
});

/** A cluster of three in which one member needs most of a second for each command. */
async function openSlow(): Promise<{ cluster: MemoryCluster } & Record<'leader' | 'behind' | 'third', MemoryMember>> {
  let slowId = '';
  const around = (_: unknown, id: string): StateMachine<string> =>
    slow((ms) => (cluster.time.nowMs += id === slowId ? ms : 0));
  const cluster: MemoryCluster = await MemoryCluster.openWith({ around }, 'a', 'b', 'c');
  const leader = await cluster.leader();
  const [behind, third] = cluster.others(leader) as [MemoryMember, MemoryMember];
  slowId = behind.id;
  cluster.busyMs.set(slowId, 700);
  return { cluster, leader, behind, third };
}

describe('a cluster with a member that applies slowly', () => {
  interface Held {
    /** The largest number of entries that waited to be applied. */
    readonly most: number;
    readonly restores: number;
  }

  /** Writes four times as much as fills a member, while one of three needs 25 ms for each command. */
  async function write(options: { readonly policy?: SnapshotPolicy }): Promise<Held> {
    let slowId = '';
    let restores = 0;
    const around = (_: unknown, id: string): StateMachine<string> => ({
      ...slow((ms) => (cluster.time.nowMs += id === slowId ? ms : 0)),
      snapshot: () => new Uint8Array(1),
      restore: () => void (restores += 1),
    });
    const { cluster, leader, follower: behind } = await openTrio({ around, ...options });
    slowId = behind.id;
    cluster.busyMs.set(slowId, 20);
    const { term } = leader.consensus.status();
    let most = 0;
    for (let count = 0; count < 4 * full; count += 8) {
      const proposed = Array.from({ length: 8 }, () => leader.consensus.propose(command));
      expect(await cluster.outcome(Promise.all(proposed))).toHaveLength(8);
      const { appliedIndex, lastIndex } = behind.consensus.status();
      most = Math.max(most, lastIndex - appliedIndex);
    }
    const { lastIndex } = leader.consensus.status();
    await cluster.time.until('it to have all', () => behind.consensus.status().appliedIndex === lastIndex);
    expect(leader.consensus.status()).toMatchObject({ term, leading: true });
    return { most, restores };
  }

  it('does not wait for it, while it keeps a limited part of the log and catches up', async () => {
    const { most, restores } = await write({});
    expect(most).toBeGreaterThanOrEqual(full);
    expect(most).toBeLessThan(full + 4);
    expect(restores).toBe(0);
  });

  it('continues at its pace if there is no other majority', async () => {
    const { cluster, leader, third } = await openSlow();
    await cluster.stop(third);
    let longestMs = 0;
    for (let count = 0; count < 2 * full; count += 1) {
      const fromMs = cluster.time.nowMs;
      const both = Promise.all([leader.consensus.propose(command), leader.consensus.propose(command)]);
      expect(await cluster.outcome(both)).toHaveLength(2);
      longestMs = Math.max(longestMs, cluster.time.nowMs - fromMs);
    }
    // Two commands, and the one that made room.
    expect(longestMs).toBeGreaterThan(700);
    expect(longestMs).toBeLessThan(3 * 800);
  });

  it('soon continues if the other majority ends while it is far behind', async () => {
    const { cluster, leader, behind, third } = await openSlow();
    for (let count = 0; count < 3 * full; count += 8) {
      await cluster.outcome(Promise.all(Array.from({ length: 8 }, () => leader.consensus.propose(command))));
    }
    expect(leader.consensus.status().lastIndex - behind.consensus.status().lastIndex).toBeGreaterThan(full / 2);
    await cluster.stop(third);
    const fromMs = cluster.time.nowMs;
    expect(await cluster.outcome(leader.consensus.propose(command))).toHaveProperty('index');
    expect(cluster.time.nowMs - fromMs).toBeLessThan(5 * 800);
  });

  it('sends it a snapshot once the log that it lacks is dropped', async () => {
    const { restores } = await write({ policy: { ...onRequest, logBytes: maxUnappliedBytes } });
    expect(restores).toBeGreaterThan(0);
  });
});
