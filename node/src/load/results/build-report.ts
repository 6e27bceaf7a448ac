import type { Assertion, DataTable, Scenario, Step } from '../plan/plan.ts';
import type { Threshold } from '../plan/thresholds.ts';
import { breakdownOf, percentilesOfStep, responseTimesOf } from './breakdown.ts';
import { withoutBodies } from './examples.ts';
import {
  zeroCounts,
  errorCategories,
  type FailedAssertion,
  type Measurements,
  type StepMeasurements,
} from './measurements.ts';
import { addCounts, addMeasurements, createMeasurements, sumOfSteps } from './merge.ts';
import { usageReport, type UsageSoFar } from './node-usage.ts';
import { percentiles } from './percentiles.ts';
import type {
  AssertionFailure,
  IterationReport,
  NodeReport,
  RegionReport,
  RunEvent,
  RunReport,
  ScenarioReport,
  Stall,
  StepReport,
} from './report.ts';
import { maskFailure } from './secrets/mask-assertion.ts';
import { stepCounts } from './step-counters.ts';
import { judgeThresholds } from './thresholds/judge.ts';
import type { JudgedPlan, Sample } from './thresholds/sample.ts';
import { samplesOf, type MeasuredRegion } from './thresholds/windows.ts';
import { binsOf, coarsen } from './timeline/log-histogram.ts';
import { withTimelines } from './timeline/periods.ts';
import { stallsOf } from './timeline/stalls.ts';
import type { Series, Timeline } from './timeline/timeline.ts';
import { verdictOf, lateAboveMs, type OutOfContact } from './verdict.ts';

/** The input for a report. Standalone runs and clusters provide the same values, so that both get the same report. */
export interface ReportInput {
  readonly run: RunReport['run'];
  /** The names of scenarios and steps, in the order of the measurements. A `Plan` has this shape. */
  readonly plan: Pick<JudgedPlan, 'thresholds'> & {
    readonly scenarios: readonly {
      readonly name: string;
      readonly steps: readonly ReportedStep[];
      readonly data?: Scenario['data'];
    }[];
    readonly tables?: readonly DataTable[];
  };
  /** Whether the run has no cluster. */
  readonly isStandalone?: boolean;
  /** The most connections that several nodes had open in the same second. */
  readonly mostConnections?: number;
  /** The position of the threshold that stopped the run. */
  readonly stoppedBy?: number;
  /** Whether all measurements have arrived. The counts must then add up. */
  readonly settled: boolean;
  /**
   * Whether the run was aborted before its start. It then sent no load, and all planned iterations count as not fired.
   */
  readonly neverBegan: boolean;
  /** The number of connected nodes that send load. Null if no run is in progress, or if the number is unknown. */
  readonly nodesFiring: number | null;
  /** Only the end of the run settles what these nodes have lost, but the verdict so far must not call that valid. */
  readonly outOfContact?: readonly OutOfContact[];
  /**
   * The number of arrivals planned up to the end or the stop, computed from the schedule. If the run never started,
   * this covers the whole plan. Null for closed models.
   */
  readonly planned: number | null;
  /** The number of virtual users, averaged over the run if it changed. Null for open models. */
  readonly users: number | null;
  /** The measurements in the same list must not change, because reports of it share what is computed from them. */
  readonly regions: readonly MeasuredRegion[];
  readonly nodes: readonly ReportNode[];
  readonly missing: RunReport['missing'];
  readonly withoutMajority: RunReport['withoutMajority'];
  readonly stripeChanges: RunReport['stripeChanges'];
  readonly loadChanges: RunReport['loadChanges'];
  readonly firedPerSecond: readonly number[];
  readonly endedPerSecond: readonly number[];
  readonly timeline: Timeline;
  /** The seconds that all nodes have reported. Later ones would look like a drop of the load, so they are left out. */
  readonly reportedSeconds: number;
  readonly events: readonly RunEvent[];
}

interface ReportedStep {
  readonly name: string;
  readonly assertions?: readonly Assertion[];
  readonly thinkTime?: Step['thinkTime'];
}

export interface ReportNode extends Omit<NodeReport, 'countedMs' | 'usage' | 'recentUsage'> {
  readonly usage?: UsageSoFar;
  /** The number of the last interval counted, or -1. Intervals are counted without gaps. */
  readonly lastInterval: number;
  /** The iterations in flight at the end of its last interval. */
  readonly inFlight: number;
}

