import { expect, it } from 'vitest';
import type { SimulatedCluster } from './world/cluster.ts';
import type { SimulatedNode } from './world/node.ts';
import { led, quiet } from './world/quiet.ts';

const committedBy = (cluster: SimulatedCluster): number =>
  Math.max(...cluster.nodes.map((node) => node.committed.length));

/** Proposes to the current leader every 100 ms. Returns the share of the time in which there was one. */
function propose(cluster: SimulatedCluster, forMs: number): number {
  let ledMs = 0;
  for (const untilMs = cluster.scheduler.nowMs + forMs; cluster.scheduler.nowMs < untilMs;) {
    if (cluster.leader !== undefined) {
      cluster.propose(cluster.leader);
      ledMs += 100;
    }
    cluster.scheduler.run(cluster.scheduler.nowMs + 100);
    cluster.refreshLinks();
  }
  return ledMs / forMs;
}

function slowDown(cluster: SimulatedCluster, nodes: readonly SimulatedNode[], syncMs: number): void {
  for (const node of nodes) {
    node.afterSync = (run) =>
      cluster.scheduler.in(syncMs, () => {
        if (node.isUp) node.whenAwake(run);
      });
  }
}

it('L10: a cluster whose disks always take longer than an election timeout is slow, and keeps its leader', () => {
  for (let seed = 1; seed <= 4; seed += 1) {
    const cluster = led(seed, quiet(seed % 2 === 0 ? 3 : 5));
    // Each sync takes a second.
    cluster.syncStall = 1;
    propose(cluster, 10_000);
    const { leader } = cluster;
    const [term, before] = [leader?.core?.status().term, committedBy(cluster)];
    propose(cluster, 10_000);
    expect(cluster.leader?.core?.status().term).toBe(term);
    expect(committedBy(cluster) - before).toBeGreaterThan(60);
  }
});

it.each([
  { size: 3, fast: 1 },
  { size: 5, fast: 1 },
  { size: 5, fast: 2 },
])('L10: $fast fast disks of $size leave the others their time to vote', ({ size, fast }) => {
  for (let seed = 1; seed <= 2; seed += 1) {
    const cluster = led(seed, quiet(size));
    const others = cluster.nodes.filter((node) => node !== cluster.leader);
    const slow = cluster.nodes.filter((node) => !others.slice(0, fast).includes(node));
    slowDown(cluster, slow, 500);
    propose(cluster, 10_000);
    const before = committedBy(cluster);
    expect(propose(cluster, 30_000)).toBeGreaterThan(0.7);
    expect(committedBy(cluster)).toBeGreaterThan(before + 100);
  }
});

it.each([0.3, 0.5])('L10: disks that take a second for %d of their writes keep a leader most of the time', (share) => {
  for (let seed = 1; seed <= 2; seed += 1) {
    const cluster = led(seed, quiet(3));
    cluster.syncStall = share;
    propose(cluster, 10_000);
    expect(propose(cluster, 60_000)).toBeGreaterThan(0.7);
  }
});

it('a leader whose process ends is replaced within one or two terms, even if it takes 50 ms to save a vote', () => {
  for (let seed = 1; seed <= 8; seed += 1) {
    const cluster = led(seed, quiet(3));
    slowDown(cluster, cluster.nodes, 50);
    propose(cluster, 2_000);
    const leader = cluster.leader!;
    const { term } = leader.core!.status();
    cluster.crash(leader);
    cluster.scheduler.run(cluster.scheduler.nowMs + 500, () => cluster.leader?.core?.status().committedInTerm === true);
    expect(cluster.leader?.core?.status().committedInTerm).toBe(true);
    expect(cluster.leader!.core!.status().term - term).toBeLessThanOrEqual(2);
  }
});
