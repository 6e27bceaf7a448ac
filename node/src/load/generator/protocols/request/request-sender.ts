import type { Plan, Step } from '../../../plan/plan.ts';
import type { HttpClient } from '../../http/client.ts';
import type { HttpRequest } from '../../http/request.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import { Call, type CallOptions, type ResponseReader } from './call.ts';
import { ExamplePicker } from './example-picker.ts';
import type { ExampleSource } from './example-source.ts';
import { ThresholdWatch } from './threshold-watch.ts';
import { withTraceparent } from './traceparent.ts';
import { requestOf, trustedOrigins } from '../../../plan/steps.ts';
import { isCredential } from '../../../syntax/values/headers.ts';

/** Sends the request of a step, records it, and ends the step. */
export type SendRequest = (context: StepContext, request: HttpRequest, reader: ResponseReader | null) => void;

/**
 * Sends the HTTP requests of any protocol. The `RequestProtocol` of the same client enforces their timeouts, and cancels
 * them at the end of the run.
 */
export class RequestSender {
  /** Null outside the load. */
  readonly #watch: ThresholdWatch | null;
  readonly #plan: Plan;
  readonly #client: HttpClient;
  readonly #examples: ExampleSource | null;
  /** Calls that have ended, kept for reuse. */
  readonly #free: Call[] = [];

  constructor(plan: Plan, client: HttpClient, examples: ExampleSource | null) {
    this.#watch = examples && new ThresholdWatch(plan.thresholds ?? [], examples.runMs);
    this.#plan = plan;
    this.#client = client;
    this.#examples = examples;
  }

  compile(
    step: Step,
    given: Pick<CallOptions, 'timeoutMs' | 'followedStatuses' | 'resendsAfter417' | 'iap' | 'bins'>,
  ): SendRequest {
    const options = {
      ...given,
      picker: this.#examples && new ExamplePicker(this.#examples),
      trusted: trustedOrigins(this.#plan),
      credentials: [...this.#plan.headers, ...(requestOf(step)?.headers ?? [])]
        .filter(isCredential)
        .map(({ name }) => name),
      countsVersions: this.#plan.httpVersion !== undefined && step.kind === 'request',
    };
    const isTraced =
      this.#plan.traceparent === true && requestOf(step)?.withoutHeaders?.includes('traceparent') !== true;
    return (context, request, reader) => {
      const call = this.#free.pop() ?? new Call(this.#client, this.#free, this.#watch);
      call.start(context, isTraced ? withTraceparent(request) : request, options, reader);
    };
  }
}
