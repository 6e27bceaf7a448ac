import { getOrAdd } from '../../lib/collections.ts';
import { otherAddresses } from '../result/schema/report.ts';
import { count, list, unreadable } from './encoding/unchecked.ts';
import type { FieldType } from './field-types.ts';

// Sorts the successful responses of a step by where they ended and how large they were (ADR 162).

/** The address of a response that came from where its request went. */
export const ownAddress = '';
/** These statuses say that the client has asked for less than the whole page, so no bin has their responses. */
export const partialStatuses: readonly number[] = [206, 304];
export const maxAddressLength = 200;
/** Bounds the memory and the log, if each of many generators names other addresses. */
const maxAddresses = 8;

/** Whole numbers add up exactly, in any order. */
const stepsPerOctave = 256;

/**
 * The responses from one address whose sizes are within the same power of two. It is a list, because a run keeps
 * thousands of them in its snapshots. `sumLogUs` adds up the logarithms of their times, so that a few slow responses do
 * not decide the typical time. `urlChanges` counts the responses to another URL than the generator's previous response
 * of that size.
 */
export type StoredBin = [
  count: number,
  minBytes: number,
  maxBytes: number,
  sumBytes: number,
  sumLogUs: number,
  urlChanges: number,
  isCompressed: 0 | 1,
  address: string,
];
export type StoredBins = readonly Readonly<StoredBin>[];

/** Returns the geometric mean of the times in a bin. */
export const typicalUsOf = (sumLogUs: number, count: number): number => 2 ** (sumLogUs / count / stepsPerOctave);

/** Returns the power of two of a size. An empty body has a class of its own, and all from 2 GiB on share the last. */
export const sizeClassOf = (bytes: number): number => (bytes < 2 ** 31 ? 32 - Math.clz32(bytes) : 32);

function findBin(bins: readonly StoredBin[], bytes: number, isCompressed: 0 | 1, address: string): StoredBin | null {
  const sizeClass = sizeClassOf(bytes);
  for (let at = 0; at < bins.length; at++) {
    const bin = bins[at]!;
    if (sizeClassOf(bin[1]) === sizeClass && bin[6] === isCompressed && bin[7] === address) return bin;
  }
  return null;
}

/** Counts a response. `bytes` is the size of its body as it arrived, and `timeUs` leaves out connecting. */
export function recordInBin(
  bins: StoredBin[],
  bytes: number,
  isCompressed: 0 | 1,
  address: string,
  timeUs: number,
  urlChanges: 0 | 1,
): void {
  const logUs = Math.round(stepsPerOctave * Math.log2(Math.max(1, timeUs)));
  const bin = findBin(bins, bytes, isCompressed, address);
  if (bin === null) return void bins.push([1, bytes, bytes, bytes, logUs, urlChanges, isCompressed, address]);
  bin[0]++;
  if (bytes < bin[1]) bin[1] = bytes;
  if (bytes > bin[2]) bin[2] = bytes;
  bin[3] += bytes;
  bin[4] += logUs;
  bin[5] += urlChanges;
}

const isNamed = (address: string): boolean => address !== ownAddress && address !== otherAddresses;

/** Adds up lists of bins. `keeps` says which addresses stay apart; the others become `otherAddresses`. */
export function sumOfBins(lists: readonly StoredBins[], keeps: (address: string) => boolean = () => true): StoredBin[] {
  const byAddress = new Map<string, StoredBin[]>();
  for (const bins of lists) {
    for (const [number, minBytes, maxBytes, sumBytes, sumLogUs, urlChanges, isCompressed, given] of bins) {
      const address = !isNamed(given) || keeps(given) ? given : otherAddresses;
      const sums = getOrAdd(byAddress, address, () => []);
      const sum = findBin(sums, minBytes, isCompressed, address);
      if (sum === null) sums.push([number, minBytes, maxBytes, sumBytes, sumLogUs, urlChanges, isCompressed, address]);
      else {
        sum[0] += number;
        sum[1] = Math.min(sum[1], minBytes);
        sum[2] = Math.max(sum[2], maxBytes);
        sum[3] = Math.min(sum[3] + sumBytes, Number.MAX_SAFE_INTEGER);
        sum[4] += sumLogUs;
        sum[5] += urlChanges;
      }
    }
  }
  return [...byAddress.keys()]
    .sort()
    .flatMap((address) => byAddress.get(address)!.sort((one, other) => one[6] - other[6] || one[1] - other[1]));
}

/** Like `sumOfBins`, but bounded. It keeps the addresses that sort first, so that the order of merging does not matter. */
export function mergeBins(lists: readonly StoredBins[]): StoredBin[] {
  const sum = sumOfBins(lists);
  if (sum.length <= maxAddresses) return sum;
  const named = [...new Set(sum.map((bin) => bin[7]))].filter(isNamed);
  return named.length <= maxAddresses ? sum : sumOfBins([sum], (address) => address < named[maxAddresses]!);
}

export const responseBins: FieldType<StoredBin[]> = {
  create: () => [],
  add: (into, from) => (from.length === 0 ? into : mergeBins([into, from])),
  encode: (bins) => (bins.length === 0 ? undefined : mergeBins([bins])),
  decode: (encoded, at) => mergeBins([list(encoded, at).map((each) => decodeBin(list(each, at), at))]),
};

function decodeBin(fields: readonly unknown[], at: string): StoredBin {
  const [number = 0, minBytes = 0, maxBytes = 0, sumBytes = 0, sumLogUs = 0, urlChanges = 0] = [0, 1, 2, 3, 4, 5].map(
    (field) => count(fields[field], at),
  );
  const [isCompressed, address] = fields.slice(6);
  const isAddress = typeof address === 'string' && address.length <= maxAddressLength;
  if (number === 0 || minBytes > maxBytes || !isAddress || (isCompressed !== 0 && isCompressed !== 1))
    throw unreadable(at, 'a bin of responses is invalid');
  return [number, minBytes, maxBytes, sumBytes, sumLogUs, urlChanges, isCompressed, address];
}
