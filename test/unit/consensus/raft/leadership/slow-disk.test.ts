import { describe, expect, it } from 'vitest';
import { replicateTo, leader } from '../membership/leader-rig.ts';
import { Rig, sent, timings } from '../rig.ts';

const { electionTimeoutMaxMs, heartbeatMs } = timings;

/** Lets time pass while heartbeats are answered and the disk is silent. */
function pass(rig: Rig, ms: number): void {
  for (const untilMs = rig.nowMs + ms; rig.nowMs < untilMs && rig.status.role === 'leader';) {
    const [beat] = sent(rig.tick(), 'heartbeat');
    if (beat === undefined) continue;
    for (const from of ['n2', 'n3']) rig.answer(from, beat.round);
  }
}

describe('L10: a hanging disk', () => {
  it('costs the leadership after the longest election timeout, although heartbeats are answered', () => {
    const rig = new Rig();
    rig.lead();
    rig.acknowledge('n2', 2);
    rig.propose('never written');
    const sinceMs = rig.nowMs;
    pass(rig, electionTimeoutMaxMs - heartbeatMs);
    expect(rig.status.role).toBe('leader');
    pass(rig, 2 * heartbeatMs);
    expect(rig.status).toMatchObject({ role: 'follower', leaderId: null });
    expect(rig.nowMs).toBe(sinceMs + electionTimeoutMaxMs);
  });

  it('costs it later if it was slow before, but never after more than five of the longest timeouts', () => {
    const rig = new Rig();
    rig.lead();
    rig.acknowledge('n2', 2);
    // Each pair is as slow as the previous one allows.
    for (const timeouts of [0.8, 0.8, 1.4, 1.4, 2.5, 2.5]) {
      rig.propose('slow');
      pass(rig, timeouts * electionTimeoutMaxMs);
      rig.persist();
      rig.acknowledge('n2', rig.status.lastIndex);
    }
    expect(rig.status.role).toBe('leader');
    rig.propose('never written');
    const sinceMs = rig.nowMs;
    pass(rig, 10 * electionTimeoutMaxMs);
    expect(rig.status.role).toBe('follower');
    expect(rig.nowMs).toBe(sinceMs + 5 * electionTimeoutMaxMs);
  });

  it('is not blamed for a pause of the process', () => {
    const rig = new Rig({ voters: ['n1'] });
    rig.tick();
    rig.persist();
    rig.persist();
    rig.propose('written meanwhile');
    rig.nowMs += 10 * electionTimeoutMaxMs;
    rig.step({ kind: 'tick' });
    rig.persist();
    expect(rig.status).toMatchObject({ role: 'leader', commitIndex: rig.status.lastIndex });
  });

  it('costs nothing while it answers in time, however much it has to write', () => {
    const rig = new Rig();
    rig.lead();
    rig.acknowledge('n2', 2);
    for (let round = 0; round < 20; round += 1) {
      const ticket = rig.propose('a').persist!.ticket;
      pass(rig, 0.3 * electionTimeoutMaxMs);
      rig.propose('b');
      pass(rig, 0.3 * electionTimeoutMaxMs);
      rig.persist(ticket);
      rig.persist();
    }
    expect(rig.status.role).toBe('leader');
  });

  it('is judged by its last answer, not by the total time for everything it was given at once', () => {
    const rig = new Rig();
    rig.lead();
    rig.acknowledge('n2', 2);
    const tickets = Array.from({ length: 10 }, () => rig.propose('a').persist!.ticket);
    for (const ticket of tickets.slice(0, -1)) {
      pass(rig, 0.3 * electionTimeoutMaxMs);
      rig.persist(ticket);
    }
    expect(rig.status.role).toBe('leader');
    const answeredMs = rig.nowMs;
    pass(rig, 2 * electionTimeoutMaxMs);
    expect(rig.status.role).toBe('follower');
    expect(rig.nowMs).toBe(answeredMs + electionTimeoutMaxMs);
  });

  it('keeps a node from campaigning until it answers', () => {
    const rig = new Rig();
    rig.append('n2', 1, [1, 1], [1]);
    for (let round = 0; round < 5; round += 1) {
      rig.nowMs += electionTimeoutMaxMs;
      expect(sent(rig.tick(), 'voteRequest')).toEqual([]);
    }
    rig.persist();
    expect(sent(rig.tick(), 'voteRequest')).not.toEqual([]);
  });

  it('is the reported reason when a candidate cannot save its own vote', () => {
    const rig = new Rig();
    rig.campaign([]);
    rig.grant('n2', true);
    expect(rig.status.role).toBe('candidate');
    expect(rig.tick().events).toContainEqual(
      expect.objectContaining({
        kind: 'roleChanged',
        role: 'follower',
        reason: expect.stringContaining('its own disk') as string,
      }),
    );
  });

  it('makes the leader refuse a proposal that comes before the tick that would have noticed', () => {
    const rig = new Rig();
    rig.lead();
    rig.acknowledge('n2', 2);
    rig.propose('never written');
    rig.nowMs += electionTimeoutMaxMs;
    expect(rig.propose('too late').proposal).toMatchObject({ accepted: false, reason: 'notLeader' });
  });
});

it('L10: a leader that steps down because of a slow disk lets the others try first for two election timeouts', () => {
  const writingMs = 500;
  const rig = new Rig();
  rig.lead();
  rig.acknowledge('n2', 2);
  for (let write = 0; write < 2; write += 1) {
    rig.propose('slow');
    for (let part = 0; part < 2; part += 1) {
      rig.nowMs += writingMs / 2;
      rig.acknowledge('n2', 2);
    }
    rig.persist();
  }
  rig.step({ kind: 'resign' });
  expect(rig.status.role).toBe('follower');
  expect(rig.core.deadlineMs() - rig.nowMs).toBeGreaterThan(2 * writingMs + 2 * electionTimeoutMaxMs);
});

it("M12: a dead voter is removed while the others' disks take 500 ms for each write", () => {
  const rig = leader();
  rig.step({ kind: 'peerDown', id: 'n3' });
  for (const writingMs of [200, 200, 350, 350, 500, 500]) {
    rig.propose('slow');
    pass(rig, writingMs);
    replicateTo(rig, 'n2');
  }
  rig.propose('under way');
  pass(rig, 450);
  expect(rig.change({ kind: 'remove', id: 'n3' }).change).toMatchObject({ accepted: true });
});
