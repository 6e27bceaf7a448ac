import type { Socket } from 'node:net';
import type { Clock } from '../../../../lib/clock.ts';
import { messageOf } from '../../../../lib/errors.ts';
import type { ErrorCategory } from '../../../measure/measurements.ts';
import { ReadPacer } from '../body/read-pacer.ts';
import { ContinueWait } from '../client-headers.ts';
import type { Address } from '../connect/addresses.ts';
import { closedAfterHandshake, codeOf, isTlsFailure, onlyHttp2, tlsFailureReason } from '../connect/failure-reason.ts';
import type { HttpProxy } from '../connect/proxy.ts';
import type { Connection, ConnectionOwner, ConnectionParts, ExchangeObserver } from '../connection.ts';
import type { Exchange } from '../exchange.ts';
import { httpLimits } from '../limits.ts';
import type { Origin } from '../origin.ts';
import { phase } from '../phase-clock.ts';
import { evictedWithinMs, isIdleTimeout, isRejection } from '../pool/spare-rule.ts';
import { isIdempotent, joinedBodyOf, toHttp1, writeStreamed, type StreamedBody } from '../request.ts';
import { ResponseParser } from './parser.ts';

/** A socket that serves one exchange at a time. */
export class Http1Connection implements Connection {
  readonly origin: Origin;
  readonly address: Address;
  idleUntilMs = 0;
  keepAliveMs = Infinity;
  isReused = false;
  isSpare = true;
  failuresInARow = 0;
  occupiedMs = 0;
  previous: Connection | null = null;
  next: Connection | null = null;
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #owner: ConnectionOwner;
  readonly #observer: ExchangeObserver;
  readonly #proxy: HttpProxy | null;
  readonly #openedAtMs: number;
  #exchange: Exchange | null = null;
  /** Null unless a response is being read. The observer takes it with the response. */
  #parser: ResponseParser | null = null;
  /** Whether the body reader has abandoned the response. */
  #isAbandoned = false;
  #cancelLinger: (() => void) | null = null;
  #pacer: ReadPacer | null = null;
  /** Null unless the request expects status 100, and its final response has not begun. */
  #continueWait: ContinueWait | null = null;
  #idleSinceMs: number;
  #sentAtMs = 0;
  #hasServed = false;
  #isUploading = false;
  #isRetired = false;
  #isClosed = false;

