// The sentences beside the verdict of a stack's test. They contain labels, so the caller must escape them.
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { comparisonNotes, isBroken } from '../../../node/src/load/baselines.ts';
import { doubtText, exitCodeOf, type Headline, headlineOf, headlineText } from '../../../node/src/load/judgement.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { objectOf } from '../outputs.ts';
import { acceptedFolder } from '../plan/test-request.ts';
import type { TestVersion } from './stack-tests.ts';
import { completeResult } from './earlier-results.ts';
import type { Judgement } from './judge-test.ts';

export const dateOf = (time: string): string => `${time.slice(0, 16).replace('T', ' ')} UTC`;

/** Returns the outcome of a test where it differs from that of its run, and otherwise undefined. */
export function ownOutcome(report: RunReport, { reason, acceptedAt }: Judgement): Omit<Headline, 'notes'> | undefined {
  if (reason !== undefined) return { outcome: 'Failed', reason, tone: 'bad' };
  if (acceptedAt === undefined) return undefined;
  return { outcome: `Accepted on ${dateOf(acceptedAt)}`, reason: headlineOf(report).reason, tone: 'warning' };
}

/** Returns the outcome in one sentence. */
export const testHeadline = (report: RunReport, judgement: Judgement): string =>
  headlineText({ ...headlineOf(report), ...ownOutcome(report, judgement) });

/** Says what the comparison is worth, and how to accept a run that has failed it. */
export function comparisonLines(stored: RunReport, version: TestVersion, judgement: Judgement): readonly string[] {
  const report = completeResult(stored, version);
  const { kind, lacksThreshold = false } = report.baseline ?? {};
  const [hasPassed, isAccepted] = [judgement.exitCode === exitCodes.ok, judgement.acceptedAt !== undefined];
  return [
    kind === 'unused' && 'NOT COMPARED: the plan has no threshold on the baseline, such as "p95 < baseline + 20%"',
    hasPassed && wrongPageLine(report, version),
    ...comparisonNotes(report, isAccepted),
    isAccepted && isBroken(report) && 'this run does not become the baseline, because far more of its requests failed',
    ...(!hasPassed || (lacksThreshold && !isAccepted) ? acceptanceLines(report, version, judgement) : []),
  ].filter((line) => typeof line === 'string');
}

function wrongPageLine(report: RunReport, { test }: TestVersion): string | null {
  const doubt = doubtText(report);
  if (doubt === null) return null;
  if (test?.baseline === 'recent' || exitCodeOf(report) !== exitCodes.ok || report.responseChanges![0]!.isAccepted)
    return `WARNING: ${doubt}; the test passes, because such responses were accepted`;
  const asBaseline = test?.comparison?.kind === 'first' || test?.comparison?.origin !== undefined;
  const effect = asBaseline ? ', and as a baseline its times could fail a sound revision' : '';
  return `WARNING: ${doubt}; the test passes all the same${effect}. The report has an assertion that settles the doubt`;
}

function acceptanceLines(
  { run }: RunReport,
  version: TestVersion,
  { exitCode, unacceptable }: Judgement,
): readonly string[] {
  const record = `gs://${objectOf(version.submission).bucket}/${acceptedFolder}${run.id}`;
  // An update from another checkout may deploy another revision, so the advice is never a bare `pulumi up`.
  const then = exitCode === exitCodes.ok ? [] : ['then repeat this update, with the same revision'];
  if (unacceptable === undefined) return [`to accept this run: whoami | gcloud storage cp - ${record}`, ...then];
  const mayTry =
    version.acceptedRuns?.has(run.id) || (run.baseline !== undefined && exitCode === exitCodes.thresholdsFailed);
  return mayTry ? [`this run cannot be accepted: ${unacceptable}`] : [];
}
