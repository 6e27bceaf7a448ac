import { sum, sumBy } from '../../../lib/sum.ts';
import type { NamedStep } from '../../figures/steps.ts';
import { categoryNames, type Cause, causesIn } from '../../figures/causes.ts';
import { overIapQuotaIn } from '../iap-quota.ts';
import { quotaCategoryOf } from '../../figures/errors.ts';
import {
  between,
  cutAt,
  during,
  edgePoints,
  halvesOf,
  isMost,
  onsetIn,
  partsOf,
  rateOf,
  secondsIn,
  secondsOf,
  slices,
  timeOf,
  total,
} from './division.ts';
import { lead, likelier, minBad, minStandardErrors, raisedRanges, type Share, valueOf } from './shares.ts';
import { beside, type Episode, isBrief, type Subject, isFailure } from './episode.ts';
import { endedIn, failedIn, failedShareOf, type Point, type Points, targetErrors } from './points.ts';

/** A lower share of failures is left to the totals. */
const minShare = 0.03;
/** A few stray requests do not spoil a statement about all of them. */
const nearlyAll = 0.95;
/**
 * An outage and the partial recovery after it are told apart if their shares are nearer to one of these than to the
 * other.
 */
const levels = { partial: 0.5, outage: 0.98 };
/** The statuses with which servers turn away requests above a limit. */
const refusals = ['429', '503', 'RESOURCE_EXHAUSTED'];
export const isRefusal = (status = ''): boolean => refusals.includes(status);
/** The last point of a load may be nearly empty, so this many show how it ended. */
const lastPoints = 2;

const shareOf = ({ failed, succeeded }: Point): Share => ({ bad: failed, count: failed + succeeded });

/** Finds the stretches in which requests failed. Those that the quota of IAP may explain say nothing about the target. */
export function failuresIn(subject: Subject): readonly Episode[] {
  const refused = subject.steps.filter(({ overIapQuota }) => overIapQuota !== undefined);
  const categories = [...new Set(refused.map(quotaCategoryOf))];
  return allFailuresIn(subject).filter(({ worst }) => {
    const alike = sumBy(worst, ({ span }) => sumBy(categories, (error) => span.errors[error] ?? 0));
    return !isMost(Math.min(alike, overIapQuotaIn(refused)), total(worst, 'failed'));
  });
}

function allFailuresIn(subject: Subject): readonly Episode[] {
  const { points, afterLoad } = subject;
  // After the load, only the requests that hang are left to end. They speak for the target only if most requests hung.
  const last = points.filter(({ timed }) => timed > 0).slice(-lastPoints);
  const hasDied = isMost(total(last, 'unanswered'), total(last, 'timed'));
  const ended = [...points, ...(hasDied ? afterLoad : [])].filter(({ succeeded, failed }) => succeeded + failed > 0);
  const stretches = wholeCaps(slices(ended, raisedRanges(ended.map(shareOf))), ended, subject);
  const episodeOf = (worst: Points, usual: Points): Episode => {
    const capped = capIn(worst, subject);
    const figures = capped ?? { failedShare: failedShareOf(coreOf(worst)) };
    return { code: capped ? 'target_capped' : 'target_failing', subject, ...timeOf(worst), worst, usual, figures };
  };
  // Failures that never change are a fact about the whole run, unless they show a limit.
  if (stretches.length === 0) return capIn(ended, subject) ? [episodeOf(ended, [])] : [];
  const calm = between(ended, stretches.map(timeOf));
  const ordinary = failedIn(calm.flat());
  return stretches.flatMap((stretch) =>
    byLevel(stretch)
      .filter((piece) => {
        // While slow responses are still to come, the usual quick failures are all that ends.
        const share = { bad: total(piece, 'failed'), count: Math.max(endedIn(piece), total(piece, 'arrived')) };
        return (
          share.bad >= minBad &&
          valueOf(share) >= minShare &&
          (calm.length === 0 || lead(share, ordinary) >= minStandardErrors)
        );
      })
      .map((piece) => episodeOf(piece, beside(timeOf(stretch), calm))),
  );
}

