import { formatCount } from '../../lib/text/format-number.ts';
import type { NamedStep } from '../../load/figures/steps.ts';
import { formatBound, isLowerBound, type TimeName, type Times } from '../../load/figures/times.ts';
import type { Breakdown, RunReport, StepReport } from '../../load/result/schema/report.ts';

/** Chooses and formats the figures of steps, in the same way for every medium. */

/** Formats a percentile, or returns "-" if there were no requests. */
export const formatTime = (times: Times | null | undefined, name: TimeName): string =>
  times == null || times.count === 0 ? '-' : formatBound(times[name], isLowerBound(times, name));

export const timesText = (times: Times): string =>
  (['p50', 'p95', 'p99', 'max'] as const).map((each) => `${each} ${formatTime(times, each)}`).join(', ');

/** Like `formatTime`, for a narrow column: 12.3ms. */
export const compactTime = (times: Times | undefined, name: TimeName): string =>
  formatTime(times, name).replaceAll(' ', '');

/** Rates count the requests that were sent. Their label must say so if the target served fewer. */
export const servedLess = ({ findings = [] }: RunReport): boolean =>
  findings.some(({ code }) => code === 'target_overloaded' || code === 'target_capped');

/** Smaller differences are just sampling noise. */
const minRatio = 1.25;
const minDifferenceMs = 1;

/** Returns the times of successful and of failed requests if they differ, and otherwise nothing. */
export function differingOutcomes({
  outcomes,
  failed: failures,
  notBuilt = 0,
}: Breakdown & { readonly failed: number }): readonly (readonly [outcome: string, times: Times])[] {
  if (outcomes === undefined || outcomes.succeeded.count === 0 || outcomes.failed.count === 0) return [];
  const { succeeded, failed } = outcomes;
  const differs = (name: 'p50' | 'p95'): boolean => {
    const [low, high] = [Math.min(succeeded[name], failed[name]), Math.max(succeeded[name], failed[name])];
    return high > low * minRatio && high - low > minDifferenceMs;
  };
  if (!differs('p50') && !differs('p95')) return [];
  // Some failed requests have no time, for example after a refused connection, and requests that were still open at the
  // end have a time but have not failed. The label says so if this row counts fewer or more requests than have failed.
  const surplus = failed.count - (failures - notBuilt);
  return [
    ['succeeded', succeeded],
    [surplus < 0 ? 'failed, with a time' : surplus > 0 ? 'failed or open' : 'failed', failed],
  ];
}

/** Chooses the steps that failed most often, then the slowest ones. They stay in the order of the plan. */
export function notableSteps(steps: readonly NamedStep[], count: number): readonly NamedStep[] {
  const worstFirst = steps.toSorted((a, b) => b.failed - a.failed || b.response.p95 - a.response.p95);
  const chosen = new Set(worstFirst.slice(0, count));
  return steps.filter((step) => chosen.has(step));
}

/** Returns, for example, "200 × 1,204, 503 × 12". */
export const statusesText = (statuses: StepReport['statuses']): string =>
  Object.entries(statuses)
    .map(([status, count]) => `${status} × ${formatCount(count)}`)
    .join(', ');
