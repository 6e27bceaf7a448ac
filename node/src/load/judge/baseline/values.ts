import { sumBy } from '../../../lib/sum.ts';
import { acceptsStatus, type ExpectedStatus } from '../../plan/steps.ts';
import {
  type BaselineThreshold,
  isBuiltin,
  isCountStatistic,
  isUpperLimit,
  mayBeNegative,
  unitOf,
  type TimeStatistic,
} from '../../plan/thresholds.ts';
import { activeMs, perSecondOf, timeOfScenario } from '../../result/rates.ts';
import type {
  DuringLoad,
  MetricReport,
  Percentiles,
  Rank,
  RunReport,
  ScenarioReport,
  StepReport,
} from '../../result/schema/report.ts';
import { statusCode } from '../../measure/statuses.ts';
import { attemptsOf } from '../../figures/times.ts';
import { covers } from '../thresholds/each.ts';
import { baselineRatesProblem } from '../../result/compat/notes.ts';
import { choosesStep, type StepClass } from '../../plan/step-classes.ts';
import { isRecordedUnmeasured } from '../../figures/undiluted.ts';
import { worstOf } from '../thresholds/measure-reading.ts';
import { choosesScenario } from '../../plan/metrics.ts';

/** The value that a threshold would have measured in an earlier run, in the unit of its limit. */
export interface BaselineValue {
  readonly value: number;
  readonly isLowerBound: boolean;
  /** For a time, how many were measured. */
  readonly count?: number;
}

/** Computes a limit from its baseline value. Rounds in favour of the run, because plans have whole milliseconds. */
export function limitFrom(threshold: BaselineThreshold, value: number): number {
  const { statistic, baseline } = threshold;
  const scale = unitOf(threshold) === 'ms' ? (isBuiltin(threshold) ? 1 : 1e3) : 1e6;
  // A margin of +10 % raises a negative value too.
  const factor = value < 0 ? 2 - baseline.factor : baseline.factor;
  // Decimal fractions are rarely exact, and 100 ms + 10 % must not become 111 ms.
  const scaled = Number(((value * factor + baseline.offset) * scale).toPrecision(12));
  const limit =
    Math.max(
      mayBeNegative(threshold) ? -Infinity : 0,
      isUpperLimit(threshold) ? Math.ceil(scaled) : Math.floor(scaled),
    ) / scale;
  return statistic === 'share' ? Math.min(1, limit) : limit;
}

/** Looks up a threshold's figure in a saved result. If the result lacks the figure, returns the reason as text. */
export function baselineValue(threshold: BaselineThreshold, report: RunReport): BaselineValue | string {
  const { region } = threshold;
  const inRegion = region === undefined ? report : report.regions.find((each) => each.region === region);
  if (inRegion === undefined) return 'the baseline has no such region';
  const scenarios = inRegion.scenarios.filter((each) => choosesScenario(threshold, each));
  if (!isBuiltin(threshold)) return metricIn(threshold, inRegion, scenarios);
  const { statistic } = threshold;
  if (!isCountStatistic(statistic)) {
    const { totals } =
      threshold.scenario === undefined || scenarios.length === inRegion.scenarios.length
        ? inRegion
        : (scenarios[0] ?? {});
    const isOfAll = scenarios.every(({ steps }) =>
      steps.every((step) => choosesStep(threshold, step) === choosesStep({}, step)),
    );
    const chosen = isOfAll ? totals : totals?.only?.[threshold.only as StepClass];
    return timeIn(chosenTimes(threshold, scenarios, threshold.step === undefined ? chosen : undefined), statistic);
  }
  const problem = statistic === 'perSecond' ? baselineRatesProblem(report.run) : null;
  if (problem !== null) return problem;
  const counts = chosenCounts(threshold, scenarios);
  const matching = sumBy(counts, ([each]) => each);
  const all = sumBy(counts, ([, each]) => each);
  if (all === 0) return nothing;
  if (statistic === 'perSecond') {
    const times = scenarios.filter((each) => covers(threshold, each)).map(({ name }) => timeOfScenario(report, name));
    return {
      value: perSecondOf(chosenDuringLoad(threshold, scenarios), { durationMs: activeMs(times) }),
      isLowerBound: false,
    };
  }
  return { value: statistic === 'share' ? matching / all : matching, isLowerBound: false };
}

const nothing = 'the baseline has not measured this';

function metricIn(
  threshold: BaselineThreshold,
  whole: Pick<RunReport, 'metrics' | 'scenarios'>,
  scenarios: readonly ScenarioReport[],
): BaselineValue | string {
  const { metric, type, statistic, scenario, step, only } = threshold;
  const undiluted = whole.metrics?.flatMap((each) => (each.onlyMeasured ? { ...each, ...each.onlyMeasured } : []));
  const isDiluted = only !== undefined && isRecordedUnmeasured(whole, metric);
  const withoutStep = scenario === undefined ? [isDiluted ? { metrics: undiluted } : whole] : scenarios;
  const parts = step === undefined ? withoutStep : scenarios.flatMap((each) => namedSteps(threshold, each));
  const [found, other] = parts.flatMap(({ metrics = [] }) =>
    metrics.filter((each) => each.name === metric && each.type === type && each.count > 0),
  );
  if (other !== undefined) return 'several scenarios have this step; name one of them';
  const field = statistic === 'share' ? 'mean' : statistic === 'count' ? 'sum' : statistic.replace('.', '');
  if (found?.missing !== undefined) return `its values are incomplete in the baseline (${found.missing})`;
  // A threshold holds for each series of a query, and their labels may differ from run to run.
  const series = found ? (whole.metrics ?? []).filter(({ seriesOf, count }) => seriesOf === metric && count > 0) : [];
  const values = (series.length > 0 ? series : [found]).map((each) => each?.[field as keyof MetricReport]);
  const numbers = values.filter((value) => typeof value === 'number');
  return (
    worstOf(
      threshold,
      numbers.map((value) => ({ value, isLowerBound: false })),
    ) ?? nothing
  );
}

