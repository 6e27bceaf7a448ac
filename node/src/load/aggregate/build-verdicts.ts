import { sumBy } from '../../lib/sum.ts';
import { type JudgedLoad, judgeMeasurement, readerCostsOf, type VerdictInput } from '../judge/index.ts';
import { covers, type JudgedThreshold } from '../judge/thresholds/index.ts';
import { extraCount } from '../measure/extras.ts';
import { zeroCounts, type StepMeasurements } from '../measure/measurements.ts';
import { lateAboveMs } from '../measure/usage.ts';
import { describeIntensity } from '../plan/describe-load.ts';
import { perSecondOf } from '../result/rates.ts';
import type { Finding, LoadPeriod, LoadReport, RunReport } from '../result/schema/report.ts';
import { pauseMsOf } from '../plan/estimates.ts';
import { responseTimesOf } from './breakdown.ts';
import { iterationsOf } from './build-nodes.ts';
import { during } from './build-rates.ts';
import { subtotalsOf } from './build-steps.ts';
import { loadPeriodOf } from './periods.ts';
import { iterationSteps, loadOf, uniqueDataOf, type ReportedLoad, type ReportInput } from './report-input.ts';
import { regionsWithoutLoad } from '../figures/missing-regions.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import { ignoresUnsent } from '../result/compat/missing-fields.ts';

interface Measured extends Pick<RunReport, 'scenarios' | 'code' | 'timeline' | 'nodes'> {
  /** The measurements of all steps together, and of the steps of each load. */
  readonly allSteps: StepMeasurements;
  readonly stepsOfLoads: readonly StepMeasurements[];
  readonly thresholds: readonly JudgedThreshold[];
}

/** Accounts for the run and for each of its loads, and judges them. The timelines end before the second `until`. */
export function verdictsOf(
  input: ReportInput,
  measured: Measured,
  until: number,
): Pick<RunReport, 'verdict' | 'books' | 'loads'> & {
  readonly findings: readonly Finding[];
  readonly missingRegions: readonly string[];
} {
  const ofRegions = input.regions.map(({ measurements }) => measurements);
  const readers = readerCostsOf(input.plan, ofRegions);
  const whole = {
    ...verdictInputOf(input, [...input.plan.scenarios.keys()], measured),
    ...allowedTime(measured.timeline ?? []),
    readers,
  };
  const regionsOf = (loads?: readonly LoadReport[]): { readonly missingRegions: readonly string[] } => ({
    missingRegions: regionsWithoutLoad({ nodes: measured.nodes, ...(loads && { loads }) }, input.expectedRegions ?? []),
  });
  if (input.loads === undefined)
    return { ...judgeMeasurement({ ...whole, ...regionsOf() }), ...regionsOf(), books: whole.counts };
  const judged = input.loads.map((load, at, all): JudgedLoad => ({
    ...verdictInputOf(partOf(input, load), load.schedule.scenarios, {
      ...measured,
      allSteps: measured.stepsOfLoads[at]!,
    }),
    ...allowedTime((input.timeline.loads?.[at] ?? []).map(loadPeriodOf)),
    ...(all.length > 1 && {
      name: load.schedule.name,
      scenarioNames: load.schedule.scenarios.map((each) => input.plan.scenarios[each]!.name),
    }),
    overruns: sumBy(input.nodes, (node) => node.loads?.[at]?.overruns ?? 0),
    ...('pacing' in load.schedule.load && { minPacingMs: load.schedule.load.pacing.minMs }),
    ...(input.run.ended === 'completed' && { schedule: load.schedule }),
  }));
  const loads = input.loads.map((load, at): LoadReport => {
    const { counts, allSteps, run, nodes, withoutMajority, possibleOverlaps = [], overruns = 0 } = judged[at]!;
    return {
      ...factsOf(input, load),
      iterationsPerSecond: perSecondOf(counts.fired, run),
      ...('pacing' in load.schedule.load && { overruns }),
      totals: during(subtotalsOf(allSteps), run.durationMs),
      books: counts,
      // Busy machines delay every load, but a lost node or majority concerns only the loads that were on.
      verdict: judgeMeasurement({ ...whole, nodes, withoutMajority, possibleOverlaps }, [judged[at]!]).verdict,
      timeline: (input.timeline.loads?.[at] ?? []).filter(({ from }) => from < until).map(loadPeriodOf),
    };
  });
  const balanced = whole.counts.balanced && loads.every(({ books }) => books.balanced);
  const missing = regionsOf(loads);
  return {
    ...judgeMeasurement({ ...whole, ...missing }, judged),
    ...missing,
    books: { ...whole.counts, balanced },
    loads,
  };
}

