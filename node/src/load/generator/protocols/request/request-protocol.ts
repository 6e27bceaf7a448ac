import type { Assertion, Plan } from '../../../plan/plan.ts';
import { reusableBytes } from '../../http/body/kept-body.ts';
import type { HttpClient } from '../../http/client.ts';
import { HeaderSelection } from '../../http/header-selection.ts';
import type { ParseOptions } from '../../http/request.ts';
import { keptBodyBytes } from '../../response.ts';
import type { Extractor } from '../../scenario/response/extractor.ts';
import type { Protocol, QueueResources, StartStep, StepNeeds, StepContext } from '../../scenario/step-protocol.ts';
import type { ResponseChecker } from '../../scenario/response/response-checker.ts';
import { compileStream, streamHeaders, type StreamTranscript } from '../stream/stream-reader.ts';
import { binHeaders, BinRecorder } from './bin-recorder.ts';
import { Call, type ResponseReader } from './call.ts';
import type { ExampleSource } from './example-source.ts';
import { redirectStatuses } from '../../../plan/statuses.ts';
import { hasVariableMethod, isRead } from '../../../syntax/values/methods.ts';
import { RequestSender } from './request-sender.ts';
import { RequestTemplate } from './request-template.ts';
import { longWaitMs } from './timed-step.ts';
import { acceptsStatus, type RequestStep } from '../../../plan/steps.ts';
import { tokensOf } from '../../../syntax/expression-text.ts';
import { compileResources } from './resources/page-visit.ts';

/** Runs the steps that send an HTTP request. */
export class RequestProtocol implements Protocol {
  readonly #plan: Plan;
  readonly #client: HttpClient;
  readonly #sender: RequestSender;
  readonly #showsBodies: boolean;
  readonly #transcript: StreamTranscript | null;

  constructor(
    plan: Plan,
    client: HttpClient,
    examples: ExampleSource | null,
    transcript: StreamTranscript | null = null,
  ) {
    this.#transcript = transcript;
    this.#plan = plan;
    this.#client = client;
    this.#sender = new RequestSender(plan, client, examples);
    this.#showsBodies = examples?.hasBodies === true;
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

  /** `ownReader` reads the responses of a step in another way than its keys say. */
  compile(
    step: RequestStep,
    checker: ResponseChecker,
    extractor: Extractor,
    needs: StepNeeds,
    ownReader?: (context: StepContext) => ResponseReader,
  ): StartStep {
    const client = this.#client;
    const keptBytes = needs.body ? keptBodyBytes : this.#showsBodies ? reusableBytes : 0;
    const readerFor = ownReader ?? compileStream(step, keptBytes, this.#transcript);
    const keeping = (...headers: readonly string[]): ParseOptions => ({
      isHead: false,
      keepBody: needs.body,
      keepErrorBody: this.#showsBodies,
      keepHeaders: HeaderSelection.of([
        'set-cookie',
        'location',
        ...needs.headers,
        ...(readerFor === null ? headers : streamHeaders),
      ]),
    });
    const parseOptions = { ...keeping(...binHeaders.always), afterRedirect: keeping(...binHeaders.afterRedirect) };
    const template = new RequestTemplate(this.#plan, step, parseOptions, (url, dynamic) => client.origin(url, dynamic));
    const isLogged = step.assertions.some((each) => 'logged' in each);
    const isAboutRedirect =
      isLogged || extractor.takesLocation || redirectStatuses.some((status) => checker.expects(status));
    const followsRedirects = step.followRedirects !== false && !isAboutRedirect;
    const followedStatuses = redirectStatuses.filter(
      (status) => followsRedirects && !step.assertions.some((each) => rulesOut(each, status)),
    );
    const resendsAfter417 = !checker.expects(417);
    const iap = { readsSignIn: extractor.takesLocation || (followsRedirects && !extractor.isEmpty), checker };
    const bins = readerFor === null ? new BinRecorder(!isAboutRedirect, /^[^?]*\$\{/.test(step.path)) : undefined;
    const { timeoutMs } = needs;
    const send = this.#sender.compile(step, { timeoutMs, followedStatuses, resendsAfter417, iap, bins });
    const countsSubmissions = hasVariableMethod(step);
    return (context, nowMs) => {
      const request = template.forAttempt(context);
      if (request === null) return context.end('template_error', context.variables.problem, nowMs);
      if (countsSubmissions && !isRead(request)) context.recorder?.count('submissions');
      send(context, request, readerFor?.(context) ?? null);
    };
  }

  compileResources(page: RequestStep, timeoutMs: number): QueueResources {
    return compileResources(this.#plan, page, timeoutMs, this.#sender, (url) => this.#client.origin(url, true));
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

/** An assertion against a redirect could never fail if the step followed that redirect. */
function rulesOut(assertion: Assertion, status: number): boolean {
  if (assertion.type === 'statusCode') return assertion.not === true && acceptsStatus(assertion.expected, status);
  if (assertion.type !== 'expression') return false;
  const code = tokensOf(assertion.expect).map(({ kind, text }) => (kind === 'string' ? '""' : text));
  return code.join('').includes(`response.status${assertion.not ? '==' : '!='}${status}`);
}
