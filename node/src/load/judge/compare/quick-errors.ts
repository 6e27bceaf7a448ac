import type { RunReport } from '../../result/schema/report.ts';
import { attemptsOf } from '../../figures/times.ts';
import { type Both, type Change, isLargeRise } from './comparison.ts';
import { type Measured, quantiles } from './judge-change.ts';
import { logQuantile } from './statistics.ts';

// An error is often quicker than a page, so a run can look good only because its requests failed.

export type Side = keyof Both<unknown>;

/** A run that fails this much more of its requests spares the target enough work to improve any other figure. */
const sparingShare = 0.1;

/** Returns the run that a clear change speaks for, if far more of its requests failed than in the other. Otherwise null. */
export function flatteredInMetric(runs: Both<RunReport>, { judgement }: Change): Side | null {
  const side = judgement === 'better' ? 'after' : judgement === 'worse' ? 'before' : null;
  return side !== null && hasSparedTarget(runs, side) ? side : null;
}

/** Returns the faster run, if its failures can explain a clear or large change of a time. Otherwise null. */
export function flatteredInTime(
  runs: Both<RunReport>,
  step: Both<Measured>,
  figure: keyof typeof quantiles,
  found: Change,
): Side | null {
  const { change, interval, judgement } = found;
  if (change === null) return null;
  const [faster, slower] = change > 0 ? (['before', 'after'] as const) : (['after', 'before'] as const);
  const rise = { ...found, before: found[faster], after: found[slower], change: Math.expm1(sizeOf(change)) };
  const isClear = judgement === 'better' || judgement === 'worse';
  if (!isClear && !isLargeRise(figure, rise)) return null;
  // Errors need explain only the certain part of a change, or half of one that is not clear.
  const least = isClear ? Math.min(...interval!.map(sizeOf)) : sizeOf(change) / 2;
  return hasSparedTarget(runs, faster) || mostGain(step[faster], quantiles[figure]) >= least ? faster : null;
}

const sizeOf = (change: number): number => Math.abs(Math.log1p(change));

function hasSparedTarget(runs: Both<RunReport>, side: Side): boolean {
  const shareOf = ({ totals }: RunReport): number => totals.failedRequests / Math.max(1, attemptsOf(totals));
  return shareOf(runs[side]) - shareOf(runs[side === 'before' ? 'after' : 'before']) > sparingShare;
}

/** Returns by how much errors have lowered the logarithm of a quantile, if they were the quickest responses. */
function mostGain({ failed, attempts, batches = [] }: Measured, q: number): number {
  if (failed >= attempts) return Infinity;
  if (failed === 0 || batches.length === 0) return 0;
  return logQuantile(batches, q + (1 - q) * (failed / attempts)) - logQuantile(batches, q);
}
