import { sumBy } from '../../../lib/sum.ts';
import { isUpperLimit, type Threshold } from '../../plan/thresholds.ts';
import type { TimeSpan } from '../../result/rates.ts';
import type { Overload, Period, RunPeriod, RunReport } from '../../result/schema/report.ts';
import { formatShare } from '../../../lib/text/format-number.ts';
import { attemptsOf } from '../figures/times.ts';
import { isMeasured } from '../../plan/metrics.ts';
import { sumOfClasses } from '../../measure/timeline/class-counts.ts';
import { failuresByClass, shareText } from '../figures/undiluted.ts';

// Decides whether the target sustains ("holds") a rate, as described in docs/reference/capacity.md. The capacity search
// and runs with a growing load share this rule.

const defaultFailedShare = 0.01;
const maxDroppedShare = 0.01;
/** At 2 % more load than a target can serve, its response times grow by 2 % of the time that passes. */
const minSlope = 0.02;
/** The times must also rise by this fraction, because a slow target's times vary by more than `minSlope`. */
const minRise = 0.2;
/** Three of four pairs of periods must show a rise, so that one slow second is no trend. */
const minRisingPairs = 0.75;
const minPeriods = 4;

export type Timelines = Pick<RunReport, 'scenarios' | 'timeline'>;

export const within = <Each extends TimeSpan>(
  periods: readonly Each[] = [],
  { fromMs, toMs }: TimeSpan,
): readonly Each[] => periods.filter((period) => period.fromMs >= fromMs && period.toMs <= toMs);

/** For an even number of values, returns the lower of the two middle values. */
export const medianOf = (values: readonly number[]): number =>
  values.toSorted((one, other) => one - other)[Math.floor((values.length - 1) / 2)]!;

/** Returns the share of requests that may fail: what a threshold on all failures allows, or else 1 %. */
export function allowedFailedShare(thresholds: readonly Threshold[] = []): number {
  const own = thresholds.filter(
    (each) =>
      (each.metric === 'failedRequests' || each.metric === 'failedIterations') &&
      each.statistic === 'share' &&
      isUpperLimit(each) &&
      (each.only ?? 'requests') === 'requests' &&
      (each.scenario ?? each.step ?? each.region) === undefined,
  );
  return own.length === 0 ? defaultFailedShare : Math.min(...own.map(({ limit }) => limit));
}

/** Returns why the target did not hold the load in a window of a run, or null if it did. Does not check thresholds. */
export function overloadIn(run: Timelines, window: TimeSpan, failedShare: number): Overload | null {
  const periods = within(run.timeline, window);
  return failuresIn(periods, failedShare) ?? growthIn(run.scenarios, run.timeline, window) ?? dropsIn(periods);
}

/** Returns an overload if too many steps of one class failed. A single failure among several steps is not enough. */
export function failuresIn(periods: readonly Period[], allowedShare: number): Overload | null {
  const all = { failed: sumBy(periods, (period) => period.failed), requests: sumBy(periods, attemptsOf) };
  const worst = failuresByClass({ ...all, ...sumOfClasses(periods) }).find(
    ({ failed, attempts }) => failed > attempts * allowedShare && (failed > 1 || all.requests === 1),
  );
  return worst ? { cause: 'failures', text: `${shareText(worst)} of the ${worst.only ?? 'requests'} failed` } : null;
}

/** Returns an overload if too many iterations could not start. */
export function dropsIn(periods: readonly Pick<RunPeriod, 'started' | 'dropped'>[]): Overload | null {
  const dropped = sumBy(periods, (period) => period.dropped);
  const due = dropped + sumBy(periods, (period) => period.started);
  if (dropped <= due * maxDroppedShare) return null;
  return { cause: 'drops', text: `${formatShare(dropped, due)} of the iterations could not start` };
}

export const growth: Overload = { cause: 'growth', text: 'response times kept growing' };

/** Looks at each step, because the queue of a rare step would vanish in the times of all requests. */
export function growthIn(
  scenarios: Timelines['scenarios'],
  timeline: readonly Period[] | undefined,
  window: TimeSpan,
): Overload | null {
  const timed = (periods?: readonly Period[]): readonly Period[] =>
    within(periods, window).filter(({ response }) => response.count > 0);
  const steps = scenarios
    .filter(isMeasured)
    .flatMap((scenario) => scenario.steps.map((step) => timed(step.timeline)))
    .filter(({ length }) => length >= minPeriods);
  return (steps.length > 0 ? steps : [timed(timeline)]).some(keepsGrowing) ? growth : null;
}

/** Fits a trend to the median response times with the Theil–Sen estimator, which is robust against outliers. */
function keepsGrowing(periods: readonly Period[]): boolean {
  if (periods.length < minPeriods) return false;
  const slopes = periods.flatMap((later, at) =>
    periods.slice(0, at).map((earlier) => (later.response.p50 - earlier.response.p50) / (later.toMs - earlier.toMs)),
  );
  const slope = medianOf(slopes);
  const [first, last] = [periods[0]!, periods.at(-1)!];
  return (
    slope >= minSlope &&
    slope * (last.toMs - first.toMs) >= first.response.p50 * minRise &&
    slopes.filter((each) => each > 0).length >= slopes.length * minRisingPairs
  );
}

/** Returns whether a time is clearly above the usual time. The extra 10 ms allow for noise with a fast target. */
export const isSlowerThan = (ms: number, usualMs: number): boolean => ms > usualMs * 1.5 + 10;
