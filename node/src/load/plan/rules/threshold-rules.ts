import { clip } from '../../../lib/text/clip.ts';
import { formatDurationMs } from '../../../lib/text/units.ts';
import { type Violation, type Path, didYouMean, atKey } from '../problems.ts';
import { reportedNames, scenarioSteps } from '../draft/steps.ts';
import {
  builtinMetrics,
  isCountMetric,
  isCountStatistic,
  isKnownOnlyAtEnd,
  isThresholdPart,
  maxThresholds,
  type MetricType,
  parseCondition,
  type Statistic,
} from '../thresholds.ts';
import { metricTypeIn, unknownMetric, isDeclared } from './metric-rules.ts';
import { isQueried, queriedThresholdViolations } from './monitoring-rules.ts';
import { splitThresholdViolations } from './split-rules.ts';
import { type PlanDraft, type ScenarioDraft, type ThresholdDraft, keysIn } from '../draft/draft.ts';
import { latestEndMs } from '../build/load-times.ts';
import { sumBy } from '../../../lib/sum.ts';
import { classOf, metricsOfClasses } from '../step-classes.ts';

/** Checks the rules for thresholds that involve several fields. */
export function thresholdViolations(plan: PlanDraft): readonly Violation[] {
  const thresholds = plan.thresholds ?? [];
  const scenarios = (plan.scenarios ?? []).map((scenario): JudgedScenario => {
    const load = scenario.load ?? plan.load ?? {};
    const reported = reportedNames(scenarioSteps(scenario, []));
    return { ...scenario, reported, startMs: load.after ?? 0, endMs: latestEndMs(load, plan) ?? Infinity };
  });
  const plannedMs = Math.max(0, ...scenarios.map(({ endMs }) => endMs)) || Infinity;
  const violations = thresholds.flatMap((threshold, index): readonly Violation[] => {
    const path = ['thresholds', index];
    if (isQueried(plan, threshold.metric ?? ''))
      return [
        ...queriedThresholdViolations(threshold, path),
        ...conditionViolations({ ...threshold, abortOnFail: false }, path, plan),
        ...windowViolations(threshold, path, plannedMs),
      ];
    const withStep = scenariosOf(threshold, scenarios).filter(
      ({ reported }) => threshold.step === undefined || reported.some(({ name }) => name === threshold.step),
    );
    const ofOnly = onlyProblem(threshold, plan, withStep);
    return [
      ...(ofOnly === null ? [] : [{ path: [...path, 'only'], message: ofOnly }]),
      ...filterViolations(threshold, path, plan),
      ...splitThresholdViolations(threshold, path, plan),
      ...conditionViolations(threshold, path, plan),
      ...(isDeclared(plan, threshold.metric) ? [] : unmeasuredViolations(threshold, path, withStep)),
      ...nameViolations(threshold, path, scenarios),
      ...windowViolations(threshold, path, plannedMs),
      ...missedLoadViolations(threshold, path, withStep, plannedMs),
    ];
  });
  return [...violations, ...countViolations(thresholds, scenarios)];
}

interface JudgedScenario extends ScenarioDraft {
  readonly reported: ReturnType<typeof reportedNames>;
  /** The run times at which its load begins and ends. The end is Infinity if the plan does not say. */
  readonly startMs: number;
  readonly endMs: number;
}

type Scenarios = readonly JudgedScenario[];

const scenariosOf = ({ scenario }: ThresholdDraft, all: Scenarios): Scenarios =>
  all.filter(({ name }) => (scenario ?? name) === name);

function countViolations(thresholds: readonly ThresholdDraft[], all: Scenarios): readonly Violation[] {
  const count = sumBy(thresholds, (threshold) => {
    const [{ each }, scenarios] = [threshold, scenariosOf(threshold, all)];
    if (each === 'step') return scenarios.flatMap(({ reported }) => reported).filter(({ isGroup }) => !isGroup).length;
    return each === 'scenario' ? scenarios.length : 1;
  });
  if (count <= maxThresholds || count === thresholds.length) return [];
  const message = `with "each", these are ${count} thresholds, and at most ${maxThresholds} are allowed; limit some to one scenario`;
  return [atKey(['thresholds'], message)];
}

/** The keys that filter requests, each with the metrics that it can filter. */
const metricsOfFilter = {
  status: ['requests', 'responseTime', 'serviceTime'],
  outcome: ['requests', 'responseTime', 'serviceTime'],
  error: ['requests'],
};
type Filter = keyof typeof metricsOfFilter;

function filterProblem(key: Filter, metric: string, first: Filter): string | null {
  const metrics = metricsOfFilter[key];
  if (metrics.includes(metric)) return key === first ? null : `cannot be combined with ${first}; remove one of them`;
  const remedy = metricsOfFilter.outcome.includes(metric)
    ? 'write "outcome: failed" for the times of all failed requests'
    : `remove it, or write "metric: ${isCountMetric(metric) ? 'requests' : (metrics[1] ?? 'requests')}"`;
  return `applies only to ${metrics.join(', ')}; ${remedy}`;
}

