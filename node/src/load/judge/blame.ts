import { lateAboveMs } from '../measure/usage.ts';
import { guessedFindings } from '../result/compat/missing-fields.ts';
import { findingsOf } from '../result/findings.ts';
import type { Finding, LoadReport, RunReport, Verdict } from '../result/schema/report.ts';
import type { MeasurementCode } from './measurement-codes.ts';

// Decides from the codes of findings what kept a run from sending its load.

/** Returns a test for findings with one of these codes. */
export const hasCode =
  (...codes: readonly MeasurementCode[]) =>
  ({ code }: Finding): boolean =>
    (codes as readonly string[]).includes(code);

const isAtLimit = hasCode('dropped_by_target', 'dropped_by_pauses', 'dropped_by_outage', 'dropped_at_limit');
const isAfterStall = hasCode('delayed_by_target');
const isOverrun = hasCode('pacing_overrun', 'pacing_too_short');
const isOfGenerators = (finding: Finding): boolean =>
  finding.effect === 'limited' && !isAtLimit(finding) && !isAfterStall(finding) && !isOverrun(finding);

/** Returns `limitedBy` for the findings that limit a run. */
export function limitOf(limiting: readonly Finding[]): Verdict['limitedBy'] {
  if (limiting.some(isOfGenerators)) return undefined;
  return limiting.some(isAtLimit) ? 'inFlight' : limiting.some(isAfterStall) ? 'stall' : 'pacing';
}

const isOfLostNodes = hasCode('node_lost', 'no_majority', 'load_not_started', 'region_missing');

/** Lists the defects that do not come from lost nodes and their elections, so that `allowLost` cannot cover them. */
export const flawsBeyondLostNodes = (findings: readonly Finding[]): readonly Finding[] =>
  findings.filter((finding) => finding.effect !== 'note' && !isOfLostNodes(finding));

/** Returns the findings that count against the measurement, also for the result of an earlier release. */
export function flawsOf(report: RunReport): readonly Finding[] {
  const flaws = findingsOf(report, 'measurement').filter(({ effect }) => effect !== 'note');
  return flaws.length > 0 ? flaws : guessedFindings(report, lateAboveMs);
}

/** A gap of up to this share of a load still changes the verdict, but not who is to blame. */
const maxGapShare = 0.01;

/** Iterations that never started have no times. If others started late, that is a finding of its own. */
function isSmallGap(finding: Finding, report: RunReport): boolean {
  if (!hasCode('load_held_back')(finding)) return false;
  const { books } = report.loads?.find(({ name }) => finding.subject === `load:${name}`) ?? report;
  const { iterations = 0, heldUserMs = 0 } = finding.figures;
  return iterations <= books.fired * maxGapShare && heldUserMs <= (books.plannedUserMs ?? 0) * maxGapShare;
}

/** Returns whether the generators fell behind for a reason of their own, so that the times include their delays. */
export function hasOwnDelays(report: RunReport): boolean {
  const { kind, limitedBy } = report.verdict;
  const own = flawsOf(report).filter(isOfGenerators);
  if (own.length > 0 && own.every((flaw) => isSmallGap(flaw, report))) return false;
  return kind === 'degraded' ? own.length > 0 : kind === 'generator-limited' && limitedBy === undefined;
}

/** These leave delays whose length is measured, unlike a lasting shortage of CPU or sockets. */
const isOfPause = hasCode('sent_late', 'read_late', 'load_held_back', 'generator_blocked');

/** Returns the most that generators which fell behind may have added to a response time, or Infinity if that is unknown. */
export function longestOwnDelayMs(report: RunReport): number {
  if (!hasOwnDelays(report)) return 0;
  const own = findingsOf(report, 'measurement').filter(isOfGenerators);
  if (own.length === 0 || !own.every(isOfPause)) return Infinity;
  const readMs = Math.max(lateAboveMs, ...report.nodes.map(({ usage }) => usage?.loopDelay.max ?? 0));
  return report.totals.lateness.max + readMs;
}

/** Returns whether the timeline shows that more load only made the target slower. */
export const isOverloaded = (report: RunReport): boolean =>
  findingsOf(report, 'target').some(({ code }) => code === 'target_overloaded' || code === 'target_saturated');

/** Returns whether the generators only paused, for at most a tenth of the median response time, and lost little load. */
const areOwnFlawsSlight = (own: readonly Finding[], report: RunReport): boolean =>
  longestOwnDelayMs(report) <= report.totals.response.p50 / 10 &&
  own.filter(hasCode('load_held_back')).every((flaw) => isSmallGap(flaw, report));

/**
 * Returns whether the slowness of the target is what kept the run, or one of its loads, from being sent as planned. That
 * is a result, and not a flaw.
 */
export function isLimitedByTarget(report: RunReport, load?: LoadReport): boolean {
  const all = flawsOf(report).filter(
    ({ subject }) => load === undefined || !subject.startsWith('load:') || subject === `load:${load.name}`,
  );
  const own = all.filter(isOfGenerators);
  // Beside a flaw of the generators, the verdict does not name the regions whose outages held back the load.
  const hasOutage = (own.length > 0 ? report.outages : (load ?? report).verdict.regions) !== undefined;
  if (hasOutage || !areOwnFlawsSlight(own, report)) return false;
  const flaws = all.filter((flaw) => !own.includes(flaw));
  const isOfTarget = hasCode('dropped_by_target', 'delayed_by_target', 'pacing_overrun');
  const mayBeOfTarget = hasCode('dropped_at_limit', 'iterations_unanswered');
  const isShown = flaws.some(isOfTarget) || (flaws.length > 0 && isOverloaded(report));
  return isShown && flaws.every((flaw) => isOfTarget(flaw) || mayBeOfTarget(flaw));
}
