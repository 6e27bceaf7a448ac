import { parseClusterNodes } from '../../../consensus/network.ts';
import type { ListedPeer } from '../../../consensus/index.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { formatAddress } from '../../../lib/net/address.ts';

/** An entry of a list, kept outside the cluster, of the nodes that should be members. */
export interface ListedMember {
  readonly id: string;
  /** host:port. */
  readonly address: string;
  readonly isLearner: boolean;
}

/** A list that may change, as far as this node knows it. */
export interface MemberList {
  /** Null until the list has been read for the first time. */
  members(): readonly ListedMember[] | null;
  /** Whether the list was read recently enough to justify removing members. */
  isFresh(): boolean;
  /** Why the last attempt to read the list failed, or null. */
  problem(): string | null;
  close(): void;
}

export interface MemberListOptions {
  readonly onChange: () => void;
  /** Called each time the list could not be read or parsed. */
  readonly onFailure: (error: TuttiError) => void;
}

/**
 * Returns a list that never changes. It admits members but removes none, because others may have joined since it was
 * written.
 */
export function fixedList(members: readonly ListedMember[]): MemberList {
  return { members: () => members, isFresh: () => false, problem: () => null, close: () => undefined };
}

/** Parses a list whose members may change, and sorts it by id. Throws SETTINGS_INVALID, also if an entry has no id. */
export function parseMembers(text: string, origin: string): readonly ListedMember[] {
  return membersOf(parseClusterNodes(text, origin), origin);
}

/**
 * Returns the entries sorted by id. Throws SETTINGS_INVALID if all are learners, or if one has no id, because nothing
 * else identifies a node that joins later.
 */
export function membersOf(peers: readonly ListedPeer[], origin: string): readonly ListedMember[] {
  const nameless = peers.filter(({ id }) => id === null).map(({ host, port }) => formatAddress(host, port));
  if (nameless.length > 0) {
    const message =
      `${origin}: a list that may change, or that has learners, needs an id for every node (id=host:port); these have none: ` +
      nameless.join(', ');
    throw new TuttiError('SETTINGS_INVALID', message);
  }
  if (peers.every(({ isLearner }) => isLearner === true)) {
    throw new TuttiError('SETTINGS_INVALID', `${origin}: every node is a learner; a cluster needs at least one voter`);
  }
  return peers
    .map(({ id, host, port, isLearner = false }) => ({ id: id!, address: formatAddress(host, port), isLearner }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}