const filtersOf = (threshold: ThresholdDraft): readonly Filter[] =>
  keysIn(threshold, Object.keys(metricsOfFilter) as Filter[]);

/** Finds filters that have no meaning for the metric. */
function filterViolations(threshold: ThresholdDraft, path: Path, plan: PlanDraft): readonly Violation[] {
  const { metric, each } = threshold;
  const violations: Violation[] = [];
  const filters = filtersOf(threshold);
  for (const key of filters) {
    const problem = isDeclared(plan, metric)
      ? 'applies only to built-in metrics; let "record" choose the responses, as in "response.status == 200 ? 1 : null"'
      : filterProblem(key, metric ?? '', filters[0]!);
    if (problem !== null) violations.push(atKey([...path, key], problem));
  }
  const isIterations = metric === 'iterations' || metric === 'failedIterations' || metric === 'iterationDuration';
  if (isIterations && threshold.step !== undefined)
    violations.push(atKey([...path, 'step'], 'has no effect on iterations; use scenario instead'));
  if (isIterations && each === 'step')
    violations.push({
      path: [...path, 'each'],
      message: 'has no effect on iterations; write "each: scenario" instead',
    });
  else if (isThresholdPart(each) && threshold[each] !== undefined)
    violations.push({ path: [...path, 'each'], message: `cannot be combined with ${each}; remove one of them` });
  return violations;
}

/** Returns why `only` does not fit the metric, or leaves nothing to judge. */
function onlyProblem(threshold: ThresholdDraft, plan: PlanDraft, withStep: Scenarios): string | null {
  const { only, metric, scenario, step, status } = threshold;
  if (only == null || metric == null || withStep.length === 0) return null;
  const measured = withStep.filter((each) => each.measured !== false);
  if (only === 'measured') {
    if (!isDeclared(plan, metric))
      return 'applies only to your own metrics, because the others always leave out scenarios with "measured: false"; remove it';
    return measured.length > 0 ? null : 'leaves nothing to judge in a scenario with "measured: false"; remove it';
  }
  if (!metricsOfClasses.includes(metric)) return `applies only to ${metricsOfClasses.join(', ')}; remove it`;
  if (only !== 'requests' && only !== 'resources' && status !== undefined)
    return `${only} have no status; use outcome instead of status`;
  if (only === 'sends' && !isCountMetric(metric)) return 'sends have no time; write "only: receives"';
  const hasStep = (scenario === undefined ? measured : withStep)
    .flatMap(({ reported }) => reported)
    .some((row) => !row.isGroup && (step ?? row.name) === row.name && classOf(row) === only);
  return hasStep ? null : `leaves nothing to judge, because the threshold covers no ${only}; remove it`;
}

/** Finds a step that the threshold would not reach, because its scenario has `measured: false`. */
function unmeasuredViolations(
  { scenario, step }: ThresholdDraft,
  path: Path,
  withStep: Scenarios,
): readonly Violation[] {
  if (step === undefined || scenario !== undefined || withStep.length === 0) return [];
  const message = 'belongs to a scenario with "measured: false"; name that scenario too, with "scenario"';
  return withStep.every(({ measured }) => measured === false) ? [{ path: [...path, 'step'], message }] : [];
}

/** Finds conditions that have no meaning, or that could never fail. */
function conditionViolations(threshold: ThresholdDraft, path: Path, plan: PlanDraft): readonly Violation[] {
  const { metric, expect } = threshold;
  if (typeof metric !== 'string') return [];
  const unknown = unknownMetric(plan, metric);
  if (unknown !== null) return [{ path: [...path, 'metric'], message: unknown }];
  const type = metricTypeIn(plan, metric);
  // The schema reports an empty condition, and a metric without a valid type.
  if (typeof expect !== 'string' || expect.trim() === '' || !(type || builtinMetrics.includes(metric))) return [];
  const parsed = parseCondition(expect, type, isQueried(plan, metric));
  if (!parsed.ok)
    return [{ path: [...path, 'expect'], message: missingStatistic(expect.trim(), metric, type) ?? parsed.message }];
  const violations: Violation[] = [];
  if ('baseline' in parsed.value) violations.push(...baselineViolations(threshold, path, parsed.value.statistic));
  const isAll = metric === 'iterations' || (metric === 'requests' && filtersOf(threshold).length === 0);
  const message = type ? null : mismatch(metric, parsed.value.statistic, isAll);
  if (message !== null) violations.push({ path: [...path, 'expect'], message });
  if (threshold.abortOnFail === true && isKnownOnlyAtEnd(parsed.value) && threshold.to === undefined) {
    const why = `cannot stop the run, because this is known only at the end; add "to", the end of a time window`;
    violations.push({ path: [...path, 'abortOnFail'], message: why });
  }
  return violations;
}

const usualStatistics = { share: 'share', count: 'count', time: 'p95', value: 'mean', gauge: 'max' } as const;

