import { whyEvaluationFailed, withWorkLimit } from '../../../../lib/work-limit.ts';
import type { ExampleFindings } from '../../../measure/examples.ts';
import { addByKey } from '../../../measure/field-types.ts';
import type { ErrorCategory } from '../../../measure/measurements.ts';
import { formatCount } from '../../../../lib/text/format-number.ts';
import { resourceLimits } from '../../../plan/steps.ts';
import type { Response } from '../../response.ts';
import type { ArrivedResponse, TimedCheck } from '../reading/background-reader.ts';
import { readResponse, type Checked } from '../reading/read-response.ts';
import { Stopwatch } from '../reading/reading-cost.ts';
import type { FailedResponse } from '../response/response-checker.ts';
import { ResponseView, type RequestChain } from '../response/response-view.ts';
import type { ResourceQueue, StepContext } from '../step-protocol.ts';
import type { CompiledStep, Condition } from './actions.ts';
import type { FlowHost } from './iteration-state.ts';
import { waitAfterResponse } from './retry.ts';

const tooManyResources = `its page has more than ${formatCount(resourceLimits.perPage)} resources, or is too large to find them all; request a smaller page, or remove "resources"`;

/** Applies the assertions, extractions and metrics of a step to the response of each attempt of one strand. */
export class ResponseJudge {
  /** What the latest response showed: whether `until` holds, why the step failed, and the pause before its retry. */
  holds = false;
  unmet = '';
  retryAfterMs: number | null = null;
  /** Whether any round of the current step has run its extractions. */
  hasExtracted = false;
  /** The resources of the latest response, if the step loads them. */
  resources: ResourceQueue | null = null;
  readonly #context: StepContext;
  readonly #host: FlowHost;
  #step!: CompiledStep;
  #round = 1;
  /** What `readInBackground` has found, until `judge` takes it. */
  #read: TimedCheck | null = null;
  /** The attempt's response, if it has failed assertions. */
  #failed: FailedResponse | null = null;

  constructor(context: StepContext, host: FlowHost) {
    this.#context = context;
    this.#host = host;
  }

  beginAttempt(step: CompiledStep, round: number): void {
    this.#step = step;
    this.#round = round;
    if (round === 1) this.hasExtracted = false;
    this.holds = false;
    this.unmet = '';
    this.retryAfterMs = this.resources = null;
  }

  /** Lets go of the response. */
  endAttempt(): void {
    this.#failed = null;
  }

  get firstFailedAssertion(): number | undefined {
    return this.#failed === null ? undefined : this.#failed.positions[0]! + 1;
  }

  findings(): ExampleFindings {
    return this.#failed === null ? [] : this.#step.checker.findings(this.#failed, this.#context.mask());
  }

  prefersBackground(response: Response): boolean {
    const { checker, reading } = this.#step;
    const { keptBytes = 0, status } = response;
    const { background } = this.#host;
    if (reading === null || background === null) return false;
    if (checker.failureOf(status, 0, this.#context.variables) !== null) return false;
    if (reading.cost.wouldBlock(keptBytes)) return background.prepare(reading.cost.expectedUs(keptBytes));
    return reading.cost.isUncertain(keptBytes) && background.isAvailable;
  }

  readInBackground(arrived: ArrivedResponse, scenario: number, onRead: () => void): void {
    const { reading, records } = this.#step;
    this.#host.background!.read({
      ...arrived,
      source: reading!.source,
      scenario,
      followsExtraction: this.hasExtracted,
      expectedUs: () => reading!.cost.expectedUs(arrived.response.body.length),
      variables: this.#context.variables,
      sink: records && this.#context.metricSink(),
      onRead: (result) => {
        this.#read = result;
        onRead();
      },
    });
  }

