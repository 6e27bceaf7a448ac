import { describe, expect, it } from 'vitest';
import { MemoryDisk, MemoryLogStore } from '../../../support/memory-stores/memory-log-store.ts';
import { MemoryCluster, openTrio } from './memory-cluster.ts';

describe('three members with real cores on virtual time', () => {
  it('a member that joins founds no cluster, even if it is restarted without join (M14)', async () => {
    const disk = new MemoryDisk();
    const start = (joins: boolean): Promise<MemoryCluster> =>
      MemoryCluster.openWith({ joins, store: new MemoryLogStore({ disk }) }, 'a');
    const first = await start(true);
    await first.time.until('its first step', () => first.time.timersMs.length > 0);
    await first.stop(first.members.get('a')!);
    await expect((await start(false)).leader()).rejects.toThrow('for a leader');
  });

  it('a leader whose disk hangs loses the leadership although it is running (L10)', async () => {
    const { cluster, leader: first } = await openTrio();
    await cluster.propose(first, 'x');
    const answer = cluster.hang(first);
    void first.consensus.propose(Buffer.from('y')).catch(() => undefined);
    const second = await cluster.leader(cluster.others(first));
    expect(first.consensus.status().leading).toBe(false);
    expect(await cluster.propose(second, 'z')).toMatchObject({ result: 'Z' });
    answer();
    await cluster.time.until('the slow one to catch up', () => first.machine.applied.at(-1) === 'z');
    expect(first.machine.applied).toEqual(second.machine.applied);
  });

  it('a follower whose disk hangs delays neither writes nor membership changes that can do without it, and catches up (H4, R18)', async () => {
    const { cluster, leader, follower: slow, other: sound } = await openTrio();
    const { term } = leader.consensus.status();
    const answer = cluster.hang(slow);
    const texts = Array.from({ length: 200 }, (_, at) => `x${at}`);
    for (const text of texts) expect(await cluster.propose(leader, text)).toMatchObject({ result: text.toUpperCase() });
    await cluster.time.pass(5_000);
    expect(slow.machine.applied).not.toContain('x199');
    expect(await cluster.outcome(leader.consensus.addNode('d', 'host-d:7000'))).toBeUndefined();
    const withoutSound = await cluster.outcome(leader.consensus.removeNode(sound.id));
    expect(withoutSound).toMatchObject({ code: 'QUORUM_AT_RISK' });
    answer();
    await cluster.allApplied(texts);
    expect(leader.consensus.status()).toMatchObject({ role: 'leader', term });
  });

  it('a process that stood still for five seconds starts no election: it first reads what has arrived (H5)', async () => {
    const { cluster, leader } = await openTrio();
    await cluster.propose(leader, 'x');
    await cluster.allApplied(['x']);
    const { term } = leader.consensus.status();
    cluster.time.advance(5_000);
    expect(await cluster.propose(leader, 'y')).toMatchObject({ result: 'Y' });
    expect(leader.consensus.status()).toMatchObject({ term, leading: true });
  });
});
