// Finds the times in which the responses of a step were something else (ADR 162). For example, `GET /list` at 20 a second:
//
//   0:00 to 0:11   220 responses of 12 KB in 126 ms
//   0:11 to 0:20   180 responses of 49 B in 0.5 ms
//
// 1. `suspectsIn` makes each address and each size a suspect, so there are two.
// 2. `differenceOf` holds a suspect against its peers, the other responses to that method and route with that status.
//    12 KB is larger but no quicker, and is cleared. 49 B is far smaller and quicker.
// 3. `presenceIn` finds when it showed: its share jumped from none to all at 0:11.
// 4. The rest rules out what sound targets do: a page that each user gets once, a size that moves gradually, a short burst.
//
// The result is one change from 0:11 to 0:20 with a share of 1, and an assertion for each of the two pages.

import type { TimeSpan } from '../../result/rates.ts';
import type { ResponseBin, ResponseChange } from '../../result/schema/report.ts';
import { isMost, type Range, secondsIn, slices, timeOf } from '../course/division.ts';
import { minResponses, minSeconds } from '../course/episode.ts';
import { minBad, raisedRanges, type Share, sumOfShares, valueOf } from '../course/shares.ts';
import {
  type Bins,
  countIn,
  isOfOldRun,
  isOnePage,
  largestIn,
  shareIn,
  typicalBytes,
  urlChangesIn,
  usualShare,
} from './bins.ts';
import {
  type Difference,
  differenceOf,
  differsOnItsRoutes,
  hasJumped,
  isNewSince,
  type JudgedStep,
  minShare,
  shareOf,
  sizeFactor,
  type Suspect,
  suspectsIn,
  takeoverShare,
} from './suspects.ts';
import type { WrittenStep } from './written-step.ts';

/** The successful responses of a step in one span of its timeline. */
export interface BinPeriod extends TimeSpan {
  readonly bins: Bins;
}

export interface ObservedStep extends WrittenStep, JudgedStep {
  /** The periods that have responses. `bins` is their sum. */
  readonly periods: readonly BinPeriod[];
  /** Whether all its requests were equal, including their cookies and credentials. */
  readonly isAlwaysSame: boolean;
  /** Whether some of its responses had status 204, which the bins of 0.9.0 do not say. */
  readonly hasNoContent: boolean;
  /** The most virtual users of its load. Zero for a rate. */
  readonly users: number;
  readonly baseline: Bins | undefined;
}

export type StepChange = Omit<ResponseChange, 'scenario' | 'step'>;

/** These limits bound the work and the result. */
const maxChanges = 3;
const maxTimes = 20;
/** A change of size in a step whose requests vary needs this many requests, and this share of them. */
const burst = { requests: 15, share: 0.05 };
/** A list without items is shorter than this, and an error page longer. */
const minPageBytes = 100;
/** `[]`, `{}` and `null` are no longer. A request that waits for news ends with one of them if there is none. */
const maxNothingBytes = 4;
/** A page that each user gets once comes about as often as there are users. Some never reach it, and some move. */
const oncePerUser = { min: 0.8, max: 1.25 };
/** Matches the usual paths of sign-in pages. */
const signInWord = /log.?[io]n|sign.?[io]n|auth|sso|session|expire/i;
/** After a real change, one of the next few responses has about the usual size again. */
const edge = { responses: minBad, sizeShare: 0.7 };

/** Returns the changes of one step, at most `most` of them. */
export function changesOf(step: ObservedStep, most = maxChanges): readonly StepChange[] {
  for (const suspect of most > 0 ? suspectsIn(step) : []) {
    const change = changeOf(suspect, step);
    if (change === null) continue;
    // Other responses must not be judged against those that were just found.
    const rest = withOnly(step, (bin) => !suspect.has(bin));
    return [change, ...changesOf(rest, most - 1)];
  }
  return [];
}

function withOnly(step: ObservedStep, isKept: (bin: ResponseBin) => boolean): ObservedStep {
  if (step.bins.every(isKept)) return step;
  const periods = step.periods
    .map((period) => ({ ...period, bins: period.bins.filter(isKept) }))
    .filter(({ bins }) => bins.length > 0);
  return { ...step, bins: step.bins.filter(isKept), periods };
}

