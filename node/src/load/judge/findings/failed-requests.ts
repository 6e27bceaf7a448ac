import { sumBy } from '../../../lib/sum.ts';
import { clip } from '../../../lib/text/clip.ts';
import { withDetail } from '../../../lib/text/with-detail.ts';
import { isResources } from '../../plan/step-classes.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { isTotalFailure } from '../../figures/total-failure.ts';
import { formatCount, formatCounted } from '../../../lib/text/format-number.ts';
import { causesOf, mainCause } from '../../figures/causes.ts';
import { type Note, noteOf } from './note.ts';
import { attemptNoun, countsByKind, stepsOf } from '../../figures/steps.ts';
import { attemptsOf, splitNotBuilt } from '../../figures/times.ts';
import { rulesOf } from '../../result/compat/counting-rules.ts';
import { failuresByClass, shareText } from '../../figures/undiluted.ts';

/** A threshold may allow more failed requests than this, but a green headline above them would mislead. */
const maxAcceptedShare = 0.01;

export interface FailedRequests {
  /** Such as "135 of 280 requests failed (48.2 %), all with status 401 in step Log in". */
  readonly text: string;
  /** Whether few requests failed, and a threshold covers them. */
  readonly isAccepted: boolean;
}

/** Says how many requests failed and why, because a run can pass despite failures. Null if none failed. */
export function failedRequests(report: RunReport): FailedRequests | null {
  const failed = report.totals.failedRequests;
  if (failed === 0) return null;
  const classes = failuresByClass(report.totals);
  // If all failures belong to one class of step, the other classes would only dilute their share.
  const { attempts, only } =
    classes.length === 1 ? classes[0]! : { attempts: attemptsOf(report.totals), only: undefined };
  const noun = only?.replace(/s$/, '') ?? (report.totals.notBuilt ? 'step' : attemptNoun(report));
  const isJudged = areFailuresJudged(report);
  const isUnjudged = isJudged === false && !isTotalFailure(report) && !rulesOf(report.run).failsByDefault;
  const { notBuilt, closed, rejected, calls } = splitNotBuilt(report);
  // The sentence on a total failure has already named the cause.
  const cause = isTotalFailure(report) ? null : mainCause(report);
  const share = [
    classes.map((each) => shareText(each) + (classes.length > 1 ? ` of the ${each.only!}` : '')).join(', '),
    ...(notBuilt > 0 ? [`${formatCount(notBuilt)} not sent`] : []),
    ...(closed > 0 ? [`${formatCount(closed)} closed by the target`] : []),
    ...(calls > 0 ? [`${formatCount(calls)} in calls of code`] : []),
    ...(rejected > 0 ? [`${formatCount(rejected)} failed by onMessage`] : []),
    ...(cause?.isTold && cause.isOnly && cause.detail !== '' ? [cause.detail] : []),
  ].join('; ');
  const parts = [
    `${formatCount(failed)} of ${formatCounted(attempts, noun)} failed (${share})`,
    ...(cause === null || cause.isTold ? [] : [`${cause.isOnly ? 'all' : 'most often'} with ${cause.text}`]),
    ...(isUnjudged ? ['and no threshold checks that'] : []),
  ];
  return {
    text: parts.join(', '),
    isAccepted: isJudged === true && classes.every((each) => each.failed < each.attempts * maxAcceptedShare),
  };
}

/** Says how many resources of pages failed, because no total shows that. Returns null if none did. */
export function failedResources(report: RunReport): string | null {
  const rows = stepsOf(report).filter(isResources);
  const failed = sumBy(rows, (row) => row.failed);
  if (failed === 0) return null;
  const cause = causesOf(report).find(({ step }) => isResources(step));
  const example = cause === undefined ? '' : `, most often with ${withDetail(cause.name, clip(cause.detail, 100))}`;
  return `${formatCount(failed)} of ${formatCounted(sumBy(rows, attemptsOf), 'request')} for resources failed${example}`;
}

/** Says how many users lost a conversation early, and of which kinds, even if nothing failed. Null if none did. */
export function endedEarly(report: RunReport): { readonly users: string; readonly kinds: string } | null {
  const count = report.totals.conversations?.endedEarly ?? 0;
  if (count === 0) return null;
  const kinds = countsByKind(report, ({ conversations }) => conversations?.endedEarly ?? 0);
  return {
    users: `${formatCounted(count, 'user')} lost ${count === 1 ? 'its' : 'their'} connection`,
    kinds: `${kinds.join(', ')} ended early, closed by the target`,
  };
}

/** If almost all iterations failed, says so and names the most frequent cause. Returns null otherwise. */
export function totalFailure(report: RunReport): string | null {
  if (!isTotalFailure(report)) return null;
  const { failedRequests: failed, iterations, failedIterations } = report.totals;
  const succeeded = iterations - failedIterations;
  const few = `${succeeded === 0 ? 'none' : `only ${formatCount(succeeded)}`} of ${formatCount(iterations)} iterations succeeded`;
  const ofIterations = iterations === 1 ? 'the only iteration failed' : few;
  const what = failed === attemptsOf(report.totals) ? `every ${attemptNoun(report)} failed` : ofIterations;
  const cause = mainCause(report);
  if (cause?.isTold) return withDetail(what, cause.isOnly ? cause.detail : '');
  return cause === null ? what : `${what}, ${cause.isOnly ? '' : 'mostly '}because of ${cause.text}`;
}

export const totalFailureNote = (report: RunReport): readonly Note[] =>
  noteOf('failure', totalFailure(report), 'total');

/** Returns whether a threshold on failures covers a step that has failures, or null if the result does not say. */
function areFailuresJudged({ run, thresholds = [] }: RunReport): boolean | null {
  if (thresholds.some(({ judgesFailures, passed }) => judgesFailures && (passed !== null || run.ended === null)))
    return true;
  return !rulesOf(run).hasDetails && thresholds.some(({ unit }) => unit !== 'ms') ? null : false;
}
