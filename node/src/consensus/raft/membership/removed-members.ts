import type { Incarnation, Member, Membership, NodeId } from '../types.ts';

/**
 * How many disks of removed members a membership lists: more than a cluster removes while one of them is disconnected.
 * Each costs 60 bytes in every later membership entry. A node that is no longer listed and has not learned of its
 * removal follows the log, but does not count.
 */
const maxRemoved = 32;

/** Stands for the disk of a learner that was disconnected when it was removed. */
export const unknownDisk: Incarnation = '';

/**
 * Adds a disk to the list of removed ones. A disk stays on the list when its member is added again: being a current
 * member takes precedence.
 */
export function withRemoved({ removed }: Membership, disk: Member): Member[] {
  const others = removed.filter(({ id, incarnation }) => id !== disk.id || incarnation !== disk.incarnation);
  return [...others, disk].slice(-maxRemoved);
}

/** Whether this is the disk of a removed member. */
export function wasRemoved({ removed }: Membership, { incarnation }: Pick<Member, 'incarnation'>): boolean {
  return removed.some((disk) => disk.incarnation === incarnation);
}

/**
 * Whether a learner of this name was removed while its disk was unknown. This says something only about a node that has
 * a log of this cluster.
 */
export function wasRemovedWhileAway({ removed }: Membership, id: NodeId): boolean {
  return removed.some((disk) => disk.id === id && disk.incarnation === unknownDisk);
}
