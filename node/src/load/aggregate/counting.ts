import { sumBy } from '../../lib/sum.ts';
import { countsOf, type Interval, type IterationCounts, type LoadCounts, zeroCounts } from '../measure/measurements.ts';
import { addCounts, loadsAfter, sumOfLoads } from '../measure/merge.ts';
import { type UsageSoFar, withUsage } from '../measure/node-usage.ts';
import {
  emptyTimeline,
  type MeasuredSecond,
  type Timeline,
  outcomesIn,
  withSecond,
} from '../measure/timeline/timeline.ts';
import type { Plan } from '../plan/plan.ts';

// A run counts an interval for its node, in its time series, and in its region (regions.ts). These are separate steps,
// because a cluster's leader merges the measurements of many intervals before the replicas count them.

export type IntervalCounts = Omit<Interval, 'measurements'>;

/** The sums over the intervals of one node. */
export interface NodeCounts {
  /** The number of the last interval that was counted, or -1. Intervals are counted without gaps. */
  readonly lastInterval: number;
  /** How many intervals were counted. A node that joined late begins with a number above 0. */
  readonly intervals: number;
  readonly final: boolean;
  readonly books: Readonly<IterationCounts>;
  readonly inFlight: number;
  readonly loads?: readonly LoadCounts[];
  readonly usage?: UsageSoFar;
}

export const noIntervals: NodeCounts = {
  lastInterval: -1,
  intervals: 0,
  final: false,
  books: zeroCounts(),
  inFlight: 0,
};

/** Returns the counts of a node after its next interval. */
export function countInterval(before: NodeCounts, interval: IntervalCounts): NodeCounts {
  const books = zeroCounts();
  addCounts(books, before.books);
  addCounts(books, interval.books);
  const usage = withUsage(before.usage, interval.usage);
  return {
    lastInterval: interval.number,
    intervals: before.intervals + 1,
    final: interval.final,
    books,
    inFlight: interval.inFlight,
    ...(interval.loads && { loads: loadsAfter(before.loads, interval.loads) }),
    ...(usage && { usage }),
  };
}

/** Returns whether a node has reported that nothing is left of an awaited load, of which it starts nothing from `endMs` on. */
export const hasFinishedLoad = ({ lastInterval, loads }: NodeCounts, load: number, endMs: number): boolean =>
  (lastInterval + 1) * 1_000 >= endMs && loads?.[load]!.isBusy !== true;

/** The course of a run over time. */
export interface TimeSeries {
  /**
   * How many seconds of the run each element of the two lists below covers. This is 1 at first, and a cluster
   * doubles it whenever the lists reach `maxSteps`, the first time after two days.
   */
  readonly secondsPerStep: number;
  /** How many iterations started and ended in each step of the run, on all nodes together. */
  readonly firedPerSecond: readonly number[];
  readonly endedPerSecond: readonly number[];
  readonly timeline: Timeline;
}

export const emptySeries: TimeSeries = {
  secondsPerStep: 1,
  firedPerSecond: [],
  endedPerSecond: [],
  timeline: emptyTimeline,
};

/** Some intervals of one region, and their merged measurements. The timeline shows them in their last second. */
export interface MergedIntervals extends Pick<MeasuredSecond, 'region' | 'measurements'> {
  readonly intervals: readonly IntervalCounts[];
}

type OwnSeries = Omit<TimeSeries, `${string}PerSecond`> & Record<'firedPerSecond' | 'endedPerSecond', number[]>;

/** Returns series that `extendSeries` may change. This takes milliseconds for a run of days. */
export function copySeries({ secondsPerStep, firedPerSecond, endedPerSecond, timeline }: TimeSeries): OwnSeries {
  return { secondsPerStep, firedPerSecond: [...firedPerSecond], endedPerSecond: [...endedPerSecond], timeline };
}

/**
 * Returns the series with the `counted` intervals, and reuses the lists of `before`. Keeps no reference to the
 * measurements in `parts`.
 */
export function extendSeries(
  before: OwnSeries,
  { scenarios }: Pick<Plan, 'scenarios'>,
  counted: readonly IntervalCounts[],
  parts: readonly MergedIntervals[],
): OwnSeries {
  const { secondsPerStep, firedPerSecond: fired, endedPerSecond: ended } = before;
  for (const { number, books } of counted) {
    const step = Math.floor(number / secondsPerStep);
    for (const series of [fired, ended]) while (series.length <= step) series.push(0);
    fired[step]! += books.fired;
    ended[step]! += books.answered + books.failed;
  }
  const timeline = parts.reduce((sum, { region, measurements, intervals }) => {
    if (intervals.length === 0) return sum;
    const second = Math.max(...intervals.map(({ number }) => number));
    const iterations = {
      started: sumBy(intervals, ({ books }) => books.fired),
      dropped: sumBy(intervals, ({ books }) => books.dropped),
      inFlight: sumBy(intervals, ({ number, inFlight }) => (number === second ? inFlight : 0)),
      ...countsOf(['users'], () => sumBy(intervals, ({ number, users = 0 }) => (number === second ? users : 0))),
      ...outcomesIn(intervals.map(({ books }) => books)),
    };
    const loads = intervals[0]!.loads?.map((_, at) => sumOfLoads(intervals.flatMap((each) => each.loads?.[at] ?? [])));
    const usages = intervals.flatMap(({ usage }) => usage ?? []);
    return withSecond(sum, { second, region, measurements, iterations, loads, scenarios, usages });
  }, before.timeline);
  return { ...before, timeline };
}
