import { canBothAccept } from '../../plan/steps.ts';
import {
  describeThreshold,
  isBuiltin,
  isCountStatistic,
  isKnownOnlyAtEnd,
  isUpperLimit,
  quantileOf,
  unitOf,
  type Threshold,
  type TimeStatistic,
} from '../../plan/thresholds.ts';
import { isLowerBound, type Histogram } from '../../measure/histogram/histogram.ts';
import { meanWith, quantilesWith } from '../../measure/histogram/percentiles.ts';
import { rulesOf } from '../../result/compat/counting-rules.ts';
import type { RunReport, ThresholdReport } from '../../result/schema/report.ts';
import { addSample, createSample, type JudgedPlan, type Sample, type SampledThreshold } from './sample.ts';
import type { samplesOf } from './windows.ts';
import type { Schedule } from '../../plan/schedules.ts';
import { activeMs, type TimeSpan } from '../../result/rates.ts';
import { covers } from './each.ts';
import { metricValueOf } from './measure-metric.ts';
import { measureReading, readingOf } from './measure-reading.ts';
import type { Reading } from '../../measure/metrics/readings.ts';
import { queryOf } from '../../plan/monitoring.ts';
import { selections } from '../../plan/step-classes.ts';

/**
 * If a larger share of the requests got no response, the mean is meaningless and fails. The limit is not 0, because
 * then one request in a million would fail the threshold.
 */
const maxUnansweredInMean = 0.01;
/** The gRPC status OK, and the HTTP statuses that are not errors. */
const healthyStatuses = [
  { from: 0, to: 0 },
  { from: 100, to: 399 },
];

/** The run times between which a load is on. */
export interface LoadTime extends TimeSpan {
  readonly schedule: Pick<Schedule, 'scenarios'>;
}

export interface JudgedThreshold extends SampledThreshold {
  readonly report: ThresholdReport;
}

export interface JudgedRun {
  readonly run?: Pick<RunReport['run'], 'rules'>;
  /** Without them, one load is on throughout the run. */
  readonly loads?: readonly LoadTime[] | undefined;
  /** How much of the run has been measured, or all of it after the end. */
  readonly durationMs: number;
  /** Whether all measurements have arrived. */
  readonly settled: boolean;
  /** The position of the threshold that stopped the run. */
  readonly stoppedBy?: number;
  /** What the queries of the plan have returned. */
  readonly readings?: readonly Reading[] | undefined;
}

/** Judges every threshold by its sample. A threshold without measurements fails, but only once the run has ended. */
export function judgeThresholds(
  plan: JudgedPlan,
  samples: ReturnType<typeof samplesOf>,
  run: JudgedRun,
): readonly JudgedThreshold[] {
  const { durationMs, settled, stoppedBy } = run;
  return (plan.thresholds ?? []).flatMap((written, index) => {
    if (queryOf(plan, written.metric)) return judgeQueried(written, run);
    const parts = valuesOf(written, samples[index]!, plan, run).map((part): JudgedThreshold => {
      const { threshold, sample, lengthMs, actual, isExcused, missing } = part;
      if (missing !== undefined) return { ...part, report: { ...judged(part, actual, false).report, missing } };
      const isKnown = durationMs >= (threshold.toMs ?? Infinity) || !isKnownOnlyAtEnd(threshold);
      const isJudged = settled ? !isExcused : actual !== null && isKnown && !isUndecided(threshold, sample, lengthMs);
      const result = judged(part, actual, isJudged ? passes(threshold, sample, actual) : null);
      if (result.report.passed !== true) return result;
      const failsByDefault = run.run !== undefined && rulesOf(run.run).failsByDefault;
      if (actual === null && failsByDefault)
        return { ...result, report: { ...result.report, passed: null, isExempt: true as const } };
      const { undiluted } = undilutedOf(part, plan, run);
      if (undiluted === undefined) return result;
      // A limit on failures replaces the default, so it must hold for each class of step, as the default does.
      const passed = !(failsByDefault && threshold.metric === 'failedRequests' && isUpperLimit(threshold));
      return { ...result, report: { ...result.report, passed, undiluted } };
    });
    return index === stoppedBy ? withStop(written, parts) : parts;
  });
}

/** A metric with a query is read after the load. Its threshold fails if values are missing, whatever the others say. */
function judgeQueried(threshold: Threshold, { durationMs, readings, settled }: JudgedRun): JudgedThreshold {
  const part = { threshold, sample: createSample() };
  if (!settled || durationMs <= (threshold.fromMs ?? 0)) return judged(part, null, null);
  const { actual, ...about } = measureReading(threshold, readingOf(threshold.metric, readings), durationMs);
  const { report } = judged(part, actual, about.missing === undefined && holds(threshold, actual!));
  return { ...part, report: { ...report, ...about } };
}

