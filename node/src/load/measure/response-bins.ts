import { getOrAdd } from '../../lib/collections.ts';
import { otherAddresses } from '../result/schema/report.ts';
import { commonMethods } from '../syntax/values/methods.ts';
import { count, list, unreadable } from './encoding/unchecked.ts';
import type { FieldType } from './field-types.ts';

// Sorts the successful responses of a step by their method and status, where they ended and how large they were (ADR 162).

/** The address of a response that came from where its request went. */
export const ownAddress = '';
/** These statuses say that the client has asked for less than the whole page, so no bin has their responses. */
export const partialStatuses: readonly number[] = [206, 304];
/** Each of these says what the target did. Any other status counts as 200, which bounds the number of bins. */
const tellingStatuses: readonly number[] = [201, 202, 204, 205, 207];
const otherMethod = 'OTHER';
/** A set of routes has one bit in each of two words for each route, so 1 pair of routes in 900 looks alike. */
const routeBits = 30;
export const maxAddressLength = 200;
/** Bounds the memory and the log, if each of many generators names other addresses. */
const maxAddresses = 8;

/** Whole numbers add up exactly, in any order. */
const stepsPerOctave = 256;

/**
 * The responses of one method, status and address whose sizes are within one power of two. It is a list, as a run keeps
 * thousands of them in its snapshots. `sumLogUs` adds up the logarithms of their times, so that a few slow responses do
 * not decide the typical time. `urlChanges` counts the responses to another URL than the generator's previous response
 * of that size. The bins of 0.9.0 end with the address.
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
  status?: number,
  method?: string,
  routesLow?: number,
  routesHigh?: number,
];
export type StoredBins = readonly Readonly<StoredBin>[];

/** Returns the geometric mean of the times in a bin. */
export const typicalUsOf = (sumLogUs: number, count: number): number => 2 ** (sumLogUs / count / stepsPerOctave);

/** Returns the power of two of a size. An empty body has a class of its own, and all from 2 GiB on share the last. */
export const sizeClassOf = (bytes: number): number => (bytes < 2 ** 31 ? 32 - Math.clz32(bytes) : 32);

/**
 * Returns a number above zero for the route of a path, which is its words without its ids, slugs and query. So
 * `/items/7?full` and `/items/red-lamp` have one route, and `/icons/7` and `/items/7.png` each have another.
 */
export function routeOf(path: string): number {
  let route = 0;
  let word = 0;
  for (let at = 0; at <= path.length; at++) {
    const code = at < path.length ? path.charCodeAt(at) : 0x3f;
    if (code === 0x2f || code === 0x2e || code === 0x3f) {
      route = Math.imul(route ^ (route >>> 15) ^ word, 0x2c1b3c6d) + 1;
      if (code === 0x3f) break;
      word = 0;
    } else if (word >= 0) word = (code | 0x20) >= 0x61 && (code | 0x20) <= 0x7a ? (word * 31 + code) & 0xffffff : -1;
  }
  return 1 + ((route >>> 8) % routeBits ** 2);
}

function findBin(
  bins: readonly StoredBin[],
  bytes: number,
  isCompressed: 0 | 1,
  address: string,
  status: number | undefined,
  method: string | undefined,
): StoredBin | null {
  const sizeClass = sizeClassOf(bytes);
  for (let at = 0; at < bins.length; at++) {
    const bin = bins[at]!;
    if (sizeClassOf(bin[1]) !== sizeClass || bin[6] !== isCompressed || bin[7] !== address) continue;
    if (bin[8] === status && bin[9] === method) return bin;
  }
  return null;
}

const binStatusOf = (status: number): number => (status === 200 || !tellingStatuses.includes(status) ? 200 : status);
const binMethodOf = (method: string): string =>
  method === 'GET' || commonMethods.includes(method) ? method : otherMethod;

