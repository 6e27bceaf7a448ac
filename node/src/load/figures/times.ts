import { sumBy } from '../../lib/sum.ts';
import type { Percentiles, Rank, RunReport, StepReport, Features } from '../result/schema/report.ts';
import { measuredSteps } from './steps.ts';
import { formatMs, formatShare } from '../../lib/text/format-number.ts';
import { uncountedCloses } from '../result/compat/missing-fields.ts';

// Formats response times and failure rates, and marks the values that would make the target look better than it is.

export type Times = Omit<Percentiles, 'p999'>;
export type TimeName = Exclude<Rank, 'p999'> | 'mean';

/** Returns whether the value is a lower bound, because it includes requests that got no response. */
export const isLowerBound = ({ unanswered = 0, atLeast = [] }: Times, name: TimeName): boolean =>
  name === 'mean' ? unanswered > 0 : atLeast.includes(name);

/** Formats a time, or a lower bound as "≥ 2.00 s". */
export const formatBound = (ms: number, isAtLeast = false): string => `${isAtLeast ? '≥ ' : ''}${formatMs(ms)}`;

interface Attempts {
  readonly requests: number;
  readonly notBuilt?: number | undefined;
  readonly conversations?: Features['conversations'];
}

/**
 * Returns the denominator of the failure rate: the requests, plus the steps that could not be built. A conversation
 * that the target closed is among both, and counts once.
 */
export const attemptsOf = ({ requests, notBuilt = 0, conversations }: Attempts): number =>
  requests + notBuilt - (conversations?.failedByClose ?? 0);

/** Returns how often a step failed because the target closed its conversation. */
export function failedByClose(step: StepReport): number {
  const { conversations } = step;
  return conversations ? conversations.failedByClose - (conversations.failedByMessage ?? 0) : uncountedCloses(step);
}

/** Returns how many failures in a step's row belong to calls that have no row of their own. */
export const failedCalls = ({ notBuilt = 0, errors }: StepReport): number =>
  Math.max(0, Math.min(errors.code_error ?? 0, notBuilt - (errors.template_error ?? 0)));

/** Splits the `notBuilt` of a run: conversations that the target closed or `onMessage` rejected, calls, and the rest. */
export function splitNotBuilt(
  report: RunReport,
): Readonly<Record<'notBuilt' | 'closed' | 'rejected' | 'calls', number>> {
  const sumOf = (count: (step: StepReport) => number): number => sumBy(measuredSteps(report), (step) => count(step));
  const [closed, calls] = [sumOf(failedByClose), sumOf(failedCalls)];
  const rejected = sumOf(({ conversations }) => conversations?.failedByMessage ?? 0);
  return { notBuilt: (report.totals.notBuilt ?? 0) - closed - rejected - calls, closed, rejected, calls };
}

export const failedShare = (counts: Attempts & { readonly failed: number }): string =>
  formatShare(counts.failed, attemptsOf(counts));
