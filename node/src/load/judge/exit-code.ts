import { exitCodes, type ExitCode } from '../../lib/exit-codes.ts';
import { isTotalFailure } from '../figures/total-failure.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import type { RunReport, Verdict } from '../result/schema/report.ts';

/** Returns whether the plan's `allowLost` covers all that is wrong with a run. */
export const isLossAllowed = ({ lost }: Verdict): boolean => lost !== undefined && lost.share <= lost.allowedShare;

/** Returns whether an ended run fails because responses may have been other pages than its steps meant. */
export const failsByDoubt = ({ run, responseChanges = [] }: Pick<RunReport, 'run' | 'responseChanges'>): boolean =>
  responseChanges.some(({ isAccepted }) => !isAccepted) && run.ended !== null && rulesOf(run).failsByDefault;

/** Returns the exit code of `tutti run` and `tutti submit --wait`. */
export function exitCodeOf(
  report: Pick<
    RunReport,
    'run' | 'verdict' | 'thresholds' | 'defaultThresholds' | 'responseChanges' | 'totals' | 'teardown' | 'baseline'
  >,
): ExitCode {
  const { run, thresholds = [], defaultThresholds = [] } = report;
  // A run that a user stopped is incomplete on purpose, even if it was aborted before its start.
  if (run.ended === 'stopped' && !thresholds.some(({ stoppedRun }) => stoppedRun)) return exitCodes.stopped;
  if (run.state === 'aborted') return exitCodes.aborted;
  const hasFailed = [...thresholds, ...defaultThresholds].some(({ passed }) => passed === false);
  if (hasFailed || failsByDoubt(report) || report.baseline?.failure !== undefined) return exitCodes.thresholdsFailed;
  switch (isLossAllowed(report.verdict) ? 'valid' : report.verdict.kind) {
    case 'valid':
      if (isTotalFailure(report)) return exitCodes.thresholdsFailed;
      // The figures are valid, but the target may not have been cleaned up.
      return (report.teardown?.state ?? 'succeeded') === 'succeeded' ? exitCodes.ok : exitCodes.unexpected;
    case 'generator-limited':
      return exitCodes.generatorLimited;
    case 'degraded':
      // If no request could be built, the plan is at fault and not the nodes.
      return report.totals.requests === 0 && isTotalFailure(report) ? exitCodes.thresholdsFailed : exitCodes.nodesLost;
    case 'aborted':
      return exitCodes.aborted;
    // Commands do not exit while the run is in progress, so this is unexpected.
    case 'running':
      return exitCodes.unexpected;
  }
}