/**
 * Counts a response. `bytes` is the size of its body as it arrived, and `timeUs` leaves out connecting. `route` is zero if
 * the path of the step is fixed.
 */
export function recordInBin(
  bins: StoredBin[],
  bytes: number,
  isCompressed: 0 | 1,
  address: string,
  timeUs: number,
  urlChanges: 0 | 1,
  givenStatus = 200,
  givenMethod = 'GET',
  route = 0,
): void {
  const status = binStatusOf(givenStatus);
  const method = binMethodOf(givenMethod);
  let bin = findBin(bins, bytes, isCompressed, address, status, method);
  if (bin === null) bins.push((bin = [0, bytes, bytes, 0, 0, 0, isCompressed, address, status, method, 0, 0]));
  bin[0]++;
  if (bytes < bin[1]) bin[1] = bytes;
  if (bytes > bin[2]) bin[2] = bytes;
  bin[3] += bytes;
  bin[4] += Math.round(stepsPerOctave * Math.log2(Math.max(1, timeUs)));
  bin[5] += urlChanges;
  if (route === 0) return;
  bin[10] = bin[10]! | (1 << (route % routeBits));
  bin[11] = bin[11]! | (1 << (Math.floor(route / routeBits) % routeBits));
}

const isNamed = (address: string): boolean => address !== ownAddress && address !== otherAddresses;

/** Adds up lists of bins. `keeps` says which addresses stay apart; the others become `otherAddresses`. */
export function sumOfBins(lists: readonly StoredBins[], keeps: (address: string) => boolean = () => true): StoredBin[] {
  const byAddress = new Map<string, StoredBin[]>();
  for (const bins of lists) {
    for (const bin of bins) {
      const address = !isNamed(bin[7]) || keeps(bin[7]) ? bin[7] : otherAddresses;
      const sums = getOrAdd(byAddress, address, () => []);
      const sum = findBin(sums, bin[1], bin[6], address, bin[8], bin[9]);
      if (sum === null) sums.push(bin.with(7, address) as StoredBin);
      else addTo(sum, bin);
    }
  }
  return [...byAddress.keys()].sort().flatMap((address) => byAddress.get(address)!.sort(inOrder));
}

function addTo(sum: StoredBin, bin: Readonly<StoredBin>): void {
  sum[0] += bin[0];
  sum[1] = Math.min(sum[1], bin[1]);
  sum[2] = Math.max(sum[2], bin[2]);
  sum[3] = Math.min(sum[3] + bin[3], Number.MAX_SAFE_INTEGER);
  sum[4] += bin[4];
  sum[5] += bin[5];
  if (bin[8] === undefined) return;
  sum[10] = sum[10]! | bin[10]!;
  sum[11] = sum[11]! | bin[11]!;
}

const inOrder = (one: StoredBin, other: StoredBin): number =>
  commonMethods.indexOf(one[9] ?? '') - commonMethods.indexOf(other[9] ?? '') ||
  (one[8] ?? 0) - (other[8] ?? 0) ||
  one[6] - other[6] ||
  one[1] - other[1];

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
  const [isCompressed, address, status, method] = fields.slice(6);
  const isAddress = typeof address === 'string' && address.length <= maxAddressLength;
  if (number === 0 || minBytes > maxBytes || !isAddress || (isCompressed !== 0 && isCompressed !== 1))
    throw unreadable(at, 'a bin of responses is invalid');
  const bin = [number, minBytes, maxBytes, sumBytes, sumLogUs, urlChanges, isCompressed, address] as const;
  if (status === undefined) return [...bin];
  const [low, high] = [count(fields[10], at), count(fields[11], at)];
  const isKnown = typeof status === 'number' && typeof method === 'string';
  if (
    !isKnown ||
    binStatusOf(status) !== status ||
    binMethodOf(method) !== method ||
    Math.max(low, high) >= 2 ** routeBits
  )
    throw unreadable(at, 'a bin of responses is invalid');
  return [...bin, status, method, low, high];
}
