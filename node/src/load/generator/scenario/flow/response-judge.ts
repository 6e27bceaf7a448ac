import { whyEvaluationFailed, withWorkLimit } from '../../../../lib/work-limit.ts';
import type { ErrorCategory } from '../../../measure/measurements.ts';
import type { Response } from '../../response.ts';
import { ResponseView, type RequestChain } from '../response/response-view.ts';
import type { StepContext } from '../step-protocol.ts';
import type { CompiledStep, Condition } from './actions.ts';
import { waitAfterResponse } from './retry.ts';

/** Applies the assertions, extractions and metrics of a step to the response of each attempt of one strand. */
export class ResponseJudge {
  /** What the latest response showed: whether `until` holds, why the step failed, and the pause before its retry. */
  holds = false;
  unmet = '';
  retryAfterMs: number | null = null;
  readonly #context: StepContext;
  #step!: CompiledStep;
  #round = 1;

  constructor(context: StepContext) {
    this.#context = context;
  }

  beginAttempt(step: CompiledStep, round: number): void {
    this.#step = step;
    this.#round = round;
    this.holds = false;
    this.unmet = '';
    this.retryAfterMs = null;
  }

  /** Returns why the attempt failed, or null. Never throws. */
  judge(response: Response, responseMs: number, chain: RequestChain | null, nowMs: number): ErrorCategory | null {
    const { cache, checker, extractor, records, repeat, timings } = this.#step;
    const { variables } = this.#context;
    timings?.record(this.#context, response);
    const byStatus = checker.failureOf(response.status, 0);
    if (byStatus !== null) this.#noteFailure(response);
    if (checker.isEmpty && extractor.isEmpty && (cache ?? repeat ?? records) === null) return byStatus;
    const view = new ResponseView(response, responseMs, variables, chain);
    const earlier = records?.earlierValues(variables);
    try {
      return this.retryAfterMs === null ? withWorkLimit(() => this.#check(view, byStatus, chain, nowMs)) : byStatus;
    } catch (error) {
      this.unmet = `the response cannot be checked: ${whyEvaluationFailed(error)}`;
      return checker.failureOf(response.status, 1);
    } finally {
      records?.run(this.#context.metricSink(), variables, view, earlier);
      if (view.hasReadCutBody) this.#context.recorder?.count('cutBodies');
      else if (view.isPageCut) this.#context.recorder?.count('cutPages');
    }
  }

  #noteFailure(response: Response): void {
    const { authorizer, retry, statuses } = this.#step;
    const { authorization, retries, variables } = this.#context;
    if (response.status === statuses?.unauthenticated) authorizer?.refused(variables, authorization!);
    if (retry !== null && retries < retry.count && statuses?.transient.includes(response.status))
      this.retryAfterMs = waitAfterResponse(retry, response, () => variables.unixMs());
  }

  #check(
    view: ResponseView,
    byStatus: ErrorCategory | null,
    chain: RequestChain | null,
    nowMs: number,
  ): ErrorCategory | null {
    const { cache, checker, extractor, repeat } = this.#step;
    const { measured, state, variables } = this.#context;
    let missing: number | null = null;
    if (repeat !== null && repeat.until !== null) {
      // The condition and the next round may need the values, such as the cursor of a page.
      if (byStatus === null) missing = extractor.extract(view, variables);
      // An early response often lacks what the condition looks at, so an error fails the step only in the last round.
      const holds = repeat.until.test(variables, view);
      this.holds = holds === true;
      if (!this.holds && this.#round < repeat.max) return null;
      if (!this.holds) {
        this.unmet = whyUnmet(repeat.until, this.#round, holds === null ? variables.problem : null);
        return byStatus ?? 'assertion_failed';
      }
    }
    const failure = checker.failureOf(view.response.status, checker.check(view, this.#context));
    if (failure !== null) return failure;
    missing ??= extractor.extract(view, variables);
    measured.extractionsFailed += missing;
    if (cache !== null && missing === 0) state.remember(cache, view, chain?.receivedCookies ?? [], nowMs);
    return null;
  }
}

export function whyUnmet({ source }: Condition, rounds: number, problem: string | null): string {
  const after = `after ${rounds} ${rounds === 1 ? 'round' : 'rounds'}`;
  return problem === null ? `repeat: ${source} was still false ${after}` : `repeat: ${problem}, ${after}`;
}
