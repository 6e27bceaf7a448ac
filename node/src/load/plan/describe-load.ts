import { formatDurationMs } from '../../lib/text/units.ts';
import type { LoadCurve } from './plan.ts';
import { countsByLoad, followsTimestamps, type Schedule, schedulesOf } from './schedules.ts';
import { sum } from '../../lib/sum.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import { hashOfText } from '../../lib/text/hash.ts';

/** The parts of a plan, or of a changed load, that say how much load there is. */
interface Amount {
  readonly ratePerSecond: number | null;
  readonly workers: number | null;
  readonly curve?: LoadCurve;
}

/** More loads than this would not fit into a headline. */
const maxListedLoads = 4;

/**
 * Describes one load, or all loads of a plan, in a few words, such as "200 iterations/s + 2 concurrent users after 5m".
 * Trends tell runs apart by this text, so a change would cut a plan off from its stored runs.
 */
export function describeLoad(of: Schedule | Parameters<typeof schedulesOf>[0]): string {
  const schedules = 'isClosed' in of ? [of] : schedulesOf(of);
  // Stored runs have the plural even for one user.
  if (!('isClosed' in of) && !countsByLoad(of)) return describeIntensity(schedules[0]!).replace(/user$/, 'users');
  if (schedules.length > maxListedLoads) return describeTotals(schedules);
  return schedules.map((each) => describeIntensity(each) + describeTimes(each)).join(' + ');
}

/** Describes the rate, or the users and their pacing, without saying when the load is on. */
export function describeIntensity(schedule: Schedule, isRandom = 'random' in schedule.load): string {
  const { isClosed, load, workers } = schedule;
  const amount = describeAmount({ ratePerSecond: null, ...load, workers });
  if (!isClosed) {
    const rate = `${describeCut(schedule)}${amount} iterations/s`;
    if (!isRandom) return rate;
    return followsTimestamps({ load }) ? `${rate} (random within each second)` : `${rate} at random times`;
  }
  const users = `${amount} concurrent ${amount === '1' ? 'user' : 'users'}`;
  if (!('pacing' in load)) return users;
  const { minMs, maxMs, expression } = load.pacing;
  const times = [...new Set([minMs, maxMs])].map(formatDurationMs).join(' to ');
  return `${users} paced ${expression === undefined ? `at ${times}` : 'by an expression'}`;
}

/** A load that ends before its data may never reach the peak that its description names. */
function describeCut({ load: { curve, untilMs }, startMs, durationMs }: Schedule): string {
  if (curve?.model !== 'timestamps') return '';
  const lengthMs = (untilMs ?? durationMs) - startMs;
  const wholeMs = ((curve.counts.length / curve.slotsPerSecond) * 1_000) / curve.speed;
  return lengthMs < wholeMs ? `only the first ${formatDurationMs(lengthMs)} of ` : '';
}

function describeTimes({ load: { follows, untilMs }, startMs, endMs, durationMs }: Schedule): string {
  if (follows !== undefined) {
    // The text must be the same in every run, so it cannot name the start.
    const own = untilMs === undefined ? '' : ` for ${formatDurationMs(untilMs - startMs)}`;
    return `${own}${follows.delayMs > 0 ? `, ${formatDurationMs(follows.delayMs)}` : ''} after "${follows.scenario}"`;
  }
  const length = endMs < durationMs ? ` for ${formatDurationMs(endMs - startMs)}` : '';
  return startMs > 0 ? `${length} after ${formatDurationMs(startMs)}` : length;
}

function describeTotals(schedules: readonly Schedule[]): string {
  let [rate, users] = [0, 0];
  for (const { load, workers } of schedules) {
    if ('ratePerSecond' in load) rate += load.ratePerSecond;
    else users += workers!;
  }
  const totals = [rate > 0 && `${rounded(rate)} iterations/s`, users > 0 && `${users} concurrent users`];
  const random = schedules.filter(({ load }) => 'random' in load).length;
  const spacing = random === 0 ? '' : `, ${random} of them at random times`;
  return `${schedules.length} loads with ${totals.filter(Boolean).join(' and ')} in all${spacing}`;
}

const rounded = (ratePerSecond: number): number => Number(ratePerSecond.toFixed(3));

/** Describes a rate or a number of users without its unit. */
export function describeAmount({ ratePerSecond, workers, curve }: Amount): string {
  if (curve === undefined) return String(ratePerSecond ?? workers);
  if (curve.model === 'timestamps')
    return `${formatCounted(sum(curve.counts), 'timestamp')} (pattern ${patternOf(curve.counts)}) at speed ${curve.speed}, up to ${rounded(ratePerSecond!)}`;
  const values = curve.points.map(({ value }) => value);
  const range = `from ${Math.min(...values)} to ${Math.max(...values)}`;
  return `${names[curve.model]} ${range}`;
}

/** Two logs can have the same rows, peak and length, and yet quite different bursts. */
const patternOf = (counts: readonly number[]): string => hashOfText(counts.join()).toString(16);

/** Returns what identifies the timestamps in the description of a load, if it follows any. */
export const patternIn = (description = ''): string | undefined => /\(pattern (\w+)\)/.exec(description)?.[1];

const names = { ramp: 'ramp', dailytraffic: 'daily traffic', stages: 'stages' } as const;