/** Builds the report. Throws an InvariantViolation if the measurements do not have the shape of the plan. */
export function buildReport(input: ReportInput): RunReport {
  const { iterations, allSteps, usualMs, samples, scenarios, regions } = summaryOf(input);
  const seconds = shownSeconds(input);
  const timed = withTimelines({ scenarios, regions }, input.timeline, seconds);
  const stalls = stallsUntil(seconds, input, usualMs);
  const books = iterationsOf(input);
  const localErrors = { requests: allSteps.errors.get('local_error') ?? 0, of: allSteps.requests };
  const late = { requests: allSteps.latenessUs.countAbove(lateAboveMs * 1_000), of: allSteps.latenessUs.count };
  const hasThinkTime = input.plan.scenarios.some(({ steps }) => steps.some(({ thinkTime }) => thinkTime));
  return {
    schema: 'tutti.report/1',
    run: input.run,
    verdict: verdictOf({
      ...input,
      books,
      late,
      localErrors,
      hasThinkTime,
      unsent: unsentIterations(input, scenarios),
    }),
    ...(samples.length > 0 && {
      thresholds: judgeThresholds(input.plan, samples, { ...input, durationMs: input.run.durationMs }).map(
        (each, index) =>
          judgesFailures(input.plan.thresholds![index]!, scenarios) ? { ...each, judgesFailures: true } : each,
      ),
    }),
    totals: { ...totalsOf(iterations, allSteps, input.run.durationMs), ...connectionsOf(input) },
    scenarios: timed.scenarios,
    regions: timed.regions,
    books,
    nodes: input.nodes.map((node) => ({
      ...nodeOf(node, input.run.durationMs),
      ...lostRowsOf(node, input.plan),
      ...usageOf(node, input.reportedSeconds),
    })),
    missing: input.missing,
    withoutMajority: input.withoutMajority,
    stripeChanges: input.stripeChanges,
    loadChanges: input.loadChanges,
    firedPerSecond: input.firedPerSecond,
    endedPerSecond: input.endedPerSecond,
    timeline: timed.timeline,
    events: input.events,
    ...(stalls.length > 0 && { stalls }),
  };
}

function stallsUntil(seconds: number, { timeline, run }: ReportInput, usualMs: readonly number[]): readonly Stall[] {
  const shown = (series: Series): Series => series.filter(({ from }) => from < seconds);
  const steps = usualMs.map((ms, step) => ({ series: shown(timeline.steps[step] ?? timeline.run), usualMs: ms }));
  return stallsOf(shown(timeline.run), steps, run.durationMs);
}

/** Leaves out the scenarios with unique data, whose rows may run out as planned. */
function unsentIterations({ nodes, plan, run }: ReportInput, scenarios: RunReport['scenarios']): number {
  // A result that only nodes of earlier releases measured keeps its verdict. Those report no usage.
  if (run.rules === undefined && nodes.every(({ usage }) => usage === undefined)) return 0;
  return scenarios
    .filter((_scenario, index) => plan.scenarios[index]!.data?.strategy !== 'unique')
    .reduce((sum, { steps }) => sum + (steps[0]?.errors.template_error ?? 0), 0);
}

function judgesFailures(threshold: Threshold, scenarios: RunReport['scenarios']): boolean {
  const { metric, status, outcome, error, scenario, step } = threshold;
  const chooses = metric === 'requests' && (status ?? outcome ?? error) !== undefined;
  if (!chooses && metric !== 'failedRequests' && metric !== 'failedIterations') return false;
  return scenarios.some(
    ({ name, steps }) =>
      (scenario ?? name) === name && steps.some((each) => each.failed > 0 && (step ?? each.name) === each.name),
  );
}

/** The last interval of a node begins at the end of the load, and mostly has nothing in it. */
function shownSeconds({ reportedSeconds, run, settled, timeline }: ReportInput): number {
  if (!settled) return reportedSeconds;
  const last = timeline.run.findLast(
    ({ from, requests, waiting }) => from * 1_000 < run.durationMs || requests + waiting > 0,
  );
  return last?.to ?? 0;
}

/** What depends on the plan and the measurements alone. */
interface Summary extends Pick<RunReport, 'scenarios' | 'regions'> {
  readonly plan: ReportInput['plan'];
  readonly hasBodies: boolean;
  readonly iterations: { readonly succeeded: number; readonly failed: number };
  readonly allSteps: StepMeasurements;
  /** For each step, the time within which the quickest quarter of its responses arrived. */
  readonly usualMs: readonly number[];
  readonly samples: readonly Sample[];
}

