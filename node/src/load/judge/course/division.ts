import { sum, sumBy } from '../../../lib/sum.ts';
import type { TimeSpan } from '../../result/rates.ts';

// Cuts timelines into stretches. A timeline is a list of points in chronological order.

export const secondsOf = ({ fromMs, toMs }: TimeSpan): number => (toMs - fromMs) / 1_000;
export const secondsIn = (points: readonly TimeSpan[]): number => sumBy(points, secondsOf);
export const timeOf = (points: readonly TimeSpan[]): TimeSpan => ({
  fromMs: points[0]!.fromMs,
  toMs: points.at(-1)!.toMs,
});
export const sharedSeconds = (one: TimeSpan, other: TimeSpan): number =>
  Math.max(0, Math.min(one.toMs, other.toMs) - Math.max(one.fromMs, other.fromMs)) / 1_000;
export const overlap = (one: TimeSpan, other: TimeSpan): boolean => sharedSeconds(one, other) > 0;
export const widened = ({ fromMs, toMs }: TimeSpan, ms: number): TimeSpan => ({ fromMs: fromMs - ms, toMs: toMs + ms });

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

/** Returns the points that overlap a time. */
export const during = <Point extends TimeSpan>(points: readonly Point[], time: TimeSpan): readonly Point[] =>
  points.filter(({ fromMs, toMs }) => fromMs < time.toMs && time.fromMs < toMs);

/** Returns the points that lie wholly within a time. */
export const within = <Point extends TimeSpan>(points: readonly Point[] = [], time: TimeSpan): readonly Point[] =>
  points.filter(({ fromMs, toMs }) => fromMs >= time.fromMs && toMs <= time.toMs);

export const outside = <Point extends TimeSpan>(
  points: readonly Point[],
  times: readonly TimeSpan[],
): readonly Point[] =>
  times.length === 0 ? points : points.filter((point) => !times.some((time) => overlap(point, time)));

/** Returns each unbroken stretch of chosen points. */
export function stretchesOf<Point>(points: readonly Point[], isChosen: (point: Point) => boolean): readonly Point[][] {
  const stretches: Point[][] = [[]];
  for (const point of points) {
    if (isChosen(point)) stretches.at(-1)!.push(point);
    else if (stretches.at(-1)!.length > 0) stretches.push([]);
  }
  return stretches.filter(({ length }) => length > 0);
}

/** Returns the stretches of points between some times. */
export const between = <Point extends TimeSpan>(
  points: readonly Point[],
  times: readonly TimeSpan[],
): readonly Point[][] => stretchesOf(points, (point) => !times.some((time) => overlap(point, time)));

