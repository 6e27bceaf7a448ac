import { whyEvaluationFailed, withWorkLimit } from '../../../../lib/work-limit.ts';
import { type Segment, tally } from '../../../measure/during-load.ts';
import type { ExampleFindings, ExampleRows } from '../../../measure/examples.ts';
import { countExtra } from '../../../measure/extras.ts';
import type { ErrorCategory, StepMeasurements } from '../../../measure/measurements.ts';
import type { TrafficMask } from '../../../secrets/traffic-mask.ts';
import type { Response } from '../../response.ts';
import { pauseBeforeGivingUpMs } from '../values/pause.ts';
import type { Action, CompiledStep, Credentials } from './actions.ts';
import type { RequestSample, ResourceQueue, Scope, Sent, StepContext, StepStart } from '../step-protocol.ts';
import { rowsIn } from '../values/data-source.ts';
import type { Random } from '../values/random.ts';
import type { ArrivedResponse } from '../reading/background-reader.ts';
import type { RequestChain } from '../response/response-view.ts';
import type { UserState } from '../users/user-state.ts';
import type { Variables } from '../values/variables.ts';
import type { IterationState } from './iteration-state.ts';
import type { Failure } from './observer.ts';
import { beginGroup, countFailure, deferMask, endGroup, maskOf, sinkOf } from './recording.ts';
import { waitAfterError } from './retry.ts';
import type { MetricSink } from '../metrics/metric-sink.ts';
import { ResponseJudge } from './response-judge.ts';

/** Runs one step at a time: gets its credentials, sends it, and sends it again for its retries and its `repeat`. */
export abstract class StepRunner implements StepContext {
  readonly variables: Variables;
  readonly random: Random;
  /** The planned start of the current attempt, or of the next step if none is running. */
  plannedMs = 0;
  measured!: StepMeasurements;
  recorder: StepContext['recorder'] = null;
  splitValues: StepContext['splitValues'] = null;
  segment: Segment = null;
  authHeaders: StepContext['authHeaders'] = null;
  scope: Scope | null = null;
  sent: Sent | null = null;
  built: StepContext['built'] = null;
  sample: RequestSample | null = null;
  onReason: StepContext['onReason'] = null;
  readonly iteration: IterationState;
  /** The think times and waits for tokens so far, which the time of a group leaves out. */
  protected pausedMs = 0;
  /** Null between steps. */
  protected step: CompiledStep | null = null;
  /** When the step began, minus `pausedMs`. */
  #beganMs = 0;
  /** The segment in which the first round of a repeated step began. */
  #groupSegment: Segment = null;
  /** Whether the rates have counted the attempt. They count it only after its request has been built. */
  #hasBegun = false;
  #round = 1;
  /** The retries in this round, and whether any round had one. */
  #retries = 0;
  #wasRetried = false;
  /** The credentials that the attempt has waited for. */
  #fetched: Credentials | null = null;
  #opened: Scope | null = null;
  #endedAttempts = 0;
  readonly #judge: ResponseJudge;

  constructor(iteration: IterationState) {
    this.iteration = iteration;
    this.#judge = new ResponseJudge(this, iteration.host);
    this.variables = iteration.variables;
    this.random = iteration.host.random;
  }

  get user(): number {
    return this.iteration.user;
  }

  get state(): UserState {
    return this.iteration.state;
  }

  get splitter(): StepContext['splitter'] {
    // The resources of a page differ too much in their hosts and sizes to be compared.
    return this.step?.part === 'resource' ? null : this.iteration.scenario.splitter;
  }

  get retries(): number {
    return this.#retries;
  }

  get startedMs(): number {
    return this.iteration.startedMs;
  }

  /** Continues after a sleep. While a step is under way, it must call `attempt`. */
  abstract resume(nowMs: number): void;
  /** Resumes at `plannedMs`. */
  abstract proceed(nowMs: number): void;
  /** `opened` is the scope for the inner steps. It is null if the step failed. */
  protected abstract stepEnded(step: CompiledStep, failure: Failure | null, opened: Scope | null, nowMs: number): void;
  /** Calls `onLoaded` afterwards, unless the strand runs out of time. */
  protected abstract loadResources(queue: ResourceQueue, nowMs: number, onLoaded: (nowMs: number) => void): void;

