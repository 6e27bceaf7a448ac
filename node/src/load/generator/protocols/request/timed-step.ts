import { createTimes, kindOf } from '../../../measure/answer-times.ts';
import { tally } from '../../../measure/during-load.ts';
import type { ErrorCategory, StepMeasurements } from '../../../measure/measurements.ts';
import { SparseHistogram } from '../../../measure/histogram/sparse-histogram.ts';
import { countStatus, noStatus, recordAnswer } from '../../../measure/statuses.ts';
import type { Exchange } from '../../http/exchange.ts';
import type { PhaseClock } from '../../http/phase-clock.ts';
import type { HttpRequest } from '../../http/request.ts';
import { reportedStatus, type Response } from '../../response.ts';
import type { SplitOutcome } from '../../scenario/metrics/splitter.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import type { EndedRequest, ExamplePicker } from './example-picker.ts';
import type { ThresholdWatch } from './threshold-watch.ts';
import { traceIdOf } from './traceparent.ts';
import { Histogram } from '../../../measure/histogram/histogram.ts';

/** Who has answered, as far as that is known even if the response then broke off. */
export type Server = Pick<Exchange, 'head' | 'oneOfAddresses'>;
const noServer: Server = { head: null, oneOfAddresses: null };

/** Shorter waits are normal, so they are not recorded while a request is still open. */
export const longWaitMs = 1_000;
/** A connection that fails sooner was refused or reset at once, so its time says nothing about the target. */
const minBrokenWaitMs = 100;

/**
 * Records the times of a step that waits for the target, in any protocol. Service time is the part of the
 * response time in which the target had a request, and the rest is lateness.
 */
export abstract class TimedStep {
  protected context!: StepContext;
  /** The response time counts from here. */
  protected plannedMs = 0;
  readonly #watch: ThresholdWatch | null;
  #picker: ExamplePicker | null = null;
  /** The service time when `noteWait` was last called. */
  #notedUs = 0;

  constructor(watch: ThresholdWatch | null) {
    this.#watch = watch;
  }

  /** When the service time began. */
  protected abstract get sentAtMs(): number;
  protected abstract get phases(): PhaseClock;
  /** As it was last sent. Examples take its trace id. */
  protected abstract get request(): Pick<HttpRequest, 'headers'>;
  /** When the latest event or message arrived, if the step reads a feed. */
  protected abstract get fedAtMs(): number | null;

  /** As it was sent before any redirect. Examples take its address. */
  protected get firstRequest(): EndedRequest['firstRequest'] {
    return this.request;
  }

  protected get server(): Server {
    return noServer;
  }

  /** Returns the headers by which an attempt is split. */
  protected headOf(response: Response | null): Response | null {
    return response ?? this.server.head;
  }

  /** Whether the target owes the step nothing, as with a feed that may have no news. Such a wait is never a stall. */
  protected get isListening(): boolean {
    return false;
  }

  /**
   * Records a step that the end of the run has cut off. It fails as a timeout if it began before the load ended; a later
   * step only adds its wait time. A step that has waited less than a second is left out, and so is an active feed.
   */
  giveUp(loadEndMs: number, nowMs: number): void {
    const { measured, plannedMs, segment, startedMs } = this.context;
    if ((this.fedAtMs ?? -Infinity) > loadEndMs) return tally(measured, segment, 'cutShort');
    if (this.#serviceUs(nowMs) < longWaitMs * 1000) return;
    const failure = plannedMs <= loadEndMs ? 'timeout_error' : null;
    this.#recordWait(failure, noStatus, nowMs);
    this.#offer(null, noStatus, failure, nowMs, 'unanswered');
    this.context.giveUp((nowMs - plannedMs) * 1000, failure !== null);
    if (failure === null) return;
    measured.requests++;
    countFailure(measured, failure, nowMs - startedMs, 'givenUpUs');
  }

  /** Records how long the step has waited at this instant. */
  noteWait(atMs: number): void {
    if (!this.isListening)
      (this.context.measured.longWaitsUs ??= new SparseHistogram()).record((atMs - this.plannedMs) * 1000);
    const earlierUs = this.#notedUs;
    this.#notedUs = Math.max(earlierUs, this.#serviceUs(atMs));
    this.#watch?.noteWait(this.context, earlierUs, this.#notedUs, atMs);
  }

  protected begin(context: StepContext, picker: ExamplePicker | null, plannedMs: number): void {
    this.context = context;
    this.#picker = picker;
    this.plannedMs = plannedMs;
    this.#notedUs = 0;
    context.measured.waiting++;
  }

  protected recordResponse(response: Response, failure: ErrorCategory | null, nowMs: number): void {
    this.#recordAnswer(this.context.measured, response, failure !== null, nowMs);
    if (response.status !== noStatus) tally(this.context.measured, this.context.segment, response.status);
    if (nowMs - this.plannedMs >= longWaitMs) {
      const stragglers = this.#countStraggler(failure, nowMs);
      if (stragglers !== null) this.#recordAnswer(stragglers, response, failure !== null, nowMs);
    }
    this.#offer(response, reportedStatus(response), failure, nowMs, 'answered');
  }

  /** Records a failure without a response. */
  protected recordError(category: ErrorCategory, nowMs: number): void {
    const hasWaited = category !== 'local_error' && this.#serviceUs(nowMs) >= minBrokenWaitMs * 1000;
    const isTimed = category === 'timeout_error' || hasWaited;
    if (category === 'timeout_error' && this.isListening) this.context.measured.excusedTimeouts++;
    const status = this.statusOfError(category);
    if (isTimed) this.#recordWait(category, status, nowMs);
    else countStatus(this.context.measured, status);
    if (status !== noStatus) tally(this.context.measured, this.context.segment, status);
    this.#offer(null, status, category, nowMs, category === 'timeout_error' ? 'unanswered' : isTimed ? 'broken' : null);
  }

  /** Returns the status of a failure without a response. Only gRPC defines one. */
  protected statusOfError(_category: ErrorCategory): number {
    return noStatus;
  }

  /** Call it before `context.end`. */
  protected recordEnd(): void {
    const { measured } = this.context;
    measured.waiting--;
    // Requests that failed count too, so that a failing target does not hide a late generator.
    measured.latenessUs.record((this.sentAtMs - this.plannedMs) * 1000);
  }

  #serviceUs(nowMs: number): number {
    return (nowMs - this.sentAtMs) * 1000;
  }

