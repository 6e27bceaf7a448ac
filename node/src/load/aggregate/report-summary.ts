import { sumBy } from '../../lib/sum.ts';
import { codeUsageOf } from '../judge/index.ts';
import { samplesOf } from '../judge/thresholds/index.ts';
import type { Measurements, StepMeasurements } from '../measure/measurements.ts';
import { addMeasurements, createMeasurements, createScenario, sumOfSteps } from '../measure/merge.ts';
import { isMeasured } from '../plan/metrics.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import type { Finding, RegionReport, RunReport, ScenarioReport } from '../result/schema/report.ts';
import { splitReports } from './build-splits.ts';
import { regionTotals, scenarioOf, type StepSum, subtotalsOf, withExamples } from './build-steps.ts';
import type { ReportInput } from './report-input.ts';
import { type ClassifiedStep, classOf, isResources, mixedClasses } from '../plan/step-classes.ts';

/** The parts of a report that depend only on the plan and the measurements. */
interface Summary extends Pick<RunReport, 'scenarios' | 'regions' | 'code' | 'splits'> {
  readonly plan: ReportInput['plan'];
  readonly hasBodies: boolean;
  readonly whole: Measurements;
  /** Leaves out the scenarios with `measured: false`. */
  readonly allSteps: StepSum;
  readonly stepsOfLoads: readonly StepSum[];
  /** The p25 response time of each step. */
  readonly usualMs: readonly number[];
  readonly samples: ReturnType<typeof samplesOf>;
  readonly splitFindings: readonly Finding[];
}

/** Work that can be paused. Each piece yields how many steps it has dealt with. */
type Work<Result> = Generator<number, Result>;

/** A few milliseconds of work. */
const stepsPerSlice = 50;

/** A cache, because a report is often requested several times before new measurements arrive. */
const summaries = new WeakMap<ReportInput['regions'], Summary>();

/** Returns the summary. Throws an InvariantViolation if the measurements do not have the shape of the plan. */
export function summaryOf(input: ReportInput): Summary {
  const work = summarize(input);
  for (;;) {
    const piece = work.next();
    if (piece.done === true) return piece.value;
  }
}

/** Computes the summary in advance, and awaits `pause` between slices. Fails like `summaryOf`. */
export async function prepareSummary(input: ReportInput, pause: () => Promise<unknown>): Promise<void> {
  let steps = 0;
  for (const piece of summarize(input)) {
    steps += piece;
    if (steps < stepsPerSlice) continue;
    steps = 0;
    await pause();
  }
}

function* summarize(input: ReportInput): Work<Summary> {
  const { plan, regions, run, loads = [] } = input;
  const known = summaries.get(regions);
  const hasBodies = run.bodies === 'shown' || run.bodies === 'terminal';
  if (known?.plan === plan && known.hasBodies === hasBodies) return known;
  const stepCount = sumBy(plan.scenarios, ({ steps }) => steps.length);
  const whole = createMeasurements(plan);
  for (const { measurements } of regions) {
    addMeasurements(whole, measurements);
    yield stepCount;
  }
  // A scenario with `measured: false` counts only in a sum that has no other scenarios.
  const sumOf = (positions: readonly number[], from = whole): StepSum => {
    const measured = positions.filter((at) => isMeasured(plan.scenarios[at]!));
    const chosen = measured.length > 0 ? measured : positions;
    return sumByClass(
      chosen.flatMap((at) => plan.scenarios[at]!.steps),
      chosen.flatMap((at) => from.scenarios[at]!.steps),
    );
  };
  const all = [...plan.scenarios.keys()];
  const allSteps = sumOf(all);
  const stepsOfLoads = loads.map(({ schedule }) => sumOf(schedule.scenarios));
  yield stepCount;
  const byRegion: RegionReport[] = [];
  for (const { region, measurements } of regions) {
    const scenarios = yield* scenariosOf(input, measurements);
    const totals = regionTotals(regions.length === 1 ? allSteps : sumOf(all, measurements));
    byRegion.push({ region, scenarios, totals });
  }
  const counted = byRegion.length === 1 ? byRegion[0]!.scenarios : yield* scenariosOf(input, whole);
  const hasSubtotals = rulesOf(run).hasSubtotals && counted.length > 1;
  const scenarios: ScenarioReport[] = [];
  for (const [at, scenario] of withExamples(counted, whole, hasBodies).entries()) {
    scenarios.push(hasSubtotals ? { ...scenario, totals: subtotalsOf(sumOf([at])) } : scenario);
    yield scenario.steps.length;
  }
  const { splits, findings: splitFindings } = yield* splitReports({ plan, regions }, whole, hasBodies);
  const samples = samplesOf(plan, regions, whole, hasBodies);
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
    splitFindings,
    scenarios,
    regions: byRegion,
    ...(splits.length > 0 && { splits }),
    ...codeUsageOf(plan, whole.scenarios[0]!),
  };
  summaries.set(regions, summary);
  return summary;
}

function sumByClass(planned: readonly ClassifiedStep[], steps: readonly StepMeasurements[]): StepSum {
  const sumOf = (chosen: readonly StepMeasurements[]): StepMeasurements =>
    sumOfSteps({ scenarios: [createScenario([...chosen])] });
  const classes = mixedClasses(planned).map(
    (name) => [name, sumOf(steps.filter((_, at) => classOf(planned[at]!) === name))] as const,
  );
  const resources = steps.filter((_, at) => isResources(planned[at]!));
  return {
    ...sumOf(steps.filter((_, at) => !isResources(planned[at]!))),
    ...(classes.length > 0 && { classes }),
    ...(resources.length > 0 && { resources: sumOf(resources) }),
  };
}

function* scenariosOf(
  { plan, observedPlan }: ReportInput,
  measurements: Measurements,
): Work<readonly ScenarioReport[]> {
  const reports: ScenarioReport[] = [];
  for (const [at, scenario] of measurements.scenarios.entries()) {
    reports.push(scenarioOf(plan.scenarios[at]!, scenario, observedPlan));
    yield scenario.steps.length;
  }
  return reports;
}
