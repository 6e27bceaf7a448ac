import { formatCounted } from '../../../lib/text/format-number.ts';
import { wordsOf, wordsOfKind } from '../../measure/kinds/kinds.ts';
import type { ErrorCategory } from '../../measure/measurements.ts';
import { statusCode } from '../../measure/statuses.ts';
import { failureOfStatus } from '../../plan/values/statuses.ts';
import type { RunReport, StepReport } from '../../result/schema/report.ts';
import { failedByClose } from '../../result/times.ts';

/** Returns the causes of failed requests with their counts, the most frequent first. */
export const errorsByCount = (errors: RunReport['totals']['errors']): [ErrorCategory, number][] =>
  (Object.entries(errors) as [ErrorCategory, number][]).sort(([, a], [, b]) => b - a);

/** The failures that have the same cause, and for which it means the same. */
export interface ExplainedError {
  readonly cause: ErrorCategory;
  readonly count: number;
  /** Empty for a cause that only a later release knows. */
  readonly meaning: string;
  /** One example of the reason, or else the statuses behind the failures. May be empty. */
  readonly detail: string;
}

/** Explains the failures of some steps in the words of their kinds, the most frequent first. */
export function explainErrors(steps: readonly StepReport[]): readonly ExplainedError[] {
  const groups = new Map<string, { cause: ErrorCategory; meaning: string; count: number; steps: StepReport[] }>();
  for (const step of steps) {
    for (const [cause, count] of errorsByCount(step.errors)) {
      const meaning = meaningFor(step, cause, count);
      const group = groups.get(cause + meaning) ?? { cause, meaning, count: 0, steps: [] };
      group.count += count;
      group.steps.push(step);
      groups.set(cause + meaning, group);
    }
  }
  return [...groups.values()]
    .map(({ steps: failing, ...error }) => ({ ...error, detail: detailOf(error.cause, failing) }))
    .sort((one, other) => other.count - one.count);
}

/** Returns the meaning and the detail of an error as one text. */
export const errorText = ({ meaning, detail }: ExplainedError): string =>
  [meaning, detail].filter((part) => part !== '').join(': ');

/** Returns the meanings that a cause has in a run, the most frequent first. There is always at least one. */
export function meaningsIn({ scenarios }: RunReport, cause: ErrorCategory): readonly string[] {
  const found = explainErrors(scenarios.flatMap(({ steps }) => steps)).filter((error) => error.cause === cause);
  // The live figures may have a cause before the report has it.
  return found.length > 0 ? found.map(({ meaning }) => meaning) : [ownMeaning(wordsOfKind('request').errors, cause)];
}

const ownMeaning = (meanings: Readonly<Record<ErrorCategory, string>>, cause: ErrorCategory): string =>
  Object.hasOwn(meanings, cause) ? meanings[cause] : '';

function meaningFor(step: StepReport, cause: ErrorCategory, count: number): string {
  const meaning = ownMeaning(wordsOf(step).errors, cause);
  const closed = cause === 'reset_error' ? failedByClose(step) : 0;
  if (closed === 0) return meaning;
  return `closed by the target before the user was done${closed < count ? `, or ${meaning}` : ''}`;
}

const maxStatusesNamed = 5;

function detailOf(cause: ErrorCategory, steps: readonly StepReport[]): string {
  const [reason, other] = [...new Set(steps.flatMap(({ errorReasons }) => errorReasons?.[cause] ?? []))].sort();
  if (reason !== undefined) return other === undefined ? reason : `for example, ${reason}`;
  if (cause !== 'client_error' && cause !== 'server_error') return '';
  const counts = new Map<string, number>();
  for (const [status, count] of steps.flatMap(({ statuses }) => Object.entries(statuses))) {
    if (failureOfStatus(statusCode(/^\d/.test(status) ? Number(status) : status)) === cause)
      counts.set(status, count + (counts.get(status) ?? 0));
  }
  const most = [...counts].sort(([, one], [, other]) => other - one).slice(0, maxStatusesNamed);
  return most.map(([status, count]) => `${status} (${formatCounted(count, 'time')})`).join(', ');
}
