import { sumBy, sumOfKnown } from '../../lib/sum.ts';
import { unresolvedThresholds } from '../judge/baseline/index.ts';
import type { MeasuredRegion } from '../judge/thresholds/index.ts';
import { zeroCounts, type IterationCounts } from '../measure/measurements.ts';
import { addCounts } from '../measure/merge.ts';
import type { Timeline } from '../measure/timeline/timeline.ts';
import { describeLoad } from '../plan/describe-load.ts';
import { shortName } from '../plan/limits.ts';
import type { Plan } from '../plan/plan.ts';
import { arrivalsOf, countsByLoad, type Schedule, schedulesOf } from '../plan/schedules.ts';
import { arrivalTimeMs, evenly } from '../schedule/arrivals.ts';
import { meanUsers, termsAt } from '../schedule/load-changes.ts';
import { latestTerms, loadChangesIn, tablesOf } from '../schedule/schedule-tables.ts';
import type { StripeTable } from '../schedule/types.ts';
import { PlanValueMask } from '../secrets/plan-value-mask.ts';
import { responseProgress } from './breakdown.ts';
import { recentFigures } from './periods.ts';
import type { ReportedLoad, ReportInput } from './report-input.ts';
import { hookReports, hooks, type HookReports } from './setup-teardown.ts';
import type { RunProgress } from '../result/progress.ts';
import type { RunReport } from '../result/schema/report.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import { isResources } from '../plan/step-classes.ts';
import { worstLoss } from './lost-load.ts';

/** The state of a run, in the form that standalone runs and clusters share. Reports and progress are built from it. */
export interface RunTally extends Pick<RunReport['run'], 'id' | 'planHash' | 'submission' | 'state' | 'ended'> {
  /** As in the result. `state` must then be `aborted`, with the reason in `ended`. */
  readonly incomplete?: true;
  readonly label?: string | undefined;
  readonly plan: Plan;
  /** Replaces `plan.baselineThresholds`, which a stored plan of 0.9.0 lacks. */
  readonly skippedThresholds?: readonly string[];
  readonly rules: RunReport['run']['rules'];
  readonly startedAtUnixMs: number | null;
  readonly tables: readonly StripeTable[];
  /** The hooks that have begun. */
  readonly hooks: HookReports;
  /** The position of the threshold that stopped the run. */
  readonly stoppedBy: number | undefined;
  readonly readings?: ReportInput['readings'];
  readonly regions: readonly MeasuredRegion[];
  readonly timeline: Timeline;
  /** As in `ReportInput`. */
  readonly reportedSeconds: number;
}

const isOver = ({ state }: RunTally): boolean => state === 'finished' || state === 'aborted';

/** The fields of `ReportInput` that follow from a tally. */
type Tallied =
  | 'run'
  | 'plan'
  | 'settled'
  | 'planned'
  | 'loads'
  | 'termsOfLoads'
  | 'users'
  | 'regions'
  | 'loadChanges'
  | 'timeline'
  | 'reportedSeconds';

/** What only the run knows of a load: the iterations that it has planned, and when it ends. */
type LoadOutcome = Pick<ReportedLoad, 'planned'> & { readonly endMs: number };

/** Returns the iterations of all loads, or undefined unless each has a fixed number. */
function fixedIterations(plan: Plan): number | undefined {
  const total = sumBy(schedulesOf(plan), ({ load }) => load.iterations ?? Infinity);
  return total === Infinity ? undefined : total;
}

/**
 * Two arrivals at 1/s take two seconds, however soon the second is answered. Returns 0 unless a rate has a fixed number of
 * iterations, and Infinity if it plans no further arrival.
 */
function endOfArrivals({ isClosed, load }: Schedule): number {
  const { iterations, ...unlimited } = evenly(load);
  return isClosed || iterations === undefined ? 0 : arrivalTimeMs(unlimited, iterations);
}

/** Returns the time by which the rates of a run are divided. A run does not wait for it once its iterations have ended. */
function loadTimeMs(tally: RunTally, endMs: number): number {
  if (tally.ended !== 'completed' || !rulesOf(tally).lastsAsPlanned) return endMs;
  const endsMs = schedulesOf(tally.plan).map((schedule) => {
    const plannedMs = endOfArrivals(schedule);
    return plannedMs === Infinity ? 0 : Math.min(schedule.endMs, plannedMs);
  });
  return Math.max(endMs, ...endsMs);
}

function reportedLoads(
  { plan, tables }: RunTally,
  durationMs: number,
  outcomes: readonly LoadOutcome[],
): readonly ReportedLoad[] {
  const terms = latestTerms(plan, tables);
  return schedulesOf(plan).map((schedule, index) => {
    const { planned, endMs } = outcomes[index]!;
    const fromMs = schedule.load.follows ? Math.min(schedule.startMs, durationMs) : schedule.startMs;
    const nextMs = Math.min(schedule.endMs, endOfArrivals(schedule));
    const toMs = countsByLoad(plan) ? Math.max(fromMs, Math.min(Math.max(endMs, nextMs), durationMs)) : durationMs;
    const users = schedule.isClosed ? meanUsers(schedule, tablesOf(plan, schedule, tables), toMs) : null;
    return { schedule, terms: terms[index]!, fromMs, toMs, planned, users };
  });
}