  mask(): TrafficMask {
    return maskOf(this.iteration, this.sent);
  }

  deferMask(): () => TrafficMask {
    return deferMask(this.iteration, this.sent);
  }

  spelledRequest(): string | null {
    return this.iteration.scenario.spelledRequest(this.step!.row);
  }

  rows(): ExampleRows {
    return rowsIn(this.iteration.scenario.data, this.variables);
  }

  get firstFailedAssertion(): number | undefined {
    return this.#judge.firstFailedAssertion;
  }

  findings(): ExampleFindings {
    return this.#judge.findings();
  }

  deferSample(): (status: number | undefined) => void {
    const { measured, plannedMs, sample, user } = this;
    return (status) => {
      const attempt = { measured, plannedMs, user, sample: { ...sample, status }, mask: () => this.mask() };
      this.iteration.host.samples?.write(attempt, null, '');
    };
  }

  startOf(row: number): StepStart | undefined {
    return this.iteration.starts?.get(row);
  }

  open(scope: Scope): void {
    this.#opened = scope;
  }

  metricSink(): MetricSink {
    return this.step ? sinkOf(this.iteration, this, this.measured, this.segment) : sinkOf(this.iteration, this, null);
  }

  messageWatcher(): ReturnType<StepContext['messageWatcher']> {
    return this.step!.onMessage?.bind(null, sinkOf(this.iteration, this, this.measured), this.variables) ?? null;
  }

  prefersBackground(response: Response): boolean {
    return this.#judge.prefersBackground(response);
  }

  readInBackground(arrived: ArrivedResponse, onRead: () => void): void {
    this.#judge.readInBackground(arrived, this.iteration.scenario.index, onRead);
  }

  judge(response: Response, responseMs: number, chain: RequestChain | null, nowMs: number): ErrorCategory | null {
    return this.#judge.judge(response, responseMs, chain, nowMs);
  }

