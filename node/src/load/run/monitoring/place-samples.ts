import { clip } from '../../../lib/text/clip.ts';
import { clockTime, formatRunTime } from '../../../lib/text/format-number.ts';
import { formatDurationMs } from '../../../lib/text/units.ts';
import { stretchesOf } from '../../judge/course/index.ts';
import { type Gap, joinedGaps, type MetricSample, type Reading } from '../../measure/metrics/readings.ts';
import { planLimits } from '../../plan/limits.ts';
import { maskQuery } from '../../secrets/mask-query.ts';
import {
  emptyIn,
  type Frame,
  gapOf,
  gapsAmong,
  gapsIn,
  silenceIn,
  staleIn,
  timeText,
  type Track,
  trackOf,
} from './find-gaps.ts';
import { type Operand, partsOf, type QueryParts } from './promql.ts';
import type { AnsweredSeries } from './query-range.ts';

// A server repeats its last sample at each step for up to five minutes. So the steps of a result say neither when a
// value was measured, nor that the end of the run has arrived. The times of the samples behind the query say both.

export type SampleTimes = Readonly<Record<'newest' | 'oldest', readonly AnsweredSeries[]>>;

/** What a source has answered, in run time. */
export interface Answers {
  readonly series: readonly AnsweredSeries[];
  /** For each selector of the query. Empty if the server does not tell them. */
  readonly times: readonly SampleTimes[];
  /** The times of the server's successful scrapes, if they are needed and known. */
  readonly scrapes: SampleTimes | undefined;
  readonly silent: readonly AnsweredSeries[];
  /** With the steps at which each has a value. */
  readonly operands: readonly (Operand & { readonly steps: ReadonlySet<number> })[];
}

/** A function such as `rate` gives nothing unless its window holds two samples. */
export const noSeriesAdvice = (windowMs: number): string =>
  `check the names in its query${windowMs > 0 ? `, and that its window of ${formatDurationMs(windowMs)} holds several scrapes` : ''}`;