/** Judges as during the run, but lets no threshold pass, because the missing part of the run might have failed it. */
export const judgeIncomplete: typeof judgeThresholds = (plan, samples, run) =>
  judgeThresholds(plan, samples, { ...run, settled: false }).map((each) =>
    each.report.passed === true ? judged(each, each.report.actual, null) : each,
  );

/** Returns the field `undiluted` if the threshold would fail with `only`. Requests take precedence over other classes. */
function undilutedOf(whole: SampledThreshold, plan: JudgedPlan, run: JudgedRun): Pick<ThresholdReport, 'undiluted'> {
  for (const only of selections) {
    const part = whole.sample.parts?.[only];
    if (part === undefined) continue;
    const threshold = { ...whole.threshold, only };
    const { sample, actual, lengthMs } = valuesOf(threshold, [{ ...whole, threshold, sample: part }], plan, run)[0]!;
    if (actual === null || passes(threshold, sample, actual)) continue;
    if (run.settled || !isUndecided(threshold, sample, lengthMs))
      return { undiluted: { only, actual, ...(isAtLeast(threshold, sample) && { atLeast: true }) } };
  }
  return {};
}

function judged(
  { threshold, sample }: SampledThreshold,
  actual: number | null,
  passed: boolean | null,
): JudgedThreshold {
  const report: ThresholdReport = {
    text: describeThreshold(threshold),
    unit: unitOf(threshold),
    limit: threshold.limit,
    actual,
    ...(actual !== null && isAtLeast(threshold, sample) && { atLeast: true }),
    passed,
    ...(passed === true && withoutFailed(threshold, sample)),
  };
  return { threshold, sample, report };
}

/**
 * A threshold that stopped the run has failed, even if its value recovered in the last seconds. The log does not say
 * which of its parts failed, so this marks the worst.
 */
function withStop(written: Threshold, parts: readonly JudgedThreshold[]): readonly JudgedThreshold[] {
  const failed = parts.filter(({ report }) => report.passed === false);
  const badness = ({ report: { actual } }: JudgedThreshold): number =>
    actual === null ? -Infinity : isUpperLimit(written) ? actual : -actual;
  const worst = (failed.length > 0 ? failed : parts).reduce((one, other) =>
    badness(other) > badness(one) ? other : one,
  );
  const report = { ...judged(worst, worst.report.actual, false).report, stoppedRun: true };
  return parts.map((part) => (part === worst ? { ...part, report } : part));
}

export interface Value extends SampledThreshold {
  /** The run time from which the threshold's window was open and one of its loads had begun. */
  readonly sinceMs: number;
  /** For how long its loads were on within its window. */
  readonly lengthMs: number;
  readonly actual: number | null;
  /** Whether nothing was measured, and nothing had to be. */
  readonly isExcused: boolean;
}

/** Returns the value of each part of a threshold. */
export function valuesOf(
  written: Threshold,
  parts: readonly SampledThreshold[],
  { scenarios }: JudgedPlan,
  { durationMs, settled, loads }: JudgedRun,
): readonly Value[] {
  const window = { fromMs: written.fromMs ?? 0, toMs: Math.min(written.toMs ?? Infinity, durationMs) };
  const values = parts.map(({ threshold, sample: ended, recordedBy, missing }) => {
    const counts = (at: number): boolean => covers(threshold, scenarios[at]!) && (recordedBy?.includes(at) ?? true);
    const own = loads?.filter(({ schedule }) => schedule.scenarios.some(counts)) ?? [window];
    const sinceMs = Math.max(window.fromMs, Math.min(...own.map(({ fromMs }) => fromMs)));
    const lengthMs = activeMs(own, window);
    const sample = settled ? ended : withWaiting(threshold, ended);
    // Requests may end after their load, so only a rate needs the load to have been on.
    const hasTime = written.statistic === 'perSecond' ? lengthMs > 0 : window.toMs > window.fromMs;
    const actual = hasTime ? valueOf(threshold, sample, lengthMs) : null;
    return { threshold, sample, sinceMs, lengthMs, actual, ...(missing && { missing }) };
  });
  // `each` also reaches a branch that nobody took and a region that a load leaves out. Only a minimum count demands them.
  const demandsAll = written.each !== 'region' && isCountStatistic(written.statistic) && !isUpperLimit(written);
  const mayBeEmpty = !demandsAll && values.some(({ actual }) => actual !== null);
  return values.map((value) => ({
    ...value,
    isExcused: value.actual === null && (value.lengthMs === 0 || (mayBeEmpty && value.sample.values === undefined)),
  }));
}

