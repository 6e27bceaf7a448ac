import { sum, sumBy } from '../../lib/sum.ts';
import type { RecentFigures } from '../result/progress.ts';
import type { LoadPeriod, Period, RunPeriod, RunReport, ComparisonBatch } from '../result/schema/report.ts';
import { binsOf, countOf, mergeHistograms } from '../measure/histogram/log-histogram.ts';
import { shownPercentiles, stuckIn } from '../measure/timeline/stalls.ts';
import { mergeSpans, type LoadSpan, type Series, type Span, type Timeline } from '../measure/timeline/timeline.ts';
import { gauges, timelineCounters } from '../measure/kinds/kinds.ts';
import { countsOf } from '../measure/measurements.ts';
import { loadOf, mapSteps, type ReportInput } from './report-input.ts';
import type { TimeSpan } from '../result/rates.ts';
import { metricPeriodOf } from '../measure/timeline/metric-spans.ts';
import { isMeasured } from '../plan/metrics.ts';

/** Long enough for steady percentiles, and short enough to show a change at once. */
const recentSeconds = 5;

/** Caches, because a report shares nearly all of its spans with the report of a second earlier. */
const periods = new WeakMap<Span, Period>();
const runPeriods = new WeakMap<Span, RunPeriod>();

type Parts = Pick<RunReport, 'scenarios' | 'regions'>;

/** Adds timelines to the scenarios and regions, and builds the run's timeline. All end before the second `until`. */
export function withTimelines(
  { scenarios, regions }: Parts,
  timeline: Timeline,
  until: number,
): Parts & { readonly timeline: readonly RunPeriod[] } {
  const shown = (series: Series): Series => series.filter(({ from }) => from < until);
  const withSeries = <Part extends object>(part: Part, series: Series | undefined): Part =>
    series === undefined ? part : { ...part, timeline: shown(series).map(periodOf) };
  const ofRegions = new Map(regions.length > 1 ? timeline.regions.map(({ region, series }) => [region, series]) : []);
  const withSteps = mapSteps(scenarios, (step, position) => withSeries(step, timeline.steps[position]));
  return {
    scenarios: withSteps.map((scenario, at) => withSeries(scenario, timeline.scenarios?.[at])),
    regions: regions.map((each) => withSeries(each, ofRegions.get(each.region))),
    timeline: shown(timeline.run).map(runPeriodOf),
  };
}

export function periodOf(span: Span): Period {
  const known = periods.get(span);
  if (known !== undefined) return known;
  const { from, to, requests, errors, waiting, notBuilt, metrics, only } = span;
  const period = {
    fromMs: from * 1_000,
    toMs: to * 1_000,
    requests,
    failed: sum(Object.values(errors)),
    ...(notBuilt !== undefined && { notBuilt }),
    errors,
    ...(only && { only }),
    waiting: perSecond(waiting, span),
    ...(span.longWaitsUs && { longWaits: countOf(span.longWaitsUs) }),
    ...Object.fromEntries(gauges.flatMap((name) => (span[name] ? [[name, perSecond(span[name], span)] as const] : []))),
    ...countsOf(timelineCounters, (name) => span[name] ?? 0),
    response: shownPercentiles(span),
    ...(metrics && {
      metrics: Object.fromEntries(Object.entries(metrics).map(([name, each]) => [name, metricPeriodOf(each)])),
    }),
  };
  periods.set(span, period);
  return period;
}

function runPeriodOf(span: Span): RunPeriod {
  const known = runPeriods.get(span);
  if (known !== undefined) return known;
  const { started = 0, dropped = 0, inFlight = 0, users } = span.iterations ?? {};
  const period = {
    ...periodOf(span),
    started,
    dropped,
    inFlight: perSecond(inFlight, span),
    ...(users !== undefined && { users: perSecond(users, span) }),
    histogram: binsOf(mergeHistograms([span.responseUs, stuckIn(span)])),
  };
  runPeriods.set(span, period);
  return period;
}

export function loadPeriodOf(span: LoadSpan): LoadPeriod {
  const { from, to, started, dropped, inFlight, users } = span;
  return {
    fromMs: from * 1_000,
    toMs: to * 1_000,
    started,
    dropped,
    inFlight: perSecond(inFlight, span),
    users: perSecond(users, span),
  };
}

const perSecond = (total: number, { from, to }: Span | LoadSpan): number =>
  Math.round((100 * total) / (to - from)) / 100;

