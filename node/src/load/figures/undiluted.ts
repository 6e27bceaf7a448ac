import { formatShare } from '../../lib/text/format-number.ts';
import type { Period, RunReport, Subtotals } from '../result/schema/report.ts';
import { attemptsOf } from './times.ts';

/** The failures of one class of step, or of all steps if `only` is absent. */
export interface Failures {
  readonly only?: string;
  readonly attempts: number;
  readonly failed: number;
}

/** The totals of a run, a region, a load or a scenario. */
type Totals = Pick<Subtotals, 'requests' | 'failedRequests' | 'notBuilt' | 'conversations' | 'only'>;
type Counted = Totals | Pick<Period, 'requests' | 'failed' | 'notBuilt' | 'only'>;

function countsIn(part: Counted | Failures): Failures {
  const failed = 'failedRequests' in part ? part.failedRequests : part.failed;
  // A conversation can fail in a later period than the one that counted it as an attempt.
  return { attempts: 'attempts' in part ? Math.max(failed, part.attempts) : attemptsOf(part), failed };
}

/** Lists the classes of step that have failures, the highest share first. Without any, it lists all steps together. */
export function failuresByClass(part: Counted): readonly Failures[] {
  const classes = Object.entries<Counted | Failures>(part.only ?? {})
    .map(([only, each]) => ({ only, ...countsIn(each) }))
    .filter(({ failed }) => failed > 0)
    .sort((one, other) => other.failed * one.attempts - one.failed * other.attempts);
  return classes.length > 0 ? classes : [countsIn(part)];
}

/** Returns the failures to show where there is room for one share, so that successful messages do not hide refusals. */
export const worstFailures = (part: Counted): Failures => failuresByClass(part)[0]!;

export const shareText = ({ failed, attempts }: Failures): string => formatShare(failed, attempts);

/** Returns, for example, "Failed requests", or "Failed" for all steps. */
export const failedLabel = ({ only }: Failures): string => (only === undefined ? 'Failed' : `Failed ${only}`);

/** Returns whether a metric has values from a scenario with `measured: false`. */
export const isRecordedUnmeasured = ({ scenarios }: Pick<RunReport, 'scenarios'>, metric: string): boolean =>
  scenarios.some(
    ({ measured, metrics = [] }) =>
      measured === false && metrics.some(({ name, count }) => name === metric && count > 0),
  );
