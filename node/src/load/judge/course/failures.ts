import { sum, sumBy } from '../../../lib/sum.ts';
import type { NamedStep } from '../figures/steps.ts';
import { categoryNames, type Cause, causesIn } from '../findings/causes.ts';
import { beside, coreOf, type Episode, recoveryAfter } from './episode.ts';
import {
  endedIn,
  failedShareOf,
  partsOf,
  type Point,
  type Points,
  rateOf,
  secondsIn,
  secondsOf,
  targetErrors,
  timeOf,
  total,
  unusualPeriods,
  without,
} from './points.ts';

const minFailures = 8;
const minShare = 0.05;
const minStandardErrors = 6;
/** The statuses with which servers turn away requests above a limit. */
const refusals = ['429', '503', 'RESOURCE_EXHAUSTED'];

/** Returns the status of most failures, if that is known. */
type StatusIn = (points: Points) => string | undefined;

/** Finds the periods in which requests failed. */
export function failuresIn(points: Points, statusIn: StatusIn): readonly Episode[] {
  const ended = points.filter(({ succeeded, failed }) => succeeded + failed > 0);
  if (total(ended, 'failed') < minFailures) return [];
  const low = Math.min(0.9, Math.max(0.01, Math.min(...partsOf(ended, 8).map(failedShareOf))));
  const failingIn = (some: Points, share: number): readonly Points[] => {
    const high = Math.max(share, (4 * low) / (1 + 3 * low));
    // The logarithm of how much likelier the counts are with the high share than with the low one.
    const evidenceOf = ({ failed, succeeded }: Point): number =>
      failed * Math.log(high / low) + succeeded * Math.log((1 - high) / (1 - low));
    return unusualPeriods(some, evidenceOf, 12);
  };
  // Beside an outage, a stray failure must not count as its beginning.
  const periods = failingIn(ended, 0.15).flatMap((period) =>
    failedShareOf(period) > 0.5 && capIn(period, statusIn) === null ? failingIn(period, 0.6) : [period],
  );
  const ordinary = without(ended, periods);
  const episodes = periods.flatMap((period): Episode[] => {
    if (!failsMoreThan(period, ordinary)) return [];
    const figures = { failedShare: failedShareOf(coreOf(period)), ...recoveryAfter(periods, ended) };
    const usual = beside(period, periods, ended);
    const failing: Episode = { code: 'target_failing', ...timeOf(period), worst: period, usual, figures };
    const capped = capIn(period, statusIn);
    return [capped ? { ...capped, usual, figures: { ...figures, ...capped.figures } } : failing];
  });
  // Failures that never change are a fact about the whole run, unless they show a limit.
  return episodes.length > 0 ? episodes : [capIn(ended, statusIn) ?? []].flat();
}

function failsMoreThan(period: Points, ordinary: Points): boolean {
  const [share, usualShare] = [failedShareOf(period), failedShareOf(ordinary)];
  // After this transformation, the standard error of a share depends only on the number of requests.
  const angleOf = (part: number): number => 2 * Math.asin(Math.sqrt(part));
  const error = Math.sqrt(1 / endedIn(period) + 1 / endedIn(ordinary));
  return (
    total(period, 'failed') >= minFailures &&
    share >= Math.max(minShare, Math.min(0.95, 3 * usualShare)) &&
    angleOf(share) - angleOf(usualShare) >= minStandardErrors * error
  );
}

/** Returns an episode if the successes kept to one rate, more evenly than random failures would leave them. */
function capIn(period: Points, statusIn: StatusIn): Episode | null {
  const inner = coreOf(period);
  const [served, failedShare] = [rateOf(inner, 'succeeded'), failedShareOf(period)];
  if (inner.length < 4 || total(inner, 'succeeded') < 20 || failedShare < minShare) return null;
  const byLoad = partsOf(inner, 6).toSorted((one, other) => rateOf(one, 'offered') - rateOf(other, 'offered'));
  const halves = partsOf(byLoad.flat(), 2);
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
    scatter < total(inner, 'succeeded') * failedShare * Math.min(0.3, inner.length / 100);
  const isFlat = Math.abs(riseOf('succeeded')) < Math.max(0.15, riseOf('offered') / 2);
  const margin = 8 * Math.sqrt(failedShare / total(inner, 'succeeded'));
  const failsMore = failedShareOf(halves.at(-1)!) - failedShareOf(halves[0]!) > margin / 3;
  const ignoresLoad =
    failsMore && riseOf('offered') > Math.max(0.1, margin) && Math.abs(riseOf('succeeded')) < riseOf('offered') / 4;
  const status = statusIn(period) ?? '';
  if (!ignoresLoad && !(isFlat && (status === '429' || (isEven && refusals.includes(status))))) return null;
  const figures = { servedPerSecond: served, offeredPerSecond: endedIn(inner) / secondsIn(inner), failedShare };
  return { code: 'target_capped', ...timeOf(period), worst: period, usual: [], figures };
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
  const others = sumBy(causes, (cause) => (cause.name === main!.name ? 0 : cause.count));
  const isOnly = (part: number): boolean => part >= 0.95 * sum(counts);
  if (main === undefined || others >= count / 2) return { name: categoryNames[category], isOnly: isOnly(count) };
  return { ...main, isOnly: isOnly(count - others) };
}
