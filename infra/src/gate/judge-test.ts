import { type ExitCode, exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { whyUnacceptable } from '../../../node/src/load/baselines.ts';
import { doubtText, exitCodeOf } from '../../../node/src/load/judgement.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { oldRunProblem } from '../operations/old-nodes.ts';
import { deviationOf } from './deviation.ts';
import { completeResult } from './earlier-results.ts';
import type { TestVersion } from './stack-tests.ts';

/** What the run of a stack's test means for the update (ADR 161). */
export interface Judgement {
  readonly exitCode: ExitCode;
  /** Why the test fails, if its result does not say so. */
  readonly reason?: string;
  /** When somebody accepted the run. Absent if that has no effect. */
  readonly acceptedAt?: string;
  /** Why accepting the run does not make it pass. */
  readonly unacceptable?: string;
}

/**
 * Judges a test by its own run. Updates, `tutti cloud result --test` and the choice of a baseline all use this. `files` is
 * the `filesDigest` that an update expects.
 */
export function judgeTest(stored: RunReport, version: TestVersion, files?: string): Judgement {
  const onOldNodes = version.needsNewNodes ? oldRunProblem(stored) : null;
  if (onOldNodes !== null)
    return { exitCode: exitCodes.noCluster, reason: onOldNodes, unacceptable: 'old nodes ran it' };
  const report = completeResult(stored, version);
  const exitCode = exitCodeOf(report);
  const deviation = deviationOf(report, version, files);
  if (deviation !== null)
    return { ...(exitCode === exitCodes.ok ? deviation : { exitCode }), unacceptable: deviation.reason };
  const unacceptable = whyUnacceptable(report);
  if (unacceptable !== null) {
    const hasNoKinds = report.baseline === undefined && report.run.baseline !== undefined;
    return {
      exitCode,
      unacceptable: hasNoKinds ? 'an earlier release started it; repeat the test first' : unacceptable,
    };
  }
  const acceptedAt = version.acceptedRuns?.get(report.run.id);
  if (acceptedAt !== undefined) return { exitCode: exitCodes.ok, acceptedAt };
  const reason =
    exitCodeOf(stored) === exitCodes.ok
      ? (earlierDoubt(report, version) ?? report.baseline?.failure ?? earlierEscape(report, version))
      : undefined;
  return reason === undefined ? { exitCode } : { exitCode: exitCodes.thresholdsFailed, reason };
}

/** Up to 0.9.0, a checkout without the keys could start the test of a strict stack, and skip its comparison. */
function earlierEscape(
  { skippedThresholds = [] }: RunReport,
  { followsStrictUpdate, test }: TestVersion,
): string | undefined {
  const hasEscaped = followsStrictUpdate && !test?.comparison?.isStrict && skippedThresholds.length > 0;
  return hasEscaped ? 'an update without a strict baseline started this test' : undefined;
}

/** The doubt about a result of 0.9.0 left its exit code at 0, and failed only a test with `recent`. */
function earlierDoubt({ responseChanges = [], scenarios }: RunReport, { test }: TestVersion): string | null {
  const open = responseChanges.filter(({ isAccepted }) => !isAccepted);
  return test?.baseline === 'recent' && open.length > 0 ? doubtText({ responseChanges: open, scenarios }) : null;
}
