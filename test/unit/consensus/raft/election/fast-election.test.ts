import { describe, expect, it } from 'vitest';
import { timingProfiles } from '../../../../../node/src/consensus/raft/types.ts';
import type { Effects } from '../../../../../node/src/consensus/raft/core.ts';
import { isGranted, Rig, sent, timings } from '../rig.ts';

const five = ['n1', 'n2', 'n3', 'n4', 'n5'];
const { fastElectionStepMs } = timings;

/** A follower that has just heard n5 lead term 2. */
function follower(id: string, voters = five): Rig {
  const rig = new Rig({ id, voters });
  rig.heartbeat('n5', 2);
  return rig;
}

function end(rig: Rig, id: string): Effects {
  rig.step({ kind: 'peerDown', id });
  return rig.step({ kind: 'peerEnded', id });
}

describe('a leader whose process has ended', () => {
  it('the first voter by rank asks for pre-votes at once, the others one step after another', () => {
    const dueMs = ['n2', 'n3', 'n4'].map((id) => {
      const rig = follower(id);
      end(rig, 'n5');
      expect(rig.status).toMatchObject({ leaderId: null, role: 'follower' });
      return rig.core.deadlineMs() - rig.nowMs;
    });
    expect(dueMs).toEqual([1, 2, 3].map((rank) => rank * fastElectionStepMs));
    const effects = end(follower('n1'), 'n5');
    expect(sent(effects, 'voteRequest').filter(({ preVote }) => preVote)).toHaveLength(4);
    expect(effects.events).toContainEqual(expect.objectContaining({ reason: 'the process of n5 has ended' }));
  });

  it('voters that still hear it refuse, and the attempts stop when the election timeout takes over', () => {
    const rig = follower('n1');
    const timeoutMs = rig.core.deadlineMs();
    end(rig, 'n5');
    let attempts = 0;
    for (; rig.core.deadlineMs() < timeoutMs; attempts += 1) {
      expect(sent(rig.tick(), 'voteRequest')).toHaveLength(4);
      for (const id of ['n2', 'n3', 'n4']) rig.grant(id, true, false);
      expect(rig.status).toMatchObject({ role: 'follower', term: 2 });
    }
    expect(attempts).toBeGreaterThan(2);
    expect(attempts).toBeLessThan(20);
    expect(rig.nowMs).toBeLessThan(timeoutMs);
  });

  it('a voter that heard it a moment ago refuses the pre-vote, then grants it unasked once it knows', () => {
    const rig = follower('n2');
    expect(isGranted(rig.voteRequest('n1', 3, [1, 1], { preVote: true }))).toBe(false);
    rig.step({ kind: 'peerDown', id: 'n5' });
    const answers = sent(rig.step({ kind: 'peerEnded', id: 'n5' }), 'voteResponse');
    expect(answers).toMatchObject([{ to: 'n1', granted: true, preVote: true, requestTerm: 3 }]);
    // It gives way to the candidate that it supports.
    expect(rig.core.deadlineMs()).toBeGreaterThanOrEqual(rig.nowMs + 8 * fastElectionStepMs);
  });

  it('a voter that grants a pre-vote just before its own attempt gives that round time', () => {
    const rig = follower('n3');
    end(rig, 'n5');
    rig.nowMs = rig.core.deadlineMs() - 0.5;
    expect(isGranted(rig.voteRequest('n1', 3, [1, 1], { preVote: true }))).toBe(true);
    expect(rig.core.deadlineMs()).toBeGreaterThanOrEqual(rig.nowMs + 8 * fastElectionStepMs);
  });

  it('a refused pre-vote is forgotten once the leader is heard again, as its candidate may be gone', () => {
    const rig = follower('n1');
    rig.voteRequest('n4', 3, [1, 1], { preVote: true });
    rig.heartbeat('n5', 2);
    expect(sent(end(rig, 'n5'), 'voteRequest')).toHaveLength(4);
  });

  it('a pre-vote granted after a refusal counts, but a refused vote is final', () => {
    const rig = follower('n1', ['n1', 'n2', 'n5']);
    end(rig, 'n5');
    rig.grant('n2', true, false);
    rig.grant('n2', true);
    expect(rig.status.role).toBe('candidate');
    rig.persist();
    rig.grant('n2', false, false);
    rig.grant('n2', false);
    expect(rig.status.role).toBe('candidate');
  });

  it('when two campaign at once, the first by rank refuses the other, unless the other knows more', () => {
    const [first, second] = [follower('n1'), follower('n2')];
    for (const rig of [first, second]) {
      end(rig, 'n5');
      if (rig === second) rig.tick();
    }
    const grants = (rig: Rig, candidate: string, last: readonly [number, number]): boolean =>
      isGranted(rig.voteRequest(candidate, 3, last, { preVote: true }));
    expect(grants(first, 'n2', [1, 1])).toBe(false);
    expect(grants(second, 'n1', [1, 1])).toBe(true);
    expect(grants(first, 'n2', [2, 1])).toBe(true);
  });

  it('a new leader ends the attempts', () => {
    const rig = follower('n1');
    end(rig, 'n5');
    rig.heartbeat('n4', 3);
    expect(rig.core.deadlineMs()).toBeGreaterThanOrEqual(rig.nowMs + timings.electionTimeoutMinMs);
    expect(rig.status).toMatchObject({ role: 'follower', leaderId: 'n4' });
  });

  it('a split election is retried before the timeout, but not before votes can be written', () => {
    const rig = follower('n1');
    end(rig, 'n5');
    rig.tick();
    for (const id of ['n2', 'n3']) rig.grant(id, true);
    rig.persist();
    const beganMs = rig.nowMs;
    rig.grant('n2', false, false);
    expect(rig.status).toMatchObject({ role: 'candidate', term: 3 });
    expect(sent(rig.tick(), 'voteRequest')).toMatchObject([1, 2, 3, 4].map(() => ({ preVote: true, term: 4 })));
    expect(rig.nowMs - beganMs).toBeGreaterThanOrEqual(8 * fastElectionStepMs);
    expect(rig.nowMs - beganMs).toBeLessThan(timings.electionTimeoutMinMs);
  });
});

describe('nothing changes when', () => {
  it('the process that ended was not the leader', () => {
    const rig = follower('n1');
    const dueMs = rig.core.deadlineMs();
    end(rig, 'n4');
    expect(rig.status.leaderId).toBe('n5');
    expect(rig.core.deadlineMs()).toBe(dueMs);
  });

  it('this node leads', () => {
    const rig = new Rig();
    rig.lead();
    end(rig, 'n2');
    expect(rig.status).toMatchObject({ role: 'leader', leaderId: 'n1' });
  });

  it('this node may not campaign, and waits for those that may', () => {
    const rig = new Rig({ id: 'n9', voters: ['n1', 'n2', 'n5'] });
    rig.heartbeat('n5', 2);
    end(rig, 'n5');
    expect(sent(rig.tick(), 'voteRequest')).toEqual([]);
    expect(rig.status.role).toBe('follower');
  });
});

it('all attempts fit into the shortest election timeout of each profile, so that they do not disturb it', () => {
  for (const { fastElectionStepMs: stepMs, electionTimeoutMinMs } of Object.values(timingProfiles)) {
    expect(8 * 2 * stepMs).toBeLessThan(electionTimeoutMinMs);
  }
});
