import { sumBy } from '../../lib/sum.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import { wordsOf, wordsOfKind } from '../measure/kinds/kinds.ts';
import type { ErrorCategory } from '../measure/measurements.ts';
import { grpcStatuses, grpcStatusNames, httpStatuses, redirectStatuses } from '../plan/statuses.ts';
import type { RequestExample, RunReport, StepReport } from '../result/schema/report.ts';
import { failedByClose, failedCalls } from './times.ts';

/** Returns the causes of failed requests with their counts, the most frequent first. */
export const errorsByCount = (errors: RunReport['totals']['errors']): [ErrorCategory, number][] =>
  (Object.entries(errors) as [ErrorCategory, number][]).sort(([, a], [, b]) => b - a);

/** The failures that have the same cause, and for which it means the same. */
export interface ExplainedError {
  readonly cause: ErrorCategory;
  readonly count: number;
  /** Empty for a cause that only a later release knows. */
  readonly meaning: string;
  /** The meaning, followed by one example of the reason, or else by the statuses behind the failures. */
  readonly text: string;
}

/** Explains the failures of some steps in the words of their kinds, the most frequent first. */
export function explainErrors(steps: readonly StepReport[]): readonly ExplainedError[] {
  const groups = new Map<string, { cause: ErrorCategory; meaning: string; count: number; steps: StepReport[] }>();
  for (const step of steps) {
    for (const [cause, count] of errorsByCount(step.errors)) {
      const meaning = meaningFor(step, cause);
      const group = groups.get(cause + meaning) ?? { cause, meaning, count: 0, steps: [] };
      group.count += count;
      group.steps.push(step);
      groups.set(cause + meaning, group);
    }
  }
  return [...groups.values()]
    .map(({ steps: failing, cause, count, meaning }) => {
      const statuses = commonStatuses(cause, failing);
      const specific = withStatuses(meaning, [...statuses.keys()]);
      const counted = [...statuses].map(([status, times]) => `${status} (${formatCounted(times, 'time')})`);
      const isSaid = statuses.size === 1 && statusClass.test(meaning);
      const reason = (statuses.size > 1 ? reasonWithStatus(cause, failing) : undefined) ?? reasonOf(cause, failing);
      const detail = reason ?? (isSaid ? '' : counted.join(', '));
      return { cause, count, meaning: specific, text: [specific, detail].filter((part) => part !== '').join(': ') };
    })
    .sort((one, other) => other.count - one.count);
}

/** Returns the meanings that a cause has in a run, the most frequent first. There is always at least one. */
export function meaningsIn({ scenarios }: RunReport, cause: ErrorCategory): readonly string[] {
  const found = explainErrors(scenarios.flatMap(({ steps }) => steps)).filter((error) => error.cause === cause);
  // The live figures may have a cause before the report has it.
  return found.length > 0 ? found.map(({ meaning }) => meaning) : [ownMeaning(wordsOfKind('request').errors, cause)];
}

const ownMeaning = (meanings: Readonly<Record<ErrorCategory, string>>, cause: ErrorCategory): string =>
  Object.hasOwn(meanings, cause) ? meanings[cause] : '';

/** Returns as what a step counts the status 429 of Identity-Aware Proxy, which gRPC turns into UNAVAILABLE. */
export const quotaCategoryOf = ({ kind }: StepReport): ErrorCategory =>
  kind === 'grpc' ? 'server_error' : 'client_error';

export const givenUpMeaning = 'still waiting when the run ended';

