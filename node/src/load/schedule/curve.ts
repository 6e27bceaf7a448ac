import { firstPassing, getOrAdd } from '../../lib/collections.ts';
import { invariant } from '../../lib/invariant.ts';
import type { CurvePoint, LineCurve, LoadCurve, TimestampCurve } from '../plan/plan.ts';

/**
 * Totals are rounded to about 16 digits. Without this allowance, the first arrival after a period without load could be
 * planned at the beginning of that period instead of its end.
 */
export const totalTolerance = 1e-6;

/** Returns the rate or the number of users at a run time, with fractions. At a jump, it is the new value. */
export function valueAt(curve: LoadCurve, runMs: number): number {
  const ms = runMs - (curve.afterMs ?? 0);
  if (ms < 0) return 0;
  if (curve.model === 'timestamps')
    return (curve.counts[Math.floor((ms * slotRate(curve)) / 1000)] ?? 0) * slotRate(curve);
  const withinMs = ms - cyclesBefore(curve, ms) * lastOf(curve).atMs;
  const index = curve.points.findLastIndex(({ atMs }) => atMs <= withinMs);
  const point = curve.points[index]!;
  return point.value + (slopeAfter(curve, index) * (withinMs - point.atMs)) / 1000;
}

/** Returns the area under the curve from the start to a run time: iterations, or seconds that users spend. */
export function totalAt(curve: LoadCurve, runMs: number): number {
  const ms = runMs - (curve.afterMs ?? 0);
  if (ms < 0) return 0;
  if (curve.model === 'timestamps') {
    const passed = Math.min((ms * slotRate(curve)) / 1000, curve.counts.length);
    return rowsBefore(curve)[Math.floor(passed)]! + (passed % 1) * (curve.counts[Math.floor(passed)] ?? 0);
  }
  const cycles = cyclesBefore(curve, ms);
  const last = lastOf(curve);
  const withinMs = ms - cycles * last.atMs;
  const index = curve.points.findLastIndex(({ atMs }) => atMs <= withinMs);
  const { atMs, value, total } = curve.points[index]!;
  const seconds = (withinMs - atMs) / 1000;
  return cycles * last.total + total + seconds * (value + (slopeAfter(curve, index) * seconds) / 2);
}

/**
 * Returns the run time at which the area under the curve reaches `total`: the last such time, if the curve stays at 0
 * for a while. Returns Infinity if it never gets there. This solves the quadratic equation of a straight line, in the
 * form that does not subtract nearly equal numbers.
 */
export function timeOfTotal(curve: LoadCurve, total: number): number {
  if (curve.model === 'timestamps') {
    const { slot, first, count } = slotOfRow(curve, total);
    return count === 0 ? Infinity : (curve.afterMs ?? 0) + ((slot + (total - first) / count) * 1000) / slotRate(curve);
  }
  const last = lastOf(curve);
  const cycles = curve.repeats === true ? Math.floor((total + totalTolerance) / last.total) : 0;
  const within = Math.max(0, total - cycles * last.total);
  const index = curve.points.findLastIndex((point) => point.total <= within + totalTolerance);
  const point = curve.points[index]!;
  const slope = slopeAfter(curve, index);
  if (point.value === 0 && slope === 0) return Infinity;
  const rest = Math.max(0, within - point.total);
  const endValue = Math.sqrt(Math.max(0, point.value ** 2 + 2 * slope * rest));
  const seconds = rest === 0 ? 0 : (2 * rest) / (point.value + endValue);
  const untilMs = curve.points[index + 1]?.atMs ?? Infinity;
  return (curve.afterMs ?? 0) + cycles * last.atMs + Math.min(untilMs, point.atMs + seconds * 1000);
}

/** Returns the slot that has a row, with its first row and its count. After the data, the count is 0. */
export function slotOfRow(curve: TimestampCurve, row: number): Readonly<Record<'slot' | 'first' | 'count', number>> {
  const before = rowsBefore(curve);
  const guess = Math.floor(Math.min(1, row / before.at(-1)!) * curve.counts.length);
  const slot = firstPassing((each) => row < (before[each + 1] ?? Infinity), 0, guess);
  return { slot, first: before[slot]!, count: curve.counts[slot] ?? 0 };
}

/** The slots that pass in one second of the run. */
const slotRate = ({ slotsPerSecond, speed }: TimestampCurve): number => slotsPerSecond * speed;

const runningTotals = new WeakMap<readonly number[], readonly number[]>();

/** Lists how many rows come before each slot, followed by their total. */
const rowsBefore = ({ counts }: TimestampCurve): readonly number[] =>
  getOrAdd(runningTotals, counts, () => {
    let total = 0;
    return [0, ...counts.map((count) => (total += count))];
  });

/** Returns the number of virtual users at a run time. */
export function usersAt(curve: LoadCurve, ms: number): number {
  return Math.round(valueAt(curve, ms));
}

/** From run time `atMs` on, there are `users` virtual users, one more or one fewer than before. */
export interface UserChange {
  readonly atMs: number;
  readonly users: number;
}

/**
 * Lists the changes of the number of virtual users after a run time, one user at a time. A user is added or removed
 * where the line is half way between two numbers, so that the users' time adds up to the area under the curve.
 */
export function* userChanges(curve: LoadCurve, afterMs: number): Generator<UserChange, undefined> {
  invariant(curve.model !== 'timestamps', 'only a rate can follow timestamps');
  const startMs = curve.afterMs ?? 0;
  let users = usersAt(curve, afterMs);
  for (const [index, to] of curve.points.entries()) {
    const from = curve.points[index - 1];
    if (from === undefined || startMs + to.atMs <= afterMs) continue;
    const target = Math.round(to.value);
    while (users !== target) {
      const next = users + Math.sign(target - users);
      const share = ((users + next) / 2 - from.value) / (to.value - from.value);
      users = next;
      yield { atMs: Math.max(afterMs, startMs + from.atMs + share * (to.atMs - from.atMs)), users };
    }
  }
}

/** How many times the curve has started again by a run time. */
function cyclesBefore(curve: LineCurve, ms: number): number {
  return curve.repeats === true ? Math.floor(ms / lastOf(curve).atMs) : 0;
}

/** Returns how much the value changes per second after a point. */
function slopeAfter({ points }: LineCurve, index: number): number {
  const from = points[index]!;
  const to = points[index + 1];
  return to === undefined || to.atMs === from.atMs ? 0 : ((to.value - from.value) * 1000) / (to.atMs - from.atMs);
}

function lastOf({ points }: LineCurve): CurvePoint {
  return points.at(-1)!;
}
