import { invariant } from '../../../lib/invariant.ts';
import type { ErrorCategory, ScenarioMeasurements, StepMeasurements } from '../../results/measurements.ts';
import type { HttpClient } from '../http/client.ts';
import { Exchange, type ExchangeHandler } from '../http/exchange.ts';
import type { ResponseParser } from '../http/parser.ts';
import type { CompiledScenario, CompiledStep } from './compile.ts';
import type { DataSource } from './data-source.ts';
import type { Random } from './random.ts';
import { followRedirect, maxRedirects, redirectStatuses } from './redirect.ts';
import { withCookies, type RenderedRequest } from './rendered-request.ts';
import { cookieIn, ResponseView, type EarlierCookies } from './response-view.ts';
import { UserState } from './user-state.ts';
import { Variables, type VariableSources } from './variables.ts';

const pauseWithoutDataMs = 1_000;

/** What an iteration needs from its runner. */
export interface IterationOwner {
  readonly isClosedModel: boolean;
  readonly client: HttpClient;
  readonly random: Random;
  readonly sources: VariableSources;
  readonly nowMs: () => number;
  /** Calls `resume` on the iteration at `untilMs`. */
  sleep(iteration: Iteration, untilMs: number): void;
  finished(iteration: Iteration, succeeded: boolean, nowMs: number): void;
}

/**
 * One iteration of a scenario. It is driven by callbacks instead of promises, and is reused for later iterations, to
 * save allocations. The first step is planned for the time of the arrival, and each later one for the end of the
 * previous step plus its think time. Response time is measured from the planned start. Service time is the part of it
 * in which the target had a request, and the rest is lateness.
 */
export class Iteration implements ExchangeHandler, EarlierCookies {
  user = 0;
  steps: CompiledScenario = [];
  state = new UserState();
  readonly #owner: IterationOwner;
  readonly #exchange: Exchange = new Exchange(this);
  readonly #variables: Variables;
  #measured: ScenarioMeasurements | null = null;
  #step = 0;
  #startedMs = 0;
  #plannedMs = 0;
  /** The service time of the redirects in this step. */
  #redirectsMs = 0;
  /** The latest request, without the cookies of the user. */
  #request: RenderedRequest | null = null;
  /** The redirects that were followed in this step, and the Set-Cookie headers of their responses. */
  #redirects = 0;
  #redirectCookies: string[] = [];
  /** Why the iteration has no data. Null if it has, or needs none. */
  #missing: string | null = null;

  constructor(owner: IterationOwner) {
    this.#owner = owner;
    this.#variables = new Variables(owner.sources);
  }

