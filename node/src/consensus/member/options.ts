import type { Clock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import type { LeaseOptions, RaftLimits } from '../raft/core.ts';
import type { Incarnation, NodeId, Timings } from '../raft/types.ts';
import type { LogStore } from '../storage/log-store.ts';
import type { PeerIdentity, Transport } from '../transport/transport.ts';
import type { SnapshotStore } from '../storage/snapshot-store.ts';
import type { StateMachine } from './consensus.ts';
import type { SnapshotPolicy } from './snapshots/policy.ts';

/** What a node tells its peers about itself. The member adds the cluster id once that is certain. */
export interface SelfDescription {
  readonly nodeId: NodeId;
  readonly incarnation: Incarnation;
  /** New with each start of the process. */
  readonly session: string;
  readonly region: string;
  readonly apiAddress: string;
  /** Among the voters that could lead, one with the highest priority is preferred. From 0 to 100; default 0. */
  readonly electionPriority?: number;
  /**
   * Whether this node wants no vote. This only informs the operator or component that changes the membership; the core
   * relies on the log alone. Default: false.
   */
  readonly isLearner?: boolean;
}

export interface Formats {
  readonly readable: number;
  /** The format that a peer needs in order to read the current state. Null if every build can read it. */
  readonly needed: number | null;
}

export interface ConsensusOptions<Result> {
  readonly self: SelfDescription;
  /** The host:port where the others reach this member, for `status()` and the admin API. */
  readonly address?: string;
  /** How many members the operator's list has, including this one. */
  readonly listedSize: number;
  /**
   * The ids of these members, as far as the list has them. If all are known, `removeNode` can give up a founder that no
   * leader has met.
   */
  readonly listedIds?: readonly NodeId[];
  /**
   * Whether an existing cluster will add this node. If so, the node never founds one, not even after a restart, and
   * even if the list names it.
   */
  readonly joins?: boolean;
  /**
   * Nodes that are not in the transport's list: host:port by id. They are dialled until the log says that they are not
   * members.
   */
  readonly contacts?: Readonly<Record<NodeId, string>>;
  /**
   * Whether discovery adds a removed node again if it comes back. Otherwise the node is told that it was removed, and
   * ends.
   */
  readonly readmits?: boolean;
  /** Whether learners that are no members may connect, so that the owner of this member can add them. */
  readonly acceptsLearners?: boolean;
  /** While this node is a learner, it gets only committed entries and fewer heartbeats, which relieves the leader. */
  readonly isPassive?: boolean;
  readonly store: LogStore;
  /** Creates the transport, which calls `self` at each handshake because the cluster id becomes known only later. */
  readonly transport: (self: () => PeerIdentity) => Transport;
  readonly stateMachine: StateMachine<Result>;
  /**
   * The formats of the replicated state that this build can read, and the format of the current state. Called at each
   * handshake, which refuses a peer that cannot read the state and says why. Formats are whole numbers from 1 on, and
   * never decrease. Without this option every peer is compatible.
   */
  readonly formats?: () => Formats;
  /** For a state machine with `snapshot` and `restore`. Without this option the whole log is kept. */
  readonly snapshots?: { readonly store: SnapshotStore; readonly policy: SnapshotPolicy };
  /** `auto` adapts to the slowest round trip that this member measures. */
  readonly timings: Timings | 'auto';
  readonly limits: RaftLimits;
  /** The leader removes a voter that it has not heard from for this long. Default: never. */
  readonly removeDeadAfterMs?: number;
  /**
   * Enables lease reads. Must be the same on every member. Elections that start within a lease then wait for its end
   * (ADR 48).
   */
  readonly lease?: LeaseOptions | null;
  /**
   * Lets observers learn of settings that were reloaded while this member runs, such as its keys. The member calls this
   * with a callback; call the callback with the name of what was reloaded. Return a function that ends the reports.
   */
  readonly reloads?: (onReloaded: (what: string) => void) => () => void;
  /** Called once when the member ends, also after a fatal error. `close` waits for it. */
  readonly onClose?: () => Promise<void>;
  readonly clock: Clock;
  /** Returns a uniformly distributed number in [0, 1). */
  readonly random: () => number;
  readonly log: Log;
  /** The cluster's id, if this node founds it. */
  readonly proposedClusterId: string;
  /**
   * Runs the callback in a later turn, after pending input has been read. Default: `setImmediate`; a simulation has its
   * own.
   */
  readonly defer?: (callback: () => void) => void;
}

/** Suits entries from a few bytes to a megabyte. All limits are in bytes, since a count of entries bounds no memory. */
export const defaultRaftLimits: RaftLimits = {
  // Long enough to fill many system calls, short enough to let a heartbeat through between two messages.
  maxAppendBytes: 1024 * 1024,
  // With a round trip of 100 ms, 4 MiB in flight allow 40 MB/s, more than the log has to carry.
  maxInflightBytes: 4 * 1024 * 1024,
  // What a leader without a majority accepts before it answers BUSY.
  maxUncommittedBytes: 32 * 1024 * 1024,
  // Some 25,000 small entries (etcd keeps 5,000): what a peer misses in a short restart. More would stay in memory, and
  // the connections of a killed leader end only when its memory is freed.
  maxTrailingBytes: 4 * 1024 * 1024,
  // A plan has at most 1 MiB, and the merged measurements of all nodes for one second are several times smaller than
  // this.
  maxProposalBytes: 4 * 1024 * 1024,
};
