import { describe, expect, it } from 'vitest';
import type { Effects } from '../../../../../node/src/consensus/raft/core.ts';
import { timingProfiles } from '../../../../../node/src/consensus/raft/types.ts';
import { silentAfterMs } from '../../../../../node/src/consensus/transport/stream/liveness.ts';
import { isGranted, Rig, sent, timings } from '../rig.ts';

const { electionTimeoutMaxMs, electionTimeoutMinMs, heartbeatMs } = timings;

/** A leader of term 2 that is connected to n2 and n3. n2 has its first entry (index 2). */
function leader(): Rig {
  const rig = new Rig();
  for (const id of ['n2', 'n3']) rig.meet(id);
  rig.lead();
  rig.acknowledge('n2', 2);
  return rig;
}

function transfer(rig: Rig, to: string | null): Effects {
  return rig.step({ kind: 'transfer', to });
}

function failure(effects: Effects): string | undefined {
  return effects.events.find((event) => event.kind === 'transferFailed')?.reason;
}

/** A follower of n2 in term 2 whose log ends with entry 2 of that term. */
function follower(): Rig {
  const rig = new Rig();
  rig.append('n2', 2, [1, 1], [2]);
  rig.persist();
  return rig;
}

function timeoutNow(rig: Rig, last: readonly [number, number], from = 'n2', term = 2): Effects {
  return rig.receive({ kind: 'timeoutNow', from, term, lastLogIndex: last[0], lastLogTerm: last[1] });
}