/** Places each value at the time of its sample. `isWhole` says that no later answer could add to the reading. */
export function readingFrom(
  name: string,
  parts: QueryParts,
  answers: Answers,
  frame: Frame,
): Reading & { readonly isWhole: boolean } {
  const { durationMs, windowMs } = frame;
  const scrapes = answers.scrapes && trackBehind({}, answers.scrapes, frame);
  // Without the times of the samples, those of the scrapes tell the gaps and the end.
  const standIn = answers.times.length === 0 && scrapes?.newest.size ? scrapes : undefined;
  const labels = distinctLabels(answers.series);
  const tracked = answers.series.map((each) => answers.times.map((times) => trackBehind(each.labels, times, frame)));
  const usualMs = Math.max(0, ...tracked.flat().map((each) => each.intervalMs)) || scrapes?.intervalMs;
  const intervalMs = usualMs || frame.sampleMs;
  const placed = answers.series
    .map(({ values }, at) => ({ ...place(values, tracked[at]!, scrapes, intervalMs, frame), labels: labels[at]! }))
    .sort((one, other) => (one.labels < other.labels ? -1 : 1));
  const times = placed.flatMap(({ samples }) => samples.map(([atMs]) => atMs)).sort((one, other) => one - other);
  // Within one interval, each instance has had the sample that describes the end of the load.
  const endMs = standIn ? Infinity : (times.find((atMs) => atMs >= durationMs) ?? Infinity) + intervalMs;
  const server = scrapes ? serverGaps(scrapes, frame) : [];
  const silences = answers.silent.flatMap((each) => silenceIn(each, intervalMs, frame));
  const found = [
    ...silences,
    ...(standIn ? server : []),
    ...answers.operands.flatMap(({ text, selectors, steps }) => {
      const tracks = selectors.map((each) => trackBehind({}, answers.times[parts.selectors.indexOf(each)]!, frame));
      const advice = windowAdvice(partsOf(text), tracks) ?? labelAdvice;
      return emptyIn(steps, tracks, frame, `${clip(text, 120)} gives no series, although there are samples; ${advice}`);
    }),
    ...placed.flatMap(({ labels: own, tracks, samples }) => {
      const subject = own ? `its series ${own}` : 'it';
      return [
        ...tracks.flatMap((track, at) => [
          ...gapsIn(track, frame, `${subject} has no samples`, {
            server,
            mayLack: parts.mayLackSeries,
            hasOthers: own !== '',
          }),
          ...staleIn(track, frame, parts.repeated.has(parts.selectors[at]!)),
        ]),
        ...(tracks.length > 0 || parts.takesTurns
          ? []
          : gapsAmong(
              samples.map(([atMs]) => atMs),
              intervalMs,
              frame,
              `${subject} has no values`,
            )),
        ...oddValuesIn(samples, subject, intervalMs, durationMs),
      ];
    }),
    ...gapsAmong(times, intervalMs, frame, 'it has no values'),
  ].filter(({ fromMs, toMs }) => fromMs < Math.min(toMs, durationMs));
  const series = placed
    .map((each) => ({ labels: each.labels, samples: numbersIn(each.samples.filter(([atMs]) => atMs < endMs)) }))
    .filter(({ samples }) => samples.length > 0);
  const firstMs = Math.min(...series.map(({ samples }) => samples[0]![0]));
  const resolutionMs = 1_000 * Math.round(Math.max(intervalMs, windowMs) / 1_000);
  const unmatched = parts.selectors
    .filter((_, at) => answers.times[at]?.newest.length === 0)
    .map((each) => clip(maskQuery(each), 120));
  if (placed.length === 0) {
    const silence = silences.find(({ fromMs, toMs }) => fromMs === 0 && toMs > durationMs - intervalMs);
    return {
      name,
      series,
      missing: silence?.reason ?? whyEmpty(unmatched[0], parts, answers.times, frame),
      isWhole: false,
    };
  }
  const unseen =
    series.length > 0
      ? 'it was not sampled during the load; run for longer, or scrape more often'
      : times.length > 0
        ? 'all its values are NaN'
        : 'it has no sample from the time of the run';
  const gaps = firstMs < durationMs + windowMs ? found : [...found, gapOf(0, durationMs, 0, unseen)];
  const notes = [
    gaps.find(({ isBrief }) => isBrief)?.reason,
    firstMs > 1.5 * intervalMs + 1_000 && firstMs < Infinity && `it has no sample before ${clockTime(firstMs)}`,
    unmatched[0] && `no series matches ${unmatched[0]}`,
    parts.hasUnknownWindow && 'it reads a recording rule, which may look back further than the load lasted',
    durationMs < 2 * resolutionMs &&
      `the run is too short for its resolution of ${formatRunTime(resolutionMs)}, so its values include the time around the run`,
  ].filter((note) => typeof note === 'string');
  return {
    name,
    series,
    ...(resolutionMs > 0 && { resolutionMs }),
    gaps: joinedGaps(gaps, durationMs),
    ...(notes.length > 0 && { notes }),
    isWhole: placed.every(({ wholeMs }) => wholeMs < Infinity) && gaps.every(({ toMs }) => toMs < Infinity),
  };
}

/** Returns the samples from the start of the load to `wholeMs`, the first step at which all behind them are from after it. */
function place(
  values: AnsweredSeries['values'],
  tracks: readonly Track[],
  scrapes: Track | undefined,
  intervalMs: number,
  { durationMs, stepMs, lastStepMs }: Frame,
): { readonly samples: readonly MetricSample[]; readonly tracks: readonly Track[]; readonly wholeMs: number } {
  const isWholeAt = (ms: number): boolean =>
    (tracks.length > 0 ? tracks.map(({ oldest }) => oldest.get(ms)) : [undefined]).every(
      (atMs) => (atMs ?? scrapes?.oldest.get(ms) ?? 0) >= durationMs,
    );
  let wholeMs = Infinity;
  for (let ms = lastStepMs; ms >= durationMs; ms -= stepMs) if (isWholeAt(ms)) wholeMs = ms;
  const samples: MetricSample[] = [];
  for (const [ms, value] of values) {
    const known = tracks.flatMap(({ newest }) => newest.get(ms) ?? []);
    const [atMs, lastMs] = [known.length > 0 ? Math.max(...known) : ms, samples.at(-1)?.[0] ?? -Infinity];
    // A value that the query itself supplies must weigh no more in a mean than one that was scraped.
    const isDue = known.length > 0 || tracks.length === 0 || ms === wholeMs || ms > lastMs + intervalMs - stepMs / 2;
    if (isDue && atMs > lastMs && atMs >= 0 && ms <= wholeMs) samples.push([atMs, value]);
  }
  return { samples, tracks, wholeMs };
}

