/** A member's name, unique in its cluster. */
export type NodeId = string;

/**
 * The random id of a data directory. A member that returns with a different one has lost its disk and is a new member.
 */
export type Incarnation = string;

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader';

export type EntryKind = 'noop' | 'membership' | 'command';

export interface Entry {
  readonly index: number;
  readonly term: number;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** A position in a log, by which voters compare logs (Raft paper, 5.4.1). */
export interface LogPosition {
  readonly index: number;
  readonly term: number;
}

/** What must be on disk before a node sends any promise (Raft paper, figure 2). */
export interface HardState {
  readonly term: number;
  readonly votedFor: NodeId | null;
  /**
   * Whether this node knows that the cluster has been founded, even if its own log is empty. Such a node never founds
   * another cluster (ADR 11).
   */
  readonly foundedElsewhere: boolean;
}

/** The state of a node that has promised nothing yet. */
export const emptyHardState: HardState = { term: 0, votedFor: null, foundedElsewhere: false };

export interface Member {
  readonly id: NodeId;
  readonly incarnation: Incarnation;
}

/**
 * Voters that decide by a majority of `voters.length + unmet`. `unmet` is the number of listed members that have never
 * connected. They count towards the size of the set, but never as votes.
 */
export interface VoterSet {
  readonly voters: readonly Member[];
  readonly unmet: number;
}

/**
 * The members of the cluster, as stored in a log entry of kind `membership`. A membership takes effect when its entry
 * is appended, and is rolled back if that entry is truncated.
 */
export interface Membership extends VoterSet {
  readonly clusterId: string;
  /** The names of the unmet members. Empty if the operator's list gives no names. */
  readonly awaited: readonly NodeId[];
  /**
   * Members that receive the log but have no vote. They are identified by name alone, because none of their promises
   * matter; a member is bound to its disk when it becomes a voter.
   */
  readonly learners: readonly NodeId[];
  /**
   * During a joint membership, the voters before the change, a majority of whom must also agree. Null when no change is
   * in progress.
   */
  readonly outgoing: VoterSet | null;
  /** The host:port of each added member. The founders' addresses are in the operator's list. */
  readonly addresses: Readonly<Record<NodeId, string>>;
  /**
   * The disks of removed members, most recent last. A removed member learns of its removal from here, even if its own
   * log no longer shows it.
   */
  readonly removed: readonly Member[];
}

/**
 * What a snapshot represents: the state after applying every entry up to and including `index`, and the membership at
 * that point.
 */
export interface SnapshotMetadata extends LogPosition {
  readonly membership: Membership;
  /** The index of the entry that introduced this membership. */
  readonly membershipIndex: number;
}

/**
 * One write: the hard state, then a truncation, then a new base, then entries. The host reports the batch as durable by
 * its ticket.
 */
export interface PersistBatch {
  readonly ticket: number;
  readonly hardState: HardState | null;
  /** Removes all entries from this index on before `entries` are appended. Null truncates nothing. */
  readonly truncateFrom: number | null;
  /**
   * From now on the log begins after this entry, because a durable snapshot covers everything up to it. A log that ends
   * before the base becomes empty. Always comes with `hardState`, so that storage can delete everything older than this
   * batch.
   */
  readonly base: LogPosition | null;
  readonly entries: readonly Entry[];
}

export interface Timings {
  readonly heartbeatMs: number;
  readonly electionTimeoutMinMs: number;
  readonly electionTimeoutMaxMs: number;
  /**
   * About one round trip. When the leader's process has ended, the voters campaign one after another at this interval,
   * and wait as long before they retry.
   */
  readonly fastElectionStepMs: number;
}

/**
 * The built-in timings (docs/reference/settings.md). `lan` is for one data centre, `wan` for regions of one continent
 * or more.
 */
export const timingProfiles = {
  lan: { heartbeatMs: 50, electionTimeoutMinMs: 150, electionTimeoutMaxMs: 300, fastElectionStepMs: 5 },
  wan: { heartbeatMs: 250, electionTimeoutMinMs: 2_500, electionTimeoutMaxMs: 5_000, fastElectionStepMs: 80 },
} as const satisfies Record<string, Timings>;
