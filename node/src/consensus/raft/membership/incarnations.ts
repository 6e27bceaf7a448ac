import { boundIncarnation } from '../state/membership.ts';
import type { RaftState } from '../state/state.ts';
import type { Member, Membership, NodeId } from '../types.ts';

/**
 * Compares a peer's disk with that of the voter of the same name: there is no such voter (`unbound`), the disk is the
 * same (`bound`), or it is a different one (`replaced`). A voter whose disk was replaced has lost its votes and its
 * log. If it can still name the cluster, it has received a log since then, which happens only after the cluster has
 * admitted it again (`readmitted`); this node just does not know that yet.
 */
export function diskStatus(
  membership: Membership,
  { id, incarnation }: Member,
  clusterId: string | null,
): 'unbound' | 'bound' | 'readmitted' | 'replaced' {
  const bound = boundIncarnation(membership, id);
  if (bound === null) return 'unbound';
  if (bound === incarnation) return 'bound';
  return clusterId === membership.clusterId ? 'readmitted' : 'replaced';
}

/** Begins the refusal of a voter whose disk was replaced. Nodes of all releases look for it, so never reword it. */
export const replacedDiskMarker = 'its disk was replaced';

/** Says why a voter whose disk was replaced may not take part, and what to do about it. */
export function replacedDiskProblem(
  { leaderId }: RaftState,
  membership: Membership,
  { id, incarnation }: Member,
): string {
  // Removing and adding the member is possible only while there is a leader.
  const remedy =
    leaderId === null
      ? 'If a majority of the voters have lost theirs, no leader can be elected: make a new cluster from a disk that is ' +
        'left, with `tutti recover` (docs/reference/operation.md, "A lost majority")'
      : 'If that is lost, remove the member and add it again; the others continue as long as they form a majority';
  return (
    `${replacedDiskMarker}: its incarnation is ${incarnation}, but the cluster knows ${boundIncarnation(membership, id)}. ` +
    `Start it with its previous data directory. ${remedy}`
  );
}

/** Whether the cluster has admitted this peer again with a disk that this node does not know yet. */
export function isReadmitted(state: RaftState, id: NodeId): boolean {
  const membership = state.memberships.current;
  const known = state.knownPeers.get(id);
  if (membership === null || known === undefined) return false;
  return diskStatus(membership, known.member, known.clusterId) === 'readmitted';
}
