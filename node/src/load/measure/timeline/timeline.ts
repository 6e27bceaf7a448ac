import { sumBy } from '../../../lib/sum.ts';
import { extraCount, metricsOf } from '../extras.ts';
import {
  errorCategories,
  type LoadCounts,
  type Measurements,
  type StepMeasurements,
  countsOf,
} from '../measurements.ts';
import { coarsen, mergeHistograms } from '../histogram/log-histogram.ts';
import { joinStalls, stallIn, type Waits } from './stalls.ts';
import { gauges, timelineCounters, type TimelineCounter } from '../kinds/kinds.ts';
import { mergeBins, type StoredBins } from '../response-bins.ts';
import { sumOfMetrics } from '../metrics/series.ts';
import type { MeasuredScenario } from '../../plan/metrics.ts';
import type { Period } from '../../result/schema/report.ts';
import { mergeMetrics, metricSpansOf, type HasMetrics } from './metric-spans.ts';
import { type ClassifiedStep, classOf, isResources, mixedClasses } from '../../plan/step-classes.ts';
import type { Usage } from '../usage.ts';
import { sumOfClasses } from './class-counts.ts';

/** The most spans in a series. A run of up to ten minutes keeps every second. */
const maxSpans = 600;
/** The series of all steps share this many spans. The series of all regions share the same number again. */
const sharedSpans = 2_400;
/** Likewise for the loads, and for their scenarios. These have fewer, because the live page gets them every second. */
const sharedLoadSpans = 1_200;
/** The fewest spans that a series is limited to. Half of them hold the latest seconds, which the live figures need. */
const minSpans = 12;
const kindCounts = [...timelineCounters, ...gauges];

/** The counts that kinds of step add to a timeline. A count of 0 is omitted. Gauges are summed like `waiting`. */
type KindCounts = Partial<Record<TimelineCounter, number>>;

/** The measurements from the seconds [from, to) of a run. Only the run and its steps have `metrics`. */
export interface Span extends Waits, HasMetrics, Readonly<KindCounts> {
  readonly requests: number;
  /** Omitted if it is 0. */
  readonly notBuilt?: number;
  /** An estimate of what the generators themselves added to the sum of the response times. Omitted if it is small. */
  readonly ownDelayUs?: number;
  readonly only?: NonNullable<Period['only']>;
  /** Only in the series of a step, or in that of the run if the plan has a single step. */
  readonly bins?: StoredBins;
  /** Only in the series of the whole run. */
  readonly iterations?: SpanIterations;
}

interface SpanIterations {
  readonly started: number;
  readonly dropped: number;
  readonly inFlight: number;
  /** Omitted if it is 0, if the spans of the loads have it, and up to 0.9.0. */
  readonly users?: number;
  /** The iterations that ended, by their outcome. Each is omitted if it is 0, and in the spans of 0.8.0 and earlier. */
  readonly answered?: number;
  readonly failed?: number;
}

/** Adds up the outcomes of iterations. */
export const outcomesIn = (parts: readonly (Outcomes | undefined)[]): Outcomes =>
  countsOf(['answered', 'failed'], (outcome) => sumBy(parts, (part) => part?.[outcome] ?? 0));

type Outcomes = Pick<SpanIterations, 'answered' | 'failed'>;

type Seconds = Pick<Span, 'from' | 'to'>;

/** What one load did in the seconds [from, to). `inFlight` and `users` are summed over the ends of these seconds. */
export interface LoadSpan extends Seconds, SpanIterations {
  readonly users: number;
}

/** Spans in chronological order: one for each of the latest seconds, and wider spans before them. */
export type Series = readonly Span[];

/**
 * The measurements of a run over time. Its size is bounded, however long the run is. It is plain, immutable JSON, and
 * does not depend on the order in which the nodes reported their seconds.
 */
export interface Timeline {
  readonly run: Series;
  /** The steps of all scenarios, in the order of the plan. Empty if the plan has a single step. */
  readonly steps: readonly Series[];
  /** Sorted by name. */
  readonly regions: readonly { readonly region: string; readonly series: Series }[];
  /** Present if the plan `countsByLoad`. */
  readonly loads?: readonly (readonly LoadSpan[])[];
  /** Present if the plan has several loads. */
  readonly scenarios?: readonly Series[];
}

export const emptyTimeline: Timeline = { run: [], steps: [], regions: [] };

/** One second of measurements from some nodes of a region. */
export interface MeasuredSecond {
  readonly second: number;
  readonly region: string;
  readonly measurements: Measurements;
  readonly iterations: SpanIterations;
  /** The scenarios of the plan. Without them, all count as measured. */
  readonly scenarios?: readonly (MeasuredScenario & { readonly steps?: readonly ClassifiedStep[] })[] | undefined;
  /** The part of each load, if the plan `countsByLoad`. */
  readonly loads?: readonly LoadCounts[] | undefined;
  readonly usages?: readonly Usage[];
}

