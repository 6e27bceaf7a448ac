import { describe, expect, it } from 'vitest';
import type { Effects, RaftEvent } from '../../../../../node/src/consensus/raft/core.ts';
import { steadyTimeouts } from '../../../../../node/src/consensus/raft/leadership/priority.ts';
import { isGranted, Rig, sent, timings } from '../rig.ts';

const { electionTimeoutMinMs, electionTimeoutMaxMs } = timings;
const steadyMs = steadyTimeouts * electionTimeoutMaxMs;

function meet(rig: Rig, id: string, priority: number): void {
  rig.step({ kind: 'peerUp', peer: { id, incarnation: `${id}-disk` }, clusterId: null, priority });
}

/** A leader of three members that has committed in its term. n2 is preferred and has all entries. */
function leader(): Rig {
  const rig = new Rig();
  meet(rig, 'n2', 1);
  meet(rig, 'n3', 0);
  rig.lead();
  rig.acknowledge('n2', 2);
  return rig;
}

/** Lets time pass with both peers answering. Returns which peers the leader asks to take over, and when. */
function reign(rig: Rig, forMs: number): { to: string; afterMs: number }[] {
  const beganMs = rig.nowMs;
  const asked: { to: string; afterMs: number }[] = [];
  const note = (effects: Effects): void => {
    for (const { to } of sent(effects, 'timeoutNow')) asked.push({ to, afterMs: rig.nowMs - beganMs });
  };
  while (rig.nowMs < beganMs + forMs && asked.length === 0) {
    note(rig.tick());
    for (const from of ['n2', 'n3']) note(rig.answer(from));
  }
  return asked;
}

describe('a leader of a lower priority', () => {
  it('hands over to a preferred voter that has all entries, once both have been steady', () => {
    const rig = leader();
    const [first] = reign(rig, 2 * steadyMs);
    expect(first!.to).toBe('n2');
    expect(first!.afterMs).toBeGreaterThanOrEqual(steadyMs - timings.heartbeatMs);
    expect(first!.afterMs).toBeLessThan(steadyMs + 2 * timings.heartbeatMs);
  });

  it('keeps leading while the preferred voter lags, and among equals', () => {
    const lags = new Rig({ voters: ['n1', 'n2', 'n3'] });
    meet(lags, 'n2', 1);
    meet(lags, 'n3', 0);
    lags.lead(['n3']);
    lags.acknowledge('n3', 2);
    expect(reign(lags, 3 * steadyMs)).toEqual([]);
    lags.acknowledge('n2', 2);
    expect(reign(lags, 3 * timings.heartbeatMs)).toMatchObject([{ to: 'n2' }]);
    const equals = new Rig({ priority: 1 });
    meet(equals, 'n2', 1);
    equals.lead();
    equals.acknowledge('n2', 2);
    expect(reign(equals, 3 * steadyMs)).toEqual([]);
  });

  it('T7: keeps leading while the preferred voter is connected but does not answer', () => {
    const rig = leader();
    rig.acknowledge('n3', 2);
    const asked: unknown[] = [];
    for (const untilMs = rig.nowMs + 2 * steadyMs; rig.nowMs < untilMs;) {
      asked.push(...sent(rig.tick(), 'timeoutNow'));
      rig.answer('n3');
    }
    expect(asked).toEqual([]);
    expect(reign(rig, 3 * timings.heartbeatMs)).toMatchObject([{ to: 'n2' }]);
  });

  it('also hands over under steady reads, whose rounds postpone its next heartbeat', () => {
    const rig = leader();
    const beganMs = rig.nowMs;
    let asked: readonly { to: string }[] = [];
    for (let round = 1; asked.length === 0 && rig.nowMs < beganMs + 2 * steadyMs; round += 1) {
      rig.nowMs += timings.heartbeatMs / 5;
      asked = sent(rig.step({ kind: 'read', readId: round, byLease: false }), 'timeoutNow');
      for (const from of ['n2', 'n3']) rig.answer(from, round);
    }
    expect(asked).toMatchObject([{ to: 'n2' }]);
  });

  it('also hands over under steady writes, although a nearer quorum is always one entry ahead', () => {
    const rig = leader();
    const untilMs = rig.nowMs + 2 * steadyMs;
    const events: RaftEvent[] = [];
    const isAsked = (): boolean => events.some((event) => event.kind === 'transferStarted' && event.to === 'n2');
    for (let index = 3; !isAsked() && rig.nowMs < untilMs; index += 1) {
      rig.nowMs += timings.heartbeatMs / 2;
      events.push(...rig.propose('x').events, ...rig.persist().events, ...rig.acknowledge('n3', index).events);
      expect(rig.status.commitIndex).toBe(index);
      events.push(...rig.acknowledge('n2', index - 1).events);
    }
    expect(isAsked()).toBe(true);
  });

  it('waits longer each time a voter comes and goes, or does not take over', () => {
    const rig = leader();
    const waits: number[] = [];
    for (let round = 0; round < 4; round += 1) {
      const [asked] = reign(rig, 40 * steadyMs);
      waits.push(asked!.afterMs);
      if (round % 2 === 1) continue;
      rig.step({ kind: 'peerDown', id: 'n2' });
      meet(rig, 'n2', 1);
      rig.acknowledge('n2', 2);
    }
    // Asked and then lost at once: two doublings. Asked in vain: one.
    for (const [at, factor] of [1, 4, 8, 32].entries()) {
      expect(waits[at]! / steadyMs).toBeGreaterThan(0.9 * factor - 0.5);
      expect(waits[at]! / steadyMs).toBeLessThan(factor + 0.5);
    }
  });
});

describe('a follower of a lower priority', () => {
  it('lets the preferred voter campaign first, as long as that one is connected', () => {
    const rig = new Rig();
    meet(rig, 'n2', 1);
    rig.heartbeat('n3', 1);
    const waitMs = (): number => rig.core.deadlineMs() - rig.nowMs;
    expect(waitMs()).toBeGreaterThanOrEqual(electionTimeoutMaxMs);
    expect(waitMs()).toBeLessThanOrEqual(2 * electionTimeoutMaxMs - electionTimeoutMinMs);
    rig.step({ kind: 'peerDown', id: 'n2' });
    rig.heartbeat('n3', 1);
    expect(waitMs()).toBeLessThan(electionTimeoutMaxMs);
  });

  it('votes for any candidate with a good log, preferred or not', () => {
    const rig = new Rig({ priority: 5 });
    meet(rig, 'n2', 0);
    expect(isGranted(rig.voteRequest('n2', 2, [1, 1]))).toBe(true);
  });

  it("campaigns later when the leader's process has ended", () => {
    /** Null means that it campaigns at once. */
    const rankOf = (priority: number): number | null => {
      const rig = new Rig({ id: 'n1', priority });
      meet(rig, 'n2', 1);
      meet(rig, 'n3', 0);
      rig.heartbeat('n3', 1);
      rig.step({ kind: 'peerDown', id: 'n3' });
      rig.step({ kind: 'peerEnded', id: 'n3' });
      if (rig.status.role === 'preCandidate') return null;
      return (rig.core.deadlineMs() - rig.nowMs) / timings.fastElectionStepMs;
    };
    expect([rankOf(0), rankOf(1), rankOf(2)]).toEqual([1, null, null]);
  });
});
