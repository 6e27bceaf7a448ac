import { firstPassing } from '../../lib/collections.ts';
import { invariant } from '../../lib/invariant.ts';
import { planLimits } from '../plan/limits.ts';
import type { Load, LoadCurve, RateChange } from '../plan/plan.ts';
import { slotOfRow, timeOfTotal, totalAt, totalTolerance } from './curve.ts';
import { blockAround, Scatter } from './scatter.ts';

/** What determines the times of arrivals: a constant rate, or a curve whose highest rate is `ratePerSecond`. */
interface Rate {
  readonly ratePerSecond: number;
  readonly curve?: LoadCurve;
}

/**
 * Returns the run time in milliseconds at which an arrival is planned, or Infinity if the load ends before it, at a
 * rate of 0 or after a fixed number of iterations. Every node computes this time from the index alone, not by adding up
 * intervals, so rounding errors do not accumulate: index * 1000 is exact below 2^43, and the division rounds once.
 * After a rate change, the time is counted from the change, including the fraction of an arrival that had passed by
 * then.
 */
export function arrivalTimeMs(load: Load, index: number): number {
  if (load.iterations !== undefined && index >= load.iterations) return Infinity;
  const change = changesOf(load).findLast(({ firstIndex }) => firstIndex <= index);
  const place = placeOf(load, index);
  const ms =
    change === undefined
      ? timeAfter(rateOf(load), load.afterMs ?? 0, 0, place)
      : timeAfter(change, change.fromMs, change.base, place);
  return ms < (load.untilMs ?? Infinity) ? ms : Infinity;
}

/**
 * Returns how many arrivals are planned before `runMs`. This is the exact inverse of `arrivalTimeMs`: arrival i
 * is planned before `runMs` if and only if i < arrivalsBefore(load, runMs).
 */
export function arrivalsBefore(load: Load, runMs: number): number {
  const rate = rateOf(load);
  const { iterations = Infinity, afterMs = 0, untilMs = Infinity } = load;
  const ms = Math.min(runMs, untilMs);
  if (ms <= afterMs) return 0;
  if (ms === Infinity) return iterations;
  const change = changesOf(load).findLast(({ fromMs }) => fromMs < ms) ?? {
    ...rate,
    fromMs: afterMs,
    firstIndex: 0,
    base: 0,
  };
  const { fromMs, firstIndex, base } = change;
  // Rounding can make the estimate wrong by one, and chance by more.
  const estimate = Math.max(firstIndex, Math.min(iterations, Math.ceil(reachedBy(change, fromMs, base, ms))));
  const isDue = (index: number): boolean =>
    index < iterations && timeAfter(change, fromMs, base, placeOf(load, index)) < ms;
  return firstPassing((index) => !isDue(index), firstIndex, estimate);
}

/** Returns the load with the same rates and even arrivals, for whatever must not follow chance. */
export function evenly(load: Load): Load {
  if (!('random' in load)) return load;
  const { random: _random, changes = [], ...planned } = load;
  return changes.reduce<Load>(
    (even, { fromMs, ratePerSecond, curve }) => withRate(even, fromMs, ratePerSecond, curve),
    planned,
  );
}

/** Returns how many arrivals a load plans in `lengthMs` without any change, and the area under its rate that they fill. */
export function plannedTotal(load: Load, lengthMs: number): { readonly count: number; readonly area: number } {
  const { ratePerSecond, curve } = rateOf(load);
  // The run may move the start of a load, which must not change any rounding here.
  const rate = curve ? { ratePerSecond, curve: { ...curve, afterMs: 0 } } : { ratePerSecond };
  const count = Math.min(load.iterations ?? Infinity, arrivalsBefore({ model: 'rps', ...rate }, lengthMs));
  return { count, area: Math.min(count, reachedBy(rate, 0, 0, lengthMs)) };
}

const scatters = new WeakMap<Load, Scatter>();

/** Returns the area under the rate at which an arrival is due: its own number, or a random place near it (ADR 160). */
function placeOf(load: Load, index: number): number {
  if (load.model !== 'rps' || load.random === undefined) return index;
  let scatter = scatters.get(load);
  if (scatter === undefined) scatters.set(load, (scatter = scatterOf(load, load.random.seed, load.random.lengthMs)));
  return scatter.placeOf(index);
}

function scatterOf(load: Load, seed: number, lengthMs: number): Scatter {
  const total = plannedTotal(load, lengthMs);
  return new Scatter(seed, (index) => {
    const slot = load.curve?.model === 'timestamps' && index < total.count ? slotOfRow(load.curve, index) : null;
    const [first, end] = slot
      ? [slot.first, Math.min(total.count, slot.first + slot.count)]
      : blockAround(index, total.count);
    // The margin keeps rounding from moving the last arrival beyond the end.
    const width = Math.max(0, (end === total.count ? total.area : end) - first - 2 * totalTolerance);
    return { before: [first], counts: [end - first], from: first, width };
  });
}

/** Returns the load with another rate from `fromMs` on, which must not be earlier than the last change. */
export function withRate(load: Load, fromMs: number, ratePerSecond: number, curve?: LoadCurve): Load {
  invariant(load.model === 'rps', 'a closed load model has no rate');
  const changes = changesOf(load);
  const last = changes.at(-1);
  invariant(last === undefined || last.fromMs <= fromMs, 'a change must not be earlier than the last one');
  const firstIndex = arrivalsBefore(load, fromMs);
  const reached =
    last === undefined
      ? reachedBy(load, load.afterMs ?? 0, 0, fromMs)
      : reachedBy(last, last.fromMs, last.base, fromMs);
  const base = Math.min(reached, placeOf(load, firstIndex));
  const change = { fromMs, ratePerSecond, ...(curve && { curve }), firstIndex, base };
  return { ...load, changes: [...changes, change] };
}

/** Returns when a place is reached if the rate applies from `fromMs` on, and `base` arrivals are due by then. */
function timeAfter({ ratePerSecond, curve }: Rate, fromMs: number, base: number, place: number): number {
  if (curve === undefined) return fromMs + ((place - base) * 1000) / ratePerSecond;
  return Math.max(fromMs, timeOfTotal(curve, totalAt(curve, fromMs) + (place - base)));
}

/** Returns how many arrivals are due by `ms`, with the fraction of the next one. */
function reachedBy({ ratePerSecond, curve }: Rate, fromMs: number, base: number, ms: number): number {
  const since =
    curve === undefined ? ((ms - fromMs) * ratePerSecond) / 1000 : totalAt(curve, ms) - totalAt(curve, fromMs);
  return base + since;
}

function changesOf(load: Load): readonly RateChange[] {
  return load.model === 'rps' && load.changes !== undefined ? load.changes : none;
}

/** Shared, to save an allocation for each arrival. */
const none: readonly RateChange[] = [];

/** When this many seconds of arrivals are in flight, the target counts as stuck, and further arrivals are dropped. */
const inFlightSeconds = 5;
/**
 * The lowest default limit of iterations in flight. With a lower limit, a slow target would seem stuck at low rates.
 */
const minInFlight = 100;

/** Returns five seconds of arrivals at the highest rate, but at least 100 and no more than a plan may ask for. */
export function defaultInFlightLimit(load: Load): number {
  return Math.min(planLimits.workers, Math.max(minInFlight, Math.ceil(rateOf(load).ratePerSecond * inFlightSeconds)));
}

function rateOf(load: Load): Rate {
  invariant(load.model === 'rps', 'a closed load model has no arrivals');
  return load;
}