/** Returns a new timeline that includes these measurements. Keeps no reference to them. */
export function withSecond(timeline: Timeline, measured: MeasuredSecond): Timeline {
  const { second, region, measurements, iterations, loads = [], scenarios = [] } = measured;
  const ownDelayOf = ownDelays(measurements, measured.usages ?? []);
  const plain = measurements.scenarios.map(({ steps }) => steps.map((step) => spanOf(step, second, ownDelayOf(step))));
  const ofSteps = measurements.scenarios.flatMap(({ steps }, at) =>
    steps.map((step, row): Span => ({
      ...plain[at]![row]!,
      ...metricSpansOf(metricsOf(step), false),
      ...binsIn([step.responseBins]),
    })),
  );
  const isMixed = mixedClasses(scenarios.flatMap(({ steps = [] }) => steps)).length > 0;
  const classified = isMixed
    ? plain.map((spans, at) => spans.map((span, row) => withClass(span, scenarios[at]!.steps![row]!)))
    : plain;
  const byScenario = classified.map((spans, at) =>
    spans.filter((_, row) => !isResources(scenarios[at]?.steps?.[row] ?? {})),
  );
  const whole = mergeSpans(byScenario.filter((_, at) => scenarios[at]?.measured !== false).flat());
  const ofOnlyStep = binsIn(ofSteps.length === 1 ? [ofSteps[0]!.bins] : []);
  const ofRun = { ...whole, ...ofOnlyStep, iterations, ...metricSpansOf(sumOfMetrics(measurements, scenarios), true) };
  const seconds = Math.max(second + 1, timeline.run.at(-1)?.to ?? 0);
  const regions = timeline.regions.some((each) => each.region === region)
    ? timeline.regions
    : [...timeline.regions, { region, series: [] }].sort((one, other) => (one.region < other.region ? -1 : 1));
  const regionLimit = shareOf(sharedSpans, regions.length);
  const extend = <Each extends Seconds>(
    all: readonly (readonly Each[])[] | undefined,
    spans: readonly Each[],
    shared: number,
    merge: (spans: readonly Each[]) => Each,
  ): (readonly Each[])[] =>
    spans.map((span, at) => compact(insert(all?.[at] ?? [], span), seconds, shareOf(shared, spans.length), merge));
  const ofLoads = loads.map((counts) => loadSpanOf(counts, second));
  return {
    ...timeline,
    run: compact(insert(timeline.run, ofRun), seconds, maxSpans, mergeSpans),
    steps: ofSteps.length === 1 ? [] : extend(timeline.steps, ofSteps, sharedSpans, mergeSpans),
    regions: regions.map((each) => ({
      region: each.region,
      series: compact(
        each.region === region ? insert(each.series, whole) : each.series,
        seconds,
        regionLimit,
        mergeSpans,
      ),
    })),
    ...(loads.length > 0 && { loads: extend(timeline.loads, ofLoads, sharedLoadSpans, mergeLoadSpans) }),
    ...(loads.length > 1 && {
      scenarios: extend(timeline.scenarios, byScenario.map(mergeSpans), sharedLoadSpans, mergeSpans),
    }),
  };
}

/** Generators that keep up add less than this to a request. */
const minDelayUs = 5_000;

/**
 * Returns a function that estimates how many microseconds the generators added to all response times of a step in one
 * second, by sending late or by reading late. It returns 0 if they added little.
 */
function ownDelays({ scenarios }: Measurements, usages: readonly Usage[]): (step: StepMeasurements) => number {
  const total = (field: keyof Usage): number => sumBy(usages, (usage) => usage[field] ?? 0);
  const requests = sumBy(scenarios, ({ steps }) => sumBy(steps, (step) => step.requests));
  const readingUs =
    sumBy(usages, ({ loopDelayUs, loopSamples }) => loopDelayUs / Math.max(1, loopSamples) / usages.length) +
    sumBy(usages, ({ readLate, maxLoopDelayUs }) => readLate * maxLoopDelayUs) / Math.max(1, requests);
  // A saturated generator sets the pace itself, so none of its times can be trusted.
  const saturatedShare = (total('saturatedMs') - total('saturatedAfterStallMs')) / Math.max(1, total('elapsedMs'));
  return (step) => {
    const delayUs = step.latenessUs.sum + step.requests * readingUs;
    return Math.round((delayUs > step.requests * minDelayUs ? delayUs : 0) + saturatedShare * step.responseUs.sum);
  };
}

function withClass(span: Span, step: ClassifiedStep): Span {
  const { requests, notBuilt = 0, failedByClose = 0, errors } = span;
  const failed = sumBy(Object.values(errors), (count) => count);
  return { ...span, only: { [classOf(step)]: { attempts: requests + notBuilt - failedByClose, failed } } };
}

function loadSpanOf({ books, inFlight, users }: LoadCounts, second: number): LoadSpan {
  return {
    from: second,
    to: second + 1,
    started: books.fired,
    dropped: books.dropped,
    inFlight,
    users,
    ...outcomesIn([books]),
  };
}

