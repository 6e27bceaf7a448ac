import type { Socket } from 'node:net';
import type { ErrorCategory } from '../../measure/measurements.ts';
import type { Response } from '../response.ts';
import type { KeptResponse } from './kept-response.ts';
import type { Linked, LinkedList } from './linked-list.ts';
import { PhaseClock } from './phase-clock.ts';
import type { HttpRequest } from './request.ts';

/**
 * One of these methods is called exactly once at the end of an exchange, unless it is cancelled. The response is valid
 * only during the call, and `nowMs` is when it was read.
 */
export interface ExchangeHandler {
  onResponse(exchange: Exchange, response: Response, nowMs: number): void;
  onError(exchange: Exchange, category: ErrorCategory, nowMs: number): void;
}

/** Reads the body of a 2xx response as it arrives. The response then does not keep it. */
export interface BodyReader {
  /**
   * `bytes` are valid only during the call, and `response` has the status and the headers. Returns false to abandon the
   * response, which then counts as complete.
   */
  onData(bytes: Buffer, response: Response, nowMs: number): boolean;
  /** Called before any data, if the response can have a body. Returns false to abandon it. */
  onHead?(exchange: Exchange, response: KeptResponse, nowMs: number): boolean;
  /** Takes over the sending of the request's body, once an HTTP/2 connection carries the request. */
  onWritable?(exchange: Exchange, body: BodyWriter): void;
  /** Called before a held exchange is sent again, which calls `onWritable` again. Returns false to fail it instead. */
  onResend?(): boolean;
}

/** The body of a request that is sent piece by piece. */
export interface BodyWriter {
  /** Returns false if the target has to read some of the body first. `onDrain` is called once it has. */
  write(bytes: Buffer, onDrain: () => void): boolean;
  end(): void;
}

/** The connections of one user that have room for a request. Only the pool adds to them. */
export type UserConnections = { destroy(): void }[];

/** A request and its response. One object serves many requests in turn, which saves allocations. */
export class Exchange implements Linked<Exchange> {
  handler: ExchangeHandler;
  /** Whether it stays open without a timeout (`HttpClient.hold`). */
  isHeld = false;
  request: HttpRequest | null = null;
  /**
   * When the request left the generator's queue, on the monotonic clock. Connecting counts as service time, so that a
   * target that is slow to accept connections is not mistaken for a late generator. Waiting until the generator can
   * connect does not.
   */
  sentAtMs = 0;
  /** When the last byte of the response was read, and the response itself until the handler gets it. */
  answeredAtMs = 0;
  response: KeptResponse | null = null;
  /** The version of HTTP in which the last response came. */
  httpVersion: 1 | 2 = 1;
  bodyReader: BodyReader | null = null;
  /** The paused socket after status 101 from an origin for upgrades. The handler must take it, and close it later. */
  upgraded: Socket | null = null;
  /** The client starts this clock with each request. The handler resets and stops it. */
  readonly phases = new PhaseClock();
  /** The timeout of its requests. 0 means the plan's timeout. */
  timeoutMs = 0;
  deadlineMs = 0;
  /** The deadline list (deadlines.ts) that holds the exchange while it is in flight. */
  list: LinkedList<Exchange> | null = null;
  bytesSent = 0;
  bytesReceived = 0;
  /** How often the request was resent because the target had not taken it, and how often that was REFUSED_STREAM. */
  resent = 0;
  refusals = 0;
  /** Why the request failed, in words for the report. Empty if the category says it all. Set for `onError`. */
  failureReason = '';
  /** The error code with which either side last reset an HTTP/2 stream of this request, or null. */
  resetCode: number | null = null;
  /**
   * The round-robin index into the addresses of a host. All requests of a user have the same turn, so that they reach
   * the same server, which may hold the user's login session.
   */
  turn = 0;
  /** Identifies the current request of this object, so that the client can ignore name lookups that finish too late. */
  requestId = 0;
  /** The connection or stream in use, or null. `cancel` ends the exchange without calling its handler. */
  connection: { cancel(): void } | null = null;
  /** Where the request was sent. Null until it has a connection. */
  address: { readonly address: string } | null = null;
  /** The status and the headers of a response that did not arrive all at once. They outlast its failure. */
  head: KeptResponse | null = null;
  /** The HTTP/1.1 connection that stayed open after the response. Tell it whether the step has failed. */
  servedBy: { onJudged(hasFailed: boolean): void } | null = null;
  /** The connections of the user. Null unless each user has its own. */
  userConnections: UserConnections | null = null;
  previous: Exchange | null = null;
  next: Exchange | null = null;

  /** The address of the server, if its host has several. */
  get oneOfAddresses(): string | null {
    const { address, request } = this;
    return address !== null && (request!.origin.resolution.addresses?.inUse ?? 0) > 1 ? address.address : null;
  }

  constructor(handler: ExchangeHandler) {
    this.handler = handler;
  }
}
