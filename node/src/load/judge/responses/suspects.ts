import { ownAddress, sizeClassOf } from '../../measure/response-bins.ts';
import {
  otherAddresses,
  type ResponseBin,
  type ResponseChange,
  type StepResponses,
} from '../../result/schema/report.ts';
import { minResponses } from '../course/episode.ts';
import { lead, minBad, type Share, valueOf } from '../course/shares.ts';
import { addressAssertion, sizeAssertion } from './assertions.ts';
import {
  addressOf,
  type Bins,
  byAddress,
  countIn,
  largestIn,
  shareIn,
  smallestIn,
  typicalBytes,
  typicalMs,
  urlChangesIn,
} from './bins.ts';

// Says which responses of a step could be another page than the rest, whenever they came (ADR 162).

/** The responses of a step that ended at one address, or had about one size. */
export interface Suspect {
  readonly code: 'response_address_changed' | 'response_size_changed';
  readonly has: (bin: ResponseBin) => boolean;
}

export interface JudgedStep extends StepResponses {
  /** The part of each time that no page can save. */
  readonly roundTripMs: number;
}

/** A change without its step and its time. */
export type Difference = Omit<ResponseChange, 'scenario' | 'step' | 'fromMs' | 'toMs' | 'times'>;

/** Few pages vary by this factor from one response to the next. */
export const sizeFactor = 3;
/** Compression alone can explain up to this factor. */
const compressionFactor = 15;
/** The sizes of one page may lie on both sides of the edge of a bin. */
export const samePageFactor = 1.5;
/**
 * Responses are quicker if they save this much of the target's own time. Less is noise, and flatters little. Larger ones
 * must save more, because lists grow while a cold target gets quicker.
 */
const saving = { share: 0.1, shareIfLarger: 0.8, ms: 1 };
/**
 * An error page answers any URL. If the URL changes this much less often than usual, one small thing is merely in demand.
 */
const oneUrlFactor = 0.25;
const moved = { factor: 1.02, minBytes: 1_000 };
/** A step has one usual address, or one usual size, if this share of its other responses has it. */
export const usualShare = 0.9;
/** A page that may well belong to a step is suspect only if it takes over this share of the responses. */
export const takeoverShare = 0.6;
/** A share has jumped if its odds have risen by this factor, as from 0.1 % to 2 %, or from 30 % to 90 %. */
const oddsFactor = 20;
/** A lower share of other responses is not worth a doubt. */
export const minShare = 0.01;
/** A single test needs less evidence than a search of the timeline. */
const minStandardErrors = 4;

/** Lists the addresses and then the sizes of a step that no assertion checks, the most frequent first. */
export function suspectsIn({ bins, checked, isSubmission }: StepResponses): readonly Suspect[] {
  if (checked === 'body') return [];
  // A page that came from where it was asked for is in the right place. A form that no longer leads on is not.
  const addresses = (checked === 'address' ? [] : byAddress(bins))
    .map(([first]) => addressOf(first!))
    .filter((address) => address !== otherAddresses && (address !== ownAddress || isSubmission));
  const keyOf = ({ minBytes, isCompressed }: ResponseBin): number => 2 * sizeClassOf(minBytes) + (isCompressed ? 1 : 0);
  return [
    ...addresses.map((address): Suspect => ({
      code: 'response_address_changed',
      has: (bin) => addressOf(bin) === address,
    })),
    ...bySize(bins).map((alike): Suspect => {
      const keys = new Set(alike.map(keyOf));
      return { code: 'response_size_changed', has: (bin) => keys.has(keyOf(bin)) };
    }),
  ];
}

/** Groups the bins between clear gaps, and then those of one page each, because a wrong page may have many sizes or one. */
function bySize(bins: Bins): readonly Bins[] {
  const sorted = bins.toSorted((one, other) => one.minBytes - other.minBytes);
  const groupedIf = (belongs: (bin: ResponseBin, group: Bins) => boolean): readonly Bins[] => {
    const groups: ResponseBin[][] = [];
    for (const bin of sorted) {
      const last = groups.at(-1);
      if (last && belongs(bin, last)) last.push(bin);
      else groups.push([bin]);
    }
    return groups.sort((one, other) => countIn(other) - countIn(one));
  };
  const pages = groupedIf((bin, group) => bin.maxBytes <= samePageFactor * smallestIn(group));
  const ranges = groupedIf((bin, group) => bin.minBytes <= sizeFactor * largestIn(group));
  return [...ranges.filter((range) => largestIn(range) > samePageFactor * smallestIn(range)), ...pages];
}

