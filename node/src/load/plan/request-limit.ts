import { sumBy } from '../../lib/sum.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import { authsOf } from './auth.ts';
import { extentOf, meanPacingMs, peakOf, rateOf, spanOf, weightedMean } from './estimates.ts';
import { iterationFlowOf, sequencesOf } from './flow.ts';
import { requestOf } from './kinds/kinds.ts';
import { areAllElsewhere } from './origins.ts';
import type { Auth, Plan, Scenario, Step } from './plan.ts';
import { planOf, type Schedule, schedulesOf } from './schedules.ts';

// All services of a project share one quota of Identity-Aware Proxy (IAP), so a test could lock out production.

/** Half of the quota, which is 360,000 requests a minute. */
const defaultPerSecond = 3_000;

/** A measured rate counts as above the limit only beyond this factor, because it scatters around the planned one. */
export const measuredMargin = 1.1;

/** Returns whether the nodes have to sign tokens for a plan. */
export const needsSigning = (plan: Plan): boolean =>
  [plan, ...sequencesOf(plan)].some(({ auth }) => auth?.type === 'google' && auth.selfSigned === true);

function limitOf(auths: readonly Auth[]): number | null {
  const google = auths.filter((auth) => auth.type === 'google');
  const written = google.flatMap(({ maxRequestsPerSecond }) => maxRequestsPerSecond ?? []);
  if (written.length > 0) return Math.min(...written);
  return google.some(({ selfSigned }) => selfSigned) ? defaultPerSecond : null;
}

/** Returns how many requests with Google's token all loads together may send in a second, or null for any number. */
export const requestLimitOf = (plan: Plan): number | null =>
  limitOf(plan.scenarios.flatMap((scenario) => authsOf(plan, scenario)));

/** Returns whether the requests of a step count towards the limit. */
export function isLimited(plan: Plan, scenario: Scenario, step: Step): boolean {
  const request = requestOf(step);
  return request !== null && limitOf(authsOf(plan, scenario)) !== null && !areAllElsewhere(plan, [request.path]);
}

/** Returns how many limited requests an average iteration of a load sends on the shortest way through its flow. */
export const limitedPerIteration = (plan: Plan, schedule: Schedule): number =>
  weightedMean(planOf(plan, schedule), (scenario) => {
    const step = (at: number): number => Number(isLimited(plan, scenario, scenario.steps[at]!));
    return extentOf(iterationFlowOf(scenario), { step }).least;
  }) || 0;

/** The rate or the users of a load. */
interface Amount {
  readonly ratePerSecond: number | null;
  readonly workers: number | null;
}

const amountOf = (schedule: Schedule): Amount => ({ ratePerSecond: rateOf(schedule), workers: schedule.workers });

/** Users without a pacing count as 0, because the target decides their rate. */
function plannedPerSecond(plan: Plan, schedule: Schedule, { ratePerSecond, workers } = amountOf(schedule)): number {
  const pacingMs = meanPacingMs(schedule);
  const iterations = ratePerSecond ?? (pacingMs > 0 ? (1_000 * (workers ?? 0)) / pacingMs : 0);
  return iterations * limitedPerIteration(plan, schedule);
}

/** Returns how many requests a second the limit leaves to one load while all others run. */
export const roomBeside = (plan: Plan, schedule: Schedule): number =>
  (requestLimitOf(plan) ?? Infinity) -
  sumBy(schedulesOf(plan), (each) => (each.index === schedule.index ? 0 : plannedPerSecond(plan, each)));

/** Says why a plan with this limit must not send more, and how to allow it. */
export const whyLimited = (limit: number): string =>
  `"auth" allows ${formatCount(limit)} requests a second, because all services of a project share one quota of Identity-Aware Proxy (IAP); ` +
  'if the others can spare it, raise auth.maxRequestsPerSecond';

/** Returns why the loads that run after `fromMs` must not have these amounts, or null. */
export function plannedExcess(plan: Plan, amounts: readonly Amount[] = [], fromMs = 0): string | null {
  const limit = requestLimitOf(plan);
  if (limit === null) return null;
  const demands = schedulesOf(plan).map((each) => ({
    ...spanOf(plan, each),
    amount: each.endMs > fromMs ? plannedPerSecond(plan, each, amounts[each.index]) : 0,
  }));
  // Weights that are fractions leave rounding errors.
  const peak = Number(Math.max(peakOf(demands), plan.standby?.ratePerSecond ?? 0).toPrecision(9));
  return peak > limit
    ? `the plan would send ${formatCount(Math.ceil(peak))} requests a second, but ${whyLimited(limit)}`
    : null;
}
