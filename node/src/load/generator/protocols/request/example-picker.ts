import {
  addsToFailures,
  failuresOf,
  maxBodyLength,
  maxExamples,
  noExamples,
  slowestOf,
} from '../../../measure/examples.ts';
import type { ErrorCategory } from '../../../measure/measurements.ts';
import { noStatus } from '../../../measure/statuses.ts';
import type { RequestExample } from '../../../result/schema/report.ts';
import type { HttpRequest } from '../../http/request.ts';
import type { Response } from '../../response.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import { traceIdOf } from './traceparent.ts';

/** Masking a body takes up to a millisecond, and hundreds of steps may begin to fail at once. */
const maxFailuresPerSecond = 50;

/** What the examples of all steps of a generator have in common. */
export class ExampleSource {
  readonly node: string;
  readonly hasBodies: boolean;
  /** Converts an instant on the monotonic clock to run time. */
  readonly runMs: (atMs: number) => number;
  #second = 0;
  #failures = 0;

  constructor(node: string, hasBodies: boolean, runMs: (atMs: number) => number) {
    this.node = node;
    this.hasBodies = hasBodies;
    this.runMs = runMs;
  }

  mayTakeFailure(nowMs: number): boolean {
    const second = Math.floor(nowMs / 1_000);
    if (second > this.#second) [this.#second, this.#failures] = [second, 0];
    return this.#failures++ < maxFailuresPerSecond;
  }
}

/** A request that has ended, or was cancelled at the end of the run. */
export interface EndedRequest {
  readonly context: StepContext;
  /** As it was last sent. */
  readonly request: Pick<HttpRequest, 'headers'>;
  readonly response: Response | null;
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

  constructor(source: ExampleSource) {
    this.#source = source;
  }

  /** Returns whether `offer` might keep a request as an example. */
  wants(failure: ErrorCategory | null, ms: number): boolean {
    return failure !== null || ms > this.#slowAboveMs;
  }

  offer(ended: EndedRequest): void {
    const { context, response, failure, ms, isTimed } = ended;
    const { measured, plannedMs } = context;
    if (isTimed && ms > this.#slowAboveMs) {
      const slow = [this.#exampleOf(ended)];
      measured.slowest = slowestOf(measured.slowest, slow);
      this.#slowest = slowestOf(this.#slowest, slow);
      this.#slowAboveMs = this.#slowest[maxExamples - 1]?.ms ?? -Infinity;
    }
    if (failure === null || !addsToFailures(this.#failures, failure, statusOf(ended))) return;
    if (!this.#source.mayTakeFailure(plannedMs + ms)) return;
    const body = this.#source.hasBodies && response !== null ? bodyOf(context, response) : '';
    const failed = [{ ...this.#exampleOf(ended), ...(body !== '' && { body }) }];
    measured.examples = failuresOf(measured.examples, failed);
    this.#failures = failuresOf(this.#failures, failed);
  }

  #exampleOf(ended: EndedRequest): RequestExample {
    const { context, request, response, failure, ms } = ended;
    const traceId = traceIdOf(request);
    const status = statusOf(ended);
    return {
      atMs: Math.max(0, Math.round(this.#source.runMs(context.plannedMs))),
      ms: Math.round(ms * 1_000) / 1_000,
      node: this.#source.node,
      ...(status !== undefined && { status }),
      ...(failure !== null && { error: failure }),
      ...(response === null && (failure === null || failure === 'timeout_error') && { unanswered: true }),
      ...(traceId !== undefined && { traceId }),
    };
  }
}

const statusOf = ({ status }: EndedRequest): number | undefined => (status === noStatus ? undefined : status);

/** Returns the start of the body on one line. */
function bodyOf(context: StepContext, response: Response): string {
  const line = context.mask().excerpt(response.bodyText()).replace(/\s+/g, ' ').trim();
  return (line.length > maxBodyLength ? `${line.slice(0, maxBodyLength - 1)}…` : line).toWellFormed();
}
