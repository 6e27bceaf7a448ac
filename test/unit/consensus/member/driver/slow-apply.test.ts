import { describe, expect, it } from 'vitest';
import { applySliceMs, maxUnappliedBytes } from '../../../../../node/src/consensus/member/driver/applier.ts';
import type { AppendRequest } from '../../../../../node/src/consensus/raft/messages.ts';
import { timingProfiles } from '../../../../../node/src/consensus/raft/types.ts';
import type { Entry } from '../../../../../node/src/consensus/raft/types.ts';
import { openRig } from '../scripted-rig.ts';
import { heartbeat, peer, ScriptedCore } from '../test-doubles.ts';
import type { Rig } from '../scripted-rig.ts';

const command = Buffer.alloc(2 * 1024 * 1024);
/** How many of these commands fill a member. */
const full = maxUnappliedBytes / command.length;
const commandAt = (index: number): Entry => ({ index, term: 1, kind: 'command', data: command });

/** A member around a scripted core that has committed enough commands to fill it, plus one that is already applied. */
async function openFull(role: 'leader' | 'follower', recovered = 0): Promise<Rig> {
  const core = new ScriptedCore();
  core.state = { ...core.state, role, lastIndex: recovered };
  core.respond = ({ kind }) =>
    kind === 'propose' ? { proposal: { accepted: false, reason: 'notLeader', leaderId: 'b' } } : {};
  // Each command takes a slice of time.
  const rig: Rig = await openRig({ core, stateMachine: { apply: () => String((rig.time.nowMs += applySliceMs)) } });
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