  end(category: ErrorCategory | null, reason: string, nowMs: number): void {
    this.#endedAttempts++;
    const step = this.step!;
    const { observer } = this.iteration.host;
    const wasSent = category !== 'template_error' && category !== 'auth_error';
    const failure = category === null ? null : { row: step.row, category, reason: reason || this.#judge.unmet };
    if (failure !== null && failure.reason !== '') this.onReason?.(failure.reason);
    this.onReason = null;
    this.#judge.endAttempt();
    if (wasSent) this.#tallyBegun();
    if (failure === null && step.records?.hasSubject === false) step.records.run(this.metricSink(), this.variables);
    if (step.part === 'opening' && failure === null) this.segment = null;
    else if (wasSent) this.#countRequest(failure);
    if (this.#hasBegun) tally(this.measured, this.segment, 'ended');
    if (failure === null) tally(this.measured, this.segment, 'succeeded');
    else countFailure(this.iteration, this, failure, wasSent);
    if (failure !== null && wasSent && category !== 'local_error' && step.checker.wasLoggedAsError(this.variables))
      countExtra(this.measured, 'failedAsLogged');
    this.segment = null;
    observer?.attemptEnded(this, step.row);
    this.plannedMs = nowMs;
    let opened = this.#opened;
    this.#opened = null;
    if (failure !== null) {
      opened?.close(nowMs);
      opened = null;
      if (this.#retry(step, failure)) return this.proceed(nowMs);
    }
    const { resources } = this.#judge;
    if (resources !== null && failure === null) this.#endPage(step, resources, nowMs);
    else this.#endRound(step, failure, opened, wasSent, nowMs);
  }

  #endPage(step: CompiledStep, resources: ResourceQueue, nowMs: number): void {
    this.loadResources(resources, nowMs, (loadedMs) => this.#endRound(step, null, null, true, loadedMs));
  }

  #endRound(step: CompiledStep, failure: Failure | null, opened: Scope | null, wasSent: boolean, nowMs: number): void {
    if (step.repeat !== null) {
      const { observer } = this.iteration.host;
      const { until, max, everyMs, group } = step.repeat;
      const outcome = until && { source: until.source, holds: this.#judge.holds };
      if (wasSent) observer?.decided({ type: 'round', round: this.#round, max, until: outcome }, this.variables);
      if (wasSent && !this.#judge.holds && this.#round < max) {
        this.#round++;
        this.#retries = 0;
        this.plannedMs += everyMs;
        return this.proceed(nowMs);
      }
      endGroup(this.iteration, group, this.activeMs - this.#beganMs, this.#groupSegment, failure !== null);
    }
    this.step = null;
    this.stepEnded(step, failure, opened, nowMs);
  }

  giveUp(waitedUs: number, hasFailed: boolean): void {
    // A wait that is no longer than the slowest earlier response does not show that the target hangs.
    if (hasFailed || waitedUs > this.iteration.scenario.slowestUs[this.step!.row]!)
      this.iteration.progress.isUnanswered = true;
    this.iteration.host.samples?.write(this, hasFailed ? 'timeout_error' : 'unanswered', 'the run ended first');
    if (!hasFailed) return;
    tally(this.measured, this.segment, 'failed');
    tally(this.measured, this.segment, 'timeout_error');
    if (this.step!.part !== 'resource') tally(this.iteration.scenario.measured, this.iteration.segment, 'failed');
  }

  /** Counts a failure that belongs to no request. */
  report(failure: Failure, nowMs: number): void {
    const { host, scenario } = this.iteration;
    const measured = scenario.measured.steps[failure.row];
    const segment = host.segmentOf(nowMs, nowMs, scenario.index);
    // A setup may have no row at all.
    if (measured !== undefined) countFailure(this.iteration, { measured, sent: this.sent, segment }, failure, false);
    host.observer?.decided({ type: 'failed', failure }, this.variables);
  }

  /**
   * Starts a call without a row, or returns false if its `with` cannot be built. The time in which the function waits is
   * left out, as for a token, while the time in which code runs makes the next step late.
   */
  protected beginCall(
    { row, call, start }: Extract<Action, { type: 'call' }>,
    onFailure: (failure: Failure, nowMs: number) => void,
  ): boolean {
    const failureOf = (reason: string): Failure => ({ row, category: 'code_error', reason });
    const onEnd = (problem: string | null, waitedMs: number, nowMs: number): void => {
      this.leaveOut(nowMs - waitedMs, nowMs);
      if (problem !== null) return onFailure(failureOf(problem), nowMs);
      this.iteration.host.observer?.decided({ type: 'call', ...call }, this.variables);
      this.proceed(nowMs);
    };
    return start(this, onEnd, (problem, nowMs) => this.report(failureOf(problem), nowMs));
  }

  protected beginStep(step: CompiledStep, nowMs: number): void {
    const isCached = step.cache !== null && this.state.recall(step.cache, this.variables, nowMs);
    if (isCached || this.iteration.host.observer?.skips?.(step.row) === true) {
      this.plannedMs = nowMs;
      return this.stepEnded(step, null, null, nowMs);
    }
    this.step = step;
    this.#beganMs = this.activeMs;
    if (step.repeat !== null) this.#groupSegment = beginGroup(this.iteration, step.repeat.group, this.plannedMs, nowMs);
    this.#round = 1;
    this.#retries = 0;
    this.#wasRetried = false;
    this.attempt(step, nowMs);
  }

  protected attempt(step: CompiledStep, nowMs: number): void {
    const credentials = step.authorizer && (this.#fetched ?? step.authorizer.credentials(this.variables, nowMs));
    this.#fetched = null;
    if (credentials instanceof Promise) return void this.#waitFor(credentials, nowMs);
    const { host, scenario } = this.iteration;
    this.measured = scenario.measured.steps[step.row]!;
    this.recorder = scenario.recorder?.steps[step.row] ?? null;
    if (host.samples !== null) this.sample = {};
    this.splitValues = scenario.splitter?.valuesOf(this.variables) ?? null;
    this.#hasBegun = step.part === 'end';
    this.segment = this.#hasBegun ? this.scope!.segment! : host.segmentOf(this.plannedMs, nowMs, scenario.index);
    this.#judge.beginAttempt(step, this.#round);
    if (this.#retries > 0) this.#countRetry();
    host.observer?.attemptBegins(this, step.row);
    if (credentials !== null && 'reason' in credentials)
      return this.end(credentials.category, credentials.reason, nowMs);
    this.authHeaders = credentials;
    if ((step.isNamedBySince || this.scope !== null) && step.part !== 'end') this.#noteStart(step, nowMs);
    const endedBefore = this.#endedAttempts;
    try {
      withWorkLimit(() => step.start(this, nowMs));
    } catch (error) {
      // If `end` has already run, the error is a bug in the flow and not in the step, so the counts may be wrong.
      if (this.#endedAttempts !== endedBefore) throw error;
      this.end('template_error', `the step cannot be sent: ${whyEvaluationFailed(error)}`, nowMs);
    }
    // If the attempt has already ended, it has no segment any more, and this counts nothing.
    this.#tallyBegun();
  }

  /** Keeps the steps after a failed one from using the values of its earlier rounds or iterations. */
  protected unsetExtracted({ extractor }: CompiledStep): void {
    if (!this.#judge.hasExtracted) extractor.unsetAll(this.variables);
  }

  /** Forgets a step that waits for its next attempt. */
  protected dropStep(): void {
    this.step = this.#fetched = null;
  }

  /** A clock that stands still while the user thinks. */
  get activeMs(): number {
    return this.plannedMs - this.pausedMs;
  }

  #noteStart({ row, isNamedBySince, statuses }: CompiledStep, nowMs: number): void {
    const start = { plannedMs: this.plannedMs, sentAtMs: nowMs };
    if (isNamedBySince) (this.iteration.starts ??= new Map()).set(row, start);
    if (statuses !== null) this.scope?.noteRequest(start);
  }

  #countRequest(failure: Failure | null): void {
    this.measured.requests++;
    this.iteration.host.samples?.write(this, failure?.category ?? null, failure?.reason ?? '');
  }

  #tallyBegun(): void {
    if (!this.#hasBegun) tally(this.measured, this.segment, 'begun');
    this.#hasBegun = true;
  }

  /** Plans another attempt if the step may have one. The wait moves the planned start, so that it is no lateness. */
  #retry({ retry }: CompiledStep, { category }: Failure): boolean {
    if (retry === null || this.#retries === retry.count) return false;
    const waitMs = this.#judge.retryAfterMs ?? waitAfterError(retry, category);
    if (waitMs === null) return false;
    this.#retries++;
    this.plannedMs += waitMs;
    const decision = { type: 'retry', retry: this.#retries, of: retry.count, waitMs } as const;
    this.iteration.host.observer?.decided(decision, this.variables);
    return true;
  }

  #countRetry(): void {
    countExtra(this.measured, 'retries');
    if (!this.#wasRetried) countExtra(this.measured, 'retriedSteps');
    this.#wasRetried = true;
  }

  /** The wait for a token is not the target's time, so the step, its groups and its iteration leave it out. */
  async #waitFor(fetching: Promise<Credentials>, sinceMs: number): Promise<void> {
    const { host, scenario } = this.iteration;
    const fetched = (this.#fetched = await fetching);
    const untilMs = host.nowMs() + ('reason' in fetched && scenario.isClosedModel ? pauseBeforeGivingUpMs : 0);
    this.leaveOut(sinceMs, untilMs);
    host.sleep(this, untilMs);
  }

  protected leaveOut(sinceMs: number, untilMs: number): void {
    this.plannedMs += untilMs - sinceMs;
    this.pausedMs += untilMs - sinceMs;
    this.iteration.leaveOut(sinceMs, untilMs);
  }
}