/** A run is often asked for its report several times before there are new measurements, and after its end for good. */
const summaries = new WeakMap<ReportInput['regions'], Summary>();

function summaryOf({ plan, regions, run }: ReportInput): Summary {
  const known = summaries.get(regions);
  const hasBodies = run.bodies === 'shown' || run.bodies === 'terminal';
  if (known?.plan === plan && known.hasBodies === hasBodies) return known;
  const whole = createMeasurements(plan);
  for (const { measurements } of regions) addMeasurements(whole, measurements);
  const allSteps = sumOfSteps(whole);
  const byRegion = regions.map(({ region, measurements }) => ({
    region,
    scenarios: scenariosOf(plan, measurements),
    totals: regionTotals(regions.length === 1 ? allSteps : sumOfSteps(measurements)),
  }));
  const counted = byRegion.length === 1 ? byRegion[0]!.scenarios : scenariosOf(plan, whole);
  const scenarios = withExamples(counted, whole, hasBodies);
  const iterations = {
    succeeded: whole.scenarios.reduce((sum, scenario) => sum + scenario.succeeded, 0),
    failed: whole.scenarios.reduce((sum, scenario) => sum + scenario.failed, 0),
  };
  const samples = samplesOf(plan, regions);
  const usualMs = whole.scenarios.flatMap(({ steps }) =>
    steps.map(({ responseUs }) => (responseUs.count === 0 ? 0 : responseUs.quantile(0.25) / 1_000)),
  );
  const summary = { plan, hasBodies, iterations, allSteps, usualMs, samples, scenarios, regions: byRegion };
  summaries.set(regions, summary);
  return summary;
}

function withExamples(
  scenarios: readonly ScenarioReport[],
  measurements: Measurements,
  hasBodies: boolean,
): readonly ScenarioReport[] {
  return scenarios.map((scenario, index) => ({
    ...scenario,
    steps: scenario.steps.map((step, position) => {
      const { examples, slowest } = measurements.scenarios[index]!.steps[position]!;
      return {
        ...step,
        ...(examples.length > 0 && { examples: hasBodies ? examples : withoutBodies(examples) }),
        ...(slowest.length > 0 && { slowest }),
      };
    }),
  }));
}

function regionTotals(allSteps: StepMeasurements): NonNullable<RegionReport['totals']> {
  const { requests, failed } = allSteps;
  const response = percentilesOfStep(allSteps, 'responseUs');
  return { requests, failedRequests: failed, response, ...breakdownOf(allSteps) };
}

function totalsOf(
  { succeeded, failed }: Summary['iterations'],
  allSteps: StepMeasurements,
  durationMs: number,
): RunReport['totals'] {
  return {
    requests: allSteps.requests,
    failedRequests: allSteps.failed,
    requestsPerSecond: durationMs > 0 ? allSteps.requests / (durationMs / 1_000) : 0,
    iterations: succeeded + failed,
    failedIterations: failed,
    resent: allSteps.resent,
    redirects: allSteps.redirects,
    bytesSent: allSteps.bytesSent,
    bytesReceived: allSteps.bytesReceived,
    response: percentilesOfStep(allSteps, 'responseUs'),
    service: percentilesOfStep(allSteps, 'serviceUs'),
    lateness: percentiles(allSteps.latenessUs),
    errors: errorsOf(allSteps),
    ...reasonsOf(allSteps),
    histogram: binsOf(coarsen(responseTimesOf(allSteps))),
    ...breakdownOf(allSteps),
  };
}

function scenariosOf(plan: ReportInput['plan'], measurements: Measurements): readonly ScenarioReport[] {
  return measurements.scenarios.map((scenario, index) => {
    const { name, steps } = plan.scenarios[index]!;
    return {
      name,
      succeeded: scenario.succeeded,
      failed: scenario.failed,
      duration: percentiles(scenario.durationUs),
      steps: scenario.steps.map((step, position) => stepOf(steps[position]!, step)),
    };
  });
}

