import { groupBy } from '../../../lib/collections.ts';
import { ownAddress, sizeClassOf } from '../../measure/response-bins.ts';
import {
  otherAddresses,
  type ResponseBin,
  type ResponseChange,
  type StepResponses,
} from '../../result/schema/report.ts';
import { isRead } from '../../syntax/values/methods.ts';
import { minResponses } from '../course/episode.ts';
import { lead, minBad, type Share, valueOf } from '../course/shares.ts';
import { addressAssertion, isWhollyMasked, sizeAssertion } from './assertions.ts';
import {
  addressOf,
  type Bins,
  byAddress,
  countIn,
  isOfOldRun,
  isOnePage,
  largestIn,
  samePageFactor,
  shareIn,
  sharingRouteWith,
  smallestIn,
  typicalBytes,
  typicalMs,
  urlChangesIn,
  usualShare,
  withMainRoutes,
} from './bins.ts';
import { isSignInPage } from './names.ts';

// Says which responses of a step could be another page than the rest, whenever they came (ADR 162).

/** The responses of a step that ended at one address, or had about one size. */
export interface Suspect {
  readonly code: 'response_address_changed' | 'response_size_changed';
  readonly has: (bin: ResponseBin) => boolean;
  /** Whether a bin should have the same page, so that the suspect is compared with it. */
  readonly isPeer: (bin: ResponseBin) => boolean;
  readonly isSubmission: boolean;
  /** Whether it is suspected as an error that saves no time. */
  readonly isSlow?: boolean;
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
/**
 * Responses are quicker if they save this much of the target's own time. Less is noise, and flatters little. Larger ones
 * must save more, because lists grow while a cold target gets quicker.
 */
export const saving = { share: 0.1, shareIfLarger: 0.8, ms: 1 };
/** Less content seldom takes this much longer, but an error after a timeout does. */
export const slowerFactor = 1.5;
/** A page that takes about the usual time must be this much smaller. */
const sizeFactorIfAsSlow = 10;
/**
 * An error page answers any URL. If the URL changes this much less often than usual, one small thing is merely in demand.
 */
const oneUrlFactor = 0.25;
const moved = { factor: 1.02, minBytes: 1_000 };
/** A page that may well belong to a step is suspect only if it takes over this share of the responses. */
export const takeoverShare = 0.6;
/** A share has jumped if its odds have risen by this factor, as from 0.1 % to 2 %, or from 30 % to 90 %. */
const oddsFactor = 20;
/** A lower share of other responses is not worth a doubt. */
export const minShare = 0.01;
/** A single test needs less evidence than a search of the timeline. */
const minStandardErrors = 4;

/**
 * Lists the addresses and then the sizes of a step that no assertion checks, the most frequent first. Slow pages come last,
 * because beside a large and quick error page, the right one is small and slow.
 */
export function suspectsIn(step: StepResponses): readonly Suspect[] {
  if (step.checked === 'body') return [];
  const byMethod = [...groupBy(step.bins, ({ method }) => method).values()];
  const addresses = step.checked === 'address' ? [] : byMethod.flatMap((bins) => addressSuspectsIn(bins, step));
  const sizes = byMethod
    .flatMap((bins) => [...groupBy(bins, ({ status }) => status).values()])
    .flatMap((bins) => sizeSuspectsIn(bins, step));
  return [...addresses, ...sizes, ...(isOfOldRun(step.bins) ? [] : sizes.map((each) => ({ ...each, isSlow: true })))];
}

/** What an earlier release has not recorded may have been anything. */
const isAlike = <Value>(one: Value | undefined, other: Value | undefined): boolean =>
  one === other || one === undefined || other === undefined;

const submits = ({ method }: ResponseBin, step: StepResponses): boolean =>
  method === undefined ? step.isSubmission === true : !isRead({ method });

function addressSuspectsIn(bins: Bins, step: StepResponses): readonly Suspect[] {
  const isSubmission = submits(bins[0]!, step);
  const isPeer = ({ method }: ResponseBin): boolean => isAlike(method, bins[0]!.method);
  return (
    byAddress(bins)
      .map(([first]) => addressOf(first!))
      // A page that came from where it was asked for is in the right place. A form that no longer leads on is not.
      .filter((address) => address !== otherAddresses && (address !== ownAddress || isSubmission))
      .map((address) => ({
        code: 'response_address_changed',
        has: (bin) => isPeer(bin) && addressOf(bin) === address,
        isPeer,
        isSubmission,
      }))
  );
}

function sizeSuspectsIn(bins: Bins, step: StepResponses): readonly Suspect[] {
  const { method, status } = bins[0]!;
  const isOfKind = (bin: ResponseBin): boolean => isAlike(bin.method, method) && isAlike(bin.status, status);
  // An apology has status 200, also where the right answer to a POST has 201.
  const isPeer = method === 'POST' && status === 200 ? (bin: ResponseBin) => isAlike(bin.method, method) : isOfKind;
  const keyOf = ({ minBytes, isCompressed }: ResponseBin): number => 2 * sizeClassOf(minBytes) + (isCompressed ? 1 : 0);
  return bySize(bins).map((alike) => {
    const keys = new Set(alike.map(keyOf));
    const has = (bin: ResponseBin): boolean => keys.has(keyOf(bin)) && isOfKind(bin);
    return { code: 'response_size_changed', has, isPeer, isSubmission: submits(bins[0]!, step) };
  });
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

export const shareOf = ({ has, isPeer }: Suspect, bins: Bins): Share => ({
  bad: countIn(bins.filter(has)),
  count: countIn(bins.filter(isPeer)),
});

export const hasJumped = (raised: Share, usual: Share): boolean =>
  raised.bad * (usual.count - usual.bad) >= oddsFactor * usual.bad * (raised.count - raised.bad) &&
  valueOf(raised) >= minShare &&
  lead(raised, usual) >= minStandardErrors;

/** Returns whether a suspect is far more frequent than in an earlier run. */
export const isNewSince = (baseline: Bins, suspect: Suspect, bins: Bins): boolean =>
  hasJumped(shareOf(suspect, bins), shareOf(suspect, baseline));

/**
 * Returns how the suspect's part of `bins` differs from its peers in `reference`, or null if it does not differ sharply.
 * The share is that among its peers.
 */
export function differenceOf(suspect: Suspect, bins: Bins, reference: Bins, step: JudgedStep): Difference | null {
  const odd = bins.filter(suspect.has);
  if (countIn(odd) < minBad) return null;
  const usual = usualFor(suspect, odd, reference, step);
  if (countIn(usual) < minResponses) return null;
  const figures = {
    code: suspect.code,
    share: valueOf(shareOf(suspect, bins)),
    bytes: typicalBytes(odd),
    usualBytes: typicalBytes(usual),
    timeMs: typicalMs(odd),
    usualTimeMs: typicalMs(usual),
  };
  const factor = factorOf(figures.bytes, figures.usualBytes);
  if (suspect.code === 'response_size_changed') {
    const isSmaller = figures.bytes < figures.usualBytes;
    const [savedMs, ownMs] = [figures.usualTimeMs - figures.timeMs, figures.usualTimeMs - step.roundTripMs];
    const isQuicker = savedMs >= Math.max(saving.ms, (isSmaller ? saving.share : saving.shareIfLarger) * ownMs);
    const isSlower = -savedMs >= Math.max(saving.ms, (slowerFactor - 1) * ownMs);
    const isSlowError = isSmaller && (isSlower || factor >= sizeFactorIfAsSlow) && isOnePage(odd);
    if (!(suspect.isSlow ? isSlowError && !isQuicker : isQuicker)) return null;
    // A redirect takes time, and the plan has accepted where it leads.
    if (suspect.isSlow && step.checked === 'address' && addressOf(odd[0]!) !== addressOf(usual[0]!)) return null;
    if (urlChangeShare(odd) < oneUrlFactor * urlChangeShare(usual)) return null;
    const [smaller, larger] = isSmaller ? [odd, usual] : [usual, odd];
    const isEnough = factor >= (isCompressed(smaller) && !isCompressed(larger) ? compressionFactor : sizeFactor);
    return isEnough ? { ...figures, ...sizeAssertions(suspect, odd, usual, reference, step) } : null;
  }
  const [main] = byAddress(usual);
  const [address, mainAddress] = [addressOf(odd[0]!), addressOf(main![0]!)];
  // A page of the very same size has only moved. Two short texts, or a sign-in page, may have that length by chance.
  const isSignedOut = isSignInPage(address) && mainAddress === ownAddress && !isOfOldRun(odd);
  if (factor <= moved.factor && figures.bytes >= moved.minBytes && !suspect.isSubmission && !isSignedOut) return null;
  const usualAddress = countIn(main!) >= usualShare * countIn(usual) ? mainAddress : otherAddresses;
  if (usualAddress === otherAddresses) {
    const hasTakenOver = figures.share >= takeoverShare && factor >= samePageFactor;
    if (!hasTakenOver || address === ownAddress) return null;
  }
  const [named, isUsual] = address === ownAddress ? [usualAddress, true] : [address, false];
  // Only here does tutti know the right page: a sign-in page has replaced the one that was asked for.
  const isKnown = isSignInPage(address) && usualAddress === ownAddress && !suspect.isSubmission;
  return {
    ...figures,
    ...(address !== ownAddress && { address }),
    ...(usualAddress !== ownAddress && { usualAddress }),
    assertion: addressAssertion(named, isUsual),
    ...(!isKnown && !isWhollyMasked(named) && { otherAssertion: addressAssertion(named, !isUsual) }),
  };
}

/**
 * Returns the responses that `odd` should resemble. A wrong page answers routes that otherwise get the right one, whereas
 * a data file that goes on from articles to icons asks for other routes.
 */
function usualFor({ code, has, isPeer }: Suspect, odd: Bins, reference: Bins, step: JudgedStep): Bins {
  const peers = reference.filter((bin) => isPeer(bin) && !has(bin));
  if (code === 'response_address_changed' && isSignInPage(addressOf(odd[0]!))) return peers;
  // If another run has no route in common with this one, its paths had another prefix.
  return peers.some(sharingRouteWith(step.bins)) ? peers.filter(sharingRouteWith(withMainRoutes(odd))) : peers;
}

/**
 * Returns whether the routes of `odd` had another page at other times. `timeline` has the bins of each period, because
 * those of a whole run mix all routes that have one size.
 */
export function differsOnItsRoutes(suspect: Suspect, odd: Bins, timeline: Bins, step: JudgedStep): boolean {
  const usual = usualFor(suspect, odd, timeline, step);
  const isFar =
    suspect.code === 'response_address_changed' || factorOf(typicalBytes(odd), typicalBytes(usual)) >= sizeFactor;
  return countIn(usual) >= minResponses && isFar;
}

const factorOf = (one: number, other: number): number => Math.max(one, other) / Math.min(one, other);

/** Returns an assertion for each of two pages. Both pass the step's responses to other methods, statuses and routes. */
function sizeAssertions(
  { has, isPeer }: Suspect,
  odd: Bins,
  usual: Bins,
  reference: Bins,
  { bins, otherStatuses = [] }: JudgedStep,
): Pick<Difference, 'assertion' | 'otherAssertion'> {
  const others = [...reference, ...bins.filter((bin) => !isPeer(bin))].filter(
    (bin) => !has(bin) && !usual.includes(bin),
  );
  const failing = (failed: Bins, passed: Bins): string => {
    const isApart = ({ status }: ResponseBin): boolean => !failed.some((bin) => isAlike(bin.status, status));
    const statuses = new Set([...others.filter(isApart).map(({ status }) => status!), ...otherStatuses]);
    return sizeAssertion(failed, [...passed, ...others.filter((bin) => !isApart(bin))], [...statuses]);
  };
  return { assertion: failing(odd, usual), otherAssertion: failing(usual, odd) };
}

const urlChangeShare = (bins: Bins): number => urlChangesIn(bins) / countIn(bins);
const isCompressed = (bins: Bins): boolean => shareIn(bins, (bin) => bin.isCompressed === true) > 0.5;

/** Compares the responses of a step with those of an earlier run. Returns the gravest difference, or null. */
export function differenceSince(baseline: Bins, now: JudgedStep): Difference | null {
  for (const suspect of suspectsIn(now)) {
    const found = isNewSince(baseline, suspect, now.bins) && differenceOf(suspect, now.bins, baseline, now);
    if (found) return { ...found, share: shareIn(now.bins, suspect.has), isAgainstBaseline: true };
  }
  return null;
}
