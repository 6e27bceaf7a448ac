import { clip } from '../../../lib/text/clip.ts';
import { clockTime, formatCount, formatCounted, formatRunTime } from '../../../lib/text/format-number.ts';
import { formatDurationMs } from '../../../lib/text/units.ts';
import { medianOf, stretchesOf } from '../../judge/course/index.ts';
import type { MetricSample, Reading } from '../../measure/metrics/readings.ts';
import { planLimits } from '../../plan/limits.ts';
import type { AnsweredSeries } from './query-range.ts';

// A server repeats its last sample at each step for up to five minutes. So the steps of a result say neither when a
// value was measured, nor that the end of the run has arrived. The times of the samples behind the query say both.

/** The times, in seconds, of the newest and the oldest sample that one selector of the query had at each step. */
export interface SampleTimes {
  readonly newest: readonly AnsweredSeries[];
  readonly oldest: readonly AnsweredSeries[];
}

export interface Answers {
  readonly series: readonly AnsweredSeries[];
  /** Empty if the server does not tell them. */
  readonly times: readonly SampleTimes[];
  readonly windowMs: number;
  /** The time between two steps of the answers. Without it, failed scrapes look like rare ones. */
  readonly stepMs?: number;
}

export interface QueriedRun {
  /** By the clock of the server. */
  readonly startUnixMs: number;
  readonly durationMs: number;
  /** How often the source is assumed to take samples, if it does not tell their times. */
  readonly sampleMs: number;
}

/** A series may lack this many samples in a row. An overloaded target often fails to serve its metrics. */
export const maxLostSamples = 2;

/** A function such as `rate` gives nothing unless its window holds two samples. */
export const noSeriesAdvice = (windowMs: number): string =>
  `check the names in its query${windowMs > 0 ? `, and that its window of ${formatDurationMs(windowMs)} holds several scrapes` : ''}`;

interface PlacedReading extends Reading {
  /** Whether no later answer could add to it. */
  readonly isWhole: boolean;
  /** The usual time between two samples, or 0 if that is unknown. */
  readonly intervalMs: number;
}

/** Places each value at the time of its sample. */
export function readingFrom(name: string, answers: Answers, run: QueriedRun): PlacedReading {
  const { times, windowMs } = answers;
  const hasSamples = times.some(({ newest }) => newest.length > 0);
  if (answers.series.length === 0) {
    const missing =
      hasSamples && windowMs > 0
        ? `its query gives no series, although there are samples; make its window of ${formatDurationMs(windowMs)} three times as long as the time between two scrapes`
        : `it has no series; ${noSeriesAdvice(0)}`;
    return { name, series: [], missing, isWhole: false, intervalMs: 0 };
  }
  const labels = distinctLabels(answers.series);
  const placed = answers.series
    .map((each, at) => ({ ...place(each, answers, run), labels: labels[at]! }))
    .sort((one, other) => (one.labels < other.labels ? -1 : 1));
  const intervalMs = Math.max(...placed.map((each) => each.intervalMs));
  const resolutionMs = 1_000 * Math.round(Math.max(intervalMs, windowMs) / 1_000);
  const series = placed.map((each) => ({ labels: each.labels, samples: numbersIn(each.samples) }));
  const about = (text: (each: Placed) => string | null): readonly string[] =>
    placed.flatMap(
      (each) => text(each)?.replace(/^it/, () => (each.labels ? `its series ${each.labels}` : 'it')) ?? [],
    );
  const hasNumbers = series.some(({ samples }) => samples.length > 0);
  const [missing = hasNumbers ? undefined : 'all its values are NaN'] = about(
    (each) => gapIn(each) ?? unseenLoad(each, run.durationMs + windowMs) ?? nanGapIn(each, run.durationMs),
  );
  const notes = [
    ...about(lateStartOf).slice(0, 1),
    ...(hasNumbers ? about(nanCountOf).slice(0, 1) : []),
    ...(times.length > 0 && !hasSamples ? ['no series matches the names in its query'] : []),
    ...(run.durationMs < 2 * resolutionMs
      ? [
          `the run is too short for its resolution of ${formatRunTime(resolutionMs)}, so its values include the time around the run`,
        ]
      : []),
  ];
  return {
    name,
    series,
    ...(resolutionMs > 0 && { resolutionMs }),
    ...(missing !== undefined && { missing }),
    ...(notes.length > 0 && { notes }),
    isWhole: placed.every(({ reach }) => reach === 'all'),
    intervalMs,
  };
}