export const shareOf = ({ has }: Suspect, bins: Bins): Share => ({
  bad: countIn(bins.filter(has)),
  count: countIn(bins),
});

export const hasJumped = (raised: Share, usual: Share): boolean =>
  raised.bad * (usual.count - usual.bad) >= oddsFactor * usual.bad * (raised.count - raised.bad) &&
  valueOf(raised) >= minShare &&
  lead(raised, usual) >= minStandardErrors;

/** Returns whether a suspect is far more frequent than in an earlier run. */
export const isNewSince = (baseline: Bins, suspect: Suspect, bins: Bins): boolean =>
  hasJumped(shareOf(suspect, bins), shareOf(suspect, baseline));

/**
 * Returns how the suspect's part of `bins` differs from the other responses in `reference`, or null if it does not differ
 * sharply.
 */
export function differenceOf(suspect: Suspect, bins: Bins, reference: Bins, step: JudgedStep): Difference | null {
  const { roundTripMs, otherStatuses = [], isSubmission } = step;
  const [odd, usual] = [bins.filter(suspect.has), reference.filter((bin) => !suspect.has(bin))];
  if (countIn(odd) < minBad || countIn(usual) < minResponses) return null;
  const figures = {
    code: suspect.code,
    share: countIn(odd) / countIn(bins),
    bytes: typicalBytes(odd),
    usualBytes: typicalBytes(usual),
    timeMs: typicalMs(odd),
    usualTimeMs: typicalMs(usual),
  };
  const factor = Math.max(figures.bytes, figures.usualBytes) / Math.min(figures.bytes, figures.usualBytes);
  if (suspect.code === 'response_size_changed') {
    const savedMs = figures.usualTimeMs - figures.timeMs;
    const isSmaller = figures.bytes < figures.usualBytes;
    const share = isSmaller ? saving.share : saving.shareIfLarger;
    if (savedMs < Math.max(saving.ms, share * (figures.usualTimeMs - roundTripMs))) return null;
    if (urlChangeShare(odd) < oneUrlFactor * urlChangeShare(usual)) return null;
    const [smaller, larger] = isSmaller ? [odd, usual] : [usual, odd];
    const isEnough = factor >= (isCompressed(smaller) && !isCompressed(larger) ? compressionFactor : sizeFactor);
    return isEnough ? { ...figures, assertion: sizeAssertion(odd, usual, otherStatuses) } : null;
  }
  // A page of the very same size has only moved. Two short texts may have the same length by chance.
  if (factor <= moved.factor && figures.bytes >= moved.minBytes && !isSubmission) return null;
  const [main] = byAddress(usual);
  const [address, mainAddress] = [addressOf(odd[0]!), addressOf(main![0]!)];
  const usualAddress = countIn(main!) >= usualShare * countIn(usual) ? mainAddress : otherAddresses;
  if (usualAddress === otherAddresses) {
    const hasTakenOver = figures.share >= takeoverShare && factor >= samePageFactor;
    if (!hasTakenOver || address === ownAddress) return null;
  }
  return {
    ...figures,
    ...(address !== ownAddress && { address }),
    ...(usualAddress !== ownAddress && { usualAddress }),
    assertion: address === ownAddress ? addressAssertion(usualAddress, true) : addressAssertion(address, false),
  };
}

const urlChangeShare = (bins: Bins): number => urlChangesIn(bins) / countIn(bins);
const isCompressed = (bins: Bins): boolean => shareIn(bins, (bin) => bin.isCompressed === true) > 0.5;

/** Compares the responses of a step with those of an earlier run. Returns the gravest difference, or null. */
export function differenceSince(baseline: Bins, now: JudgedStep): Difference | null {
  for (const suspect of suspectsIn(now)) {
    const found = isNewSince(baseline, suspect, now.bins) && differenceOf(suspect, now.bins, baseline, now);
    if (found) return { ...found, isAgainstBaseline: true };
  }
  return null;
}
