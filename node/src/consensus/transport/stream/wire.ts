import type { Socket } from 'node:net';
import type { Clock } from '../../../lib/clock.ts';
import type { AddServices, ConnectedClient } from '../grpc/services.ts';
import type { TlsClient } from '../tls/mutual-tls.ts';

/**
 * The largest frame that either side accepts, in bytes. It is far above a batch of Raft entries (maxAppendBytes in
 * raft/core.ts), because a large plan or interval travels in one piece. It is low enough that a peer cannot make a node
 * allocate unbounded memory.
 */
export const maxFrameBytes = 16 * 1024 * 1024;

/**
 * The largest frame that is accepted before the peer has proven its identity, in bytes. The longest handshake frame is
 * below 10 KiB. Together with the limit on such connections (connect/listener.ts), one unknown
 * host can use about 4 MiB in a small cluster, and all of them together 32 MiB.
 */
export const maxUnprovenFrameBytes = 64 * 1024;

/**
 * The received bytes break the framing of the wire protocol, so the rest of the connection cannot be interpreted
 * either.
 */
export class FramingError extends Error {
  override readonly name = 'FramingError';
  /** Whether the peer is a tutti node that uses a different version of the framing. */
  readonly isOtherVersion: boolean;

  constructor(message: string, isOtherVersion = false) {
    super(message);
    this.isOtherVersion = isOtherVersion;
  }
}

/**
 * Why a connection ended. `absent` means that the address refuses connections, so no process is listening there. `tls`
 * and `version` last until an operator changes a certificate or the program, so they are reported as problems and
 * retried slowly. For `version`, the reason is a sentence without a subject, and the caller puts the peer's name in
 * front.
 */
export type EndCause = 'lost' | 'absent' | 'tls' | 'version';

export interface ConnectionHandlers {
  /** Called with the bytes of one frame, which are valid only during the call. */
  onFrame(bytes: Uint8Array): void;
  /**
   * Called when part of a frame has arrived, so the peer is alive. Called after `onFrame` if the part
   * completed a frame.
   */
  onProgress(): void;
  /** Called when the peer or the network has ended the connection. Ignore any further calls. */
  onEnd(reason: string, cause: EndCause): void;
}

/**
 * One end of a connection that carries frames as bytes. This is all that differs between gRPC and plain TCP once a
 * connection is open.
 */
export interface FrameConnection {
  /** Call this once, before any other method. */
  open(handlers: ConnectionHandlers): void;
  /** Queues a frame. `written` is called when the bytes have left this process. */
  write(frame: Uint8Array, written: () => void): void;
  /** Accepts frames up to `maxFrameBytes` from now on. Call this when the peer has proven its identity. */
  trust(): void;
  /** Closes the connection after everything that was written. `ended` is called when the peer has closed it as well. */
  end(ended: () => void): void;
  /** Ends the connection at once. */
  destroy(): void;
}

export interface DialTarget {
  readonly host: string;
  readonly port: number;
  readonly tls: TlsClient | null;
  readonly clock: Clock;
  /** How long the dialler waits for an answer. The default is the time limit of a handshake. */
  readonly timeoutMs?: number;
}

export interface AcceptOptions {
  readonly clock: Clock;
  readonly client: ConnectedClient;
  readonly services: AddServices | null;
  /** Called at most once, when the dialler has started the protocol between nodes. */
  readonly onConnection: (connection: FrameConnection) => void;
}

/** A wire protocol: gRPC, or plain TCP. Everything else about a connection is the same for both. */
export interface Wire {
  /** The name in messages. */
  readonly name: string;
  /** The value of CLUSTER_TRANSPORT. */
  readonly setting: string;
  /** The first byte of every connection without TLS. */
  readonly firstByte: number;
  /** The protocol that every connection with TLS negotiates (RFC 7301). */
  readonly alpnProtocol: string;
  /** Starts TLS, if there is any, and then the protocol with the peer that the open connection has reached. */
  initiate(socket: Socket, target: DialTarget): FrameConnection;
  /** Starts the protocol on an accepted connection, after TLS if there is any. */
  accept(socket: Socket, options: AcceptOptions): void;
}