function stepOf({ name, assertions = [] }: ReportedStep, step: StepMeasurements): StepReport {
  const failures = [...step.failedAssertions].sort(([one], [other]) => one - other);
  return {
    name,
    requests: step.requests,
    failed: step.failed,
    statuses: Object.fromEntries(step.statuses),
    errors: errorsOf(step),
    ...reasonsOf(step),
    assertions: {
      passed: step.assertionsPassed,
      failed: step.assertionsFailed,
      ...(failures.length > 0 ? { failures: failures.map((each) => failureOf(assertions, each)) } : {}),
    },
    ...stepCounts((counter) => step[counter.name]),
    response: percentilesOfStep(step, 'responseUs'),
    service: percentilesOfStep(step, 'serviceUs'),
    lateness: percentiles(step.latenessUs),
    ...breakdownOf(step),
  };
}

function failureOf(
  assertions: readonly Assertion[],
  [index, { count, example }]: readonly [number, FailedAssertion],
): AssertionFailure {
  const assertion = assertions[index];
  const shown = assertion === undefined ? { expected: 'unknown', example } : maskFailure(assertion, example);
  return { number: index + 1, expected: shown.expected, failed: count, example: shown.example };
}

const reasonsOf = ({ errorReasons }: StepMeasurements): Pick<StepReport, 'errorReasons'> =>
  errorReasons.size > 0 ? { errorReasons: Object.fromEntries(errorReasons) } : {};

function errorsOf(step: StepMeasurements): StepReport['errors'] {
  return Object.fromEntries(
    errorCategories.flatMap((error) => {
      const count = step.errors.get(error) ?? 0;
      return count > 0 ? [[error, count]] : [];
    }),
  );
}

/**
 * Adds up the iterations of all nodes. `unanswered` is counted separately instead of being derived from the other
 * counts, so that counting errors show up.
 */
function iterationsOf({ run, planned, users, settled, neverBegan, nodes }: ReportInput): IterationReport {
  const books = zeroCounts();
  // No node was ever assigned any of the arrivals.
  if (neverBegan) books.notFired = planned ?? 0;
  for (const node of nodes) {
    addCounts(books, node.books);
    books.lost += node.lost?.arrivals ?? 0;
  }
  const unanswered = nodes.reduce((sum, node) => sum + node.inFlight, 0);
  const accounted = books.fired + books.dropped + books.notFired + books.lost;
  const balanced =
    settled &&
    (planned === null || planned === accounted) &&
    books.fired === books.answered + books.failed + unanswered;
  const plannedUserMs = users === null ? null : users * run.durationMs;
  return { ...books, planned, plannedUserMs, unanswered, balanced };
}

function connectionsOf({ nodes, mostConnections = 0 }: ReportInput): Pick<RunReport['totals'], 'connections'> {
  const all = nodes.flatMap(({ usage }) => usage?.total ?? []);
  if (all.length === 0) return {};
  const opened = all.reduce((sum, usage) => sum + usage.connectionsOpened, 0);
  const mostOpen = all.reduce((most, usage) => Math.max(most, usage.mostConnections), mostConnections);
  return { connections: { opened, mostOpen } };
}

function usageOf(
  { usage, state, lastInterval }: ReportNode,
  reportedSeconds: number,
): Pick<NodeReport, 'usage' | 'recentUsage'> {
  if (usage === undefined) return {};
  const isCurrent = state === 'running' && lastInterval + 1 >= reportedSeconds;
  return { usage: usageReport(usage.total), ...(isCurrent && { recentUsage: usageReport(usage.latest) }) };
}

function lostRowsOf(
  { lost }: ReportNode,
  { scenarios, tables = [] }: ReportInput['plan'],
): Pick<NodeReport, 'lostRows'> {
  if (lost === null || lost.arrivals === 0) return {};
  const files = tables.filter((_table, position) =>
    scenarios.some(({ data }) => data?.strategy === 'unique' && data.table === position),
  );
  return files.length === 0 ? {} : { lostRows: files.map(({ name }) => ({ file: name, atMost: lost.arrivals })) };
}

function nodeOf(node: ReportNode, durationMs: number): NodeReport {
  const { session, region, intervals, lastInterval, state, lost, clockErrorMs, startedLateMs, books } = node;
  const untilMs = Math.min(durationMs, (lastInterval + 1) * 1_000);
  const fromMs = Math.min(durationMs, (lastInterval + 1 - intervals) * 1_000);
  const countedMs = untilMs - fromMs;
  return { node: node.node, session, region, intervals, countedMs, state, lost, clockErrorMs, startedLateMs, books };
}