interface Placed {
  /** In run time, up to the sample that describes the end of the load. */
  readonly samples: readonly MetricSample[];
  /** How many of the series behind this one have a sample from after the load. */
  readonly reach: 'none' | 'some' | 'all';
  /** The usual time between two samples of one of those. */
  readonly intervalMs: number;
  /** The time of the last sample before the run, if the source tells it. */
  readonly beforeMs?: number;
}

function place(series: AnsweredSeries, { times: all, stepMs: everyMs }: Answers, run: QueriedRun): Placed {
  const { startUnixMs, durationMs, sampleMs } = run;
  const times = all.map(({ newest, oldest }) => ({ newest: behind(series, newest), oldest: behind(series, oldest) }));
  if (!times.some(({ newest }) => newest.some(hasOwnTimes))) {
    const steps = [...series.values].map(([ms, value]) => [ms - startUnixMs, value] as const);
    const samples = steps.filter(([atMs]) => atMs >= 0 && atMs <= durationMs + sampleMs);
    return { samples, reach: steps.at(-1)![0] >= durationMs ? 'some' : 'none', intervalMs: sampleMs };
  }
  const timesAt = (stepMs: number, groups: readonly AnsweredSeries[]): readonly number[] =>
    groups.flatMap(({ values }) => (values.has(stepMs) ? Math.round(values.get(stepMs)! * 1_000 - startUnixMs) : []));
  const samples: MetricSample[] = [];
  const intervals: number[] = [];
  const untilFailures: number[] = [];
  const groups = times.flatMap(({ newest }) => newest);
  const ends = everyMs === undefined ? [] : endsOf(groups, everyMs).map((ms) => ms - startUnixMs);
  let [newestMs, oldestMs, beforeMs, reachedAt] = [-Infinity, NaN, -Infinity, 0];
  const ending = (reach: Placed['reach'], kept = samples): Placed => ({
    samples: kept,
    reach,
    intervalMs: medianOf(intervals.filter((ms) => ms > 0)) || medianOf(untilFailures.filter((ms) => ms > 0)) || 0,
    beforeMs,
  });
  for (const [stepMs, value] of series.values) {
    const ofSelectors = times.map(({ newest }) => Math.max(...timesAt(stepMs, newest))).filter(Number.isFinite);
    const atMs = Math.max(...ofSelectors);
    if (atMs <= newestMs) continue;
    // A failed scrape ends the series at once, and the gap that follows must not count as the usual interval.
    const failedMs = ends.find((ms) => ms > newestMs) ?? Infinity;
    if (failedMs < atMs) untilFailures.push(failedMs - oldestMs);
    // Several targets are scraped in turn, and the new sample replaces the oldest one.
    else intervals.push(atMs - oldestMs);
    [newestMs, oldestMs] = [atMs, Math.min(...times.flatMap(({ oldest }) => timesAt(stepMs, oldest)))];
    if (atMs >= 0) samples.push([atMs, value]);
    else beforeMs = atMs;
    if (oldestMs >= durationMs) return ending('all');
    if (Math.min(...ofSelectors) >= durationMs) reachedAt ||= samples.length;
  }
  if (reachedAt === 0) return ending('none');
  // An instance that has gone never gets another sample. All others have had theirs within one interval.
  const untilMs = samples[reachedAt - 1]![0] + Math.min(sampleMs, ending('some').intervalMs);
  return ending(
    'some',
    samples.filter(([atMs]) => atMs < untilMs),
  );
}

/** Returns the first step of each time in which none of the groups has a sample. */
function endsOf(groups: readonly AnsweredSeries[], stepMs: number): readonly number[] {
  const steps = new Set(groups.flatMap(({ values }) => [...values.keys()]));
  return [...steps].flatMap((ms) => (steps.has(ms + stepMs) ? [] : ms + stepMs)).sort((one, other) => one - other);
}

/** Some servers give each step as the time of its sample. */
const hasOwnTimes = ({ values }: AnsweredSeries): boolean =>
  [...values].some(([stepMs, secs]) => Math.round(secs * 1_000) !== stepMs);

/** Returns the groups of samples from which a series was computed, or all if the query has changed its labels. */
function behind({ labels }: AnsweredSeries, groups: readonly AnsweredSeries[]): readonly AnsweredSeries[] {
  const own = groups.filter((group) => Object.entries(group.labels).every(([name, value]) => labels[name] === value));
  return own.length > 0 ? own : groups;
}