describe('a transfer', () => {
  it('without a named target goes to the most up-to-date voter', () => {
    expect(transfer(leader(), null).events).toContainEqual({
      kind: 'transferStarted',
      to: 'n2',
      term: 2,
      reason: 'requested',
    });
  });

  it('T7: without a named target avoids a voter that does not answer, even if it is the most up to date', () => {
    const rig = leader();
    rig.propose('x');
    rig.persist();
    rig.acknowledge('n2', 3);
    rig.acknowledge('n3', 2);
    for (const untilMs = rig.nowMs + 4 * heartbeatMs; rig.nowMs < untilMs;) {
      rig.beat();
      rig.answer('n3');
    }
    expect(transfer(rig, null).events).toMatchObject([{ kind: 'transferStarted', to: 'n3' }]);
  });

  it('T1: lets a lagging target catch up first', () => {
    const rig = leader();
    expect(sent(transfer(rig, 'n3'), 'timeoutNow')).toEqual([]);
    expect(sent(rig.acknowledge('n3', 2), 'timeoutNow')).toMatchObject([{ to: 'n3' }]);
    expect(sent(rig.acknowledge('n3', 2), 'timeoutNow')).toEqual([]);
  });

  it('T1, T2: is given up after an election timeout, and proposals are accepted again', () => {
    const rig = leader();
    transfer(rig, 'n3');
    const untilMs = rig.nowMs + electionTimeoutMaxMs;
    let effects = rig.propose('meanwhile');
    expect(effects.proposal).toMatchObject({ accepted: false, reason: 'transferring' });
    while (rig.nowMs < untilMs) {
      effects = rig.tick();
      rig.answer('n2');
    }
    expect(rig.nowMs).toBe(untilMs);
    expect(failure(effects)).toBe('n3 did not catch up within 300 ms');
    expect(rig.status.role).toBe('leader');
    expect(rig.propose('afterwards').proposal).toMatchObject({ accepted: true });
  });

  it.each([
    { writingMs: 120, patienceMs: electionTimeoutMaxMs + 3 * 120 },
    { writingMs: 1_000, patienceMs: 6 * electionTimeoutMaxMs },
  ])('T1, T2: lasts longer by three writes of $writingMs ms, within bounds', ({ writingMs, patienceMs }) => {
    const rig = leader();
    const hear = (): Effects => rig.answer('n2');
    for (let write = 0; write < 2; write += 1) {
      rig.propose('slow');
      for (let part = 0; part < 4; part += 1) {
        rig.nowMs += writingMs / 4;
        hear();
      }
      rig.persist();
    }
    const beganMs = rig.nowMs;
    transfer(rig, 'n3');
    let effects = rig.tick();
    while (failure(effects) === undefined) {
      hear();
      effects = rig.tick();
    }
    expect(rig.nowMs - beganMs).toBe(patienceMs);
    expect(failure(effects)).toBe(`n3 did not catch up within ${patienceMs} ms`);
  });

  it('T2: leaves nothing behind if the leader is deposed meanwhile', () => {
    const rig = leader();
    transfer(rig, 'n3');
    rig.heartbeat('n2', 3);
    rig.lead(['n2']);
    rig.acknowledge('n2', rig.status.lastIndex);
    expect(rig.propose('anew').proposal).toMatchObject({ accepted: true });
    expect(failure(transfer(rig, 'n3'))).toBeUndefined();
  });

  it('T3: asks again if the target answers heartbeats sent after the request, but has not campaigned', () => {
    const rig = leader();
    const answer = (round: number): Effects => rig.answer('n2', round);
    const before = sent(rig.beat(), 'heartbeat')[0]!.round;
    transfer(rig, 'n2');
    expect(sent(answer(before), 'timeoutNow')).toEqual([]);
    const after = sent(rig.beat(), 'heartbeat')[0]!.round;
    expect(sent(answer(after), 'timeoutNow')).toMatchObject([{ to: 'n2', term: 2, lastLogIndex: 2, lastLogTerm: 2 }]);
    expect(sent(answer(after), 'timeoutNow')).toEqual([]);
  });

  it('T3: asks nobody once its time is up, even if the leader itself was paused', () => {
    const rig = leader();
    transfer(rig, 'n3');
    rig.nowMs += electionTimeoutMaxMs;
    expect(sent(rig.acknowledge('n3', 2), 'timeoutNow')).toEqual([]);
    expect(failure(rig.step({ kind: 'tick' }))).toBe('n3 did not catch up within 300 ms');
  });

  it('T4: blocks proposals, so that the target cannot fall behind again', () => {
    const rig = leader();
    transfer(rig, 'n2');
    expect(rig.propose('racing').proposal).toMatchObject({ accepted: false, reason: 'transferring' });
    expect(rig.status.lastIndex).toBe(2);
  });

  it('T5: is refused, with the reason, if it makes no sense', () => {
    const rig = leader();
    expect(failure(transfer(rig, 'n1'))).toBe('this node already leads');
    expect(failure(transfer(rig, 'n9'))).toBe('n9 is not a voter');
    rig.step({ kind: 'peerDown', id: 'n3' });
    expect(failure(transfer(rig, 'n3'))).toBe('n3 is not connected');
    transfer(rig, 'n2');
    expect(failure(transfer(rig, 'n2'))).toBe('a transfer to n2 is in progress');
    expect(failure(transfer(follower(), 'n3'))).toBe('this node does not lead; n2 does');
    const alone = new Rig({ voters: ['n1'] });
    alone.tick();
    alone.persist();
    expect(failure(transfer(alone, null))).toBe('no other voter is connected');
  });

  it('T5: is given up at once if the connection to its target is lost', () => {
    const rig = leader();
    transfer(rig, 'n3');
    expect(failure(rig.step({ kind: 'peerDown', id: 'n3' }))).toBe('the connection to n3 was lost');
    expect(rig.propose('afterwards').proposal).toMatchObject({ accepted: true });
  });
});

