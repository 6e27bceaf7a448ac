import { addsToFailures, failuresOf, maxExamples, noExamples, slowestOf } from '../../../measure/examples.ts';
import type { ErrorCategory } from '../../../measure/measurements.ts';
import { noStatus } from '../../../measure/statuses.ts';
import type { RequestExample } from '../../../result/schema/report.ts';
import type { HttpRequest } from '../../http/request.ts';
import type { ExampleSource } from './example-source.ts';
import { bodyOf, deferTexts, fitted, type Traffic } from './example-texts.ts';
import { traceIdOf } from './traceparent.ts';

/** A request that has ended, or was cancelled at the end of the run. */
export interface EndedRequest extends Traffic {
  /** As it was last sent. */
  readonly request: Pick<HttpRequest, 'headers'>;
  readonly sentAtMs: number;
  /** May be `noStatus`. A gRPC call has a status even without a response. */
  readonly status: number;
  readonly failure: ErrorCategory | null;
  readonly ms: number;
  /** Whether it has a time in the percentiles. */
  readonly isTimed: boolean;
}

/**
 * Picks the examples of one step. It remembers them for the whole run and reports only new or slower ones, so after
 * the first seconds hardly any are sent to the leader.
 */
export class ExamplePicker {
  readonly #source: ExampleSource;
  #failures = noExamples;
  #slowest = noExamples;
  #slowAboveMs = -Infinity;
  /** The step's request as the plan spells it. Undefined until the first example needs it. */
  #spelled: string | null | undefined;

  constructor(source: ExampleSource) {
    this.#source = source;
  }

  /** Returns whether `offer` might keep a request as an example. */
  wants(failure: ErrorCategory | null, ms: number): boolean {
    return failure !== null || ms > this.#slowAboveMs;
  }

  offer(ended: EndedRequest): void {
    if (ended.isTimed && ended.ms > this.#slowAboveMs) this.#takeSlow(ended);
    const { context, failure, ms } = ended;
    if (failure === null) return;
    const assertion = failure === 'assertion_failed' ? context.firstFailedAssertion : undefined;
    if (!addsToFailures(this.#failures, failure, statusOf(ended), assertion)) return;
    if (this.#source.mayTakeFailure(context.plannedMs + ms)) this.#takeFailure(ended);
  }

  #takeSlow(ended: EndedRequest): void {
    const { measured } = ended.context;
    const { unfinished, hasBodies } = this.#source;
    const example = this.#exampleOf(ended);
    const candidates = [...this.#slowest, example];
    unfinished.set(example, deferTexts(ended, hasBodies));
    measured.slowest = slowestOf(measured.slowest, [example]);
    this.#slowest = slowestOf(this.#slowest, [example]);
    for (const each of candidates) if (!this.#slowest.includes(each)) unfinished.delete(each);
    this.#slowAboveMs = this.#slowest[maxExamples - 1]?.ms ?? -Infinity;
  }

  #takeFailure(ended: EndedRequest): void {
    const { context, response, failure } = ended;
    const { hasBodies } = this.#source;
    const body = hasBodies && response !== null ? bodyOf(context, response) : '';
    const found = failure === 'assertion_failed' ? context.findings() : [];
    const example: RequestExample = {
      ...this.#exampleOf(ended),
      ...deferTexts(ended, hasBodies)(),
      ...(found.length > 0 && { assertions: found.map((each) => ({ ...each, found: fitted(each.found) })) }),
      ...(body !== '' && { body }),
    };
    context.onReason = (reason) => Object.assign(example, { reason: fitted(context.mask().excerpt(reason)) });
    context.measured.examples = failuresOf(context.measured.examples, [example]);
    this.#failures = failuresOf(this.#failures, [example]);
  }

  #exampleOf(ended: EndedRequest): RequestExample {
    const { context, request, response, failure, ms } = ended;
    const traceId = traceIdOf(request);
    const status = statusOf(ended);
    const rows = context.rows();
    if (this.#spelled === undefined) this.#spelled = context.spelledRequest();
    return {
      atMs: Math.max(0, Math.round(this.#source.runMs(context.plannedMs))),
      ms: Math.round(ms * 1_000) / 1_000,
      node: this.#source.node,
      ...(status !== undefined && { status }),
      ...(failure !== null && { error: failure }),
      ...(response === null && (failure === null || failure === 'timeout_error') && { unanswered: true }),
      ...(traceId !== undefined && { traceId }),
      sentAt: new Date(this.#source.unixMs(ended.sentAtMs)).toISOString(),
      ...(this.#spelled !== null && { request: fitted(this.#spelled) }),
      ...(rows.length > 0 && { rows }),
    };
  }
}

const statusOf = ({ status }: EndedRequest): number | undefined => (status === noStatus ? undefined : status);
