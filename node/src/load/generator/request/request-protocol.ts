import type { Plan, Step } from '../../plan/plan.ts';
import { createTimes, kindOf } from '../../results/answer-times.ts';
import type { ErrorCategory, StepMeasurements } from '../../results/measurements.ts';
import { SparseHistogram } from '../../results/sparse-histogram.ts';
import type { HttpClient } from '../http/client.ts';
import { Exchange, type ExchangeHandler } from '../http/exchange.ts';
import { HeaderSelection } from '../http/header-selection.ts';
import { hostOf, type HttpRequest } from '../http/request.ts';
import type { Response } from '../response.ts';
import { countFailure } from '../scenario/count-failure.ts';
import type { Extractor } from '../scenario/extractor.ts';
import type { Protocol, StartStep, StepContext } from '../scenario/protocol.ts';
import type { ResponseChecker } from '../scenario/response-checker.ts';
import { cookieIn, type EarlierCookies } from '../scenario/response-view.ts';
import { ExamplePicker, type ExampleSource } from './example-picker.ts';
import { followRedirect, maxRedirects, redirectStatuses } from './redirect.ts';
import { withCookies } from './request-headers.ts';
import { RequestTemplate } from './request-template.ts';
import { ThresholdWatch } from './threshold-watch.ts';
import { withTraceparent } from './traceparent.ts';

/** Shorter waits at the end of a second are normal, and tell nothing. */
const longWaitMs = 1_000;
/** A connection that fails sooner was refused or reset at once, so that its time tells nothing about the target. */
const minBrokenWaitMs = 100;

/** Carries out the steps that send an HTTP request. */
export class RequestProtocol implements Protocol {
  readonly #plan: Plan;
  readonly #client: HttpClient;
  readonly #examples: ExampleSource | null;
  readonly #watch: ThresholdWatch | null;
  /** Calls that have ended, kept for reuse. */
  readonly #free: Call[] = [];

  constructor(plan: Plan, client: HttpClient, examples: ExampleSource | null) {
    this.#plan = plan;
    this.#examples = examples;
    this.#watch = examples && new ThresholdWatch(plan.thresholds ?? [], examples.runMs);
    this.#client = client;
  }

  get nextDeadlineMs(): number {
    return this.#client.nextDeadlineMs;
  }

  get waitingSinceMs(): number {
    return this.#client.waitingSinceMs;
  }

  get shortage(): Protocol['shortage'] {
    return this.#client.shortage;
  }

