import type { RunReport } from '../result/schema/report.ts';

/**
 * With fewer successes than this, a run says nothing about the load that the target can take: the plan or its address
 * is wrong, or the target is down. A target that is merely overloaded still serves more.
 */
const minSucceededShare = 0.01;

/** Returns whether almost all finished iterations failed. The verdict ignores this, because it judges only the load. */
export function isTotalFailure({ totals: { iterations, failedIterations } }: Pick<RunReport, 'totals'>): boolean {
  return iterations - failedIterations < iterations * minSucceededShare;
}