  #recordAnswer(into: StepMeasurements, response: Response, hasFailed: boolean, nowMs: number): void {
    const responseUs = (nowMs - this.plannedMs) * 1000;
    const serviceUs = this.#serviceUs(nowMs);
    // Reports show no times by status, and thresholds find an assumed status among these times.
    if (response.isStatusAssumed === true)
      into.answers.record(into, kindOf(response.status, hasFailed), responseUs, serviceUs);
    else recordAnswer(into, response.status, hasFailed, responseUs, serviceUs);
    this.#recordPhases(hasFailed ? into.failedPhasesUs : into.phasesUs);
  }

  /** Records the status and times of a request without a response. `failure` is null if it was only cut off. */
  #recordWait(failure: ErrorCategory | null, status: number, nowMs: number): void {
    const { phases } = this;
    const unfinished = phases.current;
    phases.stop(nowMs);
    const kind = failure === null || failure === 'timeout_error' ? 'unanswered' : 'broken';
    const brokenMs = kind === 'broken' && unfinished >= 0 ? phases.take(unfinished) : null;
    for (const into of [this.context.measured, failure && this.#countStraggler(failure, nowMs)]) {
      if (into === null) continue;
      countStatus(into, status);
      const { responseUs, serviceUs } = (into[kind] ??= createTimes());
      responseUs.record((nowMs - this.plannedMs) * 1000);
      serviceUs.record(this.#serviceUs(nowMs));
      this.#recordPhases(into.failedPhasesUs);
      if (brokenMs !== null) (into.brokenPhasesUs[unfinished] ??= new SparseHistogram()).record(brokenMs * 1000);
      if (kind === 'unanswered' && unfinished >= 0) into.failedPhasesUs[unfinished]!.unanswered++;
    }
  }

  /** Counts the request among the stragglers if it is one, and returns the measurements for its times. */
  #countStraggler(failure: ErrorCategory | null, nowMs: number): StepMeasurements | null {
    const stragglers = this.#watch?.stragglers(this.context, nowMs) ?? null;
    if (stragglers === null) return null;
    stragglers.requests++;
    if (failure !== null) countFailure(stragglers, failure, nowMs - this.context.startedMs);
    return stragglers;
  }

  #recordPhases(phasesUs: StepMeasurements['phasesUs']): void {
    const { ms } = this.phases;
    for (let at = 0; at < ms.length; at++)
      if (ms[at]! >= 0) (phasesUs[at] ??= new SparseHistogram()).record(ms[at]! * 1000);
  }

  #offer(
    response: Response | null,
    status: number,
    failure: ErrorCategory | null,
    nowMs: number,
    timedAs: SplitOutcome['timedAs'],
  ): void {
    const ms = nowMs - this.plannedMs;
    const isTimed = timedAs !== null;
    const { sample, splitter } = this.context;
    const head = this.headOf(response);
    const address = this.server.oneOfAddresses;
    splitter?.record(this.context, {
      response: head,
      address,
      isRequest: response !== null || failure !== null,
      hasFailed: failure !== null,
      timedAs,
      responseMs: ms,
      serviceMs: nowMs - this.sentAtMs,
      nowMs,
    });
    if (sample !== null) {
      sample.plannedMs = this.plannedMs;
      sample.traceId = traceIdOf(this.request);
      sample.splits = splitter?.textsOf(this.context, { response: head, address });
      if (status !== noStatus) sample.status = status;
      if (isTimed) [sample.responseMs, sample.serviceMs] = [ms, nowMs - this.sentAtMs];
    }
    if (this.#picker?.wants(failure, ms) !== true) return;
    const { context, request, firstRequest, sentAtMs } = this;
    this.#picker.offer({
      context,
      request,
      firstRequest,
      sentAtMs,
      response,
      head,
      address,
      status,
      failure,
      ms,
      isTimed,
    });
  }
}

/** Counts a step as failed, and records how long its iteration had taken. */
function countFailure(
  measured: StepMeasurements,
  failure: ErrorCategory,
  iterationMs: number,
  among: 'failedIterationsUs' | 'givenUpUs' = 'failedIterationsUs',
): void {
  measured.failed++;
  measured.errors.set(failure, (measured.errors.get(failure) ?? 0) + 1);
  (measured[among] ??= new Histogram()).record(iterationMs * 1000);
}
