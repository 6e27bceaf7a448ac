import { expect, it } from 'vitest';
import type { Effects } from '../../../../../node/src/consensus/raft/core.ts';
import { Rig, sent, timings } from '../rig.ts';

const voters = ['n1', 'n2', 'n3', 'n4', 'n5'];
const stuckMs = 10 * timings.electionTimeoutMaxMs;

/** A voter that the leader cannot reach asks for pre-votes. */
const asked = (rig: Rig, from: string): Effects =>
  rig.voteRequest(from, rig.status.term + 1, [1, 1], { preVote: true });

/** Delivers heartbeats from leader n2, which has committed only entry 1. */
function follow(rig: Rig, forMs: number): void {
  for (const untilMs = rig.nowMs + forMs; rig.nowMs < untilMs;) {
    rig.nowMs += timings.heartbeatMs;
    rig.heartbeat('n2', 1, 1);
  }
}

it('a node that has the uncommitted entries campaigns to help a voter that cannot hear the leader', () => {
  const rig = new Rig({ voters, log: [1] });
  for (const id of voters.slice(1)) rig.meet(id);
  rig.append('n2', 1, [1, 1], [1], 1);
  rig.persist();
  follow(rig, stuckMs / 2);
  expect(sent(asked(rig, 'n4'), 'voteRequest')).toEqual([]);
  follow(rig, stuckMs / 2);
  expect(sent(asked(rig, 'n4'), 'voteRequest').map(({ to }) => to)).toEqual(voters.slice(1));
  rig.heartbeat('n2', 1, 1);
  expect(sent(asked(rig, 'n4'), 'voteRequest')).toEqual([]);
});

it('a node stays with a leader that has nothing waiting to be committed', () => {
  const rig = new Rig({ voters, log: [1] });
  for (const id of voters.slice(1)) rig.meet(id);
  follow(rig, 2 * stuckMs);
  expect(sent(asked(rig, 'n4'), 'voteRequest')).toEqual([]);
});

/** A leader that n2 and n3 can hear. For a long time, only n2 has had its last entry. */
function uselessLeader(): Rig {
  const rig = new Rig({ voters, log: [1, 1] });
  for (const id of voters.slice(1)) rig.meet(id);
  rig.lead(['n2', 'n3']);
  for (const id of ['n2', 'n3']) rig.acknowledge(id, rig.status.lastIndex);
  rig.propose('x');
  rig.persist();
  rig.acknowledge('n2', rig.status.lastIndex);
  for (const untilMs = rig.nowMs + stuckMs; rig.nowMs < untilMs;) {
    const [beat] = sent(rig.tick(), 'heartbeat');
    if (beat === undefined) continue;
    for (const from of ['n2', 'n3']) rig.answer(from, beat.round);
  }
  expect(rig.status.role).toBe('leader');
  return rig;
}

it('a stalled leader hands over to a voter that asks for its vote, if that voter has the waiting entries', () => {
  expect(sent(asked(uselessLeader(), 'n2'), 'timeoutNow').map(({ to }) => to)).toEqual(['n2']);
});

it('a request for its vote does not make a leader report a handover in progress as failed', () => {
  const rig = uselessLeader();
  rig.step({ kind: 'transfer', to: 'n3' });
  expect(asked(rig, 'n2').events.map(({ kind }) => kind)).not.toContain('transferFailed');
});

it('a voter that promised the stalled leader a lease keeps it, and waits until the leader hands over', () => {
  const rig = new Rig({ lease: { maxClockDriftPpm: 10_000 }, voters, log: [1] });
  for (const id of voters.slice(1)) rig.meet(id);
  rig.nowMs += timings.electionTimeoutMaxMs;
  rig.append('n2', 1, [1, 1], [1], 1);
  rig.persist();
  const leaseMs = timings.electionTimeoutMinMs;
  for (const untilMs = rig.nowMs + stuckMs; rig.nowMs < untilMs;) {
    rig.nowMs += timings.heartbeatMs;
    rig.receive({ kind: 'heartbeat', from: 'n2', term: 1, commitIndex: 1, round: 1, leaseMs });
  }
  expect(sent(asked(rig, 'n4'), 'voteRequest')).toMatchObject(Array(4).fill({ preVote: true }));
  rig.grant('n4', true);
  expect(sent(rig.grant('n5', true), 'voteRequest')).toEqual([]);
  const told = rig.receive({ kind: 'timeoutNow', from: 'n2', term: 1, lastLogIndex: 2, lastLogTerm: 1 });
  expect(sent(told, 'voteRequest')).toMatchObject(Array(4).fill({ preVote: false, transfer: true }));
});

it('a new leader gets its time, whatever its predecessor could not commit', () => {
  const rig = new Rig({ voters, log: [1] });
  for (const id of voters.slice(1)) rig.meet(id);
  rig.append('n2', 1, [1, 1], [1], 1);
  rig.persist();
  follow(rig, stuckMs);
  rig.heartbeat('n3', 2, 1);
  expect(sent(asked(rig, 'n4'), 'voteRequest')).toEqual([]);
});
