import type { RunReport } from '../../result/schema/report.ts';
import type { ReportInput } from '../report-input.ts';
import { dilutedThresholds } from './diluted-thresholds.ts';
import { shortList } from '../../../lib/collections.ts';
import { planLimits } from '../../plan/limits.ts';
import { rowWarnings } from './row-warnings.ts';
import { stepWarnings } from './step-warnings.ts';
import { textWarnings } from './text-warnings.ts';

/** Finds surprising figures in the report of a run that has ended. A warning quotes no value that was sent. */
type WarningSource = (report: RunReport, input: ReportInput) => readonly string[];

const sources: readonly WarningSource[] = [dilutedThresholds, rowWarnings, stepWarnings, textWarnings];

/**
 * Adds the warnings about the result and those about the plan. The former come first, because the summary shows only a
 * few, and commands have printed the latter before the run.
 */
export function withWarnings(report: RunReport, input: ReportInput): RunReport {
  const observed = input.settled
    ? shortList(
        sources.flatMap((source) => source(report, input)),
        planLimits.problems,
      )
    : [];
  // Once the run has proved too short, the plan's estimate of that would say the same twice.
  const replaced = new Set(report.tooShortFor && input.tooShortWarnings);
  const warnings = [...observed, ...(input.plan.warnings ?? []).filter((warning) => !replaced.has(warning))];
  const { schema, run, verdict, ...figures } = report;
  return warnings.length === 0 ? report : { schema, run, verdict, warnings, ...figures };
}