/** Adds the open requests that have already waited longer than the limit. Their times count as lower bounds. */
function withWaiting({ limit }: Threshold, sample: Sample): Sample {
  if (sample.overdue === 0) return sample;
  // Slightly below the limit, so that the count includes the bucket that contains the limit.
  const belowUs = limit * 990;
  const waiting = sample.overdue - sample.timesUs.countAbove(belowUs) - sample.brokenUs.countAbove(belowUs);
  if (waiting <= 0) return sample;
  const all = createSample();
  addSample(all, sample);
  all.timesUs.record(limit * 1_000, waiting);
  all.unanswered += waiting;
  return all;
}

/** Returns whether a rate depends on the outcomes of requests or iterations that are still in flight. */
export function isUndecided(threshold: Threshold, { matching, pending, values }: Sample, lengthMs: number): boolean {
  const holdsWith = (count: number): boolean => holds(threshold, count / (lengthMs / 1_000));
  // A step may add any amount to one of the plan's metrics.
  const [least, most] = threshold.type
    ? [values?.sumDuringLoad(threshold) ?? 0, Infinity]
    : [matching, matching + pending];
  return pending > 0 && holdsWith(least) !== holdsWith(most);
}

/** Returns the value in the unit of the limit, or null if nothing was measured. */
function valueOf(threshold: Threshold, sample: Sample, lengthMs: number): number | null {
  if (!isBuiltin(threshold)) return metricValueOf(threshold, sample, lengthMs);
  const { statistic } = threshold;
  const { matching, all, timesUs, brokenUs } = sample;
  if (!isCountStatistic(statistic)) return timeOf(statistic, timesUs, brokenUs);
  if (all === 0) return null;
  if (statistic === 'count') return matching;
  return statistic === 'share' ? matching / all : matching / (lengthMs / 1_000);
}

function timeOf(statistic: TimeStatistic, timesUs: Histogram, brokenUs?: Histogram): number | null {
  if (timesUs.count + (brokenUs?.count ?? 0) === 0) return null;
  if (statistic === 'mean') return meanWith(timesUs, brokenUs) / 1_000;
  return quantilesWith(timesUs, brokenUs, [quantileOf(statistic)])[0]! / 1_000;
}

/** Returns whether the value is a lower bound. A mean tolerates unanswered requests up to `toleratedShare`. */
function isAtLeast(threshold: Threshold, { timesUs, unanswered }: Sample, toleratedShare = 0): boolean {
  if (!isBuiltin(threshold)) return false;
  const { statistic, outcome } = threshold;
  if (isCountStatistic(statistic)) return false;
  // There are no times if all connections broke. The time of a response is then unknown.
  if (timesUs.count === 0) return outcome !== 'failed';
  if (statistic === 'mean') return unanswered > timesUs.count * toleratedShare;
  return isLowerBound(quantileOf(statistic), timesUs.count, unanswered);
}

export function passes(threshold: Threshold, sample: Sample, actual: number | null): boolean {
  if (actual === null) return sample.matching > 0 && mayHaveNoTimes(threshold);
  return holds(threshold, actual) && !(isUpperLimit(threshold) && isAtLeast(threshold, sample, maxUnansweredInMean));
}

/** Returns whether a healthy run may have no times for this threshold, for example because nothing failed. */
function mayHaveNoTimes({ metric, status, outcome }: Threshold): boolean {
  if (metric === 'lookup' || metric === 'connect' || metric === 'tls') return true;
  return outcome === 'failed' || (status !== undefined && !canBothAccept(status, healthyStatuses));
}

/** Returns the field `withoutFailed` if a threshold that passed would fail for the successful requests alone. */
function withoutFailed(threshold: Threshold, { timesUs, failedUs }: Sample): Pick<ThresholdReport, 'withoutFailed'> {
  if (!isBuiltin(threshold)) return {};
  const { statistic } = threshold;
  if (failedUs.count === 0 || isCountStatistic(statistic) || !isUpperLimit(threshold)) return {};
  const value = timeOf(statistic, timesUs.without(failedUs));
  return value !== null && holds(threshold, value) ? {} : { withoutFailed: value };
}

function holds({ operator, limit }: Threshold, actual: number): boolean {
  return { '<': actual < limit, '<=': actual <= limit, '>': actual > limit, '>=': actual >= limit }[operator];
}
