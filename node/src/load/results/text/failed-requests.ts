import { errorCategories } from '../measurements.ts';
import type { RunReport } from '../report.ts';
import { isTotalFailure } from '../total-failure.ts';
import { formatCount, formatCounted, formatShare } from './format.ts';
import { errorMeanings, errorsByCount } from './measurement-sections.ts';
import { stepsOf } from './steps.ts';

/** A threshold may allow more failed requests than this, but a green headline above them would mislead. */
const maxAcceptedShare = 0.01;

export interface FailedRequests {
  /** Such as "135 of 280 requests failed (48.2 %), most often in step Log in, and no threshold judges that". */
  readonly text: string;
  /** Whether they are few, and a threshold judges them. */
  readonly isAccepted: boolean;
}

/** Says how many requests failed, and where: a run can pass with many. Returns null if none did. */
export function failedRequests(report: RunReport): FailedRequests | null {
  const { requests, failedRequests: failed } = report.totals;
  if (failed === 0) return null;
  const isJudged = isTotalFailure(report) || areFailuresJudged(report);
  const parts = [
    `${formatCount(failed)} of ${formatCounted(requests, 'request')} failed (${formatShare(failed, requests)})`,
    ...placeOfFailures(report),
    ...(isJudged ? [] : ['and no threshold judges that']),
  ];
  return { text: parts.join(', '), isAccepted: isJudged && failed < requests * maxAcceptedShare };
}

function placeOfFailures(report: RunReport): readonly string[] {
  const steps = stepsOf(report);
  const [worst, next] = steps.toSorted((one, other) => other.failed - one.failed);
  if (worst === undefined || next === undefined) return [];
  return [`${next.failed === 0 ? 'all' : 'most often'} in step ${worst.title}`];
}

/** Says that nearly no iteration succeeded, with the most frequent cause. Returns null otherwise. */
export function totalFailure(report: RunReport): string | null {
  if (!isTotalFailure(report)) return null;
  const { requests, failedRequests: failed, iterations, failedIterations, errors } = report.totals;
  const succeeded = iterations - failedIterations;
  const what =
    failed === requests
      ? 'every request failed'
      : `${succeeded === 0 ? 'none' : `only ${formatCount(succeeded)}`} of ${formatCounted(iterations, 'iteration')} succeeded`;
  const [most] = errorsByCount(errors);
  return `${what}${most === undefined ? '' : `, mostly because of ${most[0]}: ${errorMeanings[most[0]]}`}`;
}

/** A report has its thresholds only in the words of `describeThreshold`. */
const aboutFailures = new RegExp(`^failed|^requests [^(]*\\((?:status|outcome|${errorCategories.join('|')})\\b`);

/** Returns whether a threshold about failures covers a step that has some. */
function areFailuresJudged({ run, scenarios, thresholds = [] }: RunReport): boolean {
  const covers = (text: string, kind: 'scenario' | 'step', name: string): boolean =>
    !new RegExp(`(?:\\(|, )${kind} `).test(text) || [', ', ')'].some((end) => text.includes(`${kind} ${name}${end}`));
  return thresholds
    .filter(({ text, passed }) => aboutFailures.test(text) && (passed !== null || run.ended === null))
    .some(({ text }) =>
      scenarios.some(
        ({ name, steps }) =>
          covers(text, 'scenario', name) && steps.some((step) => step.failed > 0 && covers(text, 'step', step.name)),
      ),
    );
}
