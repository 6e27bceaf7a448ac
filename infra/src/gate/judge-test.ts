import { type ExitCode, exitCodeMeanings, exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { groupBy } from '../../../node/src/lib/collections.ts';
import { sumBy } from '../../../node/src/lib/sum.ts';
import { hashOfText } from '../../../node/src/lib/text/hash.ts';
import { doubtText, exitCodeOf } from '../../../node/src/load/judgement.ts';
import { worstFailures } from '../../../node/src/load/figures/undiluted.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import { describeThreshold } from '../../../node/src/load/plan/thresholds.ts';
import type { ResponseChange, RunReport } from '../../../node/src/load/result/schema/report.ts';
import { oldRunProblem } from '../operations/old-nodes.ts';
import { deviationOf } from './deviation.ts';
import type { TestVersion } from './stack-tests.ts';

/** Errors are often quick, so a sound revision would fail against a run with this much more of them. */
const brokenFromPoints = 10;
/** A region that is there for this share of a run still sets nearly the same percentiles. */
const minPresence = 0.9;
/** A page whose size differs by more than this factor from an accepted one is another page. */
const samePageFactor = 1.25;

/** What the run of a stack's test means for the update (ADR 161). */
export interface Judgement {
  readonly exitCode: ExitCode;
  /** Why the test fails, if its result does not say so. */
  readonly reason?: string;
  /** When somebody accepted the run. Absent if that has no effect. */
  readonly acceptedAt?: string;
  /** Present if the test passes only because somebody has accepted such pages in an earlier run. */
  readonly hasAcceptedPages?: true;
  /** Why accepting the run does not make it pass. */
  readonly unacceptable?: string;
}

/** What only an update knows of its test. */
interface Expected {
  /** The `filesDigest`. */
  readonly files?: string;
  readonly isStrict?: boolean | undefined;
}

/** Judges a test by its own run. Updates, `tutti cloud result --test` and the choice of a baseline all use this. */
export function judgeTest(report: RunReport, version: TestVersion, { files, isStrict }: Expected = {}): Judgement {
  const onOldNodes = version.needsNewNodes ? oldRunProblem(report) : null;
  if (onOldNodes !== null)
    return { exitCode: exitCodes.noCluster, reason: onOldNodes, unacceptable: 'old nodes ran it' };
  const judged = withoutAcceptedPages(report, version);
  const exitCode = exitCodeOf(judged);
  const deviation = deviationOf(report, version, files);
  if (deviation !== null)
    return { ...(exitCode === exitCodes.ok ? deviation : { exitCode }), unacceptable: deviation.reason };
  const unacceptable = failureBesideBaseline(report, version);
  if (unacceptable !== null) return { exitCode, unacceptable };
  const acceptedAt = version.acceptedRuns?.get(report.run.id);
  if (acceptedAt !== undefined) return { exitCode: exitCodes.ok, acceptedAt };
  const reason =
    exitCode === exitCodes.ok ? (earlierDoubt(judged, version) ?? whyNotCompared(report, version, isStrict)) : null;
  if (reason !== null) return { exitCode: exitCodes.thresholdsFailed, reason };
  return { exitCode, ...(exitCode === exitCodes.ok && exitCodeOf(report) !== exitCode && { hasAcceptedPages: true }) };
}

/** Leaves out which steps or regions a threshold is about, because a result has one row for each part of `each`. */
const conditionHash = (text: string): number => hashOfText(text.replace(/ \(.*/s, ' (scoped)'));

/** Identifies the thresholds with fixed limits. In a result, those on the baseline look just the same. */
export const fixedConditions = ({ thresholds = [] }: Plan): number[] => [
  ...new Set(thresholds.map((threshold) => conditionHash(describeThreshold(threshold)))),
];

/** Identifies the thresholds on the baseline, with their margins. */
export const relativeConditions = ({ baselineThresholds = [] }: Plan): number[] =>
  baselineThresholds.map((threshold) => hashOfText(describeThreshold(threshold)));

const isFixed = (text: string, { test }: TestVersion): boolean =>
  test?.comparison?.fixed.includes(conditionHash(text)) ?? true;

/** A failed threshold decides the exit code, and so hides that the generators were overloaded or nodes were lost. */
function failureBesideBaseline(report: RunReport, version: TestVersion): string | null {
  const { thresholds: all = [] } = report;
  const thresholds = all.filter(({ text }) => isFixed(text, version));
  const exitCode = exitCodeOf({ ...report, thresholds, responseChanges: [] });
  if (exitCode === exitCodes.ok) return null;
  if (version.test?.comparison === undefined && report.run.baseline !== undefined)
    return 'an earlier release started it; repeat the test first';
  const failed = [...thresholds, ...(report.defaultThresholds ?? [])].find(({ passed }) => passed === false);
  if (failed !== undefined) return `it fails the fixed limit ${failed.text}`;
  if (all.some(({ stoppedRun }) => stoppedRun)) return 'abortOnFail cut it short; test it without that key first';
  return `even without its baseline, it has exit code ${exitCode}: ${exitCodeMeanings[exitCode]}`;
}

const pageOf = ({ code, scenario, step, address, bytes }: ResponseChange): [hash: number, bytes: number] => [
  hashOfText(JSON.stringify([code, scenario, step, address])),
  Math.round(bytes),
];

/** Identifies the pages that replaced others within a run. A repeated test gets them again, whatever its baseline is. */
export const changedPages = ({ responseChanges = [] }: RunReport): [hash: number, bytes: number][] =>
  responseChanges.filter(({ isAgainstBaseline }) => !isAgainstBaseline).map(pageOf);

function withoutAcceptedPages({ responseChanges = [], ...report }: RunReport, { test }: TestVersion): RunReport {
  const isAccepted = (change: ResponseChange): boolean => {
    const [hash, bytes] = pageOf(change);
    const isSame = ([other, size]: readonly [number, number]): boolean =>
      other === hash && Math.max(size, bytes) <= samePageFactor * Math.min(size, bytes);
    return !change.isAgainstBaseline && test?.comparison?.acceptedPages?.some(isSame) === true;
  };
  const others = responseChanges.filter((change) => !isAccepted(change));
  return others.length === 0 ? report : { ...report, responseChanges: others };
}

/** The doubt about a result of 0.9.0 left its exit code at 0, and failed only a test with `recent`. */
const earlierDoubt = (report: RunReport, { test }: TestVersion): string | null =>
  test?.baseline === 'recent' ? doubtText(report) : null;

function whyNotCompared(report: RunReport, version: TestVersion, isStrict = false): string | null {
  const comparison = version.test?.comparison;
  if (!comparison?.isStrict)
    return isStrict && version.followsStrictUpdate ? 'an update without a strict baseline started this test' : null;
  if (comparison.kind === 'first') return null;
  if (comparison.obstacle !== undefined) return `nothing was compared, because ${comparison.obstacle}`;
  // `allowLost` has its own limit for what may pass.
  const absence = report.verdict.lost === undefined ? absenceIn(report) : null;
  if (absence !== null) return `${absence}, so the load was not the baseline's`;
  const { thresholds = [], skippedThresholds = [] } = report;
  const empty =
    skippedThresholds[0] ??
    thresholds.find(({ passed, isExempt, text }) => passed === null && !isExempt && !isFixed(text, version));
  return empty === undefined ? null : `the threshold ${empty.text} compared nothing`;
}

/**
 * Says which region missed much of a run, or returns null. Other regions take over its load, so the run may be valid. But
 * the most distant region sets the percentiles, and a slower service could pass without it.
 */
export function absenceIn({ nodes }: RunReport): string | null {
  const presence = [...groupBy(nodes, ({ node }) => node).values()].map((sessions) => ({
    region: sessions[0]!.region,
    hasSent: sessions.some(({ books }) => books.fired > 0),
    ms: sumBy(sessions, ({ countedMs }) => countedMs),
  }));
  const longestOf = (some: typeof presence): number => Math.max(...some.map(({ ms }) => ms));
  for (const [region, own] of groupBy(presence, (each) => each.region)) {
    const share = longestOf(own) / longestOf(presence);
    if (share < minPresence && own.some(({ hasSent }) => hasSent))
      return `${region} took part in only ${Math.floor(share * 100)} % of the run`;
  }
  return null;
}

export function failedShareOf({ totals }: RunReport): number {
  const { failed, attempts } = worstFailures(totals);
  return failed === 0 ? 0 : failed / attempts;
}

/** Returns whether a run has too many failures to replace its baseline. */
export function isBroken(report: RunReport, { test }: TestVersion): boolean {
  const before = test?.comparison?.failedShare;
  // Decimal fractions are rarely exact.
  return before !== undefined && Number(((failedShareOf(report) - before) * 100).toFixed(6)) >= brokenFromPoints;
}
