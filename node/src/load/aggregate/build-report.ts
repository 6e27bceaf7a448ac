import type { Threshold } from '../plan/thresholds.ts';
import { describeStatus } from '../plan/values/statuses.ts';
import { heldLoadOf } from './held-load.ts';
import type { Measurements, StepMeasurements } from '../measure/measurements.ts';
import { addMeasurements, createMeasurements, sumOfSteps } from '../measure/merge.ts';
import type { RunReport, ThresholdCondition } from '../result/schema/report.ts';
import { connectionsOf, nodesOf, roundTripOf } from './build-nodes.ts';
import { neverRan, tooShortFor, withLoadTimes } from './build-rates.ts';
import { regionTotals, scenariosOf, subtotalsOf, totalsOf, withExamples } from './build-steps.ts';
import type { ReportInput } from './report-input.ts';
import { judgeThresholds } from '../judge/thresholds/judge.ts';
import { samplesOf } from '../judge/thresholds/windows.ts';
import { withBatches, withTimelines } from './periods.ts';
import { stallsAndOutages } from './build-stalls.ts';
import { verdictsOf } from './build-verdicts.ts';
import { isMeasured } from '../plan/metrics.ts';
import { withMetrics } from './build-metrics.ts';
import { choosesScenario } from '../judge/thresholds/each.ts';
import { slowdownsOf } from '../judge/slowdowns.ts';
import { codeUsageOf } from '../judge/code-limit.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';

export type { ReportInput, ReportNode } from './report-input.ts';

/** Builds the report. Throws an InvariantViolation if the measurements do not have the shape of the plan. */
export function buildReport(input: ReportInput): RunReport {
  const summary = summaryOf(input);
  const { allSteps, usualMs, samples } = summary;
  const { scenarios, regions, ...metrics } = withMetrics(summary, summary.whole, input);
  const seconds = shownSeconds(input);
  const totals = { ...totalsOf(scenarios.filter(isMeasured), allSteps, input.run.durationMs), ...connectionsOf(input) };
  const rated = withLoadTimes({ totals, scenarios, regions }, input);
  const timed = withTimelines(rated, input.timeline, seconds);
  const figures = { totals: rated.totals, scenarios: timed.scenarios };
  const { stalls, outages } = stallsAndOutages(input, usualMs, seconds);
  const thresholds = judgeThresholds(input.plan, samples, { ...input, durationMs: input.run.durationMs });
  const { verdict, ...accounts } = verdictsOf({ ...input, outages }, { ...summary, thresholds }, seconds);
  const { possibleOverlaps = [] } = input;
  return {
    schema: 'tutti.report/1',
    run: input.run,
    verdict,
    ...warningsOf(input, scenarios),
    ...(input.setup && { setup: input.setup }),
    ...(input.teardown && { teardown: input.teardown }),
    ...(samples.length > 0 && {
      thresholds: thresholds.map(({ threshold, report }) => ({
        ...report,
        ...(judgesFailures(threshold, scenarios) && { judgesFailures: true }),
        condition: conditionOf(threshold),
      })),
    }),
    ...heldLoadOf(input, timed),
    ...(input.settled && slowdownsOf({ ...timed, ...accounts })),
    ...neverRan(input, scenarios),
    ...(input.settled ? withBatches(figures, input) : figures),
    ...metrics,
    regions: timed.regions.map((each) => ({ ...each, ...roundTripOf(each, input) })),
    ...accounts,
    ...(summary.code && { code: summary.code }),
    ...(possibleOverlaps.length > 0 && { possibleOverlaps }),
    ...(input.lateStops && { lateStops: input.lateStops }),
    nodes: nodesOf(input),
    missing: input.missing,
    withoutMajority: input.withoutMajority,
    stripeChanges: input.stripeChanges,
    loadChanges: input.loadChanges,
    firedPerSecond: input.firedPerSecond,
    endedPerSecond: input.endedPerSecond,
    timeline: timed.timeline,
    events: input.events,
    ...(stalls.length > 0 && { stalls }),
    ...(outages.length > 0 && { outages }),
  };
}

function conditionOf({
  limit: _limit,
  abortOnFail: _abort,
  each: _each,
  status,
  ...rest
}: Threshold): ThresholdCondition {
  return { ...rest, ...(status && { status: describeStatus(status) }) };
}