function gapIn({ samples, reach, intervalMs, beforeMs = -Infinity }: Placed): string | null {
  if (samples.length === 0) return 'it has no sample from the time of the run';
  if (reach === 'none')
    return `it ends at ${clockTime(samples.at(-1)![0])}, before the load did; if its values come late, raise monitoring.delay`;
  // A series that was there when the load began does not start late: it is interrupted.
  const times = [...(beforeMs > -2 * intervalMs ? [beforeMs] : []), ...samples.map(([atMs]) => atMs)];
  const isAfterGap = (atMs: number, at: number): boolean =>
    at > 0 && intervalMs > 0 && atMs - times[at - 1]! > (maxLostSamples + 1.5) * intervalMs;
  const at = times.findIndex(isAfterGap);
  return at < 0 ? null : `it has no samples from ${clockTime(Math.max(0, times[at - 1]!))} to ${clockTime(times[at]!)}`;
}

/** A sample from after the load says nothing about it, unless the query looks back that far. */
const unseenLoad = ({ samples }: Placed, untilMs: number): string | null =>
  samples[0]![0] >= untilMs ? 'it was not sampled during the load; run for longer, or scrape more often' : null;

/** A quantile or a ratio is NaN while a target that hangs completes nothing. Before its first number, it is just late. */
function nanGapIn({ samples }: Placed, durationMs: number): string | null {
  const first = samples.findIndex(([, value]) => !Number.isNaN(value));
  const gap = stretchesOf(samples, ([atMs, value], at) => at > first && atMs < durationMs && Number.isNaN(value)).find(
    ({ length }) => length > maxLostSamples,
  );
  return first >= 0 && gap ? `it is NaN from ${clockTime(gap[0]![0])} to ${clockTime(gap.at(-1)![0])}` : null;
}

function nanCountOf({ samples }: Placed): string | null {
  const count = samples.filter(([, value]) => Number.isNaN(value)).length;
  return count > 0 ? `it is NaN in ${formatCount(count)} of ${formatCounted(samples.length, 'sample')}` : null;
}

function lateStartOf({ samples: [first], intervalMs }: Placed): string | null {
  return first && first[0] > 1.5 * intervalMs + 1_000 ? `it has no sample before ${clockTime(first[0])}` : null;
}

/** JSON has neither NaN nor infinite numbers. */
const numbersIn = (samples: readonly MetricSample[]): readonly MetricSample[] =>
  samples
    .filter(([, value]) => !Number.isNaN(value))
    .map(([atMs, value]) => [atMs, Math.max(-planLimits.metricValue, Math.min(planLimits.metricValue, value))]);

/** Names each series by the labels in which it differs from the others. */
function distinctLabels(series: readonly AnsweredSeries[]): readonly string[] {
  if (series.length === 1) return [''];
  const names = [...new Set(series.flatMap(({ labels }) => Object.keys(labels)))].sort();
  const differing = names.filter((name) => new Set(series.map(({ labels }) => labels[name])).size > 1);
  const texts = series.map(({ labels }) =>
    clip(differing.map((name) => `${name}=${JSON.stringify(labels[name] ?? '')}`).join(','), 120),
  );
  return texts.map((text, at) =>
    texts.indexOf(text) === texts.lastIndexOf(text) ? `{${text}}` : `{${text}} ${at + 1}`,
  );
}

/** Fills a count that has no samples while nothing happens with zeros, at the times of a metric that always has some. */
export function withZeros(reading: Reading, other: Reading): Reading {
  if (other.missing !== undefined || other.series.length === 0 || reading.series.length > 1) return reading;
  const own = reading.series[0]?.samples ?? [];
  const { samples } = other.series[0]!;
  const nearMs = (samples.at(-1)![0] - samples[0]![0]) / Math.max(1, samples.length - 1) / 2;
  const zeros = samples
    .filter(([atMs]) => !own.some(([ms]) => Math.abs(ms - atMs) <= nearMs))
    .map(([atMs]) => [atMs, 0] as const);
  const all = [...own, ...zeros].sort(([one], [next]) => one - next);
  const { resolutionMs = other.resolutionMs } = reading;
  return { name: reading.name, series: [{ labels: '', samples: all }], ...(resolutionMs && { resolutionMs }) };
}
