import { describe, expect, it } from 'vitest';
import type { Effects } from '../../../../../node/src/consensus/raft/core.ts';
import { isGranted, Rig, sent, timings } from '../rig.ts';

describe('pre-vote, check-quorum and stickiness', () => {
  it('L1: a member that returns from a partition does not depose the leader', () => {
    const rig = new Rig();
    rig.lead();
    const { term } = rig.status;
    expect(isGranted(rig.voteRequest('n3', term + 1, [1, 1], { preVote: true }))).toBe(false);
    expect(isGranted(rig.voteRequest('n3', term + 5, [9, 9]))).toBe(false);
    expect(rig.status).toMatchObject({ role: 'leader', term });
  });

  it('L1: a follower refuses other candidates and their terms while it hears its leader, and not after that', () => {
    const rig = new Rig();
    rig.heartbeat('n2', 1);
    expect(isGranted(rig.voteRequest('n3', 9, [9, 9]))).toBe(false);
    expect(rig.status.term).toBe(1);
    rig.nowMs += timings.electionTimeoutMinMs;
    expect(isGranted(rig.voteRequest('n3', 9, [9, 9]))).toBe(true);
  });

  it('L1: a leader that asks for votes no longer leads, so its followers need not wait', () => {
    const rig = new Rig();
    rig.heartbeat('n2', 1);
    expect(isGranted(rig.voteRequest('n2', 2, [1, 1], { preVote: true }))).toBe(true);
  });

  it('a candidate that gives up reports who refused, and why', () => {
    const rig = new Rig();
    rig.campaign();
    const refuse = (from: string, reason: string): Effects =>
      rig.receive({
        kind: 'voteResponse',
        from,
        term: 2,
        preVote: false,
        requestTerm: 2,
        granted: false,
        reason,
      });
    refuse('n2', 'voted for n3');
    const { events } = refuse('n3', `${'long'.repeat(25)} beyond the bound`);
    const reason = `refused by 2 of the voters (1 of 2 votes; n2: voted for n3; n3: ${'long'.repeat(25)})`;
    expect(events).toMatchObject([{ kind: 'roleChanged', role: 'follower', reason }]);
  });

  it('L2: a pre-vote request with a lower term is refused with the higher one, which the candidate adopts', () => {
    const ahead = new Rig({ id: 'n2', voters: ['n1', 'n2', 'n3'], term: 6 });
    const behind = new Rig({ log: [1, 1] });
    const request = sent(behind.tick(), 'voteRequest').find(({ to }) => to === 'n2')!;
    const answer = sent(ahead.receive(request), 'voteResponse')[0]!;
    expect(answer).toMatchObject({ granted: false, term: 6, requestTerm: 2 });
    behind.receive(answer);
    expect(behind.status).toMatchObject({ role: 'follower', term: 6 });
    const retry = sent(behind.tick(), 'voteRequest').find(({ to }) => to === 'n2')!;
    expect(isGranted(ahead.receive(retry))).toBe(true);
  });

  it('L2: a voter with a lower term can grant a pre-vote, and keeps its term', () => {
    const voter = new Rig({ id: 'n2', voters: ['n1', 'n2', 'n3'] });
    const answer = sent(voter.voteRequest('n1', 8, [1, 1], { preVote: true }), 'voteResponse')[0]!;
    expect(answer).toMatchObject({ granted: true, term: 1, requestTerm: 8 });
    const candidate = new Rig({ term: 7 });
    candidate.tick();
    candidate.receive(answer);
    expect(candidate.status).toMatchObject({ role: 'candidate', term: 8 });
  });

  it('L3: a pre-candidate forgets its leader, so that one of two can be elected', () => {
    const rig = new Rig();
    rig.heartbeat('n3', 1);
    rig.tick();
    expect(rig.status).toMatchObject({ role: 'preCandidate', leaderId: null });
    expect(isGranted(rig.voteRequest('n2', 2, [1, 1], { preVote: true }))).toBe(true);
  });

  it('L4: a candidate with a higher term is freed: the leader learns of that term and steps down', () => {
    const leader = new Rig();
    leader.lead();
    const stuck = new Rig({ id: 'n3', voters: ['n1', 'n2', 'n3'], term: 9 });
    const beat = sent(leader.tick(), 'heartbeat').find(({ to }) => to === 'n3')!;
    const answer = sent(stuck.receive(beat), 'heartbeatResponse')[0]!;
    expect(answer.term).toBe(9);
    leader.receive(answer);
    expect(leader.status).toMatchObject({ role: 'follower', term: 9 });
    const append = new Rig({ id: 'n3', voters: ['n1', 'n2', 'n3'], term: 9 }).append('n1', 2, [1, 1], [2]);
    expect(sent(append, 'appendResponse')).toMatchObject([{ success: false, term: 9 }]);
  });

  it('E12: a member without a vote but with a higher term costs one election and blocks nothing', () => {
    const rig = new Rig({ voters: ['n1', 'n2', 'n3'], unmet: 1 });
    rig.meet('n2');
    rig.lead(['n2', 'n3']);
    rig.meet('n4', 'c1');
    rig.receive({ kind: 'heartbeatResponse', from: 'n4', term: 50, round: 1, leaseMs: 0 });
    expect(rig.status).toMatchObject({ role: 'follower', term: 50, votedFor: null });
    expect(isGranted(rig.voteRequest('n4', 51, [1, 1]))).toBe(false);
    expect(rig.status).toMatchObject({ role: 'follower', term: 51, votedFor: null });
    rig.lead(['n2', 'n3']);
    expect(rig.status.role).toBe('leader');
    expect(rig.status.term).toBe(52);
  });

  it('check-quorum: a leader steps down if it hears no quorum for the longest timeout', () => {
    const [alone, heard] = [new Rig(), new Rig()];
    for (const rig of [alone, heard]) rig.lead();
    const untilMs = alone.nowMs + timings.electionTimeoutMaxMs;
    for (const rig of [alone, heard]) {
      while (rig.nowMs < untilMs) {
        rig.tick();
        const { role } = rig.status;
        if (rig === heard) rig.answer('n3');
        else if (rig.nowMs < untilMs) expect(role).toBe('leader');
      }
    }
    expect(alone.status).toMatchObject({ role: 'follower', leaderId: null });
    expect(heard.status.role).toBe('leader');
  });

  it('L9: a leader that slept past its deadline accepts no proposal', () => {
    const rig = new Rig();
    rig.lead();
    rig.nowMs += 5_000;
    const late = rig.propose('late');
    expect(late.proposal).toMatchObject({ accepted: false, reason: 'notLeader' });
    expect(late.events).toContainEqual({
      kind: 'roleChanged',
      role: 'follower',
      term: 2,
      code: 'noQuorum',
      reason: expect.stringContaining('(1 of 2 voters)') as string,
    });
  });

  it('H5: a pre-vote granted before a pause starts no election, since the leader may be back', () => {
    const rig = new Rig();
    rig.heartbeat('n2', 1);
    while (rig.status.role === 'follower') rig.tick();
    rig.nowMs += 5_000;
    expect(sent(rig.grant('n3', true), 'voteRequest')).toEqual([]);
    expect(rig.status).toMatchObject({ role: 'preCandidate', term: 1 });
    expect(sent(rig.tick(), 'voteRequest')).toMatchObject([{ preVote: true }, { preVote: true }]);
    // This happens only once, so that a host that is always late can still campaign.
    rig.nowMs += 5_000;
    rig.grant('n3', true);
    expect(rig.status).toMatchObject({ role: 'candidate', term: 2 });
  });

  it('H5: a pause of 5 s causes at most one round of heartbeats, and no campaign before the inbox is read', () => {
    const follower = new Rig();
    follower.heartbeat('n2', 1);
    follower.nowMs += 5_000;
    expect(follower.step({ kind: 'tick' }).sendNow).toEqual([]);
    expect(follower.status.role).toBe('follower');
    expect(follower.core.deadlineMs()).toBeGreaterThan(follower.nowMs);
    follower.nowMs = follower.core.deadlineMs() + 5_000;
    follower.step({ kind: 'tick' });
    expect(follower.status.role).toBe('preCandidate');

    const alone = new Rig({ voters: ['n1'] });
    alone.tick();
    alone.persist();
    alone.persist();
    alone.nowMs += 5_000;
    alone.step({ kind: 'tick' });
    expect(alone.core.deadlineMs()).toBe(alone.nowMs + timings.heartbeatMs);

    const leader = new Rig();
    leader.lead();
    leader.nowMs += 5_000;
    leader.step({ kind: 'tick' });
    expect(leader.status.role).toBe('follower');
  });
});