const mergeLoadSpans = (spans: readonly LoadSpan[]): LoadSpan =>
  spans.reduce((one, other) => ({
    from: Math.min(one.from, other.from),
    to: Math.max(one.to, other.to),
    started: one.started + other.started,
    dropped: one.dropped + other.dropped,
    inFlight: one.inFlight + other.inFlight,
    users: one.users + other.users,
    ...outcomesIn([one, other]),
  }));

/** Merges one or more spans into a span that covers them all. */
export function mergeSpans(spans: readonly Span[]): Span {
  if (spans.length === 1) return spans[0]!;
  const sum = (of: (span: Span) => number | undefined): number => sumBy(spans, (span) => of(span) ?? 0);
  const from = Math.min(...spans.map((span) => span.from));
  const to = Math.max(...spans.map((span) => span.to));
  const notBuilt = sum((span) => span.notBuilt);
  const unanswered = spans.flatMap((span) => span.unansweredUs ?? []);
  const longWaits = spans.flatMap((span) => (span.to === to ? (span.longWaitsUs ?? []) : []));
  const stalls = to - from === 1 ? [] : spans.flatMap((span) => stallIn(span) ?? []);
  return {
    from,
    to,
    requests: sum(({ requests }) => requests),
    errors: countsOf(errorCategories, (error) => sum(({ errors }) => errors[error])),
    waiting: sum(({ waiting }) => waiting),
    responseUs: mergeHistograms(spans.map(({ responseUs }) => responseUs)),
    ...(notBuilt > 0 && { notBuilt }),
    ...countsOf(kindCounts, (name) => sum((span) => span[name])),
    ...(unanswered.length > 0 && { unansweredUs: mergeHistograms(unanswered) }),
    ...(longWaits.length > 0 && { longWaitsUs: mergeHistograms(longWaits) }),
    ...countsOf(['excusedTimeouts', 'ownDelayUs'], (name) => sum((span) => span[name])),
    ...(stalls.length > 0 && { stall: stalls.reduce(joinStalls) }),
    ...(spans[0]!.iterations && {
      iterations: {
        started: sum(({ iterations }) => iterations?.started),
        dropped: sum(({ iterations }) => iterations?.dropped),
        inFlight: sum(({ iterations }) => iterations?.inFlight),
        ...countsOf(['users'], () => sum(({ iterations }) => iterations?.users)),
        ...outcomesIn(spans.map(({ iterations }) => iterations)),
      },
    }),
    ...sumOfClasses(spans),
    ...mergeMetrics(spans),
    ...binsIn(spans.map(({ bins }) => bins)),
  };
}

function binsIn(lists: readonly (StoredBins | null | undefined)[]): Pick<Span, 'bins'> {
  const filled = lists.filter((bins): bins is StoredBins => Boolean(bins?.length));
  return filled.length === 0 ? {} : { bins: mergeBins(filled) };
}

function spanOf(step: StepMeasurements, second: number, ownDelayUs: number): Span {
  const { requests, errors, waiting, responseUs, notBuilt, unanswered, longWaitsUs } = step;
  return {
    from: second,
    to: second + 1,
    requests,
    waiting,
    errors: countsOf(errorCategories, (error) => errors.get(error) ?? 0),
    responseUs: coarsen(responseUs),
    ...(notBuilt > 0 && { notBuilt }),
    ...countsOf(kindCounts, (name) => extraCount(step, name)),
    ...(unanswered !== null && { unansweredUs: coarsen(unanswered.responseUs) }),
    ...countsOf(['excusedTimeouts'], (name) => step[name]),
    ...(ownDelayUs > 0 && { ownDelayUs }),
    ...(longWaitsUs !== null && { longWaitsUs: longWaitsUs.toLogHistogram() }),
  };
}

function shareOf(shared: number, seriesCount: number): number {
  return Math.max(minSpans, Math.min(maxSpans, Math.floor(shared / seriesCount)));
}

function insert<Each extends Seconds>(series: readonly Each[], span: Each): readonly Each[] {
  return series.toSpliced(series.findLastIndex(({ from }) => from <= span.from) + 1, 0, span);
}

/**
 * Merges spans until at most `limit` are left, for a run that has lasted `seconds`. The width of the older spans is a
 * power of two, and each begins at a multiple of that width. So a span never has to be split when the width doubles.
 */
function compact<Each extends Seconds>(
  series: readonly Each[],
  seconds: number,
  limit: number,
  merge: (spans: readonly Each[]) => Each,
): readonly Each[] {
  const latest = Math.max(minSpans / 2, Math.floor(limit / 5));
  const boundary = seconds - latest;
  let width = 1;
  while (boundary > width * (limit - latest)) width *= 2;
  const startOf = ({ from }: Each): number => (from >= boundary ? from : from - (from % width));
  const compacted: Each[] = [];
  for (const span of series) {
    const last = compacted.at(-1);
    if (last === undefined || startOf(last) !== startOf(span)) compacted.push(span);
    else compacted[compacted.length - 1] = merge([last, span]);
  }
  return compacted;
}
