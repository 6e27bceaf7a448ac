import { describe, expect, it } from 'vitest';
import { knownLeader } from '../../../../../node/src/consensus/member/leadership/known-leader.ts';
import { openTrio } from '../memory-cluster.ts';

describe('waiting for a leader', () => {
  it('ends at once if there is one', async () => {
    const { cluster, leader } = await openTrio();
    for (const { consensus } of cluster.members.values()) {
      expect(await knownLeader(consensus, 0, cluster.time.clock)).toBe(leader.id);
    }
  });

  it('continues while the last leader cannot be reached', async () => {
    const { cluster, leader } = await openTrio();
    const others = cluster.others(leader);
    cluster.isolate(leader.id);
    await cluster.time.until('the others to miss the leader', () =>
      others.every(({ events }) =>
        events.some((event) => event.kind === 'peerDown' && event.peer.nodeId === leader.id),
      ),
    );
    const told = Promise.all(others.map(({ consensus }) => knownLeader(consensus, 2_000, cluster.time.clock)));
    const [first, second] = (await cluster.outcome(told)) as string[];
    expect(first).toBe(second);
    expect(others.map(({ id }) => id)).toContain(first);
  });

  it('fails when the time is up, or when this member ends', async () => {
    const { cluster, leader: lone } = await openTrio();
    for (const { id } of cluster.others(lone)) cluster.isolate(id);
    await cluster.outcome(lone.consensus.read(() => 0));
    const waiting = (timeoutMs: number): Promise<unknown> =>
      cluster.outcome(knownLeader(lone.consensus, timeoutMs, cluster.time.clock));
    expect(await waiting(500)).toMatchObject({ code: 'NO_LEADER' });
    const ending = knownLeader(lone.consensus, 60_000, cluster.time.clock);
    await Promise.all([cluster.stop(lone), expect(ending).rejects.toMatchObject({ code: 'SHUTTING_DOWN' })]);
  });

  it('fails at once on a member that has ended, whether it led or followed, was closed or failed', async () => {
    const { cluster, leader, follower, other: failed } = await openTrio();
    cluster.syncs.set(failed.id, () => Promise.reject(new Error('EIO')));
    await cluster.propose(leader, 'x');
    await cluster.time.until('its end', () => failed.events.some(({ kind }) => kind === 'fatal'));
    await Promise.all([leader, follower].map((member) => cluster.stop(member)));
    const timers = cluster.time.timersMs.length;
    for (const { consensus } of [leader, follower, failed]) {
      await expect(knownLeader(consensus, 1e9, cluster.time.clock)).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
    }
    expect(cluster.time.timersMs).toHaveLength(timers);
  });
});
