import type { Entry, NodeId } from './types.ts';

interface MessageBase {
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sender's term. In a pre-vote request, the term it would campaign for. */
  readonly term: number;
}

export interface VoteRequest extends MessageBase {
  readonly kind: 'voteRequest';
  readonly preVote: boolean;
  readonly lastLogIndex: number;
  readonly lastLogTerm: number;
  /** Whether the leader asked for this election. If it did, voters do not refuse because that leader is alive. */
  readonly transfer: boolean;
}

/** Tells the receiver to campaign now, because the leader is handing over to it. */
export interface TimeoutNow extends MessageBase {
  readonly kind: 'timeoutNow';
  /** Where the leader's log ended when this message was sent. The receiver's log ended there too. */
  readonly lastLogIndex: number;
  readonly lastLogTerm: number;
}

export interface VoteResponse extends MessageBase {
  readonly kind: 'voteResponse';
  readonly preVote: boolean;
  /** The term of the request, so that a late answer does not count in another election. */
  readonly requestTerm: number;
  readonly granted: boolean;
  /** Why the vote was refused, for the candidate's log. */
  readonly reason: string;
}

export interface AppendRequest extends MessageBase {
  readonly kind: 'appendRequest';
  readonly prevLogIndex: number;
  readonly prevLogTerm: number;
  readonly entries: readonly Entry[];
  readonly commitIndex: number;
}

export interface AppendResponse extends MessageBase {
  readonly kind: 'appendResponse';
  readonly success: boolean;
  /** On success, the last index known to match and to be durable. On failure, the refused prevLogIndex. */
  readonly index: number;
  /**
   * On failure, the follower's best guess at where the logs agree: its last index whose term is not above the refused
   * one.
   */
  readonly hintIndex: number;
  readonly hintTerm: number;
}

export interface Heartbeat extends MessageBase {
  readonly kind: 'heartbeat';
  /**
   * Never above what the receiver is known to hold, because the receiver commits whatever it has at that index
   * (scenario R3).
   */
  readonly commitIndex: number;
  /** The number of the heartbeat round. An answer confirms leadership only for rounds that began before it was sent. */
  readonly round: number;
  /**
   * How long the leader asks the receiver to stay out of elections, so that reads need no round. 0 asks for no lease.
   */
  readonly leaseMs: number;
}

export interface HeartbeatResponse extends MessageBase {
  readonly kind: 'heartbeatResponse';
  /** The round that this message answers. With 0, it answers no round and only shows that the sender is alive. */
  readonly round: number;
  /** How long the sender stays out of elections, counted from before it sent this. 0 promises nothing. */
  readonly leaseMs: number;
  /** Whether the sender is still applying the entries its log held when it started. */
  readonly isReplaying: boolean;
  /** Set by a passive learner, which needs a message only this often. */
  readonly maxIdleMs?: number | null;
}

export type Message =
  | VoteRequest
  | VoteResponse
  | TimeoutNow
  | AppendRequest
  | AppendResponse
  | Heartbeat
  | HeartbeatResponse;
