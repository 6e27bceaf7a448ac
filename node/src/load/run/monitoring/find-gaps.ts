import { clip } from '../../../lib/text/clip.ts';
import { clockTime } from '../../../lib/text/format-number.ts';
import type { Gap } from '../../measure/metrics/readings.ts';
import type { AnsweredSeries } from './query-range.ts';

// A sample covers the usual interval before it, and whatever time is left is a gap. All times here are run times.

/** For this long, a server repeats the last sample of a series that nothing has marked as ended. */
export const lookbackMs = 300_000;

/** A run, and the steps at which it was asked for. */
export interface Frame {
  readonly durationMs: number;
  /** How often the source is assumed to take samples, if it does not tell their times. */
  readonly sampleMs: number;
  readonly stepMs: number;
  readonly lastStepMs: number;
  readonly windowMs: number;
}

type Times = ReadonlyMap<number, number>;

/** The times of the newest and the oldest sample that some series had at each step. */
export interface Track {
  readonly newest: Times;
  readonly oldest: Times;
  /** The usual time between two samples of one series, or 0 if that is unknown. */
  readonly intervalMs: number;
}

/** Lists the samples in order, each with the first step that no longer shows it. */
const shownIn = (times: Times, { stepMs }: Frame): readonly (readonly [atMs: number, untilMs: number])[] =>
  [...times].flatMap(([ms, atMs]) => (times.get(ms + stepMs) === atMs ? [] : [[atMs, ms + stepMs] as const]));

export function trackOf(newest: Times, oldest: Times, frame: Frame): Track {
  // Several targets are scraped in turn, and the new sample replaces the oldest one.
  const intervals = shownIn(oldest, frame)
    .filter(([atMs, untilMs]) => untilMs <= frame.lastStepMs && untilMs - atMs < lookbackMs)
    .map(([atMs, untilMs]) => (newest.get(untilMs) ?? untilMs) - atMs)
    .filter((ms) => ms > 0)
    .sort((one, other) => one - other);
  return { newest, oldest, intervalMs: intervals[Math.floor(0.75 * (intervals.length - 1))] ?? 0 };
}

/** An overloaded target often fails to serve its metrics, so two samples in a row may be lost. */
export const gapOf = (fromMs: number, toMs: number, intervalMs: number, reason: string, isFinal = false): Gap => ({
  fromMs: Math.max(0, fromMs),
  toMs,
  reason,
  ...(!isFinal && toMs - Math.max(0, fromMs) <= 2.5 * intervalMs && { isBrief: true }),
});

export function timeText(fromMs: number, toMs: number, durationMs: number): string {
  const [startMs, endMs] = [Math.max(0, fromMs), Math.min(toMs, durationMs)];
  return endMs > startMs ? `from ${clockTime(startMs)} to ${clockTime(endMs)}` : `at ${clockTime(startMs)}`;
}

/** Returns the gap between two samples that follow each other, if there is one. `lack` says what it lacks. */
function gapBetween(
  fromMs: number,
  toMs: number,
  usualMs: number,
  frame: Frame,
  lack: string,
  advice = 'if its values come late, raise monitoring.delay',
): readonly Gap[] {
  const { durationMs, stepMs, windowMs } = frame;
  const intervalMs = usualMs || frame.sampleMs;
  if (fromMs >= durationMs) return [];
  if (toMs === Infinity) {
    const reason = `${lack} after ${clockTime(Math.max(0, fromMs))}; ${advice}`;
    return [gapOf(fromMs, toMs, intervalMs, reason)];
  }
  // A sample from after the load says nothing about it, unless the query looks back that far.
  if (fromMs < 0 && toMs >= durationMs + windowMs)
    return [gapOf(0, toMs, 0, `${lack} during the load; run for longer, or scrape more often`)];
  // An emptied server has no earlier sample, and a sound one would have had it just before the load.
  if (toMs - Math.max(fromMs, -intervalMs / 2) <= 1.5 * intervalMs + stepMs) return [];
  return [
    gapOf(fromMs, toMs - intervalMs, intervalMs, `${lack} ${timeText(fromMs, toMs, durationMs)}`, toMs >= durationMs),
  ];
}

/** Returns the gaps after the first of these times, which must be in order. */
export const gapsAmong = (timesMs: readonly number[], usualMs: number, frame: Frame, lack: string): readonly Gap[] =>
  timesMs.flatMap((atMs, at) => gapBetween(atMs, timesMs[at + 1] ?? Infinity, usualMs, frame, lack));

/**
 * Returns the gaps between the newest samples of a track. Before its first sample, and wherever else it `mayLack` series,
 * it has only the gaps of the `server`.
 */