function changeOf(suspect: Suspect, whole: ObservedStep): StepChange | null {
  const { bins, baseline = [] } = whole;
  const isNew = isNewSince(baseline, suspect, bins) && differenceOf(suspect, bins, baseline, whole) !== null;
  // Nearly all suspects end here, before the costly search of the timeline. Only an address may need its time first.
  const overall = differenceOf(suspect, bins, bins, whole);
  if (!isNew && overall === null && (suspect.code === 'response_size_changed' || bins.every(suspect.has))) return null;
  const step = withOnly(whole, suspect.isPeer);
  const shares = step.periods.map((period) => shareOf(suspect, period.bins));
  const presence = presenceIn(shares);
  /** `isWanted` sees the share among the peers, and the result has that of the whole step. */
  const during = (
    ranges: readonly Range[],
    reference: Bins,
    isWanted?: (change: StepChange) => boolean,
  ): StepChange | null => {
    const times = slices(step.periods, ranges).map(timeOf);
    const own = whole.periods.flatMap((period) => (times.some((time) => isWithin(period, time)) ? period.bins : []));
    const difference = differenceOf(suspect, own, reference, whole);
    const change = difference && { ...difference, ...timesOf(times) };
    return change && isWanted?.(change) !== false ? { ...change, share: shareIn(own, suspect.has) } : null;
  };
  if (isNew) {
    const since = during(presence.everywhere, baseline);
    if (since) return { ...since, isAgainstBaseline: true };
  }
  if (suspect.isSlow && overall !== null && overall.bytes > 0 && overall.bytes <= maxNothingBytes) return null;
  if (isOfFirstVisits(shares, step.users, overall)) return null;
  if (suspect.code === 'response_size_changed' && isGradual(suspect, step, presence.raised)) return null;
  if (overall !== null && isOneOfTwoPages(suspect, step, overall, presence)) return during(presence.everywhere, bins);
  if (!presence.hasJumped) return null;
  if (suspect.code === 'response_size_changed' && !isMoreThanABurst(suspect, step, presence.raised)) return null;
  const binsIn = (periods: readonly BinPeriod[]): Bins => periods.flatMap((period) => period.bins);
  const odd = binsIn(slices(step.periods, presence.raised).flat()).filter(suspect.has);
  if (odd[0]?.routes && !differsOnItsRoutes(suspect, odd, binsIn(step.periods), step)) return null;
  return during(presence.raised, bins, (change) => isOddOneOut(suspect, change, step));
}

const isWithin = (period: TimeSpan, { fromMs, toMs }: TimeSpan): boolean =>
  period.fromMs >= fromMs && period.toMs <= toMs;

/** When a suspect showed, as positions of a step's periods. */
interface Presence {
  /** The ranges in which it was clearly more frequent than in the rest. */
  readonly raised: readonly Range[];
  /** Whether it was far more frequent there. */
  readonly hasJumped: boolean;
  /** The ranges that leave out no more than a few strays. */
  readonly everywhere: readonly Range[];
}

function presenceIn(shares: readonly Share[]): Presence {
  const whole: Range = [shares.findIndex(({ bad }) => bad > 0), shares.findLastIndex(({ bad }) => bad > 0) + 1];
  const all = sumOfShares(shares);
  const within = (raised: readonly Range[]): Presence => {
    const inside = sumOfShares(slices(shares, raised).flat());
    const outside = { bad: all.bad - inside.bad, count: all.count - inside.count };
    const everywhere = raised.length > 0 && valueOf(outside) < minShare ? raised : [whole];
    return { raised, hasJumped: hasJumped(inside, outside), everywhere };
  };
  // A short run has too few responses for the search, but may still have had none of these for a long time.
  const [searched, single] = [within(raisedRanges(shares)), within([whole])];
  return !searched.hasJumped && single.hasJumped ? single : searched;
}

/**
 * If requests vary, several in a row may well ask for small things, and some seconds may pass without any. Asking for one
 * URL again is no further evidence.
 */
function isMoreThanABurst(
  { has }: Suspect,
  { isFixed, bins, periods }: ObservedStep,
  raised: readonly Range[],
): boolean {
  const isLasting = (stretch: readonly BinPeriod[]): boolean => {
    const all = stretch.flatMap((period) => period.bins);
    const requests = urlChangesIn(bins) > 0 ? urlChangesIn(all.filter(has)) : countIn(all.filter(has));
    const share = shareIn(all, has);
    const isMissedOutside = share >= usualShare || requests * (countIn(bins) / countIn(all) - 1) >= minResponses;
    return secondsIn(stretch) >= minSeconds && requests >= burst.requests && share >= burst.share && isMissedOutside;
  };
  return isFixed || slices(periods, raised).some(isLasting);
}

