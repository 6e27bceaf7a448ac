import { whyEvaluationFailed, withWorkLimit } from '../../../../lib/work-limit.ts';
import type { Step } from '../../../plan/plan.ts';
import type { ErrorCategory, StepMeasurements } from '../../../measure/measurements.ts';
import { type ExampleFindings, maxAssertions } from '../../../measure/examples.ts';
import type { TrafficMask } from '../../../secrets/traffic-mask.ts';
import { compileAssertion, type CompiledAssertion, compileStatusTest, type StatusTest } from './assertion.ts';
import type { ResponseView } from './response-view.ts';
import { bindingOf, kindOf } from '../../../plan/steps.ts';
import type { StatusCodes } from '../../../plan/statuses.ts';
import { readerKeys } from '../../../measure/readers.ts';
import type { Stopwatch } from '../reading/reading-cost.ts';
import { parseTemplate, type Template } from '../../../syntax/template.ts';
import type { Variables } from '../values/variables.ts';

const none: readonly number[] = [];

/** A response with the positions of the assertions that it fails. `isCostly` says that reading it blocks the generator. */
export interface FailedResponse {
  readonly view: ResponseView;
  readonly positions: readonly number[];
  readonly isCostly: boolean;
}

/** Checks the responses of a step against its assertions, and decides whether the step succeeded. */
export class ResponseChecker {
  readonly needsBody: boolean;
  /** The names of the headers that the assertions look at. */
  readonly neededHeaders: readonly string[];
  readonly #assertions: readonly CompiledAssertion[];
  readonly #expectedStatuses: readonly StatusTest[];
  readonly #loggedStatuses: readonly Template[];
  readonly #statuses: StatusCodes | null;
  /** The latest example of each assertion that has failed. */
  readonly #examples: string[] = [];
  /** The assertions for which `findings` has read a costly response. */
  readonly #explained = new Set<number>();

  constructor(step: Step) {
    this.#statuses = kindOf(step).statuses;
    this.#assertions = step.assertions.map((each) => compileAssertion(each, bindingOf(step)));
    this.needsBody = this.#assertions.some(({ needsBody }) => needsBody);
    this.neededHeaders = this.#assertions.flatMap(({ neededHeaders = [] }) => neededHeaders);
    this.#expectedStatuses = step.assertions.flatMap((each) =>
      each.type === 'statusCode' && !each.not ? [compileStatusTest(each)] : [],
    );
    this.#loggedStatuses = step.assertions.flatMap((each) =>
      each.type === 'statusCode' && each.logged !== undefined ? [parseTemplate(each.logged)] : [],
    );
  }

  get isEmpty(): boolean {
    return this.#assertions.length === 0;
  }

  /** Returns whether a statusCode assertion accepts the status. */
  expects(status: number, variables?: Variables): boolean {
    return this.#expectedStatuses.some((accepts) => accepts(status, variables));
  }

  /** Returns whether the request is a row of an access log that shows it with a 5xx. */
  wasLoggedAsError(variables: Variables): boolean {
    return this.#loggedStatuses.some((template) => Number(variables.render(template)) >= 500);
  }

  /** Returns the positions of the assertions that the response fails. Throws if one reaches a limit. */
  failing(view: ResponseView, watch: Stopwatch | null = null): readonly number[] {
    let failed = none;
    for (let index = 0; index < this.#assertions.length; index++) {
      watch?.begin(readerKeys.assertion(index));
      if (!this.#assertions[index]!.passes(view)) failed = [...failed, index];
    }
    return failed;
  }

  /**
   * Counts the result of `failing`, with one example for each assertion that fails. An example reads the response again,
   * so an earlier example stands in if that `isCostly`. Throws if an example reaches a limit.
   */
  count(
    failed: readonly number[],
    view: ResponseView,
    step: { readonly measured: StepMeasurements; mask(): TrafficMask },
    isCostly = false,
  ): void {
    const { measured } = step;
    let mask: TrafficMask | undefined;
    for (const index of failed) {
      const known = measured.failedAssertions.get(index);
      if (known !== undefined) {
        known.count++;
        continue;
      }
      if (!isCostly || this.#examples[index] === undefined)
        this.#examples[index] = withWorkLimit(() => this.#assertions[index]!.example(view, (mask ??= step.mask())));
      measured.failedAssertions.set(index, { count: 1, example: this.#examples[index] });
    }
    measured.assertionsFailed += failed.length;
    measured.assertionsPassed += this.#assertions.length - failed.length;
  }

  /**
   * Says what the first assertions have found in this very response, for its example. It reads a costly response only
   * once for each assertion. Never throws.
   */
  findings({ view, positions, isCostly }: FailedResponse, mask: TrafficMask): ExampleFindings {
    if (isCostly && this.#explained.has(positions[0]!)) return [];
    if (isCostly) this.#explained.add(positions[0]!);
    return positions.slice(0, maxAssertions).map((at) => {
      try {
        return { number: at + 1, found: withWorkLimit(() => this.#assertions[at]!.example(view, mask)) };
      } catch (error) {
        return { number: at + 1, found: `nothing, because ${mask.excerpt(whyEvaluationFailed(error))}` };
      }
    });
  }

  /**
   * Returns why the step failed, or null. An HTTP status of 400 or more, or a gRPC status other than OK, is a failure
   * unless a statusCode assertion expects it; the Rust tool cannot expect a 404. A failure status takes precedence over
   * failed assertions.
   */
  failureOf(status: number, failedAssertions: number, variables?: Variables): ErrorCategory | null {
    const failure = this.#statuses?.failureOf(status) ?? null;
    if (failure !== null && !this.expects(status, variables)) return failure;
    return failedAssertions > 0 ? 'assertion_failed' : null;
  }
}
