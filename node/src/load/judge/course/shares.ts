import { type Range, unusualRanges } from './division.ts';

// Finds the times in which too many requests were bad. Failures and slow responses share this search.

/** How many of some requests were bad: they failed, or took longer than some limit. */
export interface Share {
  readonly bad: number;
  readonly count: number;
}

export const sumOfShares = (shares: readonly Share[]): Share =>
  shares.reduce((all, { bad, count }) => ({ bad: all.bad + bad, count: all.count + count }), { bad: 0, count: 0 });
export const valueOf = ({ bad, count }: Share): number => bad / count;

const termOf = (part: number, whole: number): number => (part > 0 ? part * Math.log(part / whole) : 0);
const fitOf = (bad: number, count: number): number => termOf(bad, count) + termOf(count - bad, count);

/** Returns by how many standard errors the first share exceeds the second. NaN if one has no requests. */
export function lead(one: Share, other: Share): number {
  // The root of the likelihood ratio test, which holds for a handful of requests too.
  const gain =
    fitOf(one.bad, one.count) + fitOf(other.bad, other.count) - fitOf(one.bad + other.bad, one.count + other.count);
  return Math.sign(valueOf(one) - valueOf(other)) * Math.sqrt(2 * Math.max(0, gain));
}

/** A run has thousands of possible stretches, so the evidence for one must be far beyond that of a single test. */
const minLogOdds = 11;
export const minStandardErrors = 5;
/** Beside a stretch, less evidence will do, because trouble often begins gently. */
const minEdgeErrors = 2.5;
/** A gap between two stretches divides them only if it is better than both by this many standard errors. */
const maxLullErrors = 3.5;
/** Fewer bad requests are outliers, however rare they are otherwise. */
export const minBad = 5;
/** A raised share has at least this many times the usual odds. */
const oddsFactor = 4;
/**
 * Dense trouble needs another hypothesis than thin trouble. It goes first, so that stray bad requests do not blur its
 * edges.
 */
const raisedShares = [0.6, 0.15, 0.02];
/** Without a floor, a single bad request in a flawless run would be infinite evidence. */
const lowestShare = 0.002;
/** The best of many stretches is too good by about this many standard errors. */
const quietErrors = 3;

/** Returns the parts of a range in which the share is likelier to be `high` than `low`. */
export function likelier(
  shares: readonly Share[],
  low: number,
  high: number,
  range: Range = [0, shares.length],
): readonly Range[] {
  const [ofBad, ofGood] = [Math.log(high / low), Math.log((1 - high) / (1 - low))];
  return unusualRanges(range, (at) => shares[at]!.bad * (ofBad - ofGood) + shares[at]!.count * ofGood, minLogOdds);
}

type ShareIn = (range: Range) => Share;

/** Returns the ranges in which clearly more requests were bad than in the rest. */
export function raisedRanges(shares: readonly Share[]): readonly Range[] {
  const { length } = shares;
  const [bad, count] = [[0], [0]];
  for (let at = 0; at < length; at++) {
    bad.push(bad[at]! + shares[at]!.bad);
    count.push(count[at]! + shares[at]!.count);
  }
  if (bad[length]! < minBad) return [];
  const shareIn: ShareIn = (range) => ({
    bad: bad[range[1]]! - bad[range[0]]!,
    count: count[range[1]]! - count[range[0]]!,
  });
  const restOf = (found: readonly Range[]): Share => sumOfShares(gapsOf(found, length).map(shareIn));
  const rough = divide(shares, quietShare(shareIn, length));
  if (rough.length === 0) return [];
  const found = divide(shares, upperBound(restOf(restOf(rough).count > 0 ? rough : []), 1));
  const rest = restOf(found);
  const isSuspect = (at: number): boolean => at in shares && lead(shares[at]!, rest) > minEdgeErrors;
  const joined: Range[] = [];
  for (const [at, range] of found.entries()) {
    let [from, to] = range;
    const last = joined.at(-1);
    while (from > (last?.[1] ?? 0) && isSuspect(from - 1)) from--;
    while (to < (found[at + 1]?.[0] ?? length) && isSuspect(to)) to++;
    const gap = shareIn([found[at - 1]?.[1] ?? 0, range[0]]);
    const goesOn =
      last !== undefined &&
      (last[1] === from ||
        lead(gap, rest) > minStandardErrors ||
        [found[at - 1]!, range].some((side) => lead(shareIn(side), gap) < maxLullErrors));
    joined.push([goesOn ? joined.pop()![0] : from, to]);
  }
  return joined.filter((range) => shareIn(range).bad >= minBad && lead(shareIn(range), rest) >= minStandardErrors);
}

const gapsOf = (ranges: readonly Range[], length: number): readonly Range[] =>
  [...ranges.map(([from]) => from), length].map((to, at) => [ranges[at - 1]?.[1] ?? 0, to]);

function divide(shares: readonly Share[], usual: number): readonly Range[] {
  const low = Math.max(lowestShare, usual);
  const least = (oddsFactor * low) / (1 + (oddsFactor - 1) * low);
  const found: Range[] = [];
  for (const high of new Set(raisedShares.map((share) => Math.max(share, least)))) {
    for (const gap of gapsOf(found, shares.length)) found.push(...likelier(shares, low, high, gap));
    found.sort((one, other) => one[0] - other[0]);
  }
  return found;
}

/** Stays below 1, so that a higher share remains possible. */
const upperBound = ({ bad, count }: Share, standardErrors: number): number =>
  (bad + standardErrors * Math.sqrt((bad * (count - bad)) / count + 1)) / (count + 2 * standardErrors);

/**
 * Returns the lowest share that any stretch proves. A short stretch proves little, but it may be the only healthy one.
 */
function quietShare(shareIn: ShareIn, length: number): number {
  let lowest = 1;
  for (let width = 1; width < 2 * length; width *= 2)
    for (let from = 0; from < length; from += width)
      lowest = Math.min(lowest, upperBound(shareIn([from, Math.min(length, from + width)]), quietErrors) || 1);
  return lowest;
}
