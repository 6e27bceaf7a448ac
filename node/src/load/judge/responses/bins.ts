import { getOrAdd, groupBy } from '../../../lib/collections.ts';
import { sumBy } from '../../../lib/sum.ts';
import { ownAddress, type StoredBins, typicalUsOf } from '../../measure/response-bins.ts';
import type { ResponseBin } from '../../result/schema/report.ts';

// The figures of some of a step's responses. Those of an empty list are NaN.

export type Bins = readonly ResponseBin[];

const mainShare = 0.75;

/** A cache, because a report shares nearly all of its spans with the report of a second earlier. */
const known = new WeakMap<StoredBins, Bins>();

/** Returns bins as a result lists them. */
export const readBins = (stored: StoredBins): Bins =>
  getOrAdd(known, stored, () =>
    stored.map(([count, minBytes, maxBytes, sumBytes, sumLogUs, urlChanges, isCompressed, address, ...more]) => ({
      ...(more[0] !== undefined && { method: more[1]!, status: more[0] }),
      ...(address !== ownAddress && { address }),
      ...(isCompressed === 1 && { isCompressed: true as const }),
      count,
      minBytes,
      meanBytes: Math.round(sumBytes / count),
      maxBytes,
      timeMs: Math.round(typicalUsOf(sumLogUs, count)) / 1_000,
      urlChanges,
      ...(Boolean(more[2]) && { routes: [more[2]!, more[3]!] }),
    })),
  );

export const addressOf = ({ address = ownAddress }: ResponseBin): string => address;
export const countIn = (bins: Bins): number => sumBy(bins, ({ count }) => count);
export const urlChangesIn = (bins: Bins): number => sumBy(bins, ({ urlChanges }) => urlChanges);
export const smallestIn = (bins: Bins): number => bins.reduce((min, bin) => Math.min(min, bin.minBytes), Infinity);
export const largestIn = (bins: Bins): number => bins.reduce((max, bin) => Math.max(max, bin.maxBytes), -Infinity);

export const shareIn = (bins: Bins, isChosen: (bin: ResponseBin) => boolean): number =>
  countIn(bins.filter(isChosen)) / countIn(bins);

/** Returns the mean size of the bin that has the median. */
export function typicalBytes(bins: Bins): number {
  let left = countIn(bins) / 2;
  const sorted = bins.toSorted((one, other) => other.meanBytes - one.meanBytes);
  return sorted.find(({ count }) => (left -= count) <= 0)?.meanBytes ?? NaN;
}

/** Returns the geometric mean of the times. */
export function typicalMs(bins: Bins): number {
  const logUs = sumBy(bins, ({ count, timeMs }) => count * Math.log(Math.max(1, timeMs * 1_000))) / countIn(bins);
  return Math.round(Math.exp(logUs)) / 1_000;
}

/** Returns the bins of each address. The most frequent address comes first. */
export const byAddress = (bins: Bins): readonly Bins[] =>
  [...groupBy(bins, addressOf).values()].sort((one, other) => countIn(other) - countIn(one));

/** Returns a test of whether a bin may have answered a route that one of `bins` has answered. */
export function sharingRouteWith(bins: Bins): (bin: ResponseBin) => boolean {
  const words = [0, 1].map((at) => bins.reduce((all, { routes }) => all | (routes?.[at] ?? -1), 0));
  return ({ routes }) => routes?.every((word, at) => (word & words[at]!) !== 0) ?? true;
}

/** Returns the bins with the routes of most responses. A few responses to any route may have any size. */
export function withMainRoutes(bins: Bins): Bins {
  const groups = [...groupBy(bins, ({ routes }) => String(routes)).values()];
  let left = mainShare * countIn(bins);
  return groups
    .sort((one, other) => countIn(other) - countIn(one))
    .flatMap((group) => ((left -= countIn(group)) + countIn(group) > 0 ? group : []));
}

/** The sizes of one page may lie on both sides of the edge of a bin. */
export const samePageFactor = 1.5;
/** A step has one usual address, or one usual size, if this share of its other responses has it. */
export const usualShare = 0.9;

export function isOnePage(bins: Bins): boolean {
  const bytes = typicalBytes(bins);
  const isNear = ({ minBytes, maxBytes }: ResponseBin): boolean =>
    maxBytes <= bytes * samePageFactor && minBytes >= bytes / samePageFactor;
  return shareIn(bins, isNear) >= usualShare;
}

/** Returns whether 0.9.0 has recorded these bins. They keep the doubts that it had, and get no others. */
export const isOfOldRun = (bins: Bins): boolean => bins[0]?.status === undefined;