function judgesFailures(threshold: Threshold, scenarios: RunReport['scenarios']): boolean {
  const { metric, status, outcome, error, step } = threshold;
  const chooses = metric === 'requests' && (status ?? outcome ?? error) !== undefined;
  if (!chooses && metric !== 'failedRequests' && metric !== 'failedIterations') return false;
  return scenarios
    .filter((each) => choosesScenario(threshold, each))
    .some(({ steps, groups = [] }) =>
      [...steps, ...groups].some((each) => each.failed > 0 && (step ?? each.name) === each.name),
    );
}

/** Returns how many seconds the timeline shows. It omits the empty seconds after the end of the load. */
function shownSeconds({ reportedSeconds, run, settled, timeline }: ReportInput): number {
  if (!settled) return reportedSeconds;
  const last = timeline.run.findLast(
    ({ from, requests, waiting }) => from * 1_000 < run.durationMs || requests + waiting > 0,
  );
  return last?.to ?? 0;
}

/** The parts of a report that depend only on the plan and the measurements. */
interface Summary extends Pick<RunReport, 'scenarios' | 'regions' | 'code'> {
  readonly plan: ReportInput['plan'];
  readonly hasBodies: boolean;
  readonly whole: Measurements;
  /** Leaves out the scenarios with `measured: false`. */
  readonly allSteps: StepMeasurements;
  readonly stepsOfLoads: readonly StepMeasurements[];
  /** The p25 response time of each step. */
  readonly usualMs: readonly number[];
  readonly samples: ReturnType<typeof samplesOf>;
}

/** A cache, because a report is often requested several times before new measurements arrive. */
const summaries = new WeakMap<ReportInput['regions'], Summary>();

function summaryOf({ plan, regions, run, loads = [] }: ReportInput): Summary {
  const known = summaries.get(regions);
  const hasBodies = run.bodies === 'shown' || run.bodies === 'terminal';
  if (known?.plan === plan && known.hasBodies === hasBodies) return known;
  const whole = createMeasurements(plan);
  for (const { measurements } of regions) addMeasurements(whole, measurements);
  // A scenario with `measured: false` counts only in a sum that has no other scenarios.
  const sumOf = (positions: readonly number[], from = whole): StepMeasurements => {
    const measured = positions.filter((at) => isMeasured(plan.scenarios[at]!));
    return sumOfSteps({ scenarios: (measured.length > 0 ? measured : positions).map((at) => from.scenarios[at]!) });
  };
  const all = [...plan.scenarios.keys()];
  const allSteps = sumOf(all);
  const stepsOfLoads = loads.map(({ schedule }) => sumOf(schedule.scenarios));
  const byRegion = regions.map(({ region, measurements }) => ({
    region,
    scenarios: scenariosOf(plan, measurements),
    totals: regionTotals(regions.length === 1 ? allSteps : sumOf(all, measurements)),
  }));
  const counted = byRegion.length === 1 ? byRegion[0]!.scenarios : scenariosOf(plan, whole);
  const hasSubtotals = rulesOf(run).hasSubtotals && counted.length > 1;
  const scenarios = withExamples(counted, whole, hasBodies).map((scenario, at) =>
    hasSubtotals ? { ...scenario, totals: subtotalsOf(sumOf([at])) } : scenario,
  );
  const samples = samplesOf(plan, regions);
  const usualMs = whole.scenarios.flatMap(({ steps }) =>
    steps.map(({ responseUs }) => (responseUs.count === 0 ? 0 : responseUs.quantile(0.25) / 1_000)),
  );
  const summary = {
    plan,
    hasBodies,
    whole,
    allSteps,
    stepsOfLoads,
    usualMs,
    samples,
    scenarios,
    regions: byRegion,
    ...codeUsageOf(plan, whole.scenarios[0]!),
  };
  summaries.set(regions, summary);
  return summary;
}

/** Once the run has proved too short, the plan's estimate of that would say the same twice. */
function warningsOf(
  input: ReportInput,
  scenarios: RunReport['scenarios'],
): Pick<RunReport, 'warnings' | 'tooShortFor'> {
  const measured = tooShortFor(input, scenarios);
  const replaced = new Set(measured.tooShortFor && input.tooShortWarnings);
  const warnings = (input.plan.warnings ?? []).filter((warning) => !replaced.has(warning));
  return { ...(warnings.length > 0 && { warnings }), ...measured };
}
