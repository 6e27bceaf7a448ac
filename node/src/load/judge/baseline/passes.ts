import { groupBy } from '../../../lib/collections.ts';
import { exitCodes } from '../../../lib/exit-codes.ts';
import { sumBy } from '../../../lib/sum.ts';
import { formatShare } from '../../../lib/text/format-number.ts';
import { measuredSteps } from '../../figures/steps.ts';
import { attemptsOf } from '../../figures/times.ts';
import { isTotalFailure } from '../../figures/total-failure.ts';
import { worstFailures } from '../../figures/undiluted.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { doubtAbout } from '../compare/obstacles.ts';
import { exitCodeOf } from '../exit-code.ts';

// Which earlier runs make up a baseline (ADR 164).

/** A baseline is the median of this many passes. */
export const recentCount = 5;
/** Errors are often quick, so a sound revision would fail against a run with this share of them, or this much more. */
const brokenShare = 0.1;
/** Fewer failures of one step may be chance. */
const minBrokenFailures = 5;
/** A region that is there for this share of a run still sets nearly the same percentiles. */
const minPresence = 0.9;

/** A run that has passed, or was accepted. */
export interface Pass {
  readonly isAccepted: boolean;
  /** Null if the result is gone. */
  readonly report: RunReport | null;
}
export type Kept<Of extends Pass = Pass> = Of & { readonly report: RunReport };

export const isKept = <Of extends Pass>(pass: Of): pass is Kept<Of> => pass.report !== null;

/**
 * Returns the last `count` comparable passes, back to the last accepted one. `passes` and the answer begin with the
 * newest. A pass whose result is gone takes its place among the `count`, but is not returned. If the newest is not
 * comparable, it is the answer, so that a changed plan cannot escape to an older baseline.
 */
export async function recentPasses<Of extends Pass>(
  passes: AsyncIterable<Of> | Iterable<Of>,
  isComparable: (report: RunReport) => boolean,
  count = recentCount,
): Promise<readonly Kept<Of>[]> {
  const chosen: Of[] = [];
  for await (const pass of passes) {
    if (!isKept(pass) || isComparable(pass.report)) chosen.push(pass);
    else if (chosen.length === 0) return [pass];
    if (pass.isAccepted || chosen.length === count) break;
  }
  return chosen.filter(isKept);
}

/**
 * Chooses the baseline among results that begin with the newest. Resolves with no run if none has passed yet, and with
 * null if there has been a baseline whose results are gone.
 */
export async function baselineAmong(
  results: AsyncIterable<RunReport> | Iterable<RunReport>,
  isComparable: (report: RunReport) => boolean,
): Promise<readonly Kept[] | null> {
  const gated: Kept[] = [];
  let others: Kept[] = [];
  let hasHadBaseline = false;
  for await (const report of results) {
    const kind = isInSeries(report) ? report.baseline!.kind : 'unused';
    // Once runs are compared, one that was not cannot replace their baseline.
    if (kind !== 'unused') others = [];
    hasHadBaseline ||= kind === 'compared' || kind === 'impossible';
    if (!joinsBaseline(report)) continue;
    (kind === 'unused' ? others : gated).push({ report, isAccepted: kind === 'accepted' });
    if (kind === 'accepted' || gated.filter((pass) => isComparable(pass.report)).length === recentCount) break;
  }
  // Before the first comparison, people try a plan with all kinds of loads.
  const alike = others.filter(({ report }) => isComparable(report));
  const passes = [...gated, ...(alike.length > 0 ? alike : others)];
  return passes.length === 0 && hasHadBaseline ? null : recentPasses(passes, isComparable);
}

/** Returns whether a run was held to the passes before it, or has started them anew. */
export const isInSeries = ({ baseline }: RunReport): boolean =>
  baseline !== undefined && baseline.kind !== 'unused' && !baseline.isNamedRun;

/** A result of 0.9.0 may have exit code 0 despite failures or wrong pages. */
export const joinsBaseline = (report: RunReport): boolean =>
  exitCodeOf(report) === exitCodes.ok &&
  (report.responseChanges ?? []).every(({ isAccepted }) => isAccepted) &&
  whyUnfit(report) === null &&
  (report.baseline?.kind === 'accepted' || (!report.baseline?.lacksThreshold && whyNotTypical(report) === null));

/** Says why a result can give no limits, even if somebody names it as the baseline. Returns null if it can. */
export function whyUnfit(report: RunReport): string | null {
  const doubt = exitCodeOf(report) === exitCodes.ok ? null : doubtAbout(report);
  if (doubt !== null) return `the baseline ${doubt}`;
  if (report.loadChanges.length > 0) return "the baseline's load was changed during its run";
  const limits = (report.thresholds ?? []).filter(({ judgesFailures }) => judgesFailures);
  // A test of overload fails requests on purpose.
  if (limits.length > 0 && limits.every(({ passed }) => passed) && !isTotalFailure(report)) return null;
  const failed = "the baseline's requests failed";
  const { failed: count, attempts } = worstFailures(report.totals);
  if (isTotalFailure(report) || (count >= minBrokenFailures && count >= brokenShare * attempts))
    return `${failed} (${formatShare(count, attempts)}), and the times of errors set no limit`;
  const step = measuredSteps(report).find(
    (each) =>
      each.failed >= minBrokenFailures && each.failed >= brokenShare * attemptsOf(each) && each.kind !== 'resources',
  );
  return step ? `${failed} in "${step.name}" (${formatShare(step.failed, attemptsOf(step))})` : null;
}

/** Says why a pass would mislead later runs, or returns null. */
export const whyNotTypical = (report: RunReport): string | null =>
  isBroken(report) ? 'far more of its requests failed' : absenceIn(report);

export function failedShareOf({ totals }: RunReport): number {
  const { failed, attempts } = worstFailures(totals);
  return failed === 0 ? 0 : failed / attempts;
}

/** Returns whether a run has too many failures to replace its baseline. */
export function isBroken(report: RunReport): boolean {
  const before = report.baseline?.failedShare;
  // Decimal fractions are rarely exact.
  return before !== undefined && Number((failedShareOf(report) - before).toFixed(8)) >= brokenShare;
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
