import type { RunReport } from '../../result/schema/report.ts';
import type { ReportInput } from '../report-input.ts';
import { dilutedThresholds } from './diluted-thresholds.ts';
import { planLimits } from '../../plan/limits.ts';
import { rowWarnings } from './row-warnings.ts';
import { stepWarnings } from './step-warnings.ts';
import { distinctWarnings, identityOf, type Warning } from '../../plan/warning.ts';
import { withFindings } from '../../result/findings.ts';

/** Finds surprising figures in the report of a run that has ended. A warning quotes no value that was sent. */
type WarningSource = (report: RunReport, input: ReportInput) => readonly Warning[];

const sources: readonly WarningSource[] = [dilutedThresholds, rowWarnings, stepWarnings];

/**
 * Adds the warnings about the result and those about the plan. The former come first, because the summary shows only a
 * few, and commands have printed the latter before the run.
 */
export function withWarnings(report: RunReport, input: ReportInput): RunReport {
  const { warnings: planned = [] } = input.plan;
  const known = new Set(planned.map(identityOf));
  const found = input.settled ? sources.flatMap((source) => source(report, input)) : [];
  const all = [
    ...distinctWarnings(found)
      .filter((each) => !known.has(identityOf(each)))
      .slice(0, planLimits.problems),
    // Once the run has proved too short, the plan's estimate of that would say the same twice.
    ...planned.filter(({ code }) => code !== 'load_too_short' || report.tooShortFor === undefined),
  ];
  if (all.length === 0) return report;
  const { schema, run, verdict, ...rest } = report;
  return withFindings(
    { schema, run, verdict, warnings: all.map(({ text }) => text), ...rest },
    'warning',
    all.map(({ code, subject, text, figures }) => ({ code, subject, effect: 'note', text, figures })),
  );
}