function factsOf(
  { plan }: ReportInput,
  { schedule, terms, fromMs, toMs }: ReportedLoad,
): Omit<LoadReport, 'iterationsPerSecond' | 'totals' | 'books' | 'verdict' | 'timeline'> {
  const { ratePerSecond, workers, curve } = terms;
  const { curve: _plannedCurve, ...planned } = schedule.load;
  const load = { ...planned, ...(ratePerSecond !== null && { ratePerSecond }), ...(curve && { curve }) };
  return {
    name: schedule.name,
    scenarios: schedule.scenarios.map((at) => plan.scenarios[at]!.name),
    load: describeIntensity({ ...schedule, load, workers }),
    ratePerSecond,
    users: schedule.isClosed ? workers : null,
    hasCurve: curve !== undefined,
    ...(load.regions && { regions: load.regions }),
    ...(load.follows && { afterScenario: load.follows.scenario }),
    afterMs: load.follows?.delayMs ?? schedule.startMs,
    fromMs,
    toMs,
    ...(load.iterations !== undefined && { plannedIterations: load.iterations }),
  };
}

/** Narrows the counts and events of a run to one load, so that the rules for a run apply to that load. */
function partOf(input: ReportInput, load: ReportedLoad): ReportInput {
  const { schedule, fromMs, toMs, planned, users } = load;
  const { plannedIterations: _ofRun, ...run } = input.run;
  const { iterations } = schedule.load;
  const idle = { books: zeroCounts(), inFlight: 0, lost: null };
  return {
    ...input,
    run: { ...run, durationMs: toMs - fromMs, ...(iterations !== undefined && { plannedIterations: iterations }) },
    planned,
    users,
    loads: [load],
    nodes: input.nodes.map((node) => {
      const own = node.loads?.[schedule.index] ?? idle;
      // Iterations that were in flight on a lost node are no sign of a target that hangs.
      const lostAfterLoad = node.lost !== null && own.inFlight > 0 ? { fromMs: toMs, toMs, arrivals: null } : null;
      return { ...node, ...own, lost: own.lost ?? lostAfterLoad };
    }),
    regions: input.regions.map(({ region, measurements }) => ({
      region,
      measurements: { scenarios: schedule.scenarios.map((at) => measurements.scenarios[at]!) },
    })),
    withoutMajority: input.withoutMajority.filter((span) => span.fromMs < toMs && span.toMs > fromMs),
    outages: (input.outages ?? []).filter((span) => span.fromMs < toMs && span.toMs > fromMs),
    possibleOverlaps: (input.possibleOverlaps ?? []).filter(
      ({ atMs }) => users !== null && fromMs < atMs && atMs < toMs,
    ),
  };
}

/** `scenarios` are the positions of the scenarios to judge. */
function verdictInputOf(input: ReportInput, scenarios: readonly number[], measured: Measured): VerdictInput {
  const { allSteps, thresholds } = measured;
  const plan = input.observedPlan;
  return {
    ...input,
    ...(measured.code && { code: measured.code }),
    ...(plan && {
      pausesMs: { least: pauseMsOf(plan, { scenarios }, 'least'), most: pauseMsOf(plan, { scenarios }, 'most') },
    }),
    counts: iterationsOf(input),
    late: { requests: allSteps.latenessUs.countAbove(lateAboveMs * 1_000), of: allSteps.latenessUs.count },
    allSteps,
    responseUs: responseTimesOf(allSteps),
    thresholds: thresholds.filter(({ threshold }) =>
      scenarios.some((at) => covers(threshold, input.plan.scenarios[at]!)),
    ),
    isUnpaced: scenarios.some((at) => isUnpaced(input, at)),
    withoutRow: sumBy(input.regions, ({ measurements }) =>
      sumBy(measurements.scenarios, (scenario) => extraCount(scenario, 'withoutRow')),
    ),
    unsent: sumBy(scenarios, (at) => unsentIterations(input, at, measured)),
  };
}

/** While iterations are dropped, their number in flight is the limit. Divided by their rate, that is a time (Little's law). */
function allowedTime(periods: readonly Omit<LoadPeriod, 'users'>[]): Pick<VerdictInput, 'allowedMs'> {
  const [worst] = periods.filter(({ dropped }) => dropped > 0).sort((one, other) => other.dropped - one.dropped);
  return worst === undefined
    ? {}
    : { allowedMs: (worst.inFlight * (worst.toMs - worst.fromMs)) / (worst.started + worst.dropped) };
}

function isUnpaced(input: ReportInput, scenario: number): boolean {
  const { schedule, users } = loadOf(input, scenario);
  if (users === null || (schedule !== undefined && 'pacing' in schedule.load)) return false;
  const sharing = input.plan.scenarios.filter((_, at) => schedule?.scenarios.includes(at) ?? true);
  return !sharing.some((each) => iterationSteps(each).some((at) => each.steps[at]!.thinkTime));
}

/** Counts the iterations whose first request could not be built. Earlier rules excused scenarios with unique data. */
function unsentIterations({ nodes, plan, run }: ReportInput, at: number, { scenarios }: Measured): number {
  if (ignoresUnsent(run, nodes)) return 0;
  const scenario = plan.scenarios[at]!;
  if (!rulesOf(run).failsByDefault && uniqueDataOf(plan, scenario).length > 0) return 0;
  // A user's first iteration begins with `onStart`, and the others after it.
  const first = new Set([0, iterationSteps(scenario)[0] ?? 0]);
  return sumBy(first, (step) => scenarios[at]!.steps[step]?.errors.template_error ?? 0);
}
