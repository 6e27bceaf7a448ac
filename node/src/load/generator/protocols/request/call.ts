import { countExtra } from '../../../measure/extras.ts';
import type { ErrorCategory } from '../../../measure/measurements.ts';
import type { HttpClient } from '../../http/client.ts';
import { withoutExpectation } from '../../http/client-headers.ts';
import { Exchange, type BodyReader, type ExchangeHandler } from '../../http/exchange.ts';
import { iapRefusal, isFromIap, isOverIapQuota, signInReason } from '../../http/iap.ts';
import { KeptResponse } from '../../http/kept-response.ts';
import type { PhaseClock } from '../../http/phase-clock.ts';
import { hostOf, type HttpRequest } from '../../http/request.ts';
import type { Response, ResponseCopy } from '../../response.ts';
import type { ReceivedCookies } from '../../http/cookie-jar.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import { cookieIn, type RequestChain } from '../../scenario/response/response-view.ts';
import type { ResponseChecker } from '../../scenario/response/response-checker.ts';
import type { BinRecorder } from './bin-recorder.ts';
import type { ExamplePicker } from './example-picker.ts';
import { owesFirstEvent } from '../stream/first-events.ts';
import { followRedirect, maxRedirects, type Trust } from '../../http/redirect.ts';
import { withCookies } from './request-headers.ts';
import type { ThresholdWatch } from './threshold-watch.ts';
import { type Server, TimedStep } from './timed-step.ts';

/** The result of reading a response. */
export interface Reading {
  /** The response that is judged and counted. */
  readonly response: Response;
  /** Fails the step without judging the response. */
  readonly failure?: ErrorCategory;
  /** Explains a failure of the step. */
  readonly reason?: string;
}

/** Reads the response of one call, for a protocol on top of HTTP. */
export interface ResponseReader extends Partial<BodyReader> {
  /** Called with the last response, after any redirects. `isRefused` says that IAP has turned the request away. */
  finish(response: Response, nowMs: number, exchange: Exchange, isRefused?: boolean): Reading;
  /** Called instead of `finish` after a timeout, or if the end of the run cuts the call off. */
  onUnanswered?(nowMs: number): void;
  /** When the latest event or message of a stream arrived. Null before the first. */
  readonly fedAtMs?: number | null;
  /** If the response is a stream, the phase of the request from which it is open. */
  readonly openFromPhase?: number | null;
  /** Explains a timeout. */
  whyUnfinished?(): string;
  /** Returns the status of a call that failed without a response, if the protocol defines one. */
  statusOfError?(category: ErrorCategory, resetCode: number | null): number;
}

/** What all calls of a step have in common. */
export interface CallOptions extends Trust {
  readonly timeoutMs: number;
  /** The redirects that the step follows. Any other ends it. */
  readonly followedStatuses: readonly number[];
  /** Whether a request is sent again without `Expect: 100-continue` if the target refuses that header. */
  readonly resendsAfter417?: boolean;
  /** Decides whether a response of IAP fails the step. Null if the protocol's reader recognizes IAP itself. */
  readonly iap: { readonly readsSignIn: boolean; readonly checker: Pick<ResponseChecker, 'expects'> | null } | null;
  readonly picker: ExamplePicker | null;
  /** Only plain requests have one. */
  readonly bins?: BinRecorder | undefined;
  /** Whether the plan has `httpVersion`. Other plans do not count the versions of their responses. */
  readonly countsVersions: boolean;
}

/** The request of one step, with its redirects. The object is reused for later steps. */
export class Call extends TimedStep implements ExchangeHandler, RequestChain {
  receivedCookies: ReceivedCookies[] = [];
  readonly #client: HttpClient;
  readonly #free: Call[];
  readonly #exchange = new Exchange(this);
  /** The latest request, without the cookies of the user and the credentials of `auth`. */
  #request!: HttpRequest;
  #firstRequest!: HttpRequest;
  #options!: CallOptions;
  #reader: ResponseReader | null = null;
  /** The redirects that were followed, and the service time of the requests before the latest. */
  #redirects = 0;
  #earlierMs = 0;
  #hasFollowedIap = false;

  /** The call adds itself to `free` each time it has ended. */
  constructor(client: HttpClient, free: Call[], watch: ThresholdWatch | null) {
    super(watch);
    this.#client = client;
    this.#free = free;
  }

  protected get sentAtMs(): number {
    return this.#exchange.sentAtMs - this.#earlierMs;
  }

  protected get phases(): PhaseClock {
    return this.#exchange.phases;
  }

