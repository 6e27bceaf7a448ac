import type { Step } from '../../../plan/plan.ts';
import { acceptsStatus, type ExpectedStatus } from '../../../plan/values/statuses.ts';
import type { ErrorCategory, StepMeasurements } from '../../../measure/measurements.ts';
import type { TrafficMask } from '../../../secrets/traffic-mask.ts';
import { compileAssertion, type CompiledAssertion } from './assertion.ts';
import type { ResponseView } from './response-view.ts';
import { kindOf, bindingOf } from '../../../plan/kinds/kinds.ts';
import type { StatusCodes } from '../../../plan/error-categories.ts';

/** Checks the responses of a step against its assertions, and decides whether the step succeeded. */
export class ResponseChecker {
  readonly needsBody: boolean;
  /** The names of the headers that the assertions look at. */
  readonly neededHeaders: readonly string[];
  readonly #assertions: readonly CompiledAssertion[];
  readonly #expectedStatuses: readonly ExpectedStatus[];
  readonly #statuses: StatusCodes | null;

  constructor(step: Step) {
    this.#statuses = kindOf(step).statuses;
    this.#assertions = step.assertions.map((each) => compileAssertion(each, bindingOf(step)));
    this.needsBody = this.#assertions.some(({ needsBody }) => needsBody);
    this.neededHeaders = this.#assertions.flatMap(({ neededHeaders = [] }) => neededHeaders);
    this.#expectedStatuses = step.assertions.flatMap((each) =>
      each.type === 'statusCode' && !each.not ? [each.expected] : [],
    );
  }

  get isEmpty(): boolean {
    return this.#assertions.length === 0;
  }

  /** Returns whether a statusCode assertion accepts the status. */
  expects(status: number): boolean {
    return this.#expectedStatuses.some((expected) => acceptsStatus(expected, status));
  }

  /** Counts which assertions the response meets, with one example for each that fails. Returns how many fail. */
  check(view: ResponseView, step: { readonly measured: StepMeasurements; mask(): TrafficMask }): number {
    const { measured } = step;
    let mask: TrafficMask | undefined;
    let failed = 0;
    for (let index = 0; index < this.#assertions.length; index++) {
      const assertion = this.#assertions[index]!;
      if (assertion.passes(view)) continue;
      failed++;
      const known = measured.failedAssertions.get(index);
      if (known !== undefined) known.count++;
      else measured.failedAssertions.set(index, { count: 1, example: assertion.example(view, (mask ??= step.mask())) });
    }
    measured.assertionsFailed += failed;
    measured.assertionsPassed += this.#assertions.length - failed;
    return failed;
  }

  /**
   * Returns why the step failed, or null. An HTTP status of 400 or more, or a gRPC status other than OK, is a failure
   * unless a statusCode assertion expects it; the Rust tool cannot expect a 404. A failure status takes precedence over
   * failed assertions.
   */
  failureOf(status: number, failedAssertions: number): ErrorCategory | null {
    const failure = this.#statuses?.failureOf(status) ?? null;
    if (failure !== null && !this.expects(status)) return failure;
    return failedAssertions > 0 ? 'assertion_failed' : null;
  }
}
