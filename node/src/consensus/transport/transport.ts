import type { Message } from '../raft/messages.ts';
import type { Incarnation, NodeId, Timings } from '../raft/types.ts';

/** What a node says about itself when a connection opens. Its peer trusts this only after the handshake. */
export interface PeerIdentity {
  readonly nodeId: NodeId;
  readonly incarnation: Incarnation;
  /** New at each start of the process. */
  readonly session: string;
  /** The founded cluster that the node's log belongs to, or null. */
  readonly clusterId: string | null;
  /** The number of members in the node's own list. */
  readonly listedSize: number;
  /**
   * A hash of the ids in that list (`hashListedIds`). Null if the list does not name all of them, in which case only
   * the sizes are compared.
   */
  readonly listedHash?: string | null;
  readonly region: string;
  /** host:port of the node's HTTP API, for people and redirects. */
  readonly apiAddress: string;
  /** A whole number from 0 to 100. Of the voters that could lead, one with the highest priority is preferred. */
  readonly electionPriority: number;
  /**
   * Whether the node generates load but wants no vote (CLUSTER_ROLE=learner). It then never founds a cluster and is
   * never promoted.
   */
  readonly isLearner: boolean;
  /** Null if the timings adapt to the network, or if the peer does not send them. */
  readonly timings?: Pick<Timings, 'heartbeatMs' | 'electionTimeoutMinMs'> | null;
  /** The newest format of the replicated state that the node can read. Null if the state machine has no formats. */
  readonly readableFormat?: number | null;
  /** The format that a peer must be able to read. Null means that every peer can read the state. */
  readonly neededFormat?: number | null;
}

/** One element of the operator's list: `[id=]host:port[/learner]`. */
export interface ListedPeer {
  readonly id: NodeId | null;
  readonly host: string;
  readonly port: number;
  /** Present if the list marks the node as a learner, which has no vote. */
  readonly isLearner?: true;
}

/**
 * A piece of a snapshot file. Chunks have their own queue: they wait until no other frame does. A chunk without data at
 * offset 0 asks how much of the file the peer already has.
 */
export interface SnapshotChunk {
  readonly kind: 'snapshotChunk';
  readonly index: number;
  readonly term: number;
  readonly fileBytes: number;
  readonly checksum: number;
  readonly offset: number;
  readonly data: Uint8Array;
  /** The sender's current term, or 0 if it does not tell. `term` is that of the snapshot's last entry. */
  readonly leaderTerm: number;
}

export interface SnapshotAck {
  readonly kind: 'snapshotAck';
  readonly index: number;
  readonly checksum: number;
  /** The number of bytes of the file that the receiver has. */
  readonly offset: number;
  /** Whether the receiver has installed the snapshot or did not need it. */
  readonly isDone: boolean;
  /** Why the receiver cannot install the snapshot; null if it can. */
  readonly refusal: string | null;
}

export type PeerFrame =
  | SnapshotChunk
  | SnapshotAck
  | { readonly kind: 'raft'; readonly message: Message }
  | { readonly kind: 'request'; readonly requestId: number; readonly method: string; readonly body: Uint8Array }
  | { readonly kind: 'response'; readonly requestId: number; readonly body: Uint8Array }
  /** `code` is an ErrorCode of lib/errors.ts. */
  | { readonly kind: 'failure'; readonly requestId: number; readonly code: string; readonly message: string };

