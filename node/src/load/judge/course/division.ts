import { sum, sumBy } from '../../../lib/sum.ts';
import type { TimeSpan } from '../../result/rates.ts';

// Cuts timelines into stretches. A timeline is a list of points in chronological order.

export const secondsOf = ({ fromMs, toMs }: TimeSpan): number => (toMs - fromMs) / 1_000;
export const secondsIn = (points: readonly TimeSpan[]): number =>
  points.reduce((all, point) => all + secondsOf(point), 0);
export const timeOf = (points: readonly TimeSpan[]): TimeSpan => ({
  fromMs: points[0]!.fromMs,
  toMs: points.at(-1)!.toMs,
});
export const sharedSeconds = (one: TimeSpan, other: TimeSpan): number =>
  Math.max(0, Math.min(one.toMs, other.toMs) - Math.max(one.fromMs, other.fromMs)) / 1_000;
export const widened = ({ fromMs, toMs }: TimeSpan, ms: number): TimeSpan => ({ fromMs: fromMs - ms, toMs: toMs + ms });
/** Returns the time of the same length that comes next. */
export const following = ({ fromMs, toMs }: TimeSpan): TimeSpan => ({ fromMs: toMs, toMs: toMs + (toMs - fromMs) });

export const isMost = (part: number, whole: number): boolean => part > whole / 2;

export const total = <Amount extends string>(
  points: readonly Record<NoInfer<Amount>, number>[],
  amount: Amount,
): number => points.reduce((all, point) => all + point[amount], 0);
export const rateOf = <Amount extends string>(
  points: readonly (TimeSpan & Record<NoInfer<Amount>, number>)[],
  amount: Amount,
): number => total(points, amount) / secondsIn(points);

/** For an even number of values, returns the lower of the two middle values. */
export const medianOf = (values: readonly number[]): number =>
  values.toSorted((one, other) => one - other)[Math.floor((values.length - 1) / 2)]!;

/** Searches by halves, because a node does all this every second. */
function rangeOf(points: readonly TimeSpan[], { fromMs, toMs }: TimeSpan): Range {
  let [from, to] = [0, points.length];
  while (from < to) {
    const middle = (from + to) >> 1;
    if (points[middle]!.toMs > fromMs) to = middle;
    else from = middle + 1;
  }
  while (to < points.length && points[to]!.fromMs < toMs) to++;
  return [from, to];
}

/** Returns the points that overlap a time. */
export const during = <Point extends TimeSpan>(points: readonly Point[], time: TimeSpan): readonly Point[] =>
  points.slice(...rangeOf(points, time));

/** Returns the points that lie wholly within a time. They need not be in order. */
export const within = <Point extends TimeSpan>(points: readonly Point[] = [], time: TimeSpan): readonly Point[] =>
  points.filter(({ fromMs, toMs }) => fromMs >= time.fromMs && toMs <= time.toMs);

function isOutside(points: readonly TimeSpan[], times: readonly TimeSpan[]): (point: TimeSpan, at: number) => boolean {
  const taken = new Uint8Array(points.length);
  for (const time of times) taken.fill(1, ...rangeOf(points, time));
  return (_, at) => taken[at] === 0;
}

/** Returns the points that overlap none of these times. */
export const outside = <Point extends TimeSpan>(
  points: readonly Point[],
  times: readonly TimeSpan[],
): readonly Point[] => (times.length === 0 ? points : points.filter(isOutside(points, times)));

/** Returns each unbroken stretch of chosen points. */
export function stretchesOf<Point>(
  points: readonly Point[],
  isChosen: (point: Point, at: number) => boolean,
): readonly Point[][] {
  const stretches: Point[][] = [[]];
  for (let at = 0; at < points.length; at++) {
    if (isChosen(points[at]!, at)) stretches.at(-1)!.push(points[at]!);
    else if (stretches.at(-1)!.length > 0) stretches.push([]);
  }
  return stretches.filter(({ length }) => length > 0);
}

/** Returns the stretches of points between some times. */
export const between = <Point extends TimeSpan>(
  points: readonly Point[],
  times: readonly TimeSpan[],
): readonly Point[][] => stretchesOf(points, isOutside(points, times));