/** Merges the last few seconds before `until`. `waiting` is the number at their end. Null if none was measured. */
export function recentPeriod(series: Series, until: number): Period | null {
  const spans = recentSpans(series, until);
  return spans.length === 0 ? null : { ...periodOf(mergeSpans(spans)), waiting: spans.at(-1)!.waiting };
}

/** Like `recentPeriod`, for the series of the whole run. `hasLongWaits` says whether the run records them. */
export function recentFigures(series: Series, until: number, hasLongWaits = true): RecentFigures | null {
  const spans = recentSpans(series, until);
  const last = spans.at(-1);
  if (last === undefined) return null;
  const { waiting, inFlight } = runPeriodOf(last);
  return {
    ...runPeriodOf(mergeSpans(spans)),
    waiting,
    inFlight,
    silentMs: silentMs(series, series.lastIndexOf(last), hasLongWaits),
  };
}

function recentSpans(series: Series, until: number): Series {
  return series.filter(({ from, to }) => from >= until - recentSeconds && to <= until);
}

/**
 * Returns how long the target has been silent. A second is silent only if requests were waiting both at its start and
 * at its end. Otherwise the load may merely have paused, or the only request was sent just before the end. The events
 * of a stream count as responses. Generators record no long waits for a quiet feed, or during their own pause.
 */
function silentMs(series: Series, last: number, hasLongWaits: boolean): number {
  const missesResponses = ({ longWaitsUs, errors, excusedTimeouts = 0 }: Span): boolean =>
    !hasLongWaits || longWaitsUs !== undefined || sum(Object.values(errors)) > excusedTimeouts;
  const isSilent = (at: number): boolean =>
    at > 0 &&
    missesResponses(series[at]!) &&
    series[at]!.responseUs.counts.length === 0 &&
    series[at]!.events === undefined &&
    series[at]!.waiting > 0 &&
    series[at - 1]!.waiting > 0;
  let first = last + 1;
  while (isSilent(first - 1)) first--;
  return first > last ? 0 : (series[last]!.to - series[first]!.from) * 1_000;
}

/** Fewer batches would give too rough an estimate of the noise, and shorter batches would be too correlated. */
export const batchCount = 8;

type Figures = Pick<RunReport, 'totals' | 'scenarios'>;

/** Adds the comparison batches of the run and of each step. Those of a step divide the time of its own load. */
export function withBatches({ totals, scenarios }: Figures, input: ReportInput): Figures {
  const { timeline, run } = input;
  const withOwn = <Part extends object>(part: Part, time: TimeSpan, series: Series = []): Part =>
    series.length === 0 || time.toMs <= time.fromMs ? part : { ...part, batches: batchesOf(series, time) };
  const times = scenarios.flatMap(({ steps }, at) => steps.map(() => loadOf(input, at)));
  const measured = scenarios.flatMap((each, at) => (isMeasured(each) ? [loadOf(input, at)] : []));
  const whole = { fromMs: Math.min(...measured.map(({ fromMs }) => fromMs)), toMs: run.durationMs };
  const withSteps = mapSteps(scenarios, (step, position) => withOwn(step, times[position]!, timeline.steps[position]));
  return { totals: withOwn(totals, whole, timeline.run), scenarios: withSteps };
}

/** A span belongs to the batch that contains its midpoint. Spans after the end of the load belong to the last batch. */
export function splitIntoBatches(series: Series, { fromMs, toMs }: TimeSpan): readonly Series[] {
  const batchOf = ({ from, to }: Span): number =>
    Math.min(batchCount - 1, Math.floor((Math.max(0, (from + to) * 500 - fromMs) * batchCount) / (toMs - fromMs)));
  return Array.from({ length: batchCount }, (_, batch) => series.filter((span) => batchOf(span) === batch));
}

function batchesOf(series: Series, time: TimeSpan): readonly ComparisonBatch[] {
  return splitIntoBatches(series, time).map((spans) => {
    const { first, counts } = mergeHistograms(
      spans.flatMap((span) => [span.responseUs, span.unansweredUs ?? []].flat()),
    );
    return {
      attempts: sumBy(spans, ({ requests, notBuilt = 0 }) => requests + notBuilt),
      failed: sum(spans.flatMap(({ errors }) => Object.values(errors))),
      first,
      counts,
    };
  });
}