/** The other nodes take over the load of a lost node within this time. Until then, the load may be below a limit. */
const takeoverSeconds = 8;

/**
 * A limit refuses only a few requests while the load is just above it, which alone would not stand out. So this dates it
 * back to the first failure since the load has exceeded it, and bridges the dip after the loss of a node.
 */
function wholeCaps(stretches: readonly Points[], points: Points, subject: Subject): readonly Points[] {
  const whole: Points[] = [];
  for (const stretch of stretches) {
    const last = whole.at(-1) ?? [];
    const gap = during(points, { fromMs: last.at(-1)?.toMs ?? 0, toMs: stretch[0]!.fromMs });
    const isDip = secondsIn(gap) <= takeoverSeconds && [...last.slice(-1), ...gap].some(({ isPartial }) => isPartial);
    if (isDip && capIn([...last, ...gap, ...stretch], subject)) {
      whole.push([...(whole.pop() ?? []), ...gap, ...stretch]);
      continue;
    }
    const limit = capIn(stretch, subject)?.servedPerSecond;
    const above = limit ? gap.slice(onsetIn(gap, (point) => point.offered - limit * secondsOf(point))) : [];
    const early = above.slice(onsetIn(above, ({ failed, succeeded }) => failed - minShare * succeeded));
    whole.push(early.length > 0 && capIn([...early, ...stretch], subject) ? [...early, ...stretch] : stretch);
  }
  return whole;
}

/** Returns whether the target turned requests away, as it does above a limit. */
export const refusesIn = (points: Points, { steps }: Subject): boolean =>
  failedShareOf(points) >= minShare && isRefusal(failureIn(points, steps).status);

/** Leaves out the edges, if more than one point remains. */
const coreOf = (stretch: Points): Points => (stretch.length > edgePoints + 1 ? stretch.slice(1, -1) : stretch);

function byLevel(stretch: Points): readonly Points[] {
  const outages = slices(stretch, likelier(stretch.map(shareOf), levels.partial, levels.outage)).filter(
    (each) => !isBrief(each) && failedShareOf(coreOf(each)) >= nearlyAll,
  );
  // A point or two beside an outage are its edge.
  const partial = cutAt(stretch, outages).filter((piece) => !outages.includes(piece) && piece.length > edgePoints);
  return cutAt(stretch, partial);
}

/** The evidence that a limit needs. */
const cap = {
  minPoints: 4,
  minSuccesses: 20,
  /** The successes may rise by this share under a steady load, because a limit often allows bursts. */
  maxRise: 0.15,
  /**
   * A limit leaves at most this share of the scatter that random failures would. A few points must be more even still.
   */
  maxScatter: 0.3,
  scatterPerPoint: 0.01,
  /** If the load rises by this share and this many standard errors, the successes may follow a quarter of the way. */
  minLoadRise: 0.1,
  standardErrors: 8,
  maxFollowed: 0.25,
  /** A status that names a limit is evidence itself, so the successes may then follow further. */
  maxFollowedIfRefused: 0.5,
  /** The share of failures rises by less than the load does, so it needs only this part of the load's margin. */
  marginOfFailures: 1 / 3,
  /** The halves include the edges, so they may differ by twice `maxRise`. */
  maxFactorOfHalves: 1.3,
  /** Sorting single points by their load would sort their noise too, so the stretch is sorted in this many parts. */
  loadParts: 6,
};

