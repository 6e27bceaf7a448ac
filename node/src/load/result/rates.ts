import type { DuringLoad, RunReport } from './schema/report.ts';

/**
 * Returns whether a run's rates count only the requests that began while the load was on. Before version 3 of the
 * counting rules, rates also include later requests.
 */
export const hasLoadRates = ({ rules = 2 }: RunReport['run']): boolean => rules >= 3;

/** Divides a count by the time for which the load was on. */
export const perSecondOf = (count: number, { durationMs }: Pick<RunReport['run'], 'durationMs'>): number =>
  durationMs > 0 ? (count * 1_000) / durationMs : 0;

/** Returns the requests per second of a step, a region or the run, according to the run's counting rules. */
export const requestRateOf = (
  { requests, duringLoad }: { readonly requests: number; readonly duringLoad?: DuringLoad | undefined },
  run: Pick<RunReport['run'], 'durationMs'>,
): number => perSecondOf(duringLoad?.begun ?? requests, run);