/** Returns what a category of errors means in this step. It is empty for a category that only a later release knows. */
export function meaningFor(step: StepReport, cause: ErrorCategory): string {
  const meaning = ownMeaning(wordsOf(step).errors, cause);
  if (cause === 'code_error' && failedCalls(step) === step.errors[cause])
    return 'a call before or after the step failed';
  if (step.overIapQuota && step.overIapQuota === step.errors[cause] && cause === quotaCategoryOf(step))
    return 'a proxy kept the request from the target';
  if (cause === 'timeout_error' && step.givenUp)
    return step.givenUp < (step.errors[cause] ?? 0) ? `${meaning}, or the run ended first` : givenUpMeaning;
  const closed = cause === 'reset_error' ? failedByClose(step) : 0;
  if (closed === 0) return meaning;
  return `closed by the target before the user was done${closed < (step.errors[cause] ?? 0) ? `, or ${meaning}` : ''}`;
}

const statusClass = /\b[45]xx$/;

/** Names the statuses that occurred instead of their class, as in "status 409" for "status 4xx". */
export const withStatuses = (meaning: string, statuses: readonly (string | number)[]): string =>
  statuses.length === 0 ? meaning : meaning.replace(statusClass, statuses.join(' or '));

function reasonOf(cause: ErrorCategory, steps: readonly StepReport[]): string | undefined {
  const [reason, other] = [...new Set(steps.flatMap(({ errorReasons }) => errorReasons?.[cause] ?? []))].sort();
  return other === undefined ? reason : `for example, ${reason}`;
}

/** Among several statuses, a reason belongs to only one. */
function reasonWithStatus(cause: ErrorCategory, steps: readonly StepReport[]): string | undefined {
  const example = steps.flatMap(({ examples = [] }) => examples).find(({ error, reason }) => error === cause && reason);
  return example && `for example, with ${example.grpcStatus ?? example.status}: ${example.reason}`;
}

const maxStatusesNamed = 5;

/** Counts the most frequent statuses behind the failures of one category. */
function commonStatuses(cause: ErrorCategory, steps: readonly StepReport[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const [status, count] of steps.flatMap((step) => failingStatuses(step, cause)))
    counts.set(status, count + (counts.get(status) ?? 0));
  return new Map([...counts].sort(([, one], [, other]) => other - one).slice(0, maxStatusesNamed));
}

/** Returns how a status of HTTP or gRPC fails a step that does not expect it, or null. */
const failureOf = (status: string): ErrorCategory | null =>
  /^\d/.test(status) ? httpStatuses.failureOf(Number(status)) : grpcStatuses.failureOf(grpcStatusNames.indexOf(status));

const isRefusedRedirect = ({ error, status = 0 }: RequestExample): boolean =>
  error === 'client_error' && status >= 300 && status < 400;

/** Returns the statuses behind a step's failures of one category, with their counts, the most frequent first. */
export function failingStatuses(step: StepReport, cause: ErrorCategory): readonly (readonly [string, number])[] {
  const failures = step.errors[cause] ?? 0;
  const byStatus = Object.entries(step.statuses).filter(([status]) => failureOf(status) === cause);
  // A redirect of Identity-Aware Proxy is the only client error with a status below 400.
  const hasRedirects =
    cause === 'client_error' &&
    (sumBy(byStatus, ([, count]) => count) < failures || (step.examples ?? []).some(isRefusedRedirect));
  const redirects = hasRedirects
    ? Object.entries(step.statuses).filter(([status]) => redirectStatuses.includes(Number(status)))
    : [];
  const all = [...byStatus, ...redirects].sort(([, one], [, other]) => other - one);
  if (sumBy(all, ([, count]) => count) <= failures) return all;
  // The step expects some of these statuses, and only its examples tell which of them failed.
  const examples = (step.examples ?? []).filter(({ error }) => error === cause);
  const failed = all.filter(([status]) => examples.some((each) => String(each.grpcStatus ?? each.status) === status));
  const likely = failed.length > 0 ? failed : all;
  if (step.kind !== 'grpc' || sumBy(likely, ([, count]) => count) <= failures) return likely;
  // Calls that broke off have the same statuses under other causes, so the split between several statuses is unknown.
  return likely.length === 1 ? [[likely[0]![0], failures]] : [];
}
