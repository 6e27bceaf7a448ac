import type { RunReport } from '../../result/schema/report.ts';
import { isTotalFailure } from '../total-failure.ts';
import { formatCount, formatCounted, formatShare } from '../../../lib/text/format-number.ts';
import { meaningsIn, errorsByCount } from './errors.ts';
import { attemptNoun, countsByKind, stepsOf } from '../../result/steps.ts';
import { attemptsOf, splitNotBuilt } from '../../result/times.ts';

/** A threshold may allow more failed requests than this, but a green headline above them would mislead. */
const maxAcceptedShare = 0.01;

export interface FailedRequests {
  /** Such as "135 of 280 requests failed (48.2 %), most often in step Log in, and no threshold judges that". */
  readonly text: string;
  /** Whether few requests failed, and a threshold covers them. */
  readonly isAccepted: boolean;
}

/** Says how many requests failed and where, because a run can pass despite failures. Null if none failed. */
export function failedRequests(report: RunReport): FailedRequests | null {
  const failed = report.totals.failedRequests;
  if (failed === 0) return null;
  const attempts = attemptsOf(report.totals);
  const isJudged = areFailuresJudged(report);
  const isUnjudged = isJudged === false && !isTotalFailure(report);
  const { notBuilt, closed } = splitNotBuilt(report);
  const share = [
    formatShare(failed, attempts),
    ...(notBuilt > 0 ? [`${formatCount(notBuilt)} not built`] : []),
    ...(closed > 0 ? [`${formatCount(closed)} closed by the target`] : []),
  ].join('; ');
  const parts = [
    `${formatCount(failed)} of ${formatCounted(attempts, notBuilt + closed > 0 ? 'step' : attemptNoun(report))} failed (${share})`,
    ...placeOfFailures(report),
    ...(isUnjudged ? ['and no threshold judges that'] : []),
  ];
  return { text: parts.join(', '), isAccepted: isJudged === true && failed < attempts * maxAcceptedShare };
}

/** Says how many conversations the target ended early, which is worth knowing even if nothing failed. Null if none. */
export function endedEarly(report: RunReport): string | null {
  const counts = countsByKind(report, ({ conversations }) => conversations?.endedEarly ?? 0);
  return counts.length === 0 ? null : `${counts.join(', ')} ended early, closed by the target`;
}

function placeOfFailures(report: RunReport): readonly string[] {
  const steps = stepsOf(report);
  const [worst, next] = steps.toSorted((one, other) => other.failed - one.failed);
  if (worst === undefined || next === undefined) return [];
  return [`${next.failed === 0 ? 'all' : 'most often'} in step ${worst.title}`];
}

/** If almost all iterations failed, says so and names the most frequent cause. Returns null otherwise. */
export function totalFailure(report: RunReport): string | null {
  if (!isTotalFailure(report)) return null;
  const { failedRequests: failed, iterations, failedIterations, errors } = report.totals;
  const succeeded = iterations - failedIterations;
  const what =
    failed === attemptsOf(report.totals)
      ? `every ${attemptNoun(report)} failed`
      : `${succeeded === 0 ? 'none' : `only ${formatCount(succeeded)}`} of ${formatCounted(iterations, 'iteration')} succeeded`;
  const [most] = errorsByCount(errors);
  return `${what}${most === undefined ? '' : `, mostly because of ${most[0]}: ${meaningsIn(report, most[0])[0]!}`}`;
}

/** Returns whether a threshold on failures covers a step that has failures, or null if the result is too old to say. */
function areFailuresJudged({ run, thresholds = [] }: RunReport): boolean | null {
  if (thresholds.some(({ judgesFailures, passed }) => judgesFailures && (passed !== null || run.ended === null)))
    return true;
  return run.rules === undefined && thresholds.some(({ unit }) => unit !== 'ms') ? null : false;
}
