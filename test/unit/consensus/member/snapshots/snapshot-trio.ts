import { expect } from 'vitest';
import { defaultSnapshotPolicy } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import type { SnapshotPolicy } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import { MemoryCluster } from '../memory-cluster.ts';
import type { MemoryMember } from '../memory-cluster.ts';

/** Only the snapshots that a test requests. */
export const onRequest: SnapshotPolicy = { ...defaultSnapshotPolicy, intervalMs: 1e9, logBytes: 1e12 };

export const trio = (policy = onRequest): Promise<MemoryCluster> => MemoryCluster.openWith({ policy }, 'a', 'b', 'c');

export async function write(cluster: MemoryCluster, member: MemoryMember, ...texts: string[]): Promise<void> {
  for (const text of texts) expect(await cluster.propose(member, text)).toMatchObject({ result: text.toUpperCase() });
}

/** A single member that leads, and has written "one". */
export async function alone(policy = onRequest): Promise<{ cluster: MemoryCluster; leader: MemoryMember }> {
  const cluster = await MemoryCluster.openWith({ policy }, 'a');
  const leader = await cluster.leader();
  await write(cluster, leader, 'one');
  return { cluster, leader };
}

export const lastOf = ({ machine }: MemoryMember): string => machine.applied.join();

/** A follower that is away while the others write, and compact what they wrote. */
export async function leftBehind(
  cluster: MemoryCluster,
  padding = 0,
): Promise<{ leader: MemoryMember; away: MemoryMember }> {
  const leader = await cluster.leader();
  await write(cluster, leader, 'one');
  await cluster.allApplied(['one']);
  const [away] = cluster.others(leader) as [MemoryMember];
  cluster.isolate(away.id);
  await write(cluster, leader, 'two', 'three');
  for (const member of cluster.members.values()) member.machine.padding = padding;
  await cluster.outcome(leader.consensus.snapshot());
  return { leader, away };
}
