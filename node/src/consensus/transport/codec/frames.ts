import type { NodeId } from '../../raft/types.ts';
import type { PeerFrame, PeerIdentity } from '../transport.ts';

/** Increase this when an older node would misunderstand a newer one (proto/tutti/peer/v1/peer.proto). */
export const protocolVersion = 7;

/** The dialler's first frame. */
export interface Hello {
  readonly kind: 'hello';
  readonly protocolVersion: number;
  readonly identity: PeerIdentity;
  /** host:port of the dialler in its own list. */
  readonly address: string;
  /** The id that the dialler's list has for the dialled address. */
  readonly expectedId: NodeId | null;
}

export interface Welcome {
  readonly kind: 'welcome';
  readonly protocolVersion: number;
  readonly identity: PeerIdentity;
}

export interface Admitted {
  readonly kind: 'admitted';
  /** A configuration problem that does not prevent the connection, for the operator; null if there is none. */
  readonly notice: string | null;
}

type HandshakeFrame =
  | Hello
  | Welcome
  | { readonly kind: 'confirm' }
  | Admitted
  | { readonly kind: 'refused'; readonly reason: string };

export interface Ping {
  readonly kind: 'ping';
  readonly sequence: number;
  /** Milliseconds of the sender's monotonic clock. */
  readonly sentMs: number;
  /** Proposes that the next ping follows within this time. */
  readonly pauseMs?: number | null;
  /** The nodes that the sender has lost since its last ping. */
  readonly lost?: { readonly ids: readonly NodeId[] } | null;
  /** Whether the sender skips pings while frames travel on both streams. */
  readonly skipsWhenBusy: boolean;
}

export interface Pong {
  readonly kind: 'pong';
  readonly sequence: number;
  /** Copied from the ping. */
  readonly sentMs: number;
  /** Milliseconds of the answering node's monotonic clock. */
  readonly receivedMs: number;
  readonly repliedMs: number;
  /** The pause that the answering node agrees to. */
  readonly pauseMs?: number | null;
}

/** A compressed piece of a large frame (stream/parts.ts). */
export interface Part {
  readonly kind: 'part';
  readonly lane: number;
  readonly data: Uint8Array;
  readonly isLast: boolean;
}

/** All frames that can occur on the wire. */
export type WireFrame = PeerFrame | HandshakeFrame | Ping | Pong | Part | { readonly kind: 'partAck' };
