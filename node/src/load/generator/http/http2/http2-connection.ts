import type { Address } from '../connect/addresses.ts';
import {
  closedAfterHandshake,
  codeOf,
  isTlsFailure,
  noHttp2,
  tlsFailureReason,
  type OpenFailure,
} from '../connect/failure-reason.ts';
import type { Connection, ConnectionParts, Unanswered } from '../connection.ts';
import type { Exchange, UserConnections } from '../exchange.ts';
import { httpLimits } from '../limits.ts';
import type { Origin } from '../origin.ts';
import { errorCode, errorName } from './framing/frames.ts';
import { Session, type SessionListener } from './framing/session.ts';
import { Http2Stream, type StreamOwner } from './http2-stream.ts';

/** Stream ids end at 2^31, which a busy connection reaches within a day. */
const retiringStreamId = 2 ** 30;
/**
 * How long the acknowledgement of a ping waits for a request to leave with. gRPC servers ping after nearly every
 * message to size their windows, which would double the writes.
 */
const pingAckDelayMs = 20;

/** A socket that serves as many exchanges at once as the server allows. Pass what the socket reads to `received`. */
export class Http2Connection implements Connection, SessionListener, StreamOwner {
  readonly origin: Origin;
  readonly address: Address;
  readonly keepAliveMs = Infinity;
  readonly failuresInARow = 0;
  readonly occupiedMs = 0;
  readonly parts: ConnectionParts;
  readonly session: Session<Http2Stream>;
  idleUntilMs = 0;
  isReused = false;
  isSpare = true;
  previous: Connection | null = null;
  next: Connection | null = null;
  #streamLimit: number;
  /** Null unless the connection is opening. */
  #onOpened: ((failure: OpenFailure | null) => void) | null = null;
  #hasSettings = false;
  #goAwayCode: number | null = null;
  #isFlushDue = false;
  #flushes = 0;
  #hasPingTimer = false;
  /** Whether the connection takes no more requests, and closes after the last response. */
  #isRetired = false;
  #isClosed = false;