type Times = Omit<Percentiles, 'p999'> & { readonly p999?: number };
/** A step, or the totals of a run, a region or a scenario. */
type Timed = Pick<StepReport, 'response'> &
  Partial<Pick<StepReport, 'service' | 'lateness' | 'outcomes' | 'phases' | 'stream'>>;

function timeIn(candidates: readonly (Times | undefined)[], statistic: TimeStatistic): BaselineValue | string {
  const [times, ...others] = candidates.filter((each) => each !== undefined && each.count > 0);
  if (others.length > 0) return 'a saved result has no times of several steps or scenarios together; name one of them';
  const name = statistic.replace('.', '') as Rank | 'mean';
  const value = times?.[name];
  if (value === undefined) return nothing;
  return { value, isLowerBound: name !== 'mean' && (times!.atLeast ?? []).includes(name), count: times!.count };
}

function chosenTimes(
  threshold: BaselineThreshold,
  scenarios: readonly ScenarioReport[],
  totals: Timed | undefined,
): readonly (Times | undefined)[] {
  if (threshold.metric === 'iterationDuration') return scenarios.map(({ duration }) => duration);
  const ofTotals = totals && timesOf(threshold, totals);
  if (ofTotals !== undefined) return [ofTotals];
  return scenarios.flatMap((scenario) => [
    ...namedSteps(threshold, scenario).map((step) => timesOf(threshold, step)),
    // A result does not split the times of a group by outcome.
    ...namedGroups(threshold, scenario).map(({ duration, ...counts }) =>
      threshold.outcome === undefined || counts[threshold.outcome] === duration.count ? duration : undefined,
    ),
  ]);
}

function timesOf(
  { metric, outcome }: BaselineThreshold,
  { response, service, lateness, outcomes, phases, stream }: Timed,
): Times | undefined {
  const all = {
    ...phases,
    responseTime: response,
    serviceTime: service,
    lateness,
    firstEvent: stream?.firstEvent,
    eventGap: stream?.eventGap,
  };
  const times = (all as Readonly<Record<string, Times | undefined>>)[metric];
  if (outcome === undefined) return times;
  if (outcomes === undefined) return outcome === 'succeeded' ? times : undefined;
  return metric === 'responseTime' ? outcomes[outcome] : undefined;
}

function chosenCounts(
  threshold: BaselineThreshold,
  scenarios: readonly ScenarioReport[],
): readonly (readonly [matching: number, all: number])[] {
  const { metric, outcome, error, status } = threshold;
  const isOfFailures = metric === 'failedRequests' || metric === 'failedIterations' || outcome === 'failed';
  const ofPasses = ({ succeeded, failed }: Pick<ScenarioReport, 'succeeded' | 'failed'>): readonly [number, number] => [
    isOfFailures ? failed : succeeded + (outcome === undefined ? failed : 0),
    succeeded + failed,
  ];
  if (metric === 'iterations' || metric === 'failedIterations') return scenarios.map(ofPasses);
  const matchingIn = (step: StepReport): number => {
    if (isOfFailures) return step.failed;
    if (outcome !== undefined) return attemptsOf(step) - step.failed;
    if (error !== undefined) return step.errors[error] ?? 0;
    if (status === undefined) return step.requests;
    // Only `duringLoad` counts the gRPC streams that `until` ended as OK.
    return Math.max(withStatus(status, step.statuses), withStatus(status, step.duringLoad?.statuses ?? {}));
  };
  return scenarios.flatMap((scenario) => [
    ...namedSteps(threshold, scenario).map((step) => [matchingIn(step), attemptsOf(step)] as const),
    ...namedGroups(threshold, scenario).map(ofPasses),
  ]);
}

function chosenDuringLoad(threshold: BaselineThreshold, scenarios: readonly ScenarioReport[]): number {
  const { metric, error, status } = threshold;
  const outcome = metric === 'failedRequests' || metric === 'failedIterations' ? 'failed' : threshold.outcome;
  const chosen =
    metric === 'iterations' || metric === 'failedIterations'
      ? scenarios
      : scenarios.flatMap((scenario) => [...namedSteps(threshold, scenario), ...namedGroups(threshold, scenario)]);
  const matchingIn = (counts: DuringLoad): number => {
    if (error !== undefined) return counts.errors?.[error] ?? 0;
    return status === undefined ? counts[outcome ?? 'begun'] : withStatus(status, counts.statuses ?? {});
  };
  return sumBy(chosen, ({ duringLoad }) => (duringLoad ? matchingIn(duringLoad) : 0));
}

const withStatus = (status: ExpectedStatus, statuses: StepReport['statuses']): number =>
  Object.entries(statuses)
    .filter(([name]) => acceptsStatus(status, statusCode(Number(name) || name)))
    .reduce((sum, [, count]) => sum + count, 0);

const namedSteps = (threshold: BaselineThreshold, { steps }: ScenarioReport): ScenarioReport['steps'] =>
  steps.filter((step) => choosesStep(threshold, step));

/** A step takes precedence over a group of the same name. */
const namedGroups = (threshold: BaselineThreshold, scenario: ScenarioReport): NonNullable<ScenarioReport['groups']> =>
  namedSteps(threshold, scenario).length > 0
    ? []
    : (scenario.groups ?? []).filter(({ name }) => name === threshold.step);
