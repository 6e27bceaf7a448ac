import { exitCodeMeanings, exitCodes } from '../../../lib/exit-codes.ts';
import { hashOfText } from '../../../lib/text/hash.ts';
import { formatBound, isLowerBound } from '../../figures/times.ts';
import type { Baseline } from '../../plan/plan.ts';
import { comparisonShape } from '../../plan/stored.ts';
import type { ResponseChange, RunReport, ThresholdReport } from '../../result/schema/report.ts';
import { exitCodeOf } from '../exit-code.ts';
import { absenceIn, isInSeries, joinsBaseline, whyNotTypical } from './passes.ts';

// What a run's comparison with its baseline means for its outcome.

type Comparison = Omit<Baseline, 'name' | 'limits' | 'responses'>;

/** A page whose size differs by more than this factor from an accepted one is another page. */
const samePageFactor = 1.25;

/** Adds the comparison to a result. A run that should have been compared, and was not, then fails. */
export function withComparison(measured: RunReport, given: Comparison): RunReport {
  const baseline = comparisonShape.parse(given);
  const report = { ...withAcceptedPages(measured, baseline), baseline };
  const code = exitCodeOf(report);
  // The exit code of a run that is not valid says more.
  if (report.run.ended === null || (code !== exitCodes.ok && code !== exitCodes.thresholdsFailed)) return report;
  const failure = whyNotCompared(report, baseline);
  const judged = { ...report, baseline: { ...baseline, ...(failure !== null && { failure }) } };
  const notes = comparisonNotes(judged);
  const joins = isInSeries(judged) && joinsBaseline(judged);
  return { ...judged, baseline: { ...judged.baseline, ...(joins && { joins }), ...(notes.length > 0 && { notes }) } };
}

function whyNotCompared(report: RunReport, { kind, obstacle, regions }: Comparison): string | null {
  if (kind === 'impossible') return `nothing was compared, because ${obstacle!}`;
  if (kind !== 'compared') return null;
  if (report.loadChanges.length > 0) return "the load was changed during the run, so it was not the baseline's";
  const [before, now] = [regions, report.regions.map(({ region }) => region)].map((each) =>
    each?.toSorted().join(', '),
  );
  // `allowLost` has its own limit for what may pass.
  if (report.verdict.lost === undefined) {
    const absence = (before ?? now) === now ? absenceIn(report) : `it came from ${now!} instead of ${before!}`;
    if (absence !== null) return `${absence}, so the load was not the baseline's`;
  }
  const { thresholds = [], skippedThresholds = [] } = report;
  const ofBaseline = thresholds.filter((each) => each.kind === 'baseline');
  // One region may miss a rare step, or send none of a load, and one value of a split may have no times.
  const scopeOf = ({ condition }: ThresholdReport): string =>
    JSON.stringify({ ...condition, region: undefined, value: undefined });
  const judged = new Set(ofBaseline.filter(({ passed, isExempt }) => passed !== null || isExempt).map(scopeOf));
  const empty = skippedThresholds[0] ?? ofBaseline.find((each) => !judged.has(scopeOf(each)));
  return empty === undefined ? null : `the threshold ${empty.text} compared nothing`;
}

/** Says what a comparison is worth, and why a pass does not join the baseline. A stack may have accepted the run afterwards. */
export function comparisonNotes(
  report: RunReport,
  isAccepted = report.baseline?.kind === 'accepted',
): readonly string[] {
  const { kind, lacksThreshold } = report.baseline ?? {};
  const hasPassed = exitCodeOf(report) === exitCodes.ok;
  const isOwnPass = hasPassed && !isAccepted && (kind === 'first' || kind === 'compared');
  const untypical = isOwnPass ? whyNotTypical(report) : null;
  return [
    kind === 'first' &&
      'NOT COMPARED: there was no baseline yet; the first run that passes sets it, however slow it is',
    kind === 'accepted' &&
      (hasPassed
        ? 'NOT COMPARED: this run is accepted, and starts the baseline anew'
        : 'this run is not accepted, because it fails even without a baseline'),
    driftText(report),
    isOwnPass &&
      lacksThreshold &&
      'this run replaces its baseline only if you accept it, because a threshold on the baseline has changed',
    untypical !== null && `this run does not become the baseline, because ${untypical}`,
  ].filter((note) => typeof note === 'string');
}

/** Each revision may stay within the margin of the previous one while the service gets several times slower. */
function driftText({ totals: { response }, baseline }: RunReport): string | null {
  const origin = baseline?.origin;
  if (origin === undefined || origin.p95 === 0 || response.count === 0) return null;
  const percent = Math.round((response.p95 / origin.p95 - 1) * 100);
  const now = formatBound(response.p95, isLowerBound(response, 'p95'));
  const which = origin.isAccepted ? 'the last accepted run' : 'the first baseline';
  return `p95 is ${now}: ${percent < 0 ? '' : '+'}${percent} % against ${formatBound(origin.p95, false)} in ${which}, ${origin.name}`;
}

/**
 * Says why accepting a run would not make it pass, or returns null. A failed threshold decides the exit code, and so hides
 * that the generators were overloaded or nodes were lost.
 */
export function whyUnacceptable({ baseline: _baseline, thresholds: all = [], ...report }: RunReport): string | null {
  const thresholds = all.filter(({ kind }) => kind !== 'baseline');
  const exitCode = exitCodeOf({ ...report, thresholds, responseChanges: [] });
  if (exitCode === exitCodes.ok) return null;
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

function withAcceptedPages(report: RunReport, { kind, acceptedPages = [] }: Comparison): RunReport {
  const isAccepted = (change: ResponseChange): boolean => {
    const [hash, bytes] = pageOf(change);
    const isSame = ([other, size]: readonly [number, number]): boolean =>
      other === hash && Math.max(size, bytes) <= samePageFactor * Math.min(size, bytes);
    return kind === 'accepted' || (!change.isAgainstBaseline && acceptedPages.some(isSame));
  };
  const responseChanges = report.responseChanges?.map((each) =>
    isAccepted(each) ? { ...each, isAccepted: true as const } : each,
  );
  return { ...report, ...(responseChanges && { responseChanges }) };
}