  /** Returns why the attempt failed, or null. Never throws. */
  judge(response: Response, responseMs: number, chain: RequestChain | null, nowMs: number): ErrorCategory | null {
    const { cache, checker, extractor, records, repeat, resources, timings } = this.#step;
    const { variables } = this.#context;
    timings?.record(this.#context, response);
    const byStatus = checker.failureOf(response.status, 0, variables);
    if (byStatus !== null) this.#noteFailure(response);
    if (checker.isEmpty && extractor.isEmpty && (cache ?? repeat ?? records ?? resources) === null) return byStatus;
    const view = new ResponseView(response, responseMs, variables, chain);
    view.followsExtraction = this.hasExtracted;
    return this.#judgeContent(view, byStatus, chain, nowMs);
  }

  #judgeContent(
    view: ResponseView,
    byStatus: ErrorCategory | null,
    chain: RequestChain | null,
    nowMs: number,
  ): ErrorCategory | null {
    const { cache, checker, resources } = this.#step;
    const read = this.#read;
    this.#read = null;
    if (read !== null) this.#countCost(view.response, read.lapsUs);
    const findings = read?.findings ?? this.#readNow(view, byStatus);
    if (findings.cut !== null) this.#context.recorder?.count(findings.cut);
    this.holds = findings.until === true;
    const { failedAssertions, missing, problem } = findings;
    this.hasExtracted ||= missing !== null;
    try {
      if (failedAssertions !== null) checker.count(failedAssertions, view, this.#context, read !== null);
      if (failedAssertions?.length) this.#failed = { view, positions: failedAssertions, isCostly: read !== null };
      if (problem !== null) return this.#breakOff(problem, byStatus);
      if (findings.resources) this.resources = resources!.queue(findings.resources, this.#context, chain!);
      if (this.resources?.isCut === true) return this.#breakOff(tooManyResources, byStatus);
      if (cache !== null && missing === 0 && failedAssertions?.length === 0)
        withWorkLimit(() => this.#context.state.remember(cache, view, chain, nowMs));
      return this.#conclude(findings, byStatus);
    } catch (error) {
      return this.#breakOff(whyEvaluationFailed(error), byStatus);
    }
  }

  #breakOff(problem: string, byStatus: ErrorCategory | null): ErrorCategory {
    this.unmet = `the response cannot be checked: ${problem}`;
    return byStatus ?? 'assertion_failed';
  }

  #readNow(view: ResponseView, byStatus: ErrorCategory | null): Checked {
    const { reading, records } = this.#step;
    const { clocks } = this.#host;
    const watch = clocks && reading?.cost.shouldTime(view.response.keptBytes ?? 0) ? new Stopwatch(clocks) : null;
    const status = byStatus === null ? 'accepted' : this.retryAfterMs === null ? 'failed' : 'retried';
    const findings = readResponse(this.#step, view, status, records && this.#context.metricSink(), watch);
    if (watch !== null) this.#countCost(view.response, watch.lapsUs);
    return findings;
  }

  #countCost({ keptBytes = 0 }: Response, lapsUs: ReadonlyMap<number, number>): void {
    const { measured, recorder } = this.#context;
    if (this.#step.reading!.cost.learn(keptBytes, lapsUs) && recorder !== null)
      addByKey((measured.readingUs ??= new Map<number, number>()), lapsUs);
  }

  #noteFailure(response: Response): void {
    const { authorizer, retry, statuses } = this.#step;
    const { authHeaders, retries, variables } = this.#context;
    if (response.status === statuses?.unauthenticated) authorizer?.refused(variables, authHeaders!, response);
    if (retry !== null && retries < retry.count && statuses?.transient.includes(response.status))
      this.retryAfterMs = waitAfterResponse(retry, response, () => variables.unixMs());
  }

  /** Counts the findings of a complete reading, and returns why the attempt failed. */
  #conclude({ until, failedAssertions, missing }: Checked, byStatus: ErrorCategory | null): ErrorCategory | null {
    const { repeat } = this.#step;
    if (until !== null && until !== true) {
      // An early response often lacks what the condition looks at, or is a 404. Only a server error is never progress.
      if (this.#round < repeat!.max) return byStatus === 'server_error' ? byStatus : null;
      this.unmet = whyUnmet(repeat!.until!, this.#round, until === false ? null : until);
      return byStatus ?? 'assertion_failed';
    }
    if (byStatus !== null || failedAssertions!.length > 0) return byStatus ?? 'assertion_failed';
    this.#context.measured.extractionsFailed += missing!;
    return null;
  }
}

export function whyUnmet({ source }: Condition, rounds: number, problem: string | null): string {
  const after = `after ${rounds} ${rounds === 1 ? 'round' : 'rounds'}`;
  return problem === null ? `repeat: ${source} was still false ${after}` : `repeat: ${problem}, ${after}`;
}