  compile(step: Step, checker: ResponseChecker, extractor: Extractor): StartStep {
    const client = this.#client;
    const parseOptions = {
      isHead: step.method === 'HEAD',
      keepBody: checker.needsBody || extractor.needsBody,
      keepErrorBody: this.#examples?.hasBodies === true,
      keepHeaders: HeaderSelection.of(['set-cookie', 'location', ...checker.neededHeaders, ...extractor.neededHeaders]),
    };
    const template = new RequestTemplate(this.#plan, step, parseOptions, (url, dynamic) => client.origin(url, dynamic));
    const isAboutRedirect = extractor.takesLocation || redirectStatuses.some((status) => checker.expects(status));
    const followsRedirects = step.followRedirects !== false && !isAboutRedirect;
    const picker = this.#examples === null ? null : new ExamplePicker(this.#examples);
    const isTraced = this.#plan.traceparent === true && step.withoutHeaders?.includes('traceparent') !== true;
    return (context, nowMs) => {
      const request = template.render(context.variables, context.random);
      if (request === null) return context.end('template_error', template.whyNot(context.variables), nowMs);
      const call = this.#free.pop() ?? new Call(client, this.#free, this.#watch);
      call.start(context, isTraced ? withTraceparent(request) : request, followsRedirects, picker);
    };
  }

  expire(nowMs: number): void {
    this.#client.expire(nowMs);
  }

  noteLongWaits(atMs: number): void {
    for (const { handler } of this.#client.sentUntil(atMs - longWaitMs))
      if (handler instanceof Call) handler.noteWait(atMs);
  }

  close(loadEndMs: number): void {
    this.#client.giveUp(({ handler }, nowMs) => handler instanceof Call && handler.giveUp(loadEndMs, nowMs));
    this.#client.close();
  }
}

/**
 * The request of one step with its redirects. Service time is the part of the response time in which the target had a
 * request, and the rest is lateness.
 */
class Call implements ExchangeHandler, EarlierCookies {
  readonly #client: HttpClient;
  readonly #free: Call[];
  readonly #watch: ThresholdWatch | null;
  readonly #exchange = new Exchange(this);
  #context!: StepContext;
  /** The latest request, without the cookies of the user. */
  #request!: HttpRequest;
  #followsRedirects = false;
  #picker: ExamplePicker | null = null;
  /** The redirects that were followed, their service time, and the Set-Cookie headers of their responses. */
  #redirects = 0;
  #redirectsMs = 0;
  #redirectCookies: string[] = [];
  /** When `noteWait` was last called, possibly for an earlier step. */
  #notedAtMs = -Infinity;
  #notedUs = 0;

  constructor(client: HttpClient, free: Call[], watch: ThresholdWatch | null) {
    this.#watch = watch;
    this.#client = client;
    this.#free = free;
  }

  start(context: StepContext, request: HttpRequest, followsRedirects: boolean, picker: ExamplePicker | null): void {
    this.#picker = picker;
    this.#exchange.phases.reset();
    this.#context = context;
    this.#followsRedirects = followsRedirects;
    this.#redirects = 0;
    this.#redirectsMs = 0;
    if (this.#redirectCookies.length > 0) this.#redirectCookies = [];
    this.#exchange.turn = context.user;
    if (this.#client.isPerUser) this.#exchange.userConnections = context.state.connections ??= [];
    context.measured.waiting++;
    this.#send(request);
  }

  onResponse(exchange: Exchange, response: Response, nowMs: number): void {
    const context = this.#context;
    const { measured } = context;
    const { status } = response;
    exchange.phases.stop(nowMs);
    const cookies = response.headers('set-cookie');
    if (cookies.length > 0)
      measured.cookiesRefused += context.state.setCookies(
        cookies,
        this.#request.origin,
        this.#request.path,
        hostOf(this.#request),
      );
    const isRedirect = status >= 300 && this.#followsRedirects && redirectStatuses.includes(status);
    const next = isRedirect ? this.#afterRedirect(response) : null;
    if (next !== null && typeof next !== 'string') return this.#redirect(next, cookies, nowMs);
    const responseMs = nowMs - context.plannedMs;
    const failure = next === null ? context.judge(response, responseMs, this, nowMs) : 'protocol_error';
    this.#recordAnswer(measured, status, failure !== null, nowMs);
    if (responseMs >= longWaitMs) {
      const stragglers = this.#countStraggler(failure, nowMs);
      if (stragglers !== null) this.#recordAnswer(stragglers, status, failure !== null, nowMs);
    }
    this.#offer(response, failure, nowMs);
    this.#end(failure, next ?? '', nowMs);
  }

  onError(exchange: Exchange, category: ErrorCategory, nowMs: number): void {
    const hasWaited = category !== 'local_error' && this.#serviceUs(nowMs) >= minBrokenWaitMs * 1000;
    const isTimed = category === 'timeout_error' || hasWaited;
    if (isTimed) this.#recordWait(category, nowMs);
    this.#offer(null, category, nowMs, isTimed);
    this.#end(category, exchange.failureReason, nowMs);
  }

  /**
   * Records a request that the end of the run has cut off. It has failed if it had all the time to finish. One that was
   * sent later only counts with its wait, and one that has hardly waited is left out.
   */
  giveUp(loadEndMs: number, nowMs: number): void {
    if (this.#serviceUs(nowMs) < longWaitMs * 1000) return;
    const { measured, plannedMs, startedMs } = this.#context;
    const failure = plannedMs <= loadEndMs ? 'timeout_error' : null;
    this.#recordWait(failure, nowMs);
    this.#offer(null, failure, nowMs);
    if (failure === null) return;
    measured.requests++;
    countFailure(measured, failure, nowMs - startedMs, 'givenUpUs');
  }

  noteWait(atMs: number): void {
    const { measured, plannedMs } = this.#context;
    (measured.longWaitsUs ??= new SparseHistogram()).record((atMs - plannedMs) * 1000);
    const earlierUs = this.#notedAtMs > plannedMs ? this.#notedUs : 0;
    this.#notedAtMs = atMs;
    this.#notedUs = Math.max(earlierUs, this.#serviceUs(atMs));
    this.#watch?.noteWait(this.#context, earlierUs, this.#notedUs, atMs);
  }

  cookie(name: string): string | null {
    const { origin, path } = this.#request;
    const known = this.#context.state.cookies
      ?.find(origin, path, hostOf(this.#request))
      .find(({ key }) => key === name);
    return cookieIn(this.#redirectCookies, name) ?? known?.value ?? null;
  }

  #serviceUs(nowMs: number): number {
    return (nowMs - this.#exchange.sentAtMs + this.#redirectsMs) * 1000;
  }

  #recordAnswer(into: StepMeasurements, status: number, hasFailed: boolean, nowMs: number): void {
    const responseUs = (nowMs - this.#context.plannedMs) * 1000;
    into.answers.record(into, kindOf(status, hasFailed), responseUs, this.#serviceUs(nowMs));
    into.statuses.set(status, (into.statuses.get(status) ?? 0) + 1);
    this.#recordPhases(hasFailed ? into.failedPhasesUs : into.phasesUs);
  }

  /** Records the times of a request without a response. `failure` is null if it was only cut off. */
  #recordWait(failure: ErrorCategory | null, nowMs: number): void {
    const { measured, plannedMs } = this.#context;
    const { phases } = this.#exchange;
    const unfinished = phases.current;
    phases.stop(nowMs);
    const kind = failure === null || failure === 'timeout_error' ? 'unanswered' : 'broken';
    const brokenMs = kind === 'broken' && unfinished >= 0 ? phases.take(unfinished) : null;
    for (const into of [measured, failure && this.#countStraggler(failure, nowMs)]) {
      if (into === null) continue;
      const { responseUs, serviceUs } = (into[kind] ??= createTimes());
      responseUs.record((nowMs - plannedMs) * 1000);
      serviceUs.record(this.#serviceUs(nowMs));
      this.#recordPhases(into.failedPhasesUs);
      if (brokenMs !== null) (into.brokenPhasesUs[unfinished] ??= new SparseHistogram()).record(brokenMs * 1000);
      if (kind === 'unanswered' && unfinished >= 0) into.failedPhasesUs[unfinished]!.unanswered++;
    }
  }

  /** Counts the request among the stragglers if it is one, and returns where its times then belong. */
  #countStraggler(failure: ErrorCategory | null, nowMs: number): StepMeasurements | null {
    const stragglers = this.#watch?.stragglers(this.#context, nowMs) ?? null;
    if (stragglers === null) return null;
    stragglers.requests++;
    if (failure !== null) countFailure(stragglers, failure, nowMs - this.#context.startedMs);
    return stragglers;
  }

  #recordPhases(phasesUs: StepMeasurements['phasesUs']): void {
    const { ms } = this.#exchange.phases;
    for (let at = 0; at < ms.length; at++)
      if (ms[at]! >= 0) (phasesUs[at] ??= new SparseHistogram()).record(ms[at]! * 1000);
  }

  #offer(response: Response | null, failure: ErrorCategory | null, nowMs: number, isTimed = true): void {
    const context = this.#context;
    const ms = nowMs - context.plannedMs;
    if (this.#picker?.wants(failure, ms))
      this.#picker.offer({ context, request: this.#exchange.request ?? this.#request, response, failure, ms, isTimed });
  }

  #send(request: HttpRequest): void {
    this.#request = request;
    const { cookies } = this.#context.state;
    const complete =
      cookies === null ? request : withCookies(request, cookies.find(request.origin, request.path, hostOf(request)));
    this.#client.send(this.#exchange, complete);
  }

  /** Returns the request that follows a redirect, or why there is none. */
  #afterRedirect(response: Response): HttpRequest | string {
    if (this.#redirects === maxRedirects) return `more than ${maxRedirects} redirects`;
    const [location] = response.headers('location');
    return followRedirect(this.#request, response.status, location, (url) => this.#client.origin(url, true));
  }

  #redirect(next: HttpRequest, cookies: readonly string[], nowMs: number): void {
    this.#redirects++;
    this.#redirectsMs += nowMs - this.#exchange.sentAtMs;
    this.#redirectCookies.push(...cookies);
    this.#context.measured.redirects++;
    this.#countTransfer();
    this.#send(next);
  }

  #end(failure: ErrorCategory | null, reason: string, nowMs: number): void {
    const context = this.#context;
    context.measured.waiting--;
    // Requests that failed count too, so that a failing target does not hide a late generator.
    context.measured.latenessUs.record((this.#exchange.sentAtMs - this.#redirectsMs - context.plannedMs) * 1000);
    this.#countTransfer();
    this.#free.push(this);
    context.end(failure, reason, nowMs);
  }

  #countTransfer(): void {
    const { measured } = this.#context;
    measured.resent += this.#exchange.resent;
    measured.bytesSent += this.#exchange.bytesSent;
    measured.bytesReceived += this.#exchange.bytesReceived;
  }
}
