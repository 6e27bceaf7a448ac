import { expect, it } from 'vitest';
import { WholeCluster } from './cluster.ts';
import type { MemberProcess } from './process.ts';

const withinMs = 60_000;

it('a leader with a full disk steps down, stays alive, and may lead again once there is space (W8)', async () => {
  const cluster = new WholeCluster(1, 3);
  const { world, outcomes } = cluster;
  cluster.isHealed = true;
  for (const id of cluster.ids) void cluster.boot(id);
  const until = async (what: string, isSo: () => boolean): Promise<void> => {
    expect(await world.run(isSo, world.nowMs + withinMs), what).toBe(true);
  };
  const leaders = (): MemberProcess[] => cluster.alive.filter(({ consensus }) => consensus!.status().leading);
  const acknowledged = (): number => outcomes.filter(({ kind }) => kind === 'acknowledged').length;
  const propose = (): void => {
    if (cluster.alive.length > 0) cluster.propose();
    world.after(20, propose);
  };
  propose();
  await until('a leader that commits', () => leaders().length === 1 && acknowledged() > 10);
  const [first] = leaders();
  const { id } = first!.parts;
  cluster.disk(id).capacityBytes = 0;
  await until('another leader', () => leaders().some((leader) => leader !== first));
  const before = acknowledged();
  await until('that commits', () => acknowledged() > before + 10);
  expect(leaders()).not.toContain(first);
  expect(first!.isAlive).toBe(true);

  cluster.disk(id).capacityBytes = Infinity;
  await until('room to be noticed', () => cluster.counts.roomAgain === 1);
  const applied = leaders()[0]!.machine.applied.length;
  // It is asked less and less often whether it can take a snapshot.
  await until('the first one to catch up', () => first!.machine.applied.length > applied);
  leaders()[0]!
    .consensus!.transferLeadership(id)
    .catch((error: unknown) => cluster.failures.push(String(error)));
  await until('the first one to lead again', () => leaders().includes(first!));
  expect(cluster.failures).toEqual([]);
});