export interface TransportHandlers {
  /**
   * Called for each frame of a connected peer, in the order in which the peer sent them. Only a large frame may be
   * overtaken, and appends keep their order among themselves.
   */
  onFrame(from: PeerIdentity, frame: PeerFrame): void;
  /** Called from time to time while a long frame is arriving, which may be a response or may hold up other frames. */
  onArriving(from: PeerIdentity): void;
  /** Called when both directions are open, and again, with the new identity, when a peer comes back. */
  onPeerUp(peer: PeerIdentity): void;
  /** `reason` begins with what happened: reset, refused, silent or closed. */
  onPeerDown(peer: PeerIdentity, reason: string): void;
  /**
   * Called after `onPeerDown` if the peer's address refuses connections, which means that its process has ended. Called
   * at most once until the peer is up again.
   */
  onPeerEnded(peer: PeerIdentity): void;
  /**
   * Called when something is wrong with a peer. Usually the peer was refused: it has a different id, cluster, list or
   * protocol version than expected, or does not know the secret. A peer whose only problem is an address that differs
   * from the list stays connected; that problem is reported again after each `onPeerUp` for as long as it exists.
   */
  onMismatch(problem: PeerProblem): void;
  /**
   * Called when a peer that neither the list nor `addPeer` has named dials this node and has proven its identity.
   * `address` is the host:port at which the peer says it can be reached. The peer is admitted if `addPeer` has named it
   * when this call returns, and is refused otherwise. If the list contains no ids, the peer may already be connected;
   * this is then called again until the peer is named.
   */
  onStranger(peer: PeerIdentity, address: string): void;
  /**
   * Called when a problem that was already reported still exists. For a connected peer, its status shows the problem
   * instead.
   */
  onMismatchAgain(problem: PeerProblem): void;
}

export interface PeerProblem {
  /** host:port as listed, or the remote address of an incoming connection. */
  readonly address: string;
  readonly reason: string;
  /**
   * Present if the problem was caused by an incoming connection that only claims to come from the peer at `address`.
   */
  readonly isClaimed?: true;
  /** Present if too few voters are connected to elect a leader: the `reason` without its remedies. */
  readonly noQuorum?: string;
}

export interface PeerStatus {
  readonly address: string;
  readonly expectedId: NodeId | null;
  /** Null until the first completed handshake. */
  readonly identity: PeerIdentity | null;
  readonly state: 'connecting' | 'connected' | 'refused';
  /** For a connected peer: the notice of its open streams, if there is one. */
  readonly problem: string | null;
  /** Present if `problem` is a refusal because the disk of one of the two nodes was replaced. */
  readonly isDiskReplaced?: true;
  readonly lastHeardMs: number | null;
}

/**
 * How the peer's monotonic clock relates to ours: peer = ours + offsetMs. The error is at most errorMs, which is half
 * the round trip.
 */
export interface ClockOffset {
  readonly offsetMs: number;
  readonly errorMs: number;
  readonly roundTripMs: number;
}

/** How large entries of the log are advancing towards a peer. */
export interface LogTransfer {
  /** When the peer last confirmed some of their bytes, or -Infinity. */
  readonly movedAtMs: number;
  /** Whether entries are waiting for room on the path. */
  readonly isBacklogged: boolean;
}

/** Carries frames between the members of a cluster, and keeps trying to connect to those that it cannot reach. */
export interface Transport {
  /** Starts to listen and to dial. Rejects with ADDRESS_IN_USE or SETTINGS_INVALID. */
  start(handlers: TransportHandlers): Promise<void>;
  /**
   * Queues a frame. Returns false if the transport dropped it, because the peer is not connected or too many bytes are
   * queued. Raft sends again what matters. `onProgress` is called from time to time while a large frame advances.
   */
  send(to: NodeId, frame: PeerFrame, onProgress?: () => void): boolean;
  /** Returns null if the peer is not connected. A transport whose frames take no time needs no such method. */
  logTransfer?(to: NodeId): LogTransfer | null;
  /**
   * Adds a member that the list does not contain: from now on the transport dials and admits it. Does nothing for a
   * member that is already known; to change an address, call `movePeer`.
   */
  addPeer(id: NodeId, address: string): void;
  /** Removes a member that `addPeer` added: closes its connection and no longer admits it. */
  dropPeer(id: NodeId): void;
  /**
   * Changes the address at which a member is dialled. While the member is connected, this takes effect when the
   * connection ends.
   */
  movePeer(id: NodeId, address: string): void;
  peers(): readonly PeerStatus[];
  /** A quicker way to the connected peers that have a `problem`, for transports with many peers. It may return others too. */
  peersWithNotices?(): readonly PeerStatus[];
  /**
   * Returns the offset measured by the exchange with the smallest recent round trip, or null before the first
   * measurement.
   */
  clockOffset(to: NodeId): ClockOffset | null;
  /**
   * Disconnects a peer that may not take part, such as one with a wiped disk and an old id, and reports the reason on
   * both sides.
   */
  refuse(id: NodeId, reason: string): void;
  close(): Promise<void>;
}
