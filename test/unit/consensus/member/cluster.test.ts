import { describe, expect, it } from 'vitest';
import { MemoryDisk, MemoryLogStore } from '../../../support/memory-stores/memory-log-store.ts';
import { MemoryCluster } from './memory-cluster.ts';

const kinds = (events: readonly { readonly kind: string }[]): string[] => events.map(({ kind }) => kind);

describe('three members with real cores on virtual time', () => {
  it("found one cluster and apply the leader's commands", async () => {
    const cluster = await MemoryCluster.open('a', 'b', 'c');
    const leader = await cluster.leader();
    expect(await cluster.propose(leader, 'x')).toMatchObject({ result: 'X' });
    await cluster.allApplied(['x']);
    const ids = [...cluster.members.values()].map(({ consensus }) => consensus.status().membership!.clusterId);
    expect(new Set(ids)).toEqual(new Set([`founded-by-${leader.id}`]));
    expect(leader.events).toContainEqual(
      expect.objectContaining({ kind: 'leadershipGained', term: leader.consensus.status().term }),
    );
  });

  it('form a cluster even if there is only one member', async () => {
    const cluster = await MemoryCluster.open('a');
    const leader = await cluster.leader();
    expect(await cluster.propose(leader, 'x')).toMatchObject({ result: 'X' });
  });

  it('a member that joins founds no cluster, even if it is restarted without join (M14)', async () => {
    const disk = new MemoryDisk();
    const start = (joins: boolean): Promise<MemoryCluster> =>
      MemoryCluster.openWith({ joins, store: new MemoryLogStore({ disk }) }, 'a');
    const first = await start(true);
    await first.time.until('its first step', () => first.time.timersMs.length > 0);
    await first.stop(first.members.get('a')!);
    await expect((await start(false)).leader()).rejects.toThrow('for a leader');
  });

  it('a closing leader settles its proposals, and another takes over', async () => {
    const cluster = await MemoryCluster.open('a', 'b', 'c');
    const first = await cluster.leader();
    await cluster.propose(first, 'x');
    const pending = first.consensus.propose(Buffer.from('y'));
    cluster.time.runDeferred();
    const outcome = cluster.outcome(pending);
    await cluster.stop(first);
    expect(await outcome).toMatchObject({ code: 'OUTCOME_UNKNOWN' });
    const second = await cluster.leader();
    expect(second.id).not.toBe(first.id);
    expect(await cluster.propose(second, 'z')).toMatchObject({ result: 'Z' });
  });

  it('a leader that is cut off ends its proposals as unknown, and follows the new leader when it returns', async () => {
    const cluster = await MemoryCluster.open('a', 'b', 'c');
    const first = await cluster.leader();
    await cluster.propose(first, 'x');
    cluster.isolate(first.id);
    expect(await cluster.propose(first, 'lost')).toMatchObject({ code: 'OUTCOME_UNKNOWN' });
    expect(kinds(first.events).filter((kind) => kind.startsWith('leadership'))).toEqual([
      'leadershipGained',
      'leadershipLost',
    ]);
    const second = await cluster.leader(cluster.others(first));
    await cluster.propose(second, 'y');
    cluster.rejoin(first.id);
    await cluster.allApplied(['x', 'y']);
    expect(await cluster.propose(first, 'z')).toMatchObject({ code: 'NOT_LEADER' });
  });

  it('a leader whose disk hangs loses the leadership although it is running (L10)', async () => {
    const cluster = await MemoryCluster.open('a', 'b', 'c');
    const first = await cluster.leader();
    await cluster.propose(first, 'x');
    let answer!: () => void;
    const hang = new Promise<void>((resolve) => (answer = resolve));
    cluster.syncs.set(first.id, () => hang);
    void first.consensus.propose(Buffer.from('y')).catch(() => undefined);
    const second = await cluster.leader(cluster.others(first));
    expect(first.consensus.status().leading).toBe(false);
    expect(await cluster.propose(second, 'z')).toMatchObject({ result: 'Z' });
    cluster.syncs.delete(first.id);
    answer();
    await cluster.time.until('the slow one to catch up', () => first.machine.applied.at(-1) === 'z');
    expect(first.machine.applied).toEqual(second.machine.applied);
  });

  it('a follower whose disk hangs delays neither writes nor membership changes that can do without it, and catches up (H4, R18)', async () => {
    const cluster = await MemoryCluster.open('a', 'b', 'c');
    const leader = await cluster.leader();
    const { term } = leader.consensus.status();
    const [slow, sound] = cluster.others(leader);
    let answer!: () => void;
    const hang = new Promise<void>((resolve) => (answer = resolve));
    cluster.syncs.set(slow!.id, () => hang);
    const texts = Array.from({ length: 200 }, (_, at) => `x${at}`);
    for (const text of texts) expect(await cluster.propose(leader, text)).toMatchObject({ result: text.toUpperCase() });
    const untilMs = cluster.time.nowMs + 5_000;
    await cluster.time.until('five seconds of it', () => cluster.time.nowMs >= untilMs);
    expect(slow!.machine.applied).not.toContain('x199');
    expect(await cluster.outcome(leader.consensus.addNode('d', 'host-d:7000'))).toBeUndefined();
    const withoutSound = await cluster.outcome(leader.consensus.removeNode(sound!.id));
    expect(withoutSound).toMatchObject({ code: 'QUORUM_AT_RISK' });
    cluster.syncs.delete(slow!.id);
    answer();
    await cluster.allApplied(texts);
    expect(leader.consensus.status()).toMatchObject({ role: 'leader', term });
  });

  it('a leader whose disk fails ends, and another takes over (L11, W5)', async () => {
    const cluster = await MemoryCluster.open('a', 'b', 'c');
    const first = await cluster.leader();
    cluster.syncs.set(first.id, () => Promise.reject(new Error('input/output error')));
    expect(await cluster.propose(first, 'x')).toMatchObject({ code: 'OUTCOME_UNKNOWN' });
    expect(first.events).toContainEqual(expect.objectContaining({ kind: 'fatal' }));
    await cluster.leader(cluster.others(first));
  });

  it('a restarted member applies its log once, in order (H2)', async () => {
    const cluster = await MemoryCluster.open('a', 'b', 'c');
    const leader = await cluster.leader();
    for (const text of ['x', 'y']) await cluster.propose(leader, text);
    await cluster.allApplied(['x', 'y']);
    const follower = cluster.others(leader)[0]!;
    await cluster.stop(follower);
    await cluster.propose(leader, 'z');
    const restarted = await cluster.start(follower.id);
    await cluster.allApplied(['x', 'y', 'z']);
    await cluster.propose(leader, 'after');
    await cluster.allApplied(['x', 'y', 'z', 'after']);
    expect(restarted.events.some(({ kind }) => kind === 'fatal')).toBe(false);
  });

  it('a process that stood still for five seconds starts no election: it first reads what has arrived (H5)', async () => {
    const cluster = await MemoryCluster.open('a', 'b', 'c');
    const leader = await cluster.leader();
    await cluster.propose(leader, 'x');
    await cluster.allApplied(['x']);
    const { term } = leader.consensus.status();
    cluster.time.advance(5_000);
    expect(await cluster.propose(leader, 'y')).toMatchObject({ result: 'Y' });
    expect(leader.consensus.status()).toMatchObject({ term, leading: true });
  });

  it('send each other requests, and learn at once when a peer is gone', async () => {
    const cluster = await MemoryCluster.open('a', 'b', 'c');
    await cluster.leader();
    const [a, b] = [cluster.members.get('a')!, cluster.members.get('b')!];
    b.consensus.handle('greet', (body, from) =>
      Promise.resolve(Buffer.from(`${from} said ${Buffer.from(body).toString()}`)),
    );
    const answer = await cluster.outcome(a.consensus.request('b', 'greet', Buffer.from('hello'), 1_000));
    expect(Buffer.from(answer as Uint8Array).toString()).toBe('a said hello');
    b.consensus.handle('never', () => new Promise(() => undefined));
    const lost = a.consensus.request('b', 'never', Buffer.from(''), 60_000);
    cluster.time.runDeferred();
    cluster.network.disconnect('a', 'b');
    expect(await cluster.outcome(lost)).toMatchObject({ code: 'PEER_LOST' });
  });
});