describe('a node that is asked to take over', () => {
  it('T6: campaigns at once, without a pre-vote, and gives the reason', () => {
    const rig = follower();
    const effects = timeoutNow(rig, [2, 2]);
    expect(sent(effects, 'voteRequest')).toMatchObject([
      { to: 'n2', term: 3, preVote: false, transfer: true },
      { to: 'n3', term: 3, preVote: false, transfer: true },
    ]);
    expect(rig.status).toMatchObject({ role: 'candidate', term: 3, votedFor: 'n1', leaderId: null });
  });

  it('T3: ignores a request from when the log ended elsewhere', () => {
    for (const last of [
      [1, 1],
      [3, 2],
      [2, 1],
    ] as const) {
      expect(sent(timeoutNow(follower(), last), 'voteRequest')).toEqual([]);
    }
  });

  it.each([
    { profile: 'lan', standstillMs: electionTimeoutMaxMs },
    { profile: 'wan', standstillMs: silentAfterMs },
  ] as const)('T3: does not obey what waited while it stood still for $standstillMs ms ($profile)', (situation) => {
    for (const isReadFirst of [true, false]) {
      const rig = follower();
      rig.step({ kind: 'timings', timings: timingProfiles[situation.profile] });
      rig.heartbeat('n2', 2);
      rig.nowMs += situation.standstillMs;
      if (!isReadFirst) rig.heartbeat('n2', 2);
      expect(sent(timeoutNow(rig, [2, 2]), 'voteRequest')).toEqual([]);
      expect(rig.status).toMatchObject({ role: 'follower', term: 2, leaderId: 'n2' });
    }
  });

  it('T3: ignores a request that was delayed by the connection, after it has asked for pre-votes', () => {
    const rig = follower();
    const heardMs = rig.nowMs;
    while (rig.nowMs < heardMs + electionTimeoutMaxMs) rig.tick();
    expect(rig.status.role).toBe('preCandidate');
    expect(sent(timeoutNow(rig, [2, 2]), 'voteRequest')).toEqual([]);
  });

  it('obeys after a shorter pause, during which the leader was still waiting', () => {
    const rig = follower();
    rig.nowMs += electionTimeoutMaxMs - 1;
    expect(sent(timeoutNow(rig, [2, 2]), 'voteRequest')).toHaveLength(2);
  });

  it('obeys again once it has heard the leader for the shortest election timeout after a pause', () => {
    const rig = follower();
    rig.nowMs += electionTimeoutMaxMs;
    for (const awakeMs = rig.nowMs; rig.nowMs < awakeMs + electionTimeoutMinMs; rig.nowMs += heartbeatMs) {
      rig.heartbeat('n2', 2);
      expect(sent(timeoutNow(rig, [2, 2]), 'voteRequest')).toEqual([]);
    }
    expect(sent(timeoutNow(rig, [2, 2]), 'voteRequest')).toHaveLength(2);
  });

  it('T3, T6: ignores a node that does not lead, or led an earlier term', () => {
    expect(sent(timeoutNow(follower(), [2, 2], 'n3'), 'voteRequest')).toEqual([]);
    const rig = follower();
    rig.heartbeat('n3', 3);
    expect(sent(timeoutNow(rig, [2, 2]), 'voteRequest')).toEqual([]);
    expect(rig.status).toMatchObject({ role: 'follower', term: 3, leaderId: 'n3' });
  });

  it("T6: gets votes although the leader was just heard from, even the leader's vote", () => {
    const effects = follower().voteRequest('n3', 3, [2, 2], { transfer: true });
    expect(isGranted(effects)).toBe(true);
    const old = leader();
    transfer(old, 'n2');
    expect(isGranted(old.voteRequest('n2', 3, [2, 2], { transfer: true }))).toBe(true);
    expect(old.status).toMatchObject({ role: 'follower', term: 3 });
  });

  it('T6: gets no vote in a term that the leader could not have handed over, or with a log that is behind', () => {
    for (const [term, last] of [
      [5, [2, 2]],
      [3, [1, 1]],
    ] as const) {
      const rig = follower();
      const effects = rig.voteRequest('n3', term, last, { transfer: true });
      expect(isGranted(effects)).toBe(false);
      if (term === 5) expect(rig.status).toMatchObject({ term: 2, leaderId: 'n2' });
    }
  });
});