/** Returns figures if the successes kept to one rate, more evenly than random failures would leave them. */
function capIn(stretch: Points, { steps }: Subject): Episode['figures'] | null {
  const inner = coreOf(stretch);
  const [succeeded, failedShare] = [total(inner, 'succeeded'), failedShareOf(stretch)];
  if (inner.length < cap.minPoints || succeeded < cap.minSuccesses || failedShare < minShare) return null;
  // A limit refuses at once and without a break. Timeouts come from a queue.
  if (
    isMost(total(inner, 'timeouts'), total(inner, 'failed')) ||
    secondsIn(inner) < nearlyAll * secondsOf(timeOf(inner))
  )
    return null;
  const overTime = halvesOf(stretch).map((half) => rateOf(half, 'succeeded'));
  if (Math.max(...overTime) > cap.maxFactorOfHalves * Math.min(...overTime)) return null;
  const byLoad = partsOf(inner, cap.loadParts).toSorted(
    (one, other) => rateOf(one, 'offered') - rateOf(other, 'offered'),
  );
  const halves = halvesOf(byLoad.flat());
  const riseOf = (amount: 'offered' | 'succeeded'): number =>
    rateOf(halves.at(-1)!, amount) / rateOf(halves[0]!, amount) - 1;
  const scatterOf = (amount: 'succeeded' | 'failed'): number => {
    const rate = rateOf(inner, amount);
    return sumBy(inner, (point) => (point[amount] - rate * secondsOf(point)) ** 2);
  };
  // Uneven response times scatter the successes over the seconds, but not the refusals, which come at once.
  const scatter = Math.min(scatterOf('succeeded'), scatterOf('failed'));
  // Virtual users even out their own rate.
  const isEven =
    total(inner, 'users') === 0 &&
    scatter < succeeded * failedShare * Math.min(cap.maxScatter, inner.length * cap.scatterPerPoint);
  const isFlat = Math.abs(riseOf('succeeded')) < Math.max(cap.maxRise, riseOf('offered') * cap.maxFollowedIfRefused);
  const margin = cap.standardErrors * Math.sqrt(failedShare / succeeded);
  const ignoresLoad =
    failedShareOf(halves.at(-1)!) - failedShareOf(halves[0]!) > margin * cap.marginOfFailures &&
    riseOf('offered') > Math.max(cap.minLoadRise, margin) &&
    Math.abs(riseOf('succeeded')) < riseOf('offered') * cap.maxFollowed;
  const { status = '' } = failureIn(stretch, steps);
  if (!ignoresLoad && !(isFlat && (status === '429' || (isEven && isRefusal(status))))) return null;
  const seconds = secondsIn(inner);
  return { servedPerSecond: succeeded / seconds, offeredPerSecond: total(inner, 'arrived') / seconds, failedShare };
}

/** Names the most frequent failure of these points. `isOnly` says whether nearly all failures were like it. */
export function failureIn(
  points: Points,
  steps: readonly NamedStep[],
): Pick<Cause, 'name' | 'status'> & { readonly isOnly: boolean } {
  const counts = targetErrors.map((error) => sumBy(points, ({ span }) => span.errors[error] ?? 0));
  const count = Math.max(...counts);
  const category = targetErrors[counts.indexOf(count)]!;
  // A timeline has no statuses. So a status is named only if the whole run has too few others to fill these points.
  const causes = steps
    .flatMap((step) => causesIn(step, category, step.errors[category] ?? 0))
    .filter(({ isGivenUp }) => !isGivenUp);
  const [main] = causes.toSorted((one, other) => other.count - one.count);
  const others = sumBy(causes, (cause) => (cause.id === main!.id ? 0 : cause.count));
  const isOnly = (part: number): boolean => part >= nearlyAll * sum(counts);
  if (main === undefined || !isMost(count - others, count))
    return { name: categoryNames[category], isOnly: isOnly(count) };
  return { ...main, isOnly: isOnly(count - others) };
}

/** Returns the status with which most requests of an episode failed, if that is known. */
export function statusOf(episode: Episode): number | undefined {
  const status = isFailure(episode) ? Number(failureIn(episode.worst, episode.subject.steps).status) : NaN;
  return status > 0 ? status : undefined;
}