  begin(
    start: {
      readonly steps: CompiledScenario;
      readonly measured: ScenarioMeasurements;
      readonly plannedMs: number;
      readonly iteration: number;
      readonly user: number;
      readonly state: UserState;
      readonly data?: DataSource;
      /** The row of `data`, or null if none is left. */
      readonly row?: number | null;
    },
    nowMs: number,
  ): void {
    this.user = start.user;
    this.#exchange.turn = start.user;
    this.steps = start.steps;
    this.state = start.state;
    if (this.#owner.client.isPerUser) this.#exchange.userConnections = start.state.connections ??= [];
    this.#measured = start.measured;
    this.#step = 0;
    this.#startedMs = start.plannedMs;
    this.#plannedMs = start.plannedMs;
    this.#variables.begin(start.iteration, start.user);
    this.#missing = null;
    if (start.data !== undefined) {
      if (start.row == null) return this.#endWithoutData(start.data.noRow, nowMs);
      start.data.setRow(start.row, this.#variables);
    }
    this.#send(nowMs);
  }

  /** Continues after the think time. */
  resume(nowMs: number): void {
    if (this.#missing !== null) this.#fail(this.#missing, nowMs);
    else if (this.#step === this.steps.length) this.#end(true, nowMs);
    else this.#send(nowMs);
  }

  onResponse(exchange: Exchange, response: ResponseParser, nowMs: number): void {
    const step = this.steps[this.#step]!;
    const cookies = response.headers('set-cookie');
    if (cookies.length > 0) {
      const { origin, path } = this.#request!;
      this.#stepMeasured.cookiesRefused += this.state.setCookies(cookies, origin, path);
    }
    let failure: ErrorCategory | null = null;
    if (response.status >= 300 && step.followsRedirects && redirectStatuses.includes(response.status)) {
      const next = this.#afterRedirect(response);
      if (typeof next !== 'string') return this.#redirect(exchange, next, cookies, nowMs);
      failure = 'protocol_error';
      this.#explain(failure, next);
    }
    const measured = this.#stepMeasured;
    const responseMs = nowMs - this.#plannedMs;
    measured.waiting--;
    measured.responseUs.record(responseMs * 1000);
    measured.serviceUs.record((nowMs - exchange.sentAtMs + this.#redirectsMs) * 1000);
    this.#recordLateness();
    measured.statuses.set(response.status, (measured.statuses.get(response.status) ?? 0) + 1);
    this.#count(exchange, failure ?? this.#check(step, response, responseMs, nowMs), nowMs);
  }

  onError(exchange: Exchange, category: ErrorCategory, nowMs: number): void {
    this.#stepMeasured.waiting--;
    this.#recordLateness();
    this.#explain(category, exchange.failureReason);
    this.#count(exchange, category, nowMs);
  }

  cookie(name: string): string | null {
    const { origin, path } = this.#request!;
    const known = this.state.cookies?.find(origin, path).find(({ key }) => key === name);
    return cookieIn(this.#redirectCookies, name) ?? known?.value ?? null;
  }

  /** Includes requests that failed, so that a failing target does not hide a late generator. */
  #recordLateness(): void {
    this.#stepMeasured.latenessUs.record((this.#exchange.sentAtMs - this.#redirectsMs - this.#plannedMs) * 1000);
  }

  #explain(category: ErrorCategory, reason: string): void {
    const { errorReasons } = this.#stepMeasured;
    if (reason !== '' && !errorReasons.has(category))
      errorReasons.set(category, this.#variables.withoutSecrets(reason));
  }

  #send(nowMs: number): void {
    const step = this.steps[this.#step]!;
    if (step.cache !== null && this.state.recall(step, this.#variables, nowMs)) return this.#proceed(nowMs);
    this.#redirects = 0;
    this.#redirectsMs = 0;
    if (this.#redirectCookies.length > 0) this.#redirectCookies = [];
    const request = step.request.render(this.#variables, this.#owner.random);
    if (request !== null) {
      this.#stepMeasured.waiting++;
      return this.#transmit(request);
    }
    this.#fail('', nowMs);
  }

  /** Virtual users pause first; otherwise they would start thousands of iterations a second, which all fail. */
  #endWithoutData(reason: string, nowMs: number): void {
    if (!this.#owner.isClosedModel) return this.#fail(reason, nowMs);
    this.#missing = reason;
    this.#owner.sleep(this, nowMs + pauseWithoutDataMs);
  }

  /** Counts a request that could not be built. */
  #fail(reason: string, nowMs: number): void {
    this.#explain('template_error', reason);
    this.#exchange.bytesSent = 0;
    this.#exchange.bytesReceived = 0;
    this.#exchange.resent = 0;
    this.#count(this.#exchange, 'template_error', nowMs);
  }

  #transmit(request: RenderedRequest): void {
    this.#request = request;
    const { cookies } = this.state;
    const complete = cookies === null ? request : withCookies(request, cookies.find(request.origin, request.path));
    // The clock is read last, because building the request is the generator's time.
    this.#owner.client.send(this.#exchange, complete, this.#owner.nowMs());
  }

  /** Returns the request that follows a redirect, or why there is none. */
  #afterRedirect(response: ResponseParser): RenderedRequest | string {
    if (this.#redirects === maxRedirects) return `more than ${maxRedirects} redirects`;
    const { client } = this.#owner;
    const [location] = response.headers('location');
    return followRedirect(this.#request!, response.status, location, (url) => client.origin(url, true));
  }

  #redirect(exchange: Exchange, next: RenderedRequest, cookies: readonly string[], nowMs: number): void {
    this.#redirects++;
    this.#redirectsMs += nowMs - exchange.sentAtMs;
    this.#stepMeasured.redirects++;
    this.#redirectCookies.push(...cookies);
    this.#countTransfer(exchange);
    this.#transmit(next);
  }

  /**
   * Checks the response. Also extracts variables if the step succeeded; otherwise the iteration ends and needs no
   * variables.
   */
  #check(step: CompiledStep, response: ResponseParser, responseMs: number, nowMs: number): ErrorCategory | null {
    const { cache, checker, extractor } = step;
    if (checker.isEmpty && extractor.isEmpty && cache === null) return checker.failureOf(response.status, 0);
    const view = new ResponseView(response, responseMs, this.#variables, this);
    const failure = checker.failureOf(response.status, checker.check(view, this.#stepMeasured));
    if (failure !== null) return failure;
    const missing = extractor.extract(view, this.#variables);
    this.#stepMeasured.extractionsFailed += missing;
    if (cache !== null && missing === 0) this.state.remember(step, this.#variables, nowMs);
    return null;
  }

  #count(exchange: Exchange, failure: ErrorCategory | null, nowMs: number): void {
    const measured = this.#stepMeasured;
    measured.requests++;
    this.#countTransfer(exchange);
    if (failure === null) return this.#proceed(nowMs);
    measured.failed++;
    measured.errors.set(failure, (measured.errors.get(failure) ?? 0) + 1);
    this.#end(false, nowMs);
  }

  #countTransfer({ resent, bytesSent, bytesReceived }: Exchange): void {
    const measured = this.#stepMeasured;
    measured.resent += resent;
    measured.bytesSent += bytesSent;
    measured.bytesReceived += bytesReceived;
  }

  #proceed(nowMs: number): void {
    const { thinkTime } = this.steps[this.#step]!;
    this.#step++;
    this.#plannedMs = nowMs;
    if (thinkTime !== null) {
      const { minMs, maxMs } = thinkTime;
      this.#plannedMs = nowMs + minMs + this.#owner.random() * Math.max(0, maxMs - minMs);
      this.#owner.sleep(this, this.#plannedMs);
    } else if (this.#step === this.steps.length) this.#end(true, nowMs);
    else this.#send(nowMs);
  }

  #end(succeeded: boolean, nowMs: number): void {
    const measured = this.#measured!;
    if (succeeded) measured.succeeded++;
    else measured.failed++;
    measured.durationUs.record((nowMs - this.#startedMs) * 1000);
    this.#owner.finished(this, succeeded, nowMs);
  }

  get #stepMeasured(): StepMeasurements {
    const measured = this.#measured?.steps[this.#step];
    invariant(measured !== undefined, `there is no step ${this.#step} to measure`);
    return measured;
  }
}