/** Completes the input of a report. `durationMs` becomes `run.durationMs`. */
export function reportInputOf(
  tally: RunTally,
  endMs: number,
  { loads: outcomes, ...rest }: Omit<ReportInput, Tallied> & { readonly loads: readonly LoadOutcome[] },
): ReportInput {
  const { id, planHash, submission, state, ended, plan, rules, startedAtUnixMs, tables, stoppedBy } = tally;
  const durationMs = loadTimeMs(tally, endMs);
  const loads = reportedLoads(tally, durationMs, outcomes);
  const planned = loads.map((load) => load.planned);
  const iterations = fixedIterations(plan);
  const arrivals = arrivalsOf(schedulesOf(plan));
  const termsOfLoads = loads.map(({ schedule }) =>
    tablesOf(plan, schedule, tables).map(({ fromMs }, at, all) => ({ fromMs, terms: termsAt(schedule, all, at) })),
  );
  const allowedShare = state === 'finished' ? plan.allowedLostShare : undefined;
  const lostLoad = allowedShare !== undefined && {
    ...worstLoss({ ...tally, ...rest, loads, termsOfLoads }),
    allowedShare,
  };
  const baseline = plan.baseline?.name;
  return {
    run: {
      id,
      ...(tally.label !== undefined && { label: tally.label }),
      planHash,
      submission,
      planName: plan.metadata.name,
      ...(plan.fileName !== undefined && { planFile: plan.fileName }),
      ...(plan.profile !== undefined && { profile: plan.profile }),
      tenant: plan.metadata.tenant,
      state,
      startedAt: startedAtUnixMs === null ? null : new Date(startedAtUnixMs).toISOString(),
      durationMs,
      plannedDurationMs: plan.durationMs,
      load: describeLoad(plan),
      ...(arrivals && { arrivals }),
      ...(iterations !== undefined && { plannedIterations: iterations }),
      target: shownTargetOf(plan),
      ...(plan.traceUrl !== undefined && { traceUrl: plan.traceUrl }),
      ...(baseline !== undefined && { baseline }),
      ...(plan.fingerprint && { fingerprint: plan.fingerprint }),
      ...(rules !== undefined && { rules, bodies: plan.showBodies ? 'shown' : 'withheld' }),
      ended,
      ...(tally.incomplete && { incomplete: true }),
    },
    plan,
    ...(rulesOf(tally).recordsSent && { observedPlan: plan }),
    skippedThresholds: tally.skippedThresholds ?? unresolvedThresholds(plan),
    settled: isOver(tally),
    ...hookReports(plan, tally.hooks, ended),
    planned: planned.includes(null) ? null : sumOfKnown(planned),
    users: sumOfKnown(
      loads.map(({ users, fromMs, toMs }) =>
        users === null || durationMs === 0 ? users : users * ((toMs - fromMs) / durationMs),
      ),
    ),
    ...(countsByLoad(plan) && { loads }),
    ...(stoppedBy !== undefined && { stoppedBy }),
    ...(tally.readings && { readings: tally.readings }),
    ...(lostLoad && { lostLoad }),
    regions: tally.regions,
    termsOfLoads,
    loadChanges: loadChangesIn(plan, tables),
    timeline: tally.timeline,
    reportedSeconds: tally.reportedSeconds,
    ...rest,
  };
}

type OwnProgress = 'elapsedMs' | 'durationMs' | 'iterationsPerSecond' | 'nodesFiring' | 'standbyPerSecond' | 'nodes';

/** Completes the progress of a run. `counts` has an element for each node. */
export function progressOf(
  tally: RunTally,
  counts: readonly { readonly books: Readonly<IterationCounts>; readonly inFlight: number }[],
  { elapsedMs: runTimeMs, durationMs, nodes, ...rates }: Pick<RunProgress, OwnProgress>,
): RunProgress {
  const { plan, ended } = tally;
  const total = zeroCounts();
  for (const { books } of counts) addCounts(total, books);
  const { fired, answered, failed, dropped } = total;
  const inFlight = sumBy(counts, (node) => node.inFlight);
  const steps = tally.regions.flatMap(({ measurements }) =>
    measurements.scenarios.flatMap((each, at) => {
      const planned = plan.scenarios[at]!;
      return planned.measured === false ? [] : each.steps.filter((_, row) => !isResources(planned.steps[row]!));
    }),
  );
  const elapsedMs = Math.min(durationMs, Math.max(0, runTimeMs));
  const iterations = fixedIterations(plan);
  // A run with a fixed number of iterations ends with its last iteration or its duration, whichever comes first.
  const shareDone = Math.max(
    durationMs === 0 ? 1 : elapsedMs / durationMs,
    (answered + failed) / (iterations ?? Infinity),
  );
  const stage = ended === null && hooks.find((hook) => tally.hooks[hook]?.state === 'running');
  const recent = !isOver(tally) && recentFigures(tally.timeline.run, tally.reportedSeconds, rulesOf(tally).hasDetails);
  return {
    runId: tally.id,
    state: tally.state,
    reason: ended,
    planHash: tally.planHash,
    planName: shortName(plan.metadata.name),
    tenant: plan.metadata.tenant,
    elapsedMs,
    durationMs,
    percent: shareDone * 100,
    ...(iterations !== undefined && { plannedIterations: iterations }),
    ...(stage && { stage }),
    iterations: { fired, answered, failed, dropped, inFlight },
    requests: sumBy(steps, (step) => step.requests),
    failedRequests: sumBy(steps, (step) => step.failed),
    ...rates,
    ...responseProgress(steps),
    nodes,
    ...(recent && { recent }),
  };
}

/** Returns the base URL of a plan without its secrets. */
export const shownTargetOf = (plan: Plan): string => plan.shownTarget ?? new PlanValueMask().url(plan.baseUrl);
