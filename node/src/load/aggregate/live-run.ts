import type { Plan } from '../plan/plan.ts';
import { describeThreshold } from '../plan/thresholds.ts';
import { buildReport, type ReportInput } from './build-report.ts';
import type { LiveRun, RunProgress } from '../result/progress.ts';
import type { RunEvent } from '../result/schema/report.ts';
import { recentPeriod } from './periods.ts';
import type { LoadTerms } from '../schedule/types.ts';
import { followsTimestamps } from '../plan/schedules.ts';

/** Returns what the page and the terminal draw. Standalone runs and clusters both use this. */
export function buildLiveRun(input: ReportInput, progress: RunProgress, terms: LoadTerms, planned: LoadTerms): LiveRun {
  const { ratePerSecond, workers, durationMs, curve } = terms;
  const users = ratePerSecond === null ? workers : null;
  const hasCurve = curve !== undefined;
  const isSameAmount = (ratePerSecond ?? workers) === (planned.ratePerSecond ?? planned.workers);
  const isAsPlanned = hasCurve || (planned.curve === undefined && isSameAmount);
  const isFixed = curve?.model === 'timestamps' || input.loads?.some(({ schedule }) => followsTimestamps(schedule));
  const load = { ratePerSecond, users, durationMs, hasCurve, isAsPlanned, ...(isFixed && { isFixed }) };
  const { plan, settled, timeline, reportedSeconds } = input;
  const whole = buildReport({ ...input, timeline: { ...timeline, steps: [] }, hiddenSteps: timeline.steps });
  const regions = whole.regions.map(({ timeline: _timeline, ...region }) => ({ ...region, scenarios: [] }));
  // The page shows only the figures of whole splits, and the steps may have thousands of rows.
  const splits = whole.splits?.map((split) => ({
    ...split,
    rows: split.rows.map(({ times: _times, ...row }) => row),
    steps: [],
  }));
  const report = { ...whole, ...(splits && { splits }), regions, firedPerSecond: [], endedPerSecond: [] };
  if (settled) {
    // These are computed from the timelines of the steps.
    const { held, slowdowns, findings = [] } = buildReport(input);
    const found = { findings, ...(held && { held }), ...(slowdowns && { slowdowns }) };
    return { progress, report: { ...report, ...found }, load, recentSteps: [], recentRegions: [] };
  }
  let position = 0;
  return {
    progress,
    report,
    load,
    recentSteps: plan.scenarios.map(({ steps }) =>
      // If the plan has only one step, that step uses the series of the run.
      steps.map(() => recentPeriod(timeline.steps[position++] ?? timeline.run, reportedSeconds)),
    ),
    recentRegions: regions.map(({ region }) =>
      recentPeriod(timeline.regions.find((each) => each.region === region)?.series ?? [], reportedSeconds),
    ),
  };
}

/** `threshold` is the position of the threshold that stopped the run, if one did. */
export function stopEvent(plan: Plan, atMs: number, threshold: number | undefined): RunEvent {
  const failed = threshold === undefined ? undefined : plan.thresholds?.[threshold];
  const why = failed === undefined ? '' : `, because a threshold failed: ${describeThreshold(failed)}`;
  return { atMs, kind: 'stopped', text: `the run was stopped${why}` };
}