/** Follows the groups of samples from which a series was computed, or all if the query has changed its labels. */
function trackBehind(labels: AnsweredSeries['labels'], { newest, oldest }: SampleTimes, frame: Frame): Track {
  const edgeOf = (groups: readonly AnsweredSeries[], edge: typeof Math.max): ReadonlyMap<number, number> => {
    const own = groups.filter((group) => Object.entries(group.labels).every(([name, value]) => labels[name] === value));
    const times = new Map<number, number>();
    for (const { values } of own.length > 0 ? own : groups)
      for (const [ms, atMs] of values) times.set(ms, edge(atMs, times.get(ms) ?? atMs));
    return new Map([...times].sort(([one], [other]) => one - other));
  };
  return trackOf(edgeOf(newest, Math.max), edgeOf(oldest, Math.min), frame);
}

function serverGaps({ newest, intervalMs }: Track, frame: Frame): readonly Gap[] {
  const times = [-Infinity, ...new Set(newest.values())].sort((one, other) => one - other);
  const lack = 'it has no samples, and nothing shows that the server scraped';
  if (newest.size === 0) return [gapOf(0, Infinity, 0, `${lack} before its first one`)];
  return gapsAmong(times, intervalMs, frame, lack);
}

/** A quantile or a ratio is NaN while a target that hangs completes nothing. Before its first number, it is just late. */
function oddValuesIn(
  samples: readonly MetricSample[],
  subject: string,
  intervalMs: number,
  durationMs: number,
): readonly Gap[] {
  const first = samples.findIndex(([, value]) => !Number.isNaN(value));
  const isLost = ([atMs, value]: MetricSample, at: number): boolean =>
    Number.isNaN(value) ? first >= 0 && at > first && atMs < durationMs : !Number.isFinite(value);
  return stretchesOf(samples, isLost).map((stretch) => {
    const [fromMs, toMs] = [stretch[0]![0], stretch.at(-1)![0]];
    const isInfinite = stretch.some(([, value]) => !Number.isNaN(value));
    const reason = `${subject} is ${isInfinite ? 'infinite, as after a division by zero,' : 'NaN'} ${timeText(fromMs, toMs, durationMs)}`;
    return gapOf(fromMs - intervalMs, toMs + 1, intervalMs, reason, isInfinite);
  });
}

function whyEmpty(
  unmatched: string | undefined,
  parts: QueryParts,
  times: readonly SampleTimes[],
  frame: Frame,
): string {
  if (unmatched !== undefined)
    return `it has no series, because none matches ${unmatched}; check the names, and if that series exists only after its first event, end the query with "or vector(0)"`;
  if (times.length === 0) return `it has no series; ${noSeriesAdvice(parts.shortestWindowMs)}`;
  const tracks = times.map((each) => trackBehind({}, each, frame));
  const advice =
    windowAdvice(parts, tracks) ?? `leave a comparison such as "> 500" to the threshold, and ${labelAdvice}`;
  return `its query gives no series, although there are samples; ${advice}`;
}

const labelAdvice = 'check that the labels on both sides of an operator match';

const windowAdvice = ({ shortestWindowMs: windowMs }: QueryParts, tracks: readonly Track[]): string | undefined =>
  windowMs > 0 && tracks.some(({ intervalMs }) => windowMs < 2 * intervalMs)
    ? `make its window of ${formatDurationMs(windowMs)} three times as long as the time between two scrapes`
    : undefined;

const numbersIn = (samples: readonly MetricSample[]): readonly MetricSample[] =>
  samples
    .filter(([, value]) => Number.isFinite(value))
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
  const series = [{ labels: '', samples: all }];
  return { ...other, name: reading.name, series, ...(resolutionMs && { resolutionMs }) };
}