/** Cuts the points at the edges of some of their stretches, and returns all pieces in order. */
export function cutAt<Point extends TimeSpan>(
  points: readonly Point[],
  stretches: readonly (readonly Point[])[],
): readonly (readonly Point[])[] {
  return [...stretches, ...between(points, stretches.map(timeOf))].sort(
    (one, other) => one[0]!.fromMs - other[0]!.fromMs,
  );
}

/** Cuts the points into at most `count` parts of about the same length. */
export function partsOf<Point extends TimeSpan>(
  points: readonly Point[],
  count: number,
): readonly (readonly Point[])[] {
  const parts = Array.from({ length: Math.max(1, Math.floor(count)) }, (): Point[] => []);
  const seconds = secondsIn(points);
  let passed = 0;
  for (const point of points) {
    parts[Math.floor(((passed + secondsOf(point) / 2) * parts.length) / seconds)]!.push(point);
    passed += secondsOf(point);
  }
  return parts.filter(({ length }) => length > 0);
}

/** Two parts show a change. It takes three to tell a trend from a jump, or to outvote one odd part. */
export const trendParts = 3;
export const halvesOf = <Point extends TimeSpan>(points: readonly Point[]): readonly (readonly Point[])[] =>
  partsOf(points, 2);
export const thirdsOf = <Point extends TimeSpan>(points: readonly Point[]): readonly (readonly Point[])[] =>
  partsOf(points, trendParts);

/** Trouble seldom begins and ends exactly between two points, so its first and its last point are only edges. */
export const edgePoints = 2;

/** The positions of some points, without `to`. */
export type Range = readonly [from: number, to: number];

/**
 * Divides a range into ordinary and unusual parts, and returns the unusual ones. `evidenceAt` is positive if a point
 * looks unusual. The division has the greatest sum of evidence, less `cost` for each unusual part (Viterbi's algorithm).
 */
export function unusualRanges([first, end]: Range, evidenceAt: (at: number) => number, cost: number): readonly Range[] {
  // How much better the best division is if it ends with an unusual point than with an ordinary one.
  const leads: number[] = [];
  for (let at = first, lead = -cost; at < end; at++)
    leads.push((lead = Math.min(0, Math.max(-cost, lead)) + evidenceAt(at)));
  const ranges: Range[] = [];
  for (let to = leads.length; to > 0; to--) {
    if (!(leads[to - 1]! > 0)) continue;
    let from = to - 1;
    while (from > 0 && leads[from - 1]! > -cost) from--;
    ranges.push([first + from, first + to]);
    to = from + 1;
  }
  return ranges.reverse();
}

export const slices = <Point>(points: readonly Point[], ranges: readonly Range[]): readonly (readonly Point[])[] =>
  ranges.map(([from, to]) => points.slice(from, to));

/** Like `unusualRanges`, for a list of points. */
export const unusualStretches = <Point>(
  points: readonly Point[],
  evidenceOf: (point: Point) => number,
  cost: number,
): readonly (readonly Point[])[] =>
  slices(
    points,
    unusualRanges([0, points.length], (at) => evidenceOf(points[at]!), cost),
  );

/** Returns the position from which the rest of the points has the greatest sum of evidence. */
export function onsetIn<Point>(points: readonly Point[], evidenceOf: (point: Point) => number): number {
  let [first, lowest, evidence] = [0, 0, 0];
  for (const [at, point] of points.entries())
    if ((evidence += evidenceOf(point)) < lowest) [first, lowest] = [at + 1, evidence];
  return first;
}

/** Fits a line to values at equal distances, and returns the sum of the squares of their distances from it. */
export function scatterAroundLine(values: readonly number[]): number {
  const [mean, middle] = [sum(values) / values.length, (values.length - 1) / 2];
  const slope = sumBy(values, (value, at) => value * (at - middle)) / sumBy(values, (_, at) => (at - middle) ** 2);
  return sumBy(values, (value, at) => (value - mean - (slope || 0) * (at - middle)) ** 2);
}