/** Cuts the points at the edges of some of their stretches, and returns all pieces in order. */
export function cutAt<Point extends TimeSpan>(
  points: readonly Point[],
  stretches: readonly (readonly Point[])[],
): readonly (readonly Point[])[] {
  const taken = new Set(stretches.flat());
  return [...stretches, ...stretchesOf(points, (point) => !taken.has(point))].sort(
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

/**
 * Divides the points into ordinary and unusual stretches, and returns the unusual ones. `evidenceOf` is positive if a
 * point looks unusual. The division has the greatest sum of evidence, less `cost` for each stretch (Viterbi's algorithm).
 */
export function unusualStretches<Point>(
  points: readonly Point[],
  evidenceOf: (point: Point, at: number) => number,
  cost: number,
): readonly (readonly Point[])[] {
  // How much better the best division is if it ends with an unusual point than with an ordinary one.
  let lead = -cost;
  const leads = points.map((point, at) => (lead = Math.min(0, Math.max(-cost, lead)) + evidenceOf(point, at)));
  const stretches: Point[][] = [];
  for (let to = points.length; to > 0; to--) {
    if (!(leads[to - 1]! > 0)) continue;
    let from = to - 1;
    while (from > 0 && leads[from - 1]! > -cost) from--;
    stretches.unshift(points.slice(from, to));
    to = from + 1;
  }
  return stretches;
}

/** How many of some requests were bad: they failed, or took longer than some limit. */
export interface Share {
  readonly bad: number;
  readonly count: number;
}

export const sumOfShares = (shares: readonly Share[]): Share => ({
  bad: total(shares, 'bad'),
  count: total(shares, 'count'),
});
export const valueOf = ({ bad, count }: Share): number => bad / count;

/** Returns by how many standard errors the first share exceeds the second. NaN if one has no requests. */
export function lead(one: Share, other: Share): number {
  // The root of the likelihood ratio test, which holds for a handful of requests too.
  const term = (part: number, whole: number): number => (part > 0 ? part * Math.log(part / whole) : 0);
  const fitOf = ({ bad, count }: Share): number => term(bad, count) + term(count - bad, count);
  const gain = fitOf(one) + fitOf(other) - fitOf(sumOfShares([one, other]));
  return Math.sign(valueOf(one) - valueOf(other)) * Math.sqrt(2 * Math.max(0, gain));
}

/** A run has thousands of possible stretches, so the evidence for one must be far beyond that of a single test. */
const minLogOdds = 11;
export const minStandardErrors = 5;
/** A gap between two stretches divides them only if it is better than both by this many standard errors. */
const maxLullErrors = 3.5;
/** Fewer bad requests are outliers, however rare they are otherwise. */
export const minBad = 5;
/** A raised share has at least this many times the usual odds. */
const oddsFactor = 4;
/** Long and thin trouble needs another hypothesis than brief and dense trouble. */
const raisedShares = [0.02, 0.15, 0.6];
/** Without a floor, a single bad request in a flawless run would be infinite evidence. */
const lowestShare = 0.002;

/** Returns the stretches whose share is likelier to be `high` than `low`. */
export function likelier<Point>(
  points: readonly Point[],
  shares: readonly Share[],
  low: number,
  high: number,
): readonly (readonly Point[])[] {
  const [ofBad, ofGood] = [Math.log(high / low), Math.log((1 - high) / (1 - low))];
  return unusualStretches(
    points,
    (_, at) => shares[at]!.bad * (ofBad - ofGood) + shares[at]!.count * ofGood,
    minLogOdds,
  );
}

/**
 * Returns the stretches in which clearly more requests were bad than in the rest. Dense stretches are found first, so
 * that stray bad requests beside them do not blur their edges. A thinner stretch may adjoin them.
 */
export function raisedStretches<Point extends TimeSpan>(
  points: readonly Point[],
  shareOf: (point: Point) => Share,
): readonly (readonly Point[])[] {
  const shares = points.map(shareOf);
  if (total(shares, 'bad') < minBad) return [];
  const positions = [...points.keys()];
  const sharesAt = (some: readonly number[]): readonly Share[] => some.map((at) => shares[at]!);
  const divide = (usual: number): { found: (readonly number[])[]; rest: Share } => {
    const low = Math.max(lowestShare, usual);
    const least = (oddsFactor * low) / (1 + (oddsFactor - 1) * low);
    const taken = new Set<number>();
    const highs = new Set(raisedShares.map((share) => Math.max(share, least)).reverse());
    const found = [...highs].flatMap((high) => {
      const left = stretchesOf(positions, (at) => !taken.has(at));
      const stretches = left.flatMap((some) => likelier(some, sharesAt(some), low, high));
      for (const stretch of stretches) for (const at of stretch) taken.add(at);
      return stretches;
    });
    return { found, rest: sumOfShares(shares.filter((_, at) => !taken.has(at))) };
  };
  const rough = divide(quietShare(shares));
  if (rough.found.length === 0) return [];
  const { found, rest } = divide(upperBound(rough.rest.count > 0 ? rough.rest : sumOfShares(shares), 1));
  const isRaised = (share: Share): boolean => share.bad >= minBad && lead(share, rest) >= minStandardErrors;
  const all = new Set(found.flat());
  // Beside a stretch, less evidence will do: trouble often begins gently, and has lulls.
  const isSuspect = (share: Share): boolean => lead(share, rest) > minStandardErrors / 2;
  const shareAround = (at: number): Share | null => {
    const stretch = found.find((each) => each.includes(at));
    return stretch ? sumOfShares(sharesAt(stretch)) : null;
  };
  for (const gap of stretchesOf(positions, (at) => !all.has(at))) {
    const [follows, precedes, share] = [
      shareAround(gap[0]! - 1),
      shareAround(gap.at(-1)! + 1),
      sumOfShares(sharesAt(gap)),
    ];
    const isLull =
      follows &&
      precedes &&
      (Math.min(lead(follows, share), lead(precedes, share)) < maxLullErrors || lead(share, rest) > minStandardErrors);
    for (const side of [follows ? gap : [], precedes ? gap.toReversed() : []])
      for (let at = 0; at < side.length && (isLull || isSuspect(shares[side[at]!]!)); at++) all.add(side[at]!);
  }
  return stretchesOf(positions, (at) => all.has(at))
    .filter((stretch) => isRaised(sumOfShares(sharesAt(stretch))))
    .map((stretch) => stretch.map((at) => points[at]!));
}

/** Stays below 1, so that a higher share remains possible. */
const upperBound = ({ bad, count }: Share, standardErrors: number): number =>
  (bad + standardErrors * Math.sqrt((bad * (count - bad)) / count + 1)) / (count + 2 * standardErrors);

/** Returns the lowest share that any stretch proves. A short stretch proves little, but it may be the only healthy one. */
function quietShare(shares: readonly Share[]): number {
  const lowest = Math.min(...shares.map((share) => (share.count > 0 ? upperBound(share, 3) : 1)));
  if (shares.length === 1) return lowest;
  const pairs = Array.from({ length: Math.ceil(shares.length / 2) }, (_, at) =>
    sumOfShares(shares.slice(2 * at, 2 * at + 2)),
  );
  return Math.min(lowest, quietShare(pairs));
}

/** Fits a line to values at equal distances, and returns the sum of the squares of their distances from it. */
export function scatterAroundLine(values: readonly number[]): number {
  const [mean, middle] = [sum(values) / values.length, (values.length - 1) / 2];
  const slope = sumBy(values, (value, at) => value * (at - middle)) / sumBy(values, (_, at) => (at - middle) ** 2);
  return sumBy(values, (value, at) => (value - mean - (slope || 0) * (at - middle)) ** 2);
}
