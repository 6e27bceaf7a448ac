import { expect, it } from 'vitest';
import { chunkBytes } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import type { MemoryCluster, MemoryMember } from '../memory-cluster.ts';
import { openTrio } from '../memory-cluster.ts';
import { lastOf, leftBehind, onRequest, trio, write } from '../snapshots/snapshot-trio.ts';

/** The health events of a member from now on, each with the index applied at that time. */
function healthOf({ consensus }: MemoryMember): { readonly health: string; readonly appliedIndex: number }[] {
  const said: { health: string; appliedIndex: number }[] = [];
  consensus.subscribe((event) => {
    if (event.kind !== 'health') return;
    said.push({ health: event.health, appliedIndex: consensus.status().appliedIndex });
  });
  return said;
}

async function comesBack(cluster: MemoryCluster, leader: MemoryMember, away: MemoryMember): Promise<void> {
  const { commitIndex } = leader.consensus.status();
  const said = healthOf(away);
  await cluster.time.until('it to miss the leader', () => said.at(-1)?.health === 'unhealthy');
  cluster.rejoin(away.id);
  await cluster.time.until('health', () => said.at(-1)?.health === 'healthy');
  expect(said.map(({ health }) => health)).toEqual(['unhealthy', 'recovering', 'healthy']);
  expect(said.at(-1)!.appliedIndex).toBe(commitIndex);
}

it('a returning member is recovering until it has everything that was committed without it', async () => {
  const { cluster, leader, follower: away } = await openTrio();
  await cluster.time.until('all to be met', () => leader.consensus.status().membership?.unmet === 0);
  cluster.isolate(away.id);
  // More than fits into one message.
  for (let at = 0; at < 8; at += 1) await cluster.propose(leader, 'x'.repeat(1024 * 1024));
  await comesBack(cluster, leader, away);
});

it('a returning member is recovering until it has the snapshot, and the log after it', async () => {
  const cluster = await trio({ ...onRequest, maxBytesPerSecond: 10 * chunkBytes });
  const { leader, away } = await leftBehind(cluster, 20 * chunkBytes);
  await comesBack(cluster, leader, away);
});

it('a healthy member that falls so far behind that it is sent a snapshot is recovering', async () => {
  const cluster = await trio();
  const leader = await cluster.leader();
  const [slow] = cluster.others(leader) as [MemoryMember];
  const isHealthy = (): boolean => slow.events.findLast(({ kind }) => kind === 'health')?.names[0] === 'health.healthy';
  await cluster.time.until('health', isHealthy);
  const said = healthOf(slow);
  cluster.onSend = (_from, to, frame) =>
    to !== slow.id || frame.kind !== 'raft' || frame.message.kind !== 'appendRequest';
  await write(cluster, leader, 'one', 'two', 'three');
  await cluster.outcome(leader.consensus.snapshot());
  cluster.onSend = () => true;
  await cluster.time.until('the state', () => lastOf(slow) === lastOf(leader) && isHealthy());
  expect(said).toMatchObject([{ health: 'recovering' }, { health: 'healthy' }]);
  expect(slow.machine.restores).toBe(1);
});
