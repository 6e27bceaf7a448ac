// The sentences beside the verdict of a stack's test. They contain labels, so the caller must escape them.
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { formatBound, isLowerBound } from '../../../node/src/load/figures/times.ts';
import { doubtText, exitCodeOf, type Headline, headlineOf, headlineText } from '../../../node/src/load/judgement.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { objectOf } from '../outputs.ts';
import { acceptedFolder } from '../plan/test-request.ts';
import type { TestVersion } from './stack-tests.ts';
import { absenceIn, isBroken, type Judgement } from './judge-test.ts';

export const dateOf = (time: string): string => `${time.slice(0, 16).replace('T', ' ')} UTC`;

export const runNameOf = ({ run: { id, label } }: RunReport): string => (label === undefined ? id : `${label} (${id})`);

/** Returns the outcome of a test where it differs from that of its run, and otherwise undefined. */
export function ownOutcome(
  report: RunReport,
  { reason, acceptedAt, hasAcceptedPages }: Judgement,
): Omit<Headline, 'notes'> | undefined {
  if (reason !== undefined) return { outcome: 'Failed', reason, tone: 'bad' };
  if (hasAcceptedPages) {
    const { responseChanges: _accepted, ...rest } = report;
    const { outcome, reason: why } = headlineOf(rest);
    return { outcome, reason: why, tone: 'warning' };
  }
  if (acceptedAt === undefined) return undefined;
  return { outcome: `Accepted on ${dateOf(acceptedAt)}`, reason: headlineOf(report).reason, tone: 'warning' };
}

/** Returns the outcome in one sentence. */
export const testHeadline = (report: RunReport, judgement: Judgement): string =>
  headlineText({ ...headlineOf(report), ...ownOutcome(report, judgement) });

/** Says what the comparison is worth, and how to accept a run that has failed it. */
export function comparisonLines(report: RunReport, version: TestVersion, judgement: Judgement): readonly string[] {
  const { isStrict, kind, lacksThreshold } = version.test?.comparison ?? {};
  const hasPassed = judgement.exitCode === exitCodes.ok;
  const isOwnPass = hasPassed && judgement.acceptedAt === undefined;
  const absence = isOwnPass && isStrict ? absenceIn(report) : null;
  const keepsBaseline = isOwnPass && lacksThreshold;
  return [
    kind === 'first' &&
      'NOT COMPARED: there was no baseline for this load yet; the first test that passes sets it, however slow it is',
    kind === 'unused' && 'NOT COMPARED: the plan has no threshold on the baseline, such as "p95 < baseline + 20%"',
    hasPassed && wrongPageLine(report, version),
    driftLine(report, version),
    keepsBaseline &&
      'this run replaces its baseline only if you accept it, because a threshold on the baseline has changed',
    hasPassed &&
      isBroken(report, version) &&
      'this run does not replace its baseline, because far more of its requests failed',
    absence !== null && `this run does not become the baseline, because ${absence}`,
    ...(!hasPassed || keepsBaseline ? acceptanceLines(report, version, judgement) : []),
  ].filter((line) => typeof line === 'string');
}

function wrongPageLine(report: RunReport, { test }: TestVersion): string | null {
  const doubt = doubtText(report);
  if (doubt === null) return null;
  if (test?.baseline === 'recent' || exitCodeOf(report) !== exitCodes.ok)
    return `WARNING: ${doubt}; the test passes, because such responses were accepted`;
  const asBaseline = test?.comparison?.kind === 'first' || test?.comparison?.origin !== undefined;
  const effect = asBaseline ? ', and as a baseline its times could fail a sound revision' : '';
  return `WARNING: ${doubt}; the test passes all the same${effect}. The report has an assertion that settles the doubt`;
}

/** Each revision may stay within the margin of the previous one while the service gets several times slower. */
function driftLine({ totals: { response } }: RunReport, { test }: TestVersion): string | null {
  const origin = test?.comparison?.origin;
  if (origin === undefined || origin.p95 === 0 || response.count === 0) return null;
  const percent = Math.round((response.p95 / origin.p95 - 1) * 100);
  const now = formatBound(response.p95, isLowerBound(response, 'p95'));
  const which = origin.isAccepted ? 'the last accepted run' : 'the first baseline';
  return `p95 is ${now}: ${percent < 0 ? '' : '+'}${percent} % against ${formatBound(origin.p95, false)} in ${which}, ${origin.name}`;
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
