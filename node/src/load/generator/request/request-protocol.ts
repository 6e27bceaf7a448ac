import type { Plan, Step } from '../../plan/plan.ts';
import type { ErrorCategory } from '../../results/measurements.ts';
import type { HttpClient } from '../http/client.ts';
import { Exchange, type ExchangeHandler } from '../http/exchange.ts';
import { HeaderSelection } from '../http/header-selection.ts';
import { hostOf, type HttpRequest } from '../http/request.ts';
import type { Response } from '../response.ts';
import type { Extractor } from '../scenario/extractor.ts';
import type { Protocol, StartStep, StepContext } from '../scenario/protocol.ts';
import type { ResponseChecker } from '../scenario/response-checker.ts';
import { cookieIn, type EarlierCookies } from '../scenario/response-view.ts';
import { followRedirect, maxRedirects, redirectStatuses } from './redirect.ts';
import { withCookies } from './request-headers.ts';
import { RequestTemplate } from './request-template.ts';

/** Carries out the steps that send an HTTP request. */
export class RequestProtocol implements Protocol {
  readonly #plan: Plan;
  readonly #client: HttpClient;
  /** Calls that have ended, kept for reuse. */
  readonly #free: Call[] = [];

  constructor(plan: Plan, client: HttpClient) {
    this.#plan = plan;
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
      keepHeaders: HeaderSelection.of(['set-cookie', 'location', ...checker.neededHeaders, ...extractor.neededHeaders]),
    };
    const template = new RequestTemplate(this.#plan, step, parseOptions, (url, dynamic) => client.origin(url, dynamic));
    const isAboutRedirect = extractor.takesLocation || redirectStatuses.some((status) => checker.expects(status));
    const followsRedirects = step.followRedirects !== false && !isAboutRedirect;
    return (context, nowMs) => {
      const request = template.render(context.variables, context.random);
      if (request === null) context.end('template_error', '', nowMs);
      else (this.#free.pop() ?? new Call(client, this.#free)).start(context, request, followsRedirects);
    };
  }

  expire(nowMs: number): void {
    this.#client.expire(nowMs);
  }

  close(): void {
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
  readonly #exchange = new Exchange(this);
  #context!: StepContext;
  /** The latest request, without the cookies of the user. */
  #request!: HttpRequest;
  #followsRedirects = false;
  /** The redirects that were followed, their service time, and the Set-Cookie headers of their responses. */
  #redirects = 0;
  #redirectsMs = 0;
  #redirectCookies: string[] = [];

  constructor(client: HttpClient, free: Call[]) {
    this.#client = client;
    this.#free = free;
  }

  start(context: StepContext, request: HttpRequest, followsRedirects: boolean): void {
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
    measured.responseUs.record(responseMs * 1000);
    measured.serviceUs.record((nowMs - exchange.sentAtMs + this.#redirectsMs) * 1000);
    measured.statuses.set(status, (measured.statuses.get(status) ?? 0) + 1);
    if (next === null) this.#end(context.judge(response, responseMs, this, nowMs), '', nowMs);
    else this.#end('protocol_error', next, nowMs);
  }

  onError(exchange: Exchange, category: ErrorCategory, nowMs: number): void {
    this.#end(category, exchange.failureReason, nowMs);
  }

  cookie(name: string): string | null {
    const { origin, path } = this.#request;
    const known = this.#context.state.cookies
      ?.find(origin, path, hostOf(this.#request))
      .find(({ key }) => key === name);
    return cookieIn(this.#redirectCookies, name) ?? known?.value ?? null;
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
