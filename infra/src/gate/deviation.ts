import { filesDigestIn, versionOf } from '../../../node/src/for-infra/nodes.ts';
import { type ExitCode, exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { regionsWithoutLoad } from '../../../node/src/load/figures/missing-regions.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import type { TestVersion } from './stack-tests.ts';

/** Returns whether this version started the run, and was not just added to a run in progress. */
export const isOwnRun = ({ run }: RunReport, { submission }: TestVersion): boolean =>
  versionOf(run.submission ?? '') === submission;

/** Says why a version that was added to this run has no result. */
export const withoutOwnRun = ({ run }: RunReport): string =>
  `the plan only set the load of ${run.id}, which had begun before, and got no run of its own`;

/** How a run differs from the test that the stack asked for. */
export interface Deviation {
  readonly exitCode: ExitCode;
  readonly reason: string;
}

/**
 * Returns why a test's own run proves no pass, whatever its verdict is, or null. `files` is the `filesDigest` of the test,
 * if it is known.
 */
export function deviationOf(
  report: RunReport,
  { test, outdatedAt }: TestVersion,
  files = test?.files,
): Deviation | null {
  if (files !== undefined && filesDigestIn(report.run.submission ?? '') !== files)
    return {
      exitCode: exitCodes.unexpected,
      reason: "the run used other files than the stack's, because an upload had replaced them",
    };
  if (report.loadChanges.length > 0)
    return { exitCode: exitCodes.unexpected, reason: 'the load was changed during the run' };
  if (
    outdatedAt !== undefined &&
    Date.parse(report.run.startedAt ?? '') + report.run.durationMs > Date.parse(outdatedAt)
  )
    return { exitCode: exitCodes.unexpected, reason: 'another revision was deployed before the run had ended' };
  const silent = report.missingRegions ?? regionsWithoutLoad(report, Object.keys(test?.nodes ?? {}));
  return silent.length === 0
    ? null
    : { exitCode: exitCodes.nodesLost, reason: `no load came from ${silent.join(', ')}` };
}