function timesOf(times: readonly TimeSpan[]): Pick<StepChange, 'fromMs' | 'toMs' | 'times'> {
  const listed = times.length > maxTimes ? [...times.slice(0, maxTimes - 1), timeOf(times.slice(maxTimes - 1))] : times;
  return { ...timeOf(times), ...(times.length > 1 && { times: listed }) };
}

/**
 * What a step gets at first is usually what its author has seen, so the later responses are the odd ones. The
 * exceptions must take over: one far smaller page, or a redirect away from a page that the step otherwise gets directly.
 */
function isOddOneOut({ has, isSubmission }: Suspect, change: StepChange, { bins, periods }: ObservedStep): boolean {
  const secondsBefore = secondsIn(periods.filter(({ toMs }) => toMs <= change.fromMs));
  if (secondsBefore >= minSeconds) return true;
  if (change.share < takeoverShare) return false;
  if (secondsBefore > 0) return true;
  if (change.code === 'response_size_changed')
    return change.bytes < change.usualBytes! && (isOnePage(bins.filter(has)) || isOfOldRun(bins));
  return change.usualAddress === undefined && !isSubmission;
}

/**
 * A user's first visit often differs from the later ones. It leads to single sign-on, or it gets the login form, from
 * which later visits are led on. If they are led to a sign-in page instead, the sessions have ended.
 */
function isOfFirstVisits(shares: readonly Share[], users: number, difference: Difference | null): boolean {
  const { bad, count } = sumOfShares(shares);
  const isOnceEach = (responses: number): boolean => responses <= oncePerUser.max * users;
  if (shares[0]!.bad > 0 && isOnceEach(bad)) return true;
  const isLedOn = difference?.address !== undefined && !signInWord.test(difference.address);
  return isLedOn && isOnceEach(count - bad) && count - bad >= oncePerUser.min * users;
}

const isGradual = (suspect: Suspect, step: ObservedStep, raised: readonly Range[]): boolean =>
  raised.length > 0 && !isMost(raised.filter((range) => isSharp(suspect, step, range)).length, raised.length);

/**
 * Returns whether the size jumps at both ends of a range. A cart that fills passes through all sizes, and after an
 * empty cart comes a small one.
 */
function isSharp({ has }: Suspect, { bins, periods }: ObservedStep, [from, to]: Range): boolean {
  const usualFrom = (first: number, direction: 1 | -1): Bins => {
    let found: Bins = [];
    for (let at = first; at in periods && countIn(found) < edge.responses; at += direction)
      found = [...found, ...periods[at]!.bins.filter((bin) => !has(bin))];
    return found;
  };
  const [before, after] = [usualFrom(from - 1, -1), usualFrom(to, 1)];
  const edges = [before, after].filter(({ length }) => length > 0);
  const [oddBytes, usualBytes] = [typicalBytes(bins.filter(has)), typicalBytes(bins.filter((bin) => !has(bin)))];
  if (oddBytes > usualBytes) return edges.every((each) => sizeFactor * typicalBytes(each) <= oddBytes);
  const growsLater = countIn(after) >= edge.responses && largestIn(after) < edge.sizeShare * usualBytes;
  // One wrong page may follow a much smaller one.
  const isFar = (each: Bins): boolean => Math.max(largestIn(each) / oddBytes, oddBytes / largestIn(each)) >= sizeFactor;
  return !growsLater && edges.every(isFar);
}

/**
 * Returns whether one request gets two pages of very different sizes, as from a pool of servers of which one is in
 * maintenance. If the requests vary, the small page may be a search without results, and nothing can tell.
 */
function isOneOfTwoPages({ has }: Suspect, step: ObservedStep, difference: Difference, presence: Presence): boolean {
  const { code, share, bytes, usualBytes = 0 } = difference;
  if (code !== 'response_size_changed' || !step.isFixed || share < minShare) return false;
  const [odd, others] = [step.bins.filter(has), step.bins.filter((bin) => !has(bin))];
  const isRarer = !isMost(share, 1);
  const isOdd = bytes < usualBytes ? isRarer || isOnePage(odd) : isRarer && isOnePage(odd) && !presence.hasJumped;
  const isApart = others.every(({ meanBytes }) => meanBytes <= bytes / sizeFactor || meanBytes >= bytes * sizeFactor);
  // Different users may have empty lists, and status 204 says that a queue is empty.
  const isNoList = bytes === 0 ? !step.hasNoContent : step.isAlwaysSame || Math.min(bytes, usualBytes) >= minPageBytes;
  return isOdd && isApart && isNoList && isOnePage(others);
}
