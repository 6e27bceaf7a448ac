import { errorCategories } from '../measurements.ts';
import type { RunReport } from '../report.ts';
import { isTotalFailure } from '../total-failure.ts';
import { formatCount, formatCounted, formatShare } from './format.ts';

/**
 * Says how many requests failed, and whether no threshold judges that: a run can pass with many failed requests. Returns
 * null if none failed, or if the verdict already says that all did.
 */
export function failedRequestsText(report: RunReport): string | null {
  const { requests, failedRequests: failed } = report.totals;
  const isTotal = isTotalFailure(report);
  if (failed === 0 || (isTotal && failed === requests)) return null;
  const count = `${formatCount(failed)} of ${formatCounted(requests, 'request')} failed (${formatShare(failed, requests)})`;
  return isTotal || areFailuresJudged(report) ? count : `${count}, and no threshold judges that`;
}

/** A report has its thresholds only in the words of `describeThreshold`. */
const aboutFailures = new RegExp(`^failed|^requests [^(]*\\((?:status|${errorCategories.join('|')})\\b`);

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
