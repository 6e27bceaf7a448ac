import { messageOf } from '../../../lib/errors.ts';
import { sumBy } from '../../../lib/sum.ts';
import { shortageReason } from '../../measure/shortages.ts';
import type { Plan } from '../../plan/plan.ts';
import type { ErrorCategory } from '../../measure/measurements.ts';
import { type ConnectionCounts, type HostCounts, lateAboveMs } from '../../measure/usage.ts';
import { systemLoop, WorkQueue, type EventLoop } from '../event-loop.ts';
import type { Address } from './connect/addresses.ts';
import type { OpenFailure } from './connect/failure-reason.ts';
import { MetadataAddressError } from './connect/metadata-addresses.ts';
import { unusedProxyHint } from './connect/proxy-variable.ts';
import { HttpProxy } from './connect/proxy.ts';
import { Resolver, systemLookup, type Lookup } from './connect/resolver.ts';
import type { ExchangeObserver, Unanswered } from './connection.ts';
import { Connector, hasUserConnections, type ConnectorSettings } from './connector.ts';
import { Deadlines } from './deadlines.ts';
import type { Exchange, ExchangeHandler } from './exchange.ts';
import type { KeptResponse } from './kept-response.ts';
import { httpLimits } from './limits.ts';
import { systemNetwork, type Network } from './network.ts';
import { Origins, takeWaits, type Origin, type OriginUse } from './origin.ts';
import { phase } from './phase-clock.ts';
import { openInAdvance, type AdvanceOptions } from './pool/open-in-advance.ts';
import { ConnectionPool, type PoolOwner, type PoolSettings } from './pool/pool.ts';
import type { Forecast } from './pool/reserve.ts';
import { isIdempotent, toHttp1, type HttpRequest } from './request.ts';

export type HttpSettings = PoolSettings & ConnectorSettings & Pick<Plan, 'proxy'>;

/** The client's access to the machine. Tests replace it. */
export interface HttpPlatform {
  readonly loop?: EventLoop;
  readonly network?: Network;
  readonly lookup?: Lookup;
  /** Names the files with certificates (secure-context.ts). */
  readonly environment?: NodeJS.ProcessEnv;
  readonly allowMetadataAddresses?: boolean;
}

/** The engine calls `expire` at least every 20 ms, so after a gap this long, responses may have been read late. */
const stallMs = lateAboveMs + 20;

/**
 * A client for HTTP/1.1 and HTTP/2 with its own connections. Redirects and cookies are up to its caller. The timeout
 * covers the whole request, including the name lookup, connecting and any resend, but not the time in the generator's
 * own connection queue. The caller enforces timeouts by calling `expire`.
 */
export class HttpClient implements PoolOwner, ExchangeObserver {
  /** Whether exchanges need `userConnections`. */
  readonly isPerUser: boolean;
  readonly #loop: EventLoop;
  readonly #resolver: Resolver;
  readonly #connector: Connector;
  readonly #pool: ConnectionPool;
  /** Decoding and checking one response must not count as the service time of another, so handlers run later. */
  readonly #answered: WorkQueue<Exchange>;
  readonly #origins = new Origins((origin) => this.#pool.forget(origin));
  readonly #deadlines: Deadlines;
  /** Appended to connection errors if the environment names a proxy that the plan does not use. */
  readonly #proxyHint: string;
  /** When `expire` was last called, and whether the event loop had stalled before that. */
  #checkedAtMs = Infinity;
  #hasStalled = false;
  #readLate = 0;

