import { during, halvesOf, rateOf, scatterAroundLine, timeOf, total, widened } from './division.ts';
import { type Episode, periodMsOf, type Subject } from './episode.ts';
import { growthIn } from './open-work.ts';
import type { Points } from './points.ts';

// Random arrivals form queues in a target that has room for their rate. The plan says how many were to be expected, so
// the part that a burst had in a queue is known. Only the luck of the target has to be estimated.

/** The variance that service adds for each job: from nearly constant times to exponential ones. */
const serviceVariance = { min: 0.1, max: 1 };
/** A few points say little about that variance, so the highest one counts as if this many points had shown it. */
const priorPoints = 3;
/** The worst queue of a run at 80 % use stays within this many standard deviations. */
const maxDeviations = 2.2;

/** Returns whether a queue would have stayed within chance if the arrivals had kept to their planned rate. */
export function mayBeChance(points: Points): boolean {
  const jobs = total(points, 'jobs');
  const seen = scatterAroundLine(points.map(({ succeeded }) => succeeded)) / Math.max(1, jobs);
  const estimate = (seen * points.length + serviceVariance.max * priorPoints) / (points.length + priorPoints);
  const variance = Math.min(serviceVariance.max, Math.max(serviceVariance.min, estimate));
  const shortfall = growthIn(points) + total(points, 'timeouts') + total(points, 'dropped');
  return shortfall - total(points, 'surplus') < maxDeviations * Math.sqrt(variance * jobs);
}

/** Planned rates that differ by less than this share are the same, apart from rounding. */
const sameRate = 0.01;

/** Returns whether a queue was gone before the end, although the planned rate was no lower than while it grew. */
export function passedByItself(grown: Points, drainedMs: number, { points, endMs }: Subject): boolean {
  const plannedIn = (some: Points): number => rateOf(some, 'jobs') - rateOf(some, 'surplus');
  const drained = during(points, { fromMs: timeOf(grown).toMs, toMs: drainedMs });
  return drainedMs < endMs && plannedIn(drained) >= (1 - sameRate) * plannedIn(grown);
}

/** One time in twenty has such a surplus. */
const minBurstDeviations = 1.65;

/** Returns whether clearly more arrived than planned in the first half of an episode, in which a queue would form. */
export function beganWithBurst(episode: Episode): boolean {
  const { worst, subject } = episode;
  const early = during(subject.points, widened(timeOf(halvesOf(worst)[0]!), periodMsOf(episode)));
  return total(early, 'surplus') > minBurstDeviations * Math.sqrt(total(early, 'jobs'));
}