export function gapsIn(
  { newest, intervalMs }: Track,
  frame: Frame,
  lack: string,
  {
    server,
    mayLack,
    hasOthers,
  }: { readonly server: readonly Gap[]; readonly mayLack: boolean; readonly hasOthers: boolean },
): readonly Gap[] {
  const shown = [[-Infinity, 0] as const, ...shownIn(newest, frame).toSorted(([one], [other]) => one - other)];
  return shown.flatMap(([fromMs, untilMs], at) => {
    const toMs = shown[at + 1]?.[0] ?? Infinity;
    const hasEnded = untilMs < toMs && untilMs <= Math.min(frame.lastStepMs, fromMs + 2 * (intervalMs + frame.stepMs));
    const advice =
      hasEnded && hasOthers ? 'if its instance was removed, aggregate the query, as in max(...)' : undefined;
    if (at > 0 && !(mayLack && hasEnded)) return gapBetween(fromMs, toMs, intervalMs, frame, lack, advice);
    return server.map((gap) => ({ ...gap, fromMs: Math.max(fromMs, gap.fromMs), toMs: Math.min(toMs, gap.toMs) }));
  });
}

/** Returns the times in which one of several series had no new sample, although the server went on showing it. */
export const staleIn = ({ newest, oldest, intervalMs }: Track, frame: Frame, isRepeated: boolean): readonly Gap[] =>
  shownIn(oldest, frame).flatMap(([atMs, untilMs]) => {
    const isLast = untilMs > frame.lastStepMs;
    if (!isLast && untilMs - atMs < lookbackMs)
      return gapBetween(atMs, newest.get(untilMs) ?? atMs, intervalMs, { ...frame, windowMs: Infinity }, lateOne);
    // A function such as `rate` drops a series that has ended, while a plain selector keeps its last value.
    const reason = `${lateOne} after ${clockTime(Math.max(0, atMs))}, and its last value is repeated; if its values come late, raise monitoring.delay, and if it has ended, give its selector a window, as in last_over_time(x[1m])`;
    return isRepeated && atMs < frame.durationMs ? gapOf(atMs, isLast ? Infinity : untilMs, 0, reason, true) : [];
  });

const lateOne = 'a series behind it has no samples';
const omittedLabel = 'tutti_omitted';

/**
 * If one of several instances is too busy to serve its metrics, `max()` and `sum()` go on with the others. This query gives
 * the times at which an instance lacked a series, and had not been removed: its scrape failed, it came back later, or it
 * answered without the series. That last counts only for a series with just the labels of `up`, because others may come and go.
 */
export function silenceQuery(selectors: readonly string[], up: string): string {
  const lost = (selector: string): string => `(last_over_time(${selector}[5m]) unless ${selector})`;
  const back = selectors.map((each) => `(${lost(each)} and last_over_time(${each}[5m] offset -5m))`).join(' or ');
  const anyLost = `(${selectors.map(lost).join(' or ')})`;
  const failed = `timestamp(${up}) and ${up} == 0 and on (job, instance) ${anyLost}`;
  const omitted = `label_replace(timestamp(${up}) and ${up} > 0 and ${anyLost}, "${omittedLabel}", "yes", "", "")`;
  return `${failed} or ${omitted} or (0 * count by (job, instance) ((${back}) unless on (job, instance) ${up}) + time())`;
}

/** Returns the gaps in one series of the answer to that query. */
export function silenceIn({ labels, values }: AnsweredSeries, intervalMs: number, frame: Frame): readonly Gap[] {
  const target = clip(`${labels['instance'] ?? 'a target'} (job ${labels['job'] ?? 'unknown'})`, 120);
  const lack =
    omittedLabel in labels ? `${target} answered without a series behind it` : `Prometheus could not scrape ${target}`;
  let firstMs = 0;
  return [...values].flatMap(([stepMs, lastMs]) => {
    if (!values.has(stepMs - frame.stepMs)) firstMs = lastMs;
    if (values.has(stepMs + frame.stepMs)) return [];
    // After five minutes the query forgets the instance, which may still be silent.
    const toMs = stepMs - firstMs > lookbackMs - 2 * (intervalMs + frame.stepMs) ? frame.durationMs : lastMs;
    const reason = `${lack} ${timeText(firstMs, lastMs, frame.durationMs)}`;
    return gapOf(firstMs - intervalMs, toMs, intervalMs, reason, lastMs + intervalMs > frame.durationMs);
  });
}

/** Returns the times in which a part of a query had no value at its `steps`, although the samples behind it kept coming. */
export function emptyIn(
  steps: ReadonlySet<number>,
  tracks: readonly Track[],
  frame: Frame,
  reason: string,
): readonly Gap[] {
  const isEmpty = (ms: number): boolean => !steps.has(ms) && tracks.every(({ newest }) => newest.has(ms));
  let firstMs = 0;
  return [...tracks[0]!.newest.keys()].filter(isEmpty).flatMap((ms) => {
    if (!isEmpty(ms - frame.stepMs)) firstMs = ms;
    if (isEmpty(ms + frame.stepMs)) return [];
    // A new counter has a rate only from its second sample.
    const isDue = ({ newest, intervalMs }: Track): boolean =>
      newest.get(ms)! - newest.get(firstMs)! > 1.5 * (intervalMs || frame.sampleMs);
    return tracks.every(isDue) ? gapOf(firstMs, ms + frame.stepMs, 0, reason) : [];
  });
}