  protected get request(): HttpRequest {
    return this.#exchange.request ?? this.#request;
  }

  protected get fedAtMs(): number | null {
    return this.#reader?.fedAtMs ?? null;
  }

  protected override get server(): Server {
    return this.#exchange;
  }

  protected override get isListening(): boolean {
    if (this.fedAtMs !== null) return true;
    const isOpen = this.phases.current >= (this.#reader?.openFromPhase ?? Infinity);
    return isOpen && !owesFirstEvent(this.context.measured, this.#request);
  }

  override get firstRequest(): HttpRequest {
    return this.#firstRequest;
  }

  get lastRequest(): HttpRequest {
    return this.#request;
  }

  start(context: StepContext, request: HttpRequest, options: CallOptions, reader: ResponseReader | null): void {
    this.begin(context, options.picker, context.plannedMs);
    this.#exchange.phases.reset();
    this.#exchange.timeoutMs = options.timeoutMs;
    this.#exchange.bodyReader = reader?.onData === undefined ? null : (reader as BodyReader);
    this.#options = options;
    this.#firstRequest = request;
    this.#reader = reader;
    this.#redirects = 0;
    this.#earlierMs = 0;
    this.#hasFollowedIap = false;
    if (this.receivedCookies.length > 0) this.receivedCookies = [];
    if (context.sample !== null) context.sample.request = request;
    this.#exchange.turn = context.user;
    if (this.#client.isPerUser) this.#exchange.userConnections = context.state.connections ??= [];
    this.#send(request, true);
  }

  onResponse(exchange: Exchange, response: Response, nowMs: number): void {
    const { measured, state } = this.context;
    const { status } = response;
    exchange.phases.stop(nowMs);
    const cookies = response.headers('set-cookie');
    if (cookies.length > 0) {
      const { origin, path } = this.#request;
      const received = { headers: cookies, origin, path, host: hostOf(this.#request), unixMs: Date.now() };
      this.receivedCookies.push(received);
      measured.cookiesRefused += state.setCookies(received);
    }
    if (isOverIapQuota(response)) countExtra(measured, 'overIapQuota');
    const refusal = status >= 300 ? this.#iapRefusal(response) : null;
    if (refusal !== null) {
      this.#reader?.finish(response, nowMs, exchange, true);
      // An error status is judged like any other, so that a refused token is replaced.
      this.#complete(response, status < 400 ? 'client_error' : undefined, refusal, nowMs);
    } else if (status >= 300 && this.#options.followedStatuses.includes(status)) {
      this.#hasFollowedIap ||= isFromIap(response);
      const next = this.#afterRedirect(response);
      if (typeof next === 'string') this.#complete(response, 'protocol_error', next, nowMs);
      else this.#redirect(next, nowMs);
    } else if (status === 417 && this.#request.expectsContinue === true && this.#options.resendsAfter417 === true) {
      measured.resent++;
      this.#sendNext(withoutExpectation(this.#request), nowMs);
    } else if (this.#reader === null) this.#read(response, nowMs);
    else {
      const read = this.#reader.finish(response, nowMs, exchange);
      this.#complete(read.response, read.failure, read.reason ?? '', nowMs);
    }
  }

  onError(exchange: Exchange, error: ErrorCategory, nowMs: number): void {
    // A gRPC server resets the stream at the call's deadline, and that reset may be read before our own timer fires.
    const isOverdue = error === 'reset_error' && nowMs >= exchange.deadlineMs;
    const category = isOverdue ? 'timeout_error' : error;
    if (isOverdue) exchange.failureReason = '';
    const reader = category === 'timeout_error' ? this.#reader : null;
    reader?.onUnanswered?.(nowMs);
    this.recordError(category, nowMs);
    this.#end(category, exchange.failureReason || (reader?.whyUnfinished?.() ?? ''), nowMs);
  }

  /** Ends the attempt without a response, which a later part of the step waits for. */
  endUnanswered(nowMs: number): void {
    this.#end(null, '', nowMs);
  }

  override giveUp(loadEndMs: number, nowMs: number): void {
    this.#reader?.onUnanswered?.(nowMs);
    this.#countTransfer();
    super.giveUp(loadEndMs, nowMs);
  }

  cookie(name: string): string | null {
    const { origin, path } = this.#request;
    const known = this.context.state.cookies?.find(origin, path, hostOf(this.#request)).find(({ key }) => key === name);
    const received = this.receivedCookies.flatMap(({ headers }) => headers);
    return cookieIn(received, name) ?? known?.value ?? null;
  }

  protected override statusOfError(category: ErrorCategory): number {
    return this.#reader?.statusOfError?.(category, this.#exchange.resetCode) ?? super.statusOfError(category);
  }

  #send(request: HttpRequest, isFirst = false): void {
    this.#request = request;
    const { authHeaders, state } = this.context;
    const { origin, path } = request;
    let complete = request;
    if (state.cookies !== null) complete = withCookies(request, state.cookies.find(origin, path, hostOf(request)));
    if (authHeaders !== null && this.#options.trusted.includes(origin.id))
      complete = { ...complete, headers: [...complete.headers, ...authHeaders], http1: null };
    this.context.sent = complete;
    if (isFirst) this.context.recorder?.request(complete);
    this.#client.send(this.#exchange, complete);
  }

  #iapRefusal(response: Response): string | null {
    const { iap } = this.#options;
    const refusal = iap && iapRefusal(this.#request, response, iap.readsSignIn, this.#hasFollowedIap);
    return refusal !== null && iap!.checker?.expects(response.status, this.context.variables) ? null : refusal;
  }

  /** Returns the request that follows a redirect, or why there is none. */
  #afterRedirect(response: Response): HttpRequest | string {
    if (this.#redirects === maxRedirects) return `more than ${maxRedirects} redirects`;
    const [location] = response.headers('location');
    const { use } = this.#request.origin;
    const originOf = (url: URL): HttpRequest['origin'] => this.#client.origin(url, true, use);
    return followRedirect(this.#request, response.status, location, originOf, this.#options);
  }

  #redirect(next: HttpRequest, nowMs: number): void {
    if (next.method !== this.#request.method) this.context.recorder?.count('redirectedToGet');
    this.#redirects++;
    this.context.measured.redirects++;
    this.#sendNext(next, nowMs);
  }

  #sendNext(next: HttpRequest, nowMs: number): void {
    this.#earlierMs += nowMs - this.#exchange.sentAtMs;
    this.#countTransfer();
    this.#send(next);
  }

  #read(response: Response, nowMs: number): void {
    if (this.context.prefersBackground(response) && response instanceof KeptResponse)
      this.#readInBackground(response.copy(), nowMs);
    else this.#complete(response, undefined, '', nowMs);
  }

  #readInBackground(response: ResponseCopy, nowMs: number): void {
    const arrived = { response, responseMs: nowMs - this.context.plannedMs, chain: this };
    this.context.readInBackground(arrived, () => this.#complete(KeptResponse.from(response), undefined, '', nowMs));
  }

  /** Judges the response, unless the step is `known` to have failed. */
  #complete(response: Response, known: ErrorCategory | undefined, reason: string, nowMs: number): void {
    const { context } = this;
    const missedBefore = context.measured.extractionsFailed;
    let failure = known ?? context.judge(response, nowMs - context.plannedMs, this, nowMs);
    // A step that does not find its values on the sign-in page has not meant that page.
    const isAtSignIn = this.#hasFollowedIap && this.#request.origin !== this.#firstRequest.origin;
    if (isAtSignIn && context.measured.extractionsFailed > missedBefore)
      [failure, reason] = ['client_error', signInReason];
    this.recordResponse(response, failure, nowMs);
    this.#exchange.servedBy?.onJudged(failure !== null);
    if (failure === null)
      this.#options.bins?.record(context, response, this.#firstRequest, this.#request, this.phases.connectedMs * 1000);
    if (this.#options.countsVersions) countExtra(context.measured, 'httpVersions', 1, this.#exchange.httpVersion);
    this.#end(failure, reason, nowMs);
  }

  #end(failure: ErrorCategory | null, reason: string, nowMs: number): void {
    this.recordEnd();
    this.#reader = null;
    // The conversation that holds an exchange counts its bytes, and keeps it from being reused.
    if (!this.#exchange.isHeld) {
      this.#countTransfer();
      this.#free.push(this);
    }
    this.context.end(failure, reason, nowMs);
  }

  #countTransfer(): void {
    const { measured, sample } = this.context;
    measured.resent += this.#exchange.resent;
    measured.bytesSent += this.#exchange.bytesSent;
    measured.bytesReceived += this.#exchange.bytesReceived;
    if (sample === null) return;
    sample.bytesSent = (sample.bytesSent ?? 0) + this.#exchange.bytesSent;
    sample.bytesReceived = (sample.bytesReceived ?? 0) + this.#exchange.bytesReceived;
  }
}