  constructor(parts: ConnectionParts) {
    const { origin, address, socket, clock } = parts;
    this.origin = origin;
    this.address = address;
    this.parts = parts;
    this.session = new Session(this, () => clock.nowMs());
    this.#streamLimit = origin.streamLimit ?? 1;
    // A TLS alert is an error that does not close the socket.
    socket.on('error', (error) => this.#end(this.#whyEnded(error)));
    for (const event of ['end', 'close']) socket.on(event, () => this.#end(this.#whyEnded(null)));
  }

  get hasRoom(): boolean {
    return this.session.streams.size < this.#streamLimit && !this.#isRetired && !this.parts.socket.destroyed;
  }

  get isBusy(): boolean {
    return this.session.streams.size > 0;
  }

  /**
   * Calls back at once if the origin's stream limit is known, since browsers do not wait for the server's settings
   * either. Otherwise it calls back when they have arrived.
   */
  open(onOpened: (failure: OpenFailure | null) => void): void {
    this.flushSoon();
    if (this.origin.streamLimit === null) this.#onOpened = onOpened;
    else onOpened(null);
  }

  send(exchange: Exchange, nowMs: number): void {
    this.isSpare = false;
    exchange.address = this.address;
    const { id } = new Http2Stream(this, exchange, nowMs);
    if (id >= retiringStreamId) this.retire();
    // A write costs more than all the rest of a request, so the requests of a busy connection share one.
    if (this.session.streams.size === 1) this.#flush();
    else this.flushSoon();
  }

  /** Reads the first `length` of the bytes. Returns true, which tells the socket to go on reading. */
  received(bytes: Buffer, length: number): boolean {
    this.session.receive(bytes, length);
    this.flushSoon();
    if (this.session.hasPingAck && !this.#hasPingTimer) this.#startPingTimer();
    return true;
  }

  flushSoon(): void {
    if (this.#isFlushDue || !this.session.hasUrgentOutput) return;
    this.#isFlushDue = true;
    process.nextTick(this.#flush);
  }

  destroy(): void {
    if (this.#isClosed) return;
    this.#close();
    this.parts.owner.onClosed(this);
  }

  retire(): void {
    this.#isRetired = true;
    if (!this.isBusy) this.destroy();
  }

  onStreamEnded(user: UserConnections | null, nowMs: number): void {
    this.flushSoon();
    if (this.hasRoom) this.parts.owner.release(this, user, nowMs);
    else if (!this.isBusy) this.destroy();
  }

  onSettings(maxStreams: number): void {
    const wasFull = this.session.streams.size >= this.#streamLimit;
    const onOpened = this.#onOpened;
    this.#hasSettings = true;
    this.#streamLimit = Math.min(maxStreams, httpLimits.streams);
    this.origin.streamLimit = Math.max(1, this.#streamLimit);
    if (maxStreams === 0) {
      if (this.isBusy) this.retire();
      else this.#end({ category: 'connect_error', reason: `${this.origin.host} allows no streams at the moment` });
    } else if (onOpened !== null) {
      this.#onOpened = null;
      onOpened(null);
    } else if (wasFull && this.hasRoom) this.parts.owner.release(this, null, this.parts.clock.nowMs());
  }

  onGoAway(code: number, lastStreamId: number): void {
    this.#goAwayCode = code;
    const failure = this.#whyEnded(null);
    this.#failStreamsAfter(lastStreamId, failure, 'goneAway');
    if (code !== errorCode.NO_ERROR || !this.isBusy) this.#end(failure);
  }

  onViolation(problem: string): void {
    const speaksHttp2 = this.#hasSettings || this.origin.secure;
    const reason = speaksHttp2 ? `the target violates HTTP/2: ${problem}` : noHttp2(this.origin);
    this.#end({ category: 'protocol_error', reason });
  }

  #startPingTimer(): void {
    const { clock } = this.parts;
    const flushes = this.#flushes;
    this.#hasPingTimer = true;
    clock.at(clock.nowMs() + pingAckDelayMs, () => {
      this.#hasPingTimer = false;
      if (this.#flushes === flushes) this.#flush();
      else if (this.session.hasPingAck) this.#startPingTimer();
    });
  }

  readonly #flush = (): void => {
    const { socket } = this.parts;
    this.#isFlushDue = false;
    this.#flushes++;
    const bytes = this.session.takeOutput();
    if (bytes !== null && socket.writable) socket.write(bytes, this.#onWritten);
  };

  readonly #onWritten = (error?: Error | null): void => {
    // The socket reports the error as an event too.
    if (error != null) return;
    // An upload goes on only after the sockets have been read, so that it does not delay responses.
    if (this.session.isUploading && !this.#isFlushDue) {
      this.#isFlushDue = true;
      this.parts.clock.at(-Infinity, this.#flush);
    }
    this.session.onWritten(this.parts.socket.writableLength);
  };

  #whyEnded(error: Error | null): OpenFailure {
    const { origin } = this;
    if (isTlsFailure(error)) return { category: 'tls_error', reason: tlsFailureReason(error, origin) };
    if (this.#goAwayCode !== null) return { category: 'reset_error', reason: wentAway(this.#goAwayCode) };
    if (!this.#hasSettings && origin.secure) return { category: 'reset_error', reason: closedAfterHandshake(origin) };
    if (origin.streamLimit === null) return { category: 'protocol_error', reason: noHttp2(origin) };
    return { category: 'reset_error', reason: codeOf(error) };
  }

  #end(failure: OpenFailure): void {
    if (this.#isClosed) return;
    if (this.#onOpened !== null) {
      this.#close();
      return this.#onOpened(failure);
    }
    this.#failStreamsAfter(0, failure, null);
    this.destroy();
  }

  #failStreamsAfter(lastId: number, { category, reason }: OpenFailure, unanswered: Unanswered | null): void {
    this.#isRetired = true;
    for (const stream of this.session.streams.values()) {
      if (stream.id <= lastId) continue;
      this.session.forget(stream);
      stream.listener.fail(category, reason, unanswered);
    }
  }

  #close(): void {
    const { session, parts } = this;
    this.#isClosed = this.#isRetired = true;
    for (const stream of session.streams.values()) {
      session.forget(stream);
      stream.listener.detach();
    }
    session.close(errorCode.NO_ERROR);
    this.#flush();
    // TLS holds a write back until the next turn of the event loop if it follows another one.
    parts.clock.at(-Infinity, () => parts.socket.destroy());
  }
}

const wentAway = (code: number): string => `the target closed the connection (GOAWAY with ${errorName(code)})`;
