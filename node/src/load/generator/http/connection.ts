import type { Socket } from 'node:net';
import type { Clock } from '../../../lib/clock.ts';
import type { ErrorCategory } from '../../measure/measurements.ts';
import type { Address } from './connect/addresses.ts';
import type { Exchange, UserConnections } from './exchange.ts';
import type { KeptResponse } from './kept-response.ts';
import type { Linked } from './linked-list.ts';
import type { Origin } from './origin.ts';

/** An open connection of either version of HTTP, as the pool sees it. */
export interface Connection extends Linked<Connection> {
  readonly origin: Origin;
  readonly address: Address;
  /** Until when it may be reused. 0 unless it is in the idle pool. */
  idleUntilMs: number;
  /** How long the server keeps it open while it is idle. */
  readonly keepAliveMs: number;
  /** Whether it has served a request or has been idle, so that the server may be about to close it. */
  isReused: boolean;
  /** Whether it has carried no request yet (pool/spare-rule.ts). */
  readonly isSpare: boolean;
  /** How many of its latest responses have failed their steps. Only HTTP/1.1 counts them (pool/rests.ts). */
  readonly failuresInARow: number;
  /** How long its latest request took. Only HTTP/1.1 measures it. */
  readonly occupiedMs: number;
  /** Whether it can take another request now. */
  readonly hasRoom: boolean;
  /** Whether a request is under way. Only an HTTP/2 connection can be busy and have room. */
  readonly isBusy: boolean;
  /** Sends the request of the exchange. The connection must have room. */
  send(exchange: Exchange, nowMs: number): void;
  /** Takes no further request, and closes once the requests under way have ended. */
  retire(): void;
  /** Closes the connection. The observer is not told about its exchanges. */
  destroy(): void;
}

/** Receives the events of an open connection. */
export interface ConnectionOwner {
  /** Called when the connection can take another request. `user` belongs to the virtual user that used it last. */
  release(connection: Connection, user: UserConnections | null, nowMs: number): void;
  /** Called once when the connection closes, for whatever reason. */
  onClosed(connection: Connection): void;
}

/**
 * Why a failed request may not have been processed by the target:
 * - `stale`: the connection had been open before the request, and the target closed it silently or with status 408.
 * - `refused`: the target did not process it, and said so with REFUSED_STREAM.
 * - `goneAway`: the target did not process it, and said so with GOAWAY.
 */
export type Unanswered = 'stale' | 'refused' | 'goneAway';

/** Receives the outcome of each exchange of a connection. */
export interface ExchangeObserver {
  /** Sets `exchange.answeredAtMs`, and takes over the response. */
  onCompleted(exchange: Exchange, response: KeptResponse): void;
  onFailed(exchange: Exchange, category: ErrorCategory, reason: string, unanswered: Unanswered | null): void;
}

/** What a connection is made of. */
export interface ConnectionParts {
  readonly origin: Origin;
  readonly address: Address;
  /** Connected, and past its TLS handshake. */
  readonly socket: Socket;
  readonly clock: Clock;
  readonly owner: ConnectionOwner;
  readonly observer: ExchangeObserver;
}