/** Completes a condition such as `< 1%` with a statistic that its metric has. Returns null for any other mistake. */
function missingStatistic(condition: string, metric: string, type: MetricType | undefined): string | null {
  if (!/^[<>]=?[^<>=]+$/.test(condition)) return null;
  const ofCounts = /%$|\b0\./.test(condition) ? 'share' : 'count';
  const statistic = usualStatistics[type ?? (isCountMetric(metric) ? ofCounts : 'time')];
  return `"${clip(condition)}" does not say what to compare; write, for example, "${statistic} ${clip(condition)}"`;
}

function mismatch(metric: string, statistic: Statistic, isAll: boolean): string | null {
  if (isCountMetric(metric) !== isCountStatistic(statistic)) {
    const fitting = isCountMetric(metric) ? 'count, share or perSecond' : 'mean, min, max or a percentile such as p95';
    return `${metric} has no ${statistic}; use ${fitting}`;
  }
  if (statistic !== 'share' || !isAll) return null;
  const instead = metric === 'requests' ? 'failedRequests, or add status, outcome or error' : 'failedIterations';
  return `the share of all ${metric} is always 100%; use ${instead}`;
}

function nameViolations(threshold: ThresholdDraft, path: Path, scenarios: Scenarios): readonly Violation[] {
  const { scenario, step, metric, status, error, each } = threshold;
  const unknown = (key: string, name: string, known: readonly Pick<ScenarioDraft, 'name'>[]): readonly Violation[] => {
    const names = known.flatMap((one) => one.name ?? []);
    const hint = didYouMean(name, names) ?? `write the name of a ${key} of this plan`;
    return [{ path: [...path, key], message: `no ${key} is named "${clip(name)}"; ${hint}` }];
  };
  const chosen = scenariosOf(threshold, scenarios);
  if (scenario != null && chosen.length === 0) return unknown('scenario', scenario, scenarios);
  if (step == null) return [];
  const reported = chosen.flatMap((one) => one.reported);
  const named = reported.filter(({ name }) => name === step);
  if (named.length === 0) return unknown('step', step, reported);
  const isSplit = each != null && !isThresholdPart(each);
  const isOfGroups = groupMetrics.includes(metric ?? '') && status === undefined && error === undefined && !isSplit;
  if (isOfGroups || named.some(({ isGroup }) => !isGroup)) return [];
  const has = isSplit ? 'no splits' : `only ${groupMetrics.join(', ')}, without status and error`;
  return [{ path: [...path, 'step'], message: `names a group, which has ${has}; name one of its steps` }];
}

const groupMetrics = ['responseTime', 'requests', 'failedRequests'];

/** A saved result has only some of the figures that a run has. */
function baselineViolations(threshold: ThresholdDraft, path: Path, statistic: Statistic): readonly Violation[] {
  const lacking = keysIn(threshold, isCountStatistic(statistic) ? ['from', 'to'] : ['from', 'to', 'status']);
  const violations = lacking.map((key) =>
    atKey([...path, key], 'cannot be combined with baseline; remove it, or write a fixed limit'),
  );
  if (!/^p\d/.test(statistic) || savedPercentiles.includes(statistic)) return violations;
  const message = `a baseline has no ${statistic}; use one of ${savedPercentiles.join(', ')}`;
  return [...violations, { path: [...path, 'expect'], message }];
}

const savedPercentiles = ['p50', 'p90', 'p95', 'p99', 'p99.9'];

function windowViolations({ from, to }: ThresholdDraft, path: Path, endMs: number): readonly Violation[] {
  const violations: Violation[] = [];
  const refuse = (key: string, message: string): void => void violations.push({ path: [...path, key], message });
  for (const [key, ms] of Object.entries({ from, to })) {
    if (ms == null) continue;
    if (ms % 1000 !== 0) refuse(key, 'is not a whole number of seconds, as measurements are; round it');
    else if (key === 'from' ? ms >= endMs : ms > endMs)
      refuse(key, `is after the end of the plan (${formatDurationMs(endMs)}); choose an earlier time`);
  }
  if (to != null && (from ?? 0) >= to) refuse('to', `must be later than ${from == null ? '0s' : 'from'}`);
  return violations;
}

/** Finds a window that lies outside the loads of the threshold's scenarios, where it would never be judged. */
function missedLoadViolations(window: ThresholdDraft, path: Path, judged: Scenarios, plannedMs: number): Violation[] {
  const [from, to] = [window.from ?? 0, window.to ?? Infinity];
  // `windowViolations` reports a window that is empty, or begins after the end.
  if (from >= Math.min(to, plannedMs)) return [];
  if (judged.length === 0 || judged.some(({ startMs, endMs }) => from < endMs && startMs < to)) return [];
  const { startMs, endMs } = judged[0]!;
  const [key, when] =
    from >= endMs ? ['from', `ends at ${formatDurationMs(endMs)}`] : ['to', `begins at ${formatDurationMs(startMs)}`];
  const message = `leaves nothing to judge, because the load ${when}; from and to count from the start of the run`;
  return [{ path: [...path, key], message }];
}
