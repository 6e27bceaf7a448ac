import { planLimits } from '../../plan/limits.ts';
import type { Plan } from '../../plan/plan.ts';
import {
  isLimited,
  limitedPerIteration,
  measuredMargin,
  requestLimitOf,
  roomBeside,
} from '../../plan/request-limit.ts';
import type { Schedule } from '../../plan/schedules.ts';
import type { SearchLimits, SearchRun } from './capacity.ts';

/** Lowers the limits of a search to the rate at which the raised load sends as many requests as the plan's `auth` allows. */
export function allowedRates(
  limits: SearchLimits,
  { plan, raised }: { readonly plan: Plan; readonly raised: Schedule },
  runs: readonly SearchRun[],
): SearchLimits {
  const [maxRequestsPerSecond, planned] = [requestLimitOf(plan), limitedPerIteration(plan, raised)];
  if (maxRequestsPerSecond === null) return limits;
  // Only a run shows how many requests the loops and conditions of an iteration make.
  const measured = runs
    .filter(({ purpose, result }) => purpose !== 'probe' && result === 'held')
    .map(({ requestsPerSecond, ratePerSecond }) => requestsPerSecond / ratePerSecond)
    .filter((perIteration) => perIteration > planned * measuredMargin && countsEveryStep(plan, raised));
  const exact = roomBeside(plan, raised) / Math.max(planned, ...measured);
  if (!(exact < limits.maxPerSecond)) return limits;
  const maxPerSecond = Math.max(planLimits.ratePerSecondMin, Math.floor(exact) || Math.floor(exact * 1_000) / 1_000);
  return { ...limits, minPerSecond: Math.min(limits.minPerSecond, maxPerSecond), maxPerSecond, maxRequestsPerSecond };
}

/** The measured rate has all requests of a load, so it says nothing unless all of them count. */
const countsEveryStep = (plan: Plan, { scenarios }: Schedule): boolean =>
  scenarios.every((at) => plan.scenarios[at]!.steps.every((step) => isLimited(plan, plan.scenarios[at]!, step)));
