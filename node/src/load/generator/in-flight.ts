import { pauseMsOf } from '../plan/estimates.ts';
import { planLimits } from '../plan/limits.ts';
import type { Plan } from '../plan/plan.ts';
import { schedulesOf } from '../plan/schedules.ts';
import { concurrencyOf, termsOf } from '../schedule/load-changes.ts';
import type { LoadTerms } from '../schedule/types.ts';

/**
 * Returns the cluster's limit of iterations in flight, for a plan with one load (`planOf`). Iterations that pause are no
 * sign of a slow target, so the default has room for them too.
 */
export function inFlightLimit(plan: Plan, terms: LoadTerms = termsOf(plan)): number {
  const limit = concurrencyOf(terms);
  if (terms.workers !== null) return limit;
  const pauseMs = pauseMsOf(plan, schedulesOf(plan)[0]!, 'most');
  return Math.min(planLimits.workers, limit + Math.ceil((terms.ratePerSecond! * pauseMs) / 1_000));
}