  /** Throws if `settings.proxy` is not a valid proxy URL. */
  constructor(settings: HttpSettings, platform: HttpPlatform = {}) {
    const { loop = systemLoop, network = systemNetwork(), lookup = systemLookup, environment = process.env } = platform;
    this.isPerUser = hasUserConnections(settings);
    const proxy = settings.proxy === undefined ? null : new HttpProxy(settings.proxy);
    this.#loop = loop;
    this.#proxyHint = proxy === null ? unusedProxyHint(environment) : '';
    this.#deadlines = new Deadlines(settings.timeoutMs);
    this.#connector = new Connector(settings, { network, clock: loop, environment, proxy, observer: this });
    this.#pool = new ConnectionPool(settings, this, loop, this.#connector, network.maxConnections);
    this.#answered = new WorkQueue(loop, handle);
    this.#resolver = new Resolver(
      lookup,
      settings.resolve,
      () => loop.nowMs(),
      platform.allowMetadataAddresses,
      proxy?.origin,
    );
  }

  get inFlight(): number {
    return this.#deadlines.length;
  }

  /** When the oldest queued request or unhandled response began to wait. Infinity if there is none. */
  get waitingSinceMs(): number {
    return Math.min(this.#pool.waitingSinceMs, this.#answered.first?.answeredAtMs ?? Infinity);
  }

  /** Whether any request may use any connection. */
  get isShared(): boolean {
    return this.#pool.isShared;
  }

  get shortage(): 'processor' | 'sockets' | null {
    return this.#pool.opener.shortage;
  }

  /** Returns the counts since the client was created, and the most open connections since the last call. */
  counts(): ConnectionCounts {
    const { opener } = this.#pool;
    const { opened: connectionsOpened, waitedForSocket } = opener;
    return {
      connectionsOpened,
      waitedForSocket,
      readLate: this.#readLate,
      mostConnections: opener.takeMostOpen(),
      shortages: opener.takeShortages(),
    };
  }

  /** Returns the figures for the host of a URL, and restarts its count of waits. */
  takeHostCounts(url: string): HostCounts {
    const origins = this.#origins.withHostOf(url);
    const addresses = origins.flatMap(({ resolution }) => resolution.addresses?.all ?? []);
    const idleConnections = sumBy(addresses, (address) => this.#pool.idleAt(address));
    return { ...takeWaits(origins, this.#loop.nowMs()), idleConnections };
  }

  /**
   * Returns the origin of a URL. The same origin is always the same object. `dynamic` means that the URL comes from a
   * variable, so there may be any number of origins.
   */
  origin(url: URL, dynamic = false, use: OriginUse | null = null): Origin {
    return this.#origins.get(url, dynamic, use);
  }

  /** Loads the certificates if an origin needs them. Throws an error that names the variable with the file. */
  loadCertificates(): void {
    if (this.#origins.fixed.some((origin) => this.#connector.lacksCertificates(origin)))
      this.#connector.loadCertificates();
  }

  /** Looks up the host names of all known origins. Rejects with the first error. */
  async prepare(): Promise<void> {
    const lookUp = (origin: Origin): Promise<void> =>
      new Promise((resolve, reject) => {
        this.#resolver.resolve(origin, 0, (_, error) =>
          error === null ? resolve() : reject(new Error(this.#lookupFailure(error).reason, { cause: error })),
        );
      });
    await Promise.all(this.#origins.fixed.map(lookUp));
  }

  /** See pool/open-in-advance.ts. Opens nothing unless requests share connections. */
  async openInAdvance(
    origin: Origin,
    requests: number,
    untilMs: number,
    options: AdvanceOptions = {},
  ): Promise<number | null> {
    if (!this.#pool.isShared || requests === 0) return null;
    const parts = { pool: this.#pool, resolver: this.#resolver, connector: this.#connector, clock: this.#loop };
    return openInAdvance({ ...parts, ...options }, origin, requests, untilMs);
  }

  /** See pool/reserve.ts. Call it before any connection opens. */
  keepReserve(forecast: Forecast): void {
    if (this.#pool.isShared) this.#pool.forecast = forecast;
  }

  /** Sends the request of the exchange. Its handler is called exactly once. */
  send(exchange: Exchange, request: HttpRequest): void {
    // Encode before reading the clock, because encoding is the generator's time and not the target's.
    if ((request.origin.streamLimit ?? 1) === 1) toHttp1(request);
    const nowMs = this.#loop.nowMs();
    exchange.request = request;
    exchange.sentAtMs = nowMs;
    exchange.bytesSent = 0;
    exchange.bytesReceived = 0;
    exchange.resent = 0;
    exchange.refusals = 0;
    exchange.resetCode = exchange.servedBy = exchange.address = exchange.head = null;
    exchange.requestId++;
    this.#deadlines.start(exchange, nowMs);
    const address = this.#resolver.known(request.origin, exchange.turn, nowMs);
    if (address !== null) return this.#sendTo(exchange, address, nowMs, false);
    exchange.phases.enter(phase.lookup, nowMs);
    this.#lookUp(exchange, false);
  }

  /**
   * Lifts the timeout of an exchange that stays open for a conversation, and makes `handler` get its end. A resend has
   * the timeout again, until the next `hold`. `head` is null if the response has not begun.
   */
  hold(exchange: Exchange, handler: ExchangeHandler, head: KeptResponse | null): void {
    this.#deadlines.remove(exchange);
    exchange.isHeld = true;
    exchange.handler = handler;
    exchange.httpVersion = head?.httpVersion ?? 2;
  }

  /** When the next request in flight times out. Infinity if there is none. */
  get nextDeadlineMs(): number {
    return this.#deadlines.first?.deadlineMs ?? Infinity;
  }

  /**
   * Fails requests past their deadline, and closes connections that have been idle for too long. Call it every few
   * milliseconds: a long gap is taken for a stall of the event loop.
   */
  expire(nowMs: number): void {
    const wasStalled = this.#hasStalled;
    this.#hasStalled = nowMs - this.#checkedAtMs > stallMs;
    this.#checkedAtMs = nowMs;
    this.#pool.expire(nowMs);
    // Responses may have arrived in time while the event loop stalled, so let them be read before any request times
    // out.
    if (this.#hasStalled && !wasStalled) return;
    for (let exchange = this.#deadlines.first; exchange !== null; exchange = this.#deadlines.first) {
      if (exchange.deadlineMs > nowMs) break;
      const isQueued = this.#pool.isQueued(exchange);
      // Time in the queue does not count towards the timeout, unless the machine is out of sockets.
      if (isQueued && this.shortage !== 'sockets') {
        this.onWaited(exchange, 0);
        continue;
      }
      this.cancel(exchange);
      exchange.failureReason = isQueued ? shortageReason(this.#pool.opener.lastShortage) : '';
      if (this.#proxyHint !== '' && exchange.phases.current === phase.connect)
        exchange.failureReason = `no connection was opened${this.#proxyHint}`;
      if (isQueued) exchange.sentAtMs = nowMs;
      exchange.handler.onError(exchange, isQueued ? 'local_error' : 'timeout_error', nowMs);
    }
  }

  /** Lists the exchanges that left the queue up to this time and have no response yet. */
  sentUntil(untilMs: number): readonly Exchange[] {
    return this.#deadlines.startedUntil(untilMs).filter((exchange) => !this.#pool.isQueued(exchange));
  }

  /** Cancels the requests that wait for the target, and calls `visit` for each instead of its handler. */
  giveUp(visit: (exchange: Exchange, nowMs: number) => void): void {
    const nowMs = this.#loop.nowMs();
    for (const exchange of this.sentUntil(Infinity)) {
      this.cancel(exchange);
      visit(exchange, nowMs);
    }
  }

  /** Closes all connections. Handlers of requests in flight are not called. */
  close(): void {
    this.#pool.close();
    for (const { upgraded } of this.#answered.takeAll()) upgraded?.destroy();
    for (const exchange of this.#deadlines.startedUntil(Infinity)) this.cancel(exchange);
  }

  onCompleted(exchange: Exchange, response: KeptResponse): void {
    const nowMs = this.#loop.nowMs();
    exchange.answeredAtMs = nowMs;
    exchange.phases.enter(phase.download, nowMs);
    const followsStall = this.#hasStalled || nowMs - this.#checkedAtMs > stallMs;
    if (followsStall && !exchange.isHeld && nowMs - exchange.sentAtMs > lateAboveMs) this.#readLate++;
    this.#deadlines.remove(exchange);
    exchange.response = response;
    exchange.httpVersion = response.httpVersion;
    this.#answered.push(exchange);
  }

  onFailed(exchange: Exchange, category: ErrorCategory, reason: string, unanswered: Unanswered | null): void {
    if (unanswered === null || !mayResend(exchange, unanswered)) return this.#fail(exchange, category, reason);
    if (exchange.isHeld) {
      if (exchange.bodyReader?.onResend?.() !== true) return this.#fail(exchange, category, reason);
      this.#deadlines.start(exchange, this.#loop.nowMs());
    }
    exchange.resent++;
    if (unanswered === 'refused') exchange.refusals++;
    this.#lookUp(exchange, unanswered === 'stale' || exchange.resent >= httpLimits.resendsBeforeNew);
  }

  onWaited(exchange: Exchange, waitedMs: number): void {
    exchange.sentAtMs += waitedMs;
    this.#deadlines.start(exchange, this.#loop.nowMs());
  }

  onNotOpened(exchange: Exchange, address: Address, { category, reason, isUnreachable }: OpenFailure): void {
    if (isUnreachable !== true) return this.#fail(exchange, category, reason);
    const { requestId } = exchange;
    this.#resolver.replace(exchange.request!.origin, address, exchange.turn, (other) => {
      if (exchange.requestId !== requestId) return;
      if (other === null) this.#fail(exchange, category, reason + this.#proxyHint);
      else this.#sendTo(exchange, other, this.#loop.nowMs(), exchange.resent > 0);
    });
  }

  #lookUp(exchange: Exchange, needsNew: boolean): void {
    const { requestId } = exchange;
    this.#resolver.resolve(exchange.request!.origin, exchange.turn, (address, error) => {
      if (exchange.requestId !== requestId) return;
      if (address !== null) return this.#sendTo(exchange, address, this.#loop.nowMs(), needsNew);
      const { category, reason } = this.#lookupFailure(error!);
      this.#fail(exchange, category, reason);
    });
  }

  #lookupFailure(error: Error): OpenFailure {
    return error instanceof MetadataAddressError
      ? { category: 'connect_error', reason: error.message }
      : { category: 'dns_error', reason: error.message + this.#proxyHint };
  }

  #sendTo(exchange: Exchange, address: Address, nowMs: number, needsNew: boolean): void {
    // Certificates may have to be loaded here, because the origins of URLs in variables are not known in advance.
    if (this.#connector.lacksCertificates(exchange.request!.origin)) {
      try {
        this.#connector.loadCertificates();
      } catch (error) {
        return this.#fail(exchange, 'tls_error', messageOf(error));
      }
      this.onWaited(exchange, this.#loop.nowMs() - nowMs);
    }
    exchange.phases.enter(phase.blocked, nowMs);
    this.#pool.send(exchange, address, nowMs, needsNew);
  }

  /** Ends an exchange without calling its handler. */
  cancel(exchange: Exchange): void {
    this.#deadlines.remove(exchange);
    exchange.requestId++;
    exchange.connection?.cancel();
    this.#pool.cancel(exchange);
  }

  #fail(exchange: Exchange, category: ErrorCategory, reason: string): void {
    exchange.failureReason = reason;
    this.#deadlines.remove(exchange);
    exchange.handler.onError(exchange, category, this.#loop.nowMs());
  }
}

function handle(exchange: Exchange): void {
  const response = exchange.response!;
  exchange.response = null;
  exchange.handler.onResponse(exchange, response, exchange.answeredAtMs);
  response.release();
}

function mayResend({ request, resent, refusals }: Exchange, unanswered: Unanswered): boolean {
  // The server closed an idle connection just as the client reused it. The server may still have received the
  // request, so only idempotent requests are sent again (RFC 9110, section 9.2.2). Otherwise a shop could get the
  // same order twice.
  if (unanswered === 'stale') return isIdempotent(request!);
  return resent < httpLimits.resends && (unanswered === 'goneAway' || refusals < httpLimits.refusals);
}
