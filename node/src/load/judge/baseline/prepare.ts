import type { Progress } from '../../../lib/progress.ts';
import { formatCounted } from '../../../lib/text/format-number.ts';
import { describeActual } from '../../figures/thresholds.ts';
import { isMeasured } from '../../plan/metrics.ts';
import type { Baseline, Plan } from '../../plan/plan.ts';
import { describeThreshold, unitOf } from '../../plan/thresholds.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { doubtText } from '../responses/names.ts';
import { changedPages } from './comparison.ts';
import { limitsOf, type Part, partsIn } from './limits.ts';
import { shortTestWarning } from './margin.ts';
import { failedShareOf, type Kept } from './passes.ts';
import { responsesIn } from './responses.ts';
import { lacksThreshold, obstacleTo } from './same-load.ts';
import { limitFrom } from './values.ts';

/** Each run passes them on, so the oldest must go some time. */
const maxAcceptedPages = 20;

interface Options {
  /** The regions that will send the load, if they are known. */
  readonly regions?: readonly string[] | undefined;
  /** The `thresholds` of the fingerprints that count as agreed. Default: that of the newest run. */
  readonly agreed?: readonly (readonly number[] | undefined)[] | undefined;
  /** Whether the caller varies the load on purpose, so that the run takes the limits, and is not judged as a comparison. */
  readonly takesOnlyLimits?: boolean | undefined;
}

export const runNameOf = ({ run: { id, label } }: RunReport): string => (label === undefined ? id : `${label} (${id})`);

/**
 * Works out all that a run of this plan needs of its baseline, and says each limit. `runs` begin with the newest. They
 * are empty for a first run, and null if their results are gone.
 */
export function prepareBaseline(
  plan: Plan,
  runs: readonly Kept[] | null,
  say: Progress,
  options: Options = {},
): Baseline {
  const isUnused = plan.baselineThresholds === undefined || options.takesOnlyLimits === true;
  const [newest] = runs ?? [];
  if (newest === undefined) {
    if (isUnused || runs !== null) return { kind: isUnused ? 'unused' : 'first', limits: [] };
    return { kind: 'impossible', obstacle: 'the result of the baseline is gone', limits: [] };
  }
  const [{ report }, reports] = [newest, runs!.map((run) => run.report)];
  const known = { failedShare: failedShareOf(report), origin: originOf(newest), ...acceptedPagesOf(newest) };
  const parts = partsIn(plan, reports);
  const obstacle = isUnused ? null : (obstacleTo(plan, report, options.regions) ?? missingFigure(parts, reports));
  if (obstacle !== null) return { kind: 'impossible', obstacle, ...known, limits: [] };
  say(describeRuns(reports));
  for (const doubt of doubtsAbout(report, plan)) say(`the baseline ${doubt}`, 'warning');
  sayLimits(parts, say);
  const pieces = parts.flatMap((each) => each.pieces.map(({ threshold }) => threshold));
  const tooShort = shortTestWarning(pieces, reports, plan.durationMs);
  if (tooShort !== null) say(tooShort, 'warning');
  const limits = limitsOf(parts);
  const taken = { ...(limits.length > 0 && { name: nameOf(reports) }), limits, ...responsesIn(report, plan) };
  if (isUnused) return { kind: 'unused', ...acceptedPagesOf(newest), ...taken };
  if (report.run.fingerprint?.mix === undefined)
    say(
      'the baseline is from an earlier release, so tutti cannot tell whether pauses, loops or conditions have changed',
      'warning',
    );
  const { agreed = [report.run.fingerprint?.thresholds] } = options;
  return {
    kind: 'compared',
    ...known,
    lacksThreshold: agreed.length > 0 && agreed.every((each) => lacksThreshold(plan, each)),
    regions: report.regions.map(({ region }) => region),
    ...taken,
  };
}

/** Names a threshold that is certain to compare nothing. With `each`, a step that the baseline never reached may not run now either. */
function missingFigure(parts: readonly Part[], reports: readonly RunReport[]): string | null {
  const isMissing = ({ pieces }: Part): boolean => pieces.every(({ found }) => typeof found === 'string');
  const wasPlanned = ({ part: { scenario, step } }: Part): boolean =>
    reports[0]!.scenarios.some(
      ({ name, steps }) => (scenario ?? name) === name && steps.some((each) => (step ?? each.name) === each.name),
    );
  const missing = parts
    .filter(isMissing)
    .find((each) => !wasPlanned(each) || parts.filter(({ written }) => written === each.written).every(isMissing));
  return missing ? `${describeThreshold(missing.part)} has no limit: ${missing.pieces[0]!.found as string}` : null;
}

function sayLimits(parts: readonly Part[], say: Progress): void {
  for (const { threshold, found } of parts.flatMap(({ pieces }) => pieces)) {
    if (typeof found === 'string') continue;
    const atLeast = found.isLowerBound && { atLeast: true as const };
    const earlier = describeActual({ actual: found.value, unit: unitOf(threshold), passed: true, ...atLeast });
    const limited = describeThreshold({ ...threshold, limit: limitFrom(threshold, found.value) });
    say(`threshold ${limited}, from a baseline of ${earlier}`, found.isLowerBound ? 'warning' : undefined);
  }
}

function doubtsAbout(report: RunReport, plan: Plan): readonly string[] {
  const turnedOff = report.scenarios.filter((each) => isMeasured(each) && plan.turnedOff?.includes(each.name));
  const wrongPages = doubtText(report);
  return [
    ...(wrongPages === null ? [] : [`may be too quick, because ${wrongPages}; its report says why`]),
    ...turnedOff.map(
      ({ name }) => `includes the scenario "${name}", which is turned off in this run; use a baseline without it`,
    ),
  ];
}

function describeRuns(reports: readonly RunReport[]): string {
  const { target } = reports[0]!.run;
  const tested = target === undefined ? '' : `, which tested ${target}`;
  return `the baseline is ${reports.length > 1 ? 'the median of ' : ''}${reports.map(runNameOf).join(', ')}${tested}`;
}

function nameOf([newest, ...older]: readonly RunReport[]): string {
  const { id, label, startedAt, target } = newest!.run;
  const started = startedAt && `${startedAt.slice(0, 16).replace('T', ' ')} UTC`;
  const others = older.length > 0 && `and ${formatCounted(older.length, 'earlier run')}, by their median`;
  return [id, label, started, target, others].filter(Boolean).join(', ');
}

function originOf({ isAccepted, report }: Kept): NonNullable<Baseline['origin']> {
  const inherited = isAccepted ? undefined : report.baseline?.origin;
  return inherited ?? { name: runNameOf(report), p95: report.totals.response.p95, isAccepted };
}

function acceptedPagesOf({ isAccepted, report }: Kept): Pick<Baseline, 'acceptedPages'> {
  const pages = [...(isAccepted ? changedPages(report) : []), ...(report.baseline?.acceptedPages ?? [])];
  return pages.length === 0 ? {} : { acceptedPages: pages.slice(0, maxAcceptedPages) };
}