  /** `proxy` is null unless it is used without a tunnel. Pass what the socket reads to `received`. */
  constructor({ origin, address, socket, clock, owner, observer }: ConnectionParts, proxy: HttpProxy | null) {
    this.origin = origin;
    this.address = address;
    this.#socket = socket;
    this.#clock = clock;
    this.#owner = owner;
    this.#observer = observer;
    this.#proxy = proxy;
    this.#openedAtMs = this.#idleSinceMs = clock.nowMs();
    let failure: Error | null = null;
    socket.on('error', (error) => (failure = error));
    socket.on('end', () => this.#ended(null));
    socket.on('close', () => this.#ended(failure));
  }

  get hasRoom(): boolean {
    return this.#parser === null && !this.#isClosed;
  }

  get isBusy(): boolean {
    return this.#parser !== null;
  }

  send(exchange: Exchange, nowMs: number): void {
    const request = exchange.request!;
    const bytes = this.#proxy === null ? toHttp1(request) : this.#proxy.encode(request);
    this.#exchange = exchange;
    this.#sentAtMs = nowMs;
    if (this.isSpare && !this.origin.secure) this.origin.backlog.firstSent(this, nowMs);
    this.isSpare = false;
    this.address.use.sent++;
    exchange.connection = this;
    exchange.address = this.address;
    this.#isAbandoned = false;
    this.#parser = ResponseParser.take();
    const onBody = exchange.bodyReader === null ? null : this.#readBody.bind(this);
    this.#parser.begin(request.parseOptions, onBody, this.origin.use === 'upgrade');
    exchange.bytesReceived = 0;
    exchange.phases.enter(phase.send, nowMs);
    // The server need not repeat "Connection: close" before it closes (RFC 9112, section 9.6).
    if (request.closesConnection === true) this.#isRetired = true;
    if (request.expectsContinue === true) this.#writeHead(exchange, bytes);
    else this.#write(exchange, bytes, nowMs);
  }

  /** Writes only the head of the request in `bytes`, and the rest once the target has agreed. */
  #writeHead(exchange: Exchange, bytes: Buffer): void {
    const headLength = bytes.length - (joinedBodyOf(exchange.request!)?.length ?? 0);
    exchange.bytesSent += headLength;
    this.#socket.write(bytes.subarray(0, headLength));
    this.#isUploading = true;
    this.#continueWait = new ContinueWait(this.#clock, () => {
      this.#isUploading = false;
      this.#write(exchange, bytes.subarray(headLength), this.#clock.nowMs());
    });
  }

  /** Writes `bytes`, and then the body if they do not include it. */
  #write(exchange: Exchange, bytes: Buffer, nowMs: number): void {
    const { body } = exchange.request!;
    exchange.bytesSent += bytes.length;
    if (body !== null && body.length > 0 && joinedBodyOf(exchange.request!) === null) {
      this.#socket.write(bytes);
      if (Buffer.isBuffer(body)) {
        exchange.bytesSent += body.length;
        this.#socket.write(body, () => this.#sent(exchange));
      } else void this.#upload(exchange, body);
    } else if (bytes.length > httpLimits.smallRequestBytes) this.#socket.write(bytes, () => this.#sent(exchange));
    else {
      exchange.phases.enter(phase.firstByte, nowMs);
      this.#socket.write(bytes);
    }
  }

  /** Parses the first `length` of the bytes. Returns true, which tells the socket to go on reading. */
  received(bytes: Buffer, length: number): boolean {
    const parser = this.#parser;
    const exchange = this.#exchange;
    if (!this.#hasServed) this.origin.backlog.forget(this);
    // If the server sends data without a request, the next response cannot be trusted.
    if (parser === null) this.#ended(null);
    else if (exchange === null) this.#discard(parser, bytes, length);
    else if (exchange.bytesReceived === 0 && isHttp2Frame(bytes, length))
      this.#fail('protocol_error', onlyHttp2(this.origin));
    else {
      exchange.bytesReceived += length;
      const stopped = parser.push(bytes, 0, length);
      if (parser.hasHead && (!parser.isDone || parser.status === 101)) exchange.head ??= parser.head();
      if (parser.isDone && parser.status === 101) this.#upgrade(exchange, bytes.subarray(stopped, length));
      else if (parser.isDone) this.#complete(exchange, stopped === length);
      else if (this.#isAbandoned) this.#abandon(exchange, stopped !== -1);
      else if (stopped === -1) this.#fail('protocol_error', parser.error);
      else if (this.#continueWait !== null) this.#continue(exchange, parser, this.#continueWait);
      else if (exchange.phases.current !== phase.download) exchange.phases.enter(phase.download, this.#clock.nowMs());
    }
    return true;
  }

  onJudged(hasFailed: boolean): void {
    if (this.#isClosed) return;
    this.address.failing += Number(hasFailed) - Math.sign(this.failuresInARow);
    this.failuresInARow = hasFailed ? this.failuresInARow + 1 : 0;
    if (!hasFailed) this.address.usualTime.add(this.occupiedMs);
  }

  cancel(): void {
    this.destroy();
  }

  retire(): void {
    this.#isRetired = true;
    if (!this.isBusy) this.destroy();
  }

  destroy(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancelLinger?.();
    this.address.failing -= Math.sign(this.failuresInARow);
    if (!this.isSpare && !this.#hasServed) this.address.use.rejected++;
    if (this.#hasServed && this.isBusy) this.origin.backlog.laterEnded(this.#clock.nowMs() - this.#sentAtMs);
    this.origin.backlog.forget(this);
    this.#detach();
    this.#socket.destroy();
    this.#owner.onClosed(this);
  }

  #continue(exchange: Exchange, { framing, hasContinue }: ResponseParser, wait: ContinueWait): void {
    if (framing.status >= 200) {
      wait.onStatus(framing.status);
      this.#continueWait = null;
      exchange.phases.enter(phase.download, this.#clock.nowMs());
    } else if (hasContinue) wait.onStatus(100);
  }

  #detach(): void {
    this.#continueWait?.cancel();
    this.#continueWait = null;
    if (this.#exchange !== null) this.#exchange.connection = null;
    this.#exchange = null;
  }

  #sent(exchange: Exchange): void {
    const { phases } = exchange;
    if (this.#exchange === exchange && phases.current === phase.send)
      phases.enter(phase.firstByte, this.#clock.nowMs());
  }

  /** Stops early if the target responds or the request fails. */
  async #upload(exchange: Exchange, body: StreamedBody): Promise<void> {
    this.#isUploading = true;
    try {
      await writeStreamed(body, async (chunk, isLast) => {
        if (this.#exchange !== exchange) return false;
        exchange.bytesSent += chunk.length;
        this.#isUploading = !isLast;
        await new Promise((resolve) => this.#socket.write(chunk, resolve));
        return true;
      });
      this.#sent(exchange);
    } catch (error) {
      if (this.#exchange === exchange) this.#fail('local_error', messageOf(error));
    }
  }

  #readBody(bytes: Buffer): void {
    if (this.#isAbandoned) return;
    const nowMs = this.#clock.nowMs();
    const [exchange, parser] = [this.#exchange!, this.#parser!];
    const reader = exchange.bodyReader!;
    if (bytes.length > 0) this.#isAbandoned = !reader.onData(bytes, parser, nowMs);
    else if (reader.onHead !== undefined)
      this.#isAbandoned = !reader.onHead(exchange, (exchange.head = parser.head()), nowMs);
    (this.#pacer ??= new ReadPacer(this.#socket, this.#clock)).charge(nowMs);
  }

  #complete(exchange: Exchange, isClean: boolean): void {
    const parser = this.#parser!;
    if (this.#proxy !== null && parser.status === 407)
      return this.#fail('connect_error', this.#proxy.authenticationProblem);
    const isForIdleness =
      parser.status === 408 &&
      isIdleTimeout(this.origin, this.#sentAtMs - this.#idleSinceMs, this.#clock.nowMs() - this.#sentAtMs);
    if (isForIdleness && !parser.framing.persistent && this.isReused && isIdempotent(exchange.request!))
      return this.#fail('reset_error', 'status 408', true);
    this.#detach();
    this.#observer.onCompleted(exchange, parser);
    this.#free(isClean, exchange, exchange.answeredAtMs);
  }

  #free(isClean: boolean, exchange: Exchange | null, nowMs: number): void {
    const { keepAliveMs, persistent, status } = this.#parser!.framing;
    if (this.#hasServed) this.origin.backlog.laterEnded(nowMs - this.#sentAtMs);
    this.#hasServed ||= persistent || status < 400;
    if (isRejection(status)) this.address.use.rejected++;
    this.#parser = null;
    this.keepAliveMs = keepAliveMs;
    // If a target responds before it has read a large request, the next request would wait behind the unsent rest. A
    // small request counts as unsent only because TLS confirms a write in the next turn of the event loop.
    const isSent = !this.#isUploading && this.#socket.writableLength <= httpLimits.smallRequestBytes;
    if (!isClean || !persistent || !isSent || this.#isRetired) return this.destroy();
    const { use } = this.address;
    this.#idleSinceMs = nowMs;
    use.freed++;
    use.busyMs += this.occupiedMs = nowMs - this.#sentAtMs;
    if (exchange !== null) exchange.servedBy = this;
    this.#owner.release(this, exchange?.userConnections ?? null, nowMs);
  }

  #abandon(exchange: Exchange, isClean: boolean): void {
    this.#hasServed = true;
    this.#detach();
    this.#observer.onCompleted(exchange, this.#parser!.head());
    // Do not wait for the rest on a user's own connection: the user may finish first, and no other user may reuse it.
    if (!isClean || exchange.userConnections !== null) return this.destroy();
    this.#cancelLinger = this.#clock.at(exchange.answeredAtMs + httpLimits.lingerMs, () => this.destroy());
  }

  #discard(parser: ResponseParser, bytes: Buffer, length: number): void {
    const stopped = parser.push(bytes, 0, length);
    if (stopped === -1) return this.destroy();
    if (!parser.isDone) return;
    this.#cancelLinger?.();
    this.#free(stopped === length, null, this.#clock.nowMs());
  }

  /** Hands the socket to the exchange. It counts as an open connection until it closes. */
  #upgrade(exchange: Exchange, rest: Buffer): void {
    const socket = this.#socket;
    this.#isClosed = true;
    this.#detach();
    socket.pause().removeAllListeners('data');
    if (rest.length > 0) socket.unshift(rest);
    socket.on('close', () => this.#owner.onClosed(this));
    exchange.bytesReceived -= rest.length;
    exchange.upgraded = socket;
    this.#observer.onCompleted(exchange, this.#parser!);
    this.#parser = null;
  }

  /** Handles a connection that the target has ended. `failure` is null unless the socket had an error. */
  #ended(failure: Error | null): void {
    if (this.#isClosed) return;
    const exchange = this.#exchange;
    if (this.isSpare && this.#clock.nowMs() - this.#openedAtMs < evictedWithinMs) this.address.use.rejected++;
    if (exchange === null) return this.destroy();
    if (failure === null && this.#parser!.finish()) return this.#complete(exchange, false);
    if (isTlsFailure(failure)) return this.#fail('tls_error', tlsFailureReason(failure, this.origin));
    const isFirst = this.origin.secure && !this.isReused && exchange.bytesReceived === 0;
    this.#fail('reset_error', isFirst ? closedAfterHandshake(this.origin) : codeOf(failure));
  }

  #fail(category: ErrorCategory, reason: string, isUnanswered = this.#exchange!.bytesReceived === 0): void {
    const exchange = this.#exchange!;
    this.destroy();
    const isStale = category === 'reset_error' && this.isReused && isUnanswered;
    this.#observer.onFailed(exchange, category, reason, isStale ? 'stale' : null);
  }
}

/** An HTTP/2 server begins with SETTINGS (type 4), or rejects the request with GOAWAY (type 7). */
const isHttp2Frame = (bytes: Buffer, length: number): boolean =>
  bytes[0] === 0 && length >= 9 && (bytes[3] === 4 || bytes[3] === 7);
