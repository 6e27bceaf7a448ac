import { sum } from '../../../lib/sum.ts';
import { clip } from '../../../lib/text/clip.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import { formatDurationMs } from '../../../lib/text/units.ts';
import type { Finding, Path } from '../problems.ts';
import { reportedNames, scenarioSteps } from '../raw-steps.ts';
import { at, listAt } from '../raw-values.ts';
import { durationAt } from './rules.ts';
import {
  builtinMetrics,
  isCountMetric,
  isCountStatistic,
  isKnownOnlyAtEnd,
  maxThresholds,
  parseCondition,
  type Statistic,
} from '../thresholds.ts';
import { metricTypeIn, unknownMetric } from './metric-rules.ts';

/**
 * Checks the rules for thresholds that involve several fields. Like `ruleFindings`, it works on the raw document, so
 * that all problems are reported at once.
 */
export function thresholdFindings(root: unknown): readonly Finding[] {
  const findings = listAt(root, 'thresholds').flatMap((threshold, index): readonly Finding[] => {
    const path = ['thresholds', index];
    return [
      ...filterFindings(threshold, path, root),
      ...conditionFindings(threshold, path, root),
      ...unmeasuredFindings(threshold, path, root),
      ...nameFindings(threshold, path, listAt(root, 'scenarios')),
      ...windowFindings(threshold, path, plannedMs(root)),
      ...missedLoadFindings(threshold, path, root),
    ];
  });
  return [...findings, ...countFindings(root)];
}

const namesIn = (scenario: unknown): ReturnType<typeof reportedNames> => reportedNames(scenarioSteps(scenario, []));

const scenariosOf = (threshold: unknown, scenarios: readonly unknown[]): readonly unknown[] =>
  scenarios.filter((each) => (at(threshold, 'scenario') ?? at(each, 'name')) === at(each, 'name'));

function countFindings(root: unknown): readonly Finding[] {
  const thresholds = listAt(root, 'thresholds');
  const count = thresholds.reduce((sum: number, threshold) => {
    const [each, scenarios] = [at(threshold, 'each'), scenariosOf(threshold, listAt(root, 'scenarios'))];
    if (each === 'step') return sum + scenarios.flatMap(namesIn).filter(({ isGroup }) => !isGroup).length;
    return sum + (each === 'scenario' ? scenarios.length : 1);
  }, 0);
  if (count <= maxThresholds || count === thresholds.length) return [];
  const message = `with "each", these are ${count} thresholds, and at most ${maxThresholds} are allowed; limit some to one scenario`;
  return [{ path: ['thresholds'], at: 'key', message }];
}

/** The keys that filter requests, each with the metrics that it can filter. */
const metricsOfFilter: Readonly<Record<string, readonly string[]>> = {
  status: ['requests', 'responseTime', 'serviceTime'],
  outcome: ['requests', 'responseTime', 'serviceTime'],
  error: ['requests'],
};

function filterProblem(key: string, metric: unknown, first: string): string | null {
  const metrics = metricsOfFilter[key]!;
  if (metrics.includes(String(metric)))
    return key === first ? null : `cannot be combined with ${first}; remove one of them`;
  const remedy = metricsOfFilter['outcome']!.includes(String(metric))
    ? 'write "outcome: failed" for the times of all failed requests'
    : `remove it, or write "metric: ${isCountMetric(metric) ? 'requests' : (metrics[1] ?? 'requests')}"`;
  return `applies only to ${metrics.join(', ')}; ${remedy}`;
}

const filtersOf = (threshold: unknown): readonly string[] =>
  Object.keys(metricsOfFilter).filter((key) => at(threshold, key) !== undefined);

/** Finds filters that have no meaning for the metric. */
function filterFindings(threshold: unknown, path: Path, root: unknown): readonly Finding[] {
  const metric = at(threshold, 'metric');
  const findings: Finding[] = [];
  const filters = filtersOf(threshold);
  for (const key of filters) {
    const problem = isDeclared(root, metric)
      ? 'applies only to built-in metrics; let "record" choose the responses, as in "response.status == 200 ? 1 : null"'
      : filterProblem(key, metric, filters[0]!);
    if (problem !== null) findings.push({ path: [...path, key], at: 'key', message: problem });
  }
  const isIterations = metric === 'iterations' || metric === 'failedIterations' || metric === 'iterationDuration';
  if (isIterations && at(threshold, 'step') !== undefined)
    findings.push({ path: [...path, 'step'], at: 'key', message: 'has no effect on iterations; use scenario instead' });
  const each = at(threshold, 'each');
  if (isIterations && each === 'step')
    findings.push({ path: [...path, 'each'], message: 'has no effect on iterations; write "each: scenario" instead' });
  else if (typeof each === 'string' && at(threshold, each) !== undefined)
    findings.push({ path: [...path, 'each'], message: `cannot be combined with ${each}; remove one of them` });
  return findings;
}

const isDeclared = (root: unknown, metric: unknown): boolean =>
  typeof metric === 'string' && at(at(root, 'metrics'), metric) !== undefined;

/** Finds a step that the threshold would not reach, because its scenario has `measured: false`. */
function unmeasuredFindings(threshold: unknown, path: Path, root: unknown): readonly Finding[] {
  const step = at(threshold, 'step');
  if (step === undefined || at(threshold, 'scenario') !== undefined || isDeclared(root, at(threshold, 'metric')))
    return [];
  const hasStep = (isMeasured: boolean): boolean =>
    listAt(root, 'scenarios').some(
      (each) => (at(each, 'measured') !== false) === isMeasured && namesIn(each).some(({ name }) => name === step),
    );
  const message = 'belongs to a scenario with "measured: false"; name that scenario too, with "scenario"';
  return hasStep(false) && !hasStep(true) ? [{ path: [...path, 'step'], message }] : [];
}

/** Finds conditions that have no meaning, or that could never fail. */
function conditionFindings(threshold: unknown, path: Path, root: unknown): readonly Finding[] {
  const [metric, expect] = [at(threshold, 'metric'), at(threshold, 'expect')];
  if (typeof metric !== 'string') return [];
  const unknown = unknownMetric(root, metric);
  if (unknown !== null) return [{ path: [...path, 'metric'], message: unknown }];
  const type = metricTypeIn(root, metric);
  // The schema reports an empty condition, and a metric without a valid type.
  if (typeof expect !== 'string' || expect.trim() === '' || !(type || builtinMetrics.includes(metric))) return [];
  const parsed = parseCondition(expect, type);
  if (!parsed.ok) return [{ path: [...path, 'expect'], message: parsed.message }];
  const findings: Finding[] = [];
  if ('baseline' in parsed.value) findings.push(...baselineFindings(threshold, path, parsed.value.statistic));
  const isAll = metric === 'iterations' || (metric === 'requests' && filtersOf(threshold).length === 0);
  const message = type ? null : mismatch(metric, parsed.value.statistic, isAll);
  if (message !== null) findings.push({ path: [...path, 'expect'], message });
  if (at(threshold, 'abortOnFail') === true && isKnownOnlyAtEnd(parsed.value) && at(threshold, 'to') === undefined) {
    const why = `cannot stop the run, because this is known only at the end; add "to", the end of a time window`;
    findings.push({ path: [...path, 'abortOnFail'], message: why });
  }
  return findings;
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

function nameFindings(threshold: unknown, path: Path, scenarios: readonly unknown[]): readonly Finding[] {
  const scenario = at(threshold, 'scenario');
  const step = at(threshold, 'step');
  const names = scenarios.map((each) => at(each, 'name'));
  if (typeof scenario === 'string' && !names.includes(scenario))
    return [{ path: [...path, 'scenario'], message: unknownName('scenario', scenario, names) }];
  if (typeof step !== 'string') return [];
  const reported = scenariosOf(threshold, scenarios).flatMap(namesIn);
  const named = reported.filter(({ name }) => name === step);
  if (named.length === 0)
    return [
      {
        path: [...path, 'step'],
        message: unknownName(
          'step',
          step,
          reported.map(({ name }) => name),
        ),
      },
    ];
  const isOfGroups =
    groupMetrics.includes(String(at(threshold, 'metric'))) &&
    (at(threshold, 'status') ?? at(threshold, 'error')) === undefined;
  if (isOfGroups || named.some(({ isGroup }) => !isGroup)) return [];
  const message = `names a group, which has only ${groupMetrics.join(', ')}, without status and error; name one of its steps`;
  return [{ path: [...path, 'step'], message }];
}

const groupMetrics = ['responseTime', 'requests', 'failedRequests'];

/** A saved result has only some of the figures that a run has. */
function baselineFindings(threshold: unknown, path: Path, statistic: Statistic): readonly Finding[] {
  const lacking = ['from', 'to', ...(isCountStatistic(statistic) ? [] : ['status'])];
  const findings = lacking
    .filter((key) => at(threshold, key) !== undefined)
    .map((key): Finding => ({
      path: [...path, key],
      at: 'key',
      message: 'cannot be combined with baseline; remove it, or write a fixed limit',
    }));
  if (!/^p\d/.test(statistic) || savedPercentiles.includes(statistic)) return findings;
  const message = `a baseline has no ${statistic}; use one of ${savedPercentiles.join(', ')}`;
  return [...findings, { path: [...path, 'expect'], message }];
}

const savedPercentiles = ['p50', 'p90', 'p95', 'p99', 'p99.9'];

function unknownName(kind: string, name: string, known: readonly unknown[]): string {
  const near = nearest(
    name,
    known.filter((each) => typeof each === 'string'),
  );
  const hint = near === null ? `write the name of a ${kind} of this plan` : `did you mean "${clip(near)}"?`;
  return `no ${kind} is named "${clip(name)}"; ${hint}`;
}

function windowFindings(threshold: unknown, path: Path, endMs: number): readonly Finding[] {
  const from = durationAt(threshold, 'from');
  const to = durationAt(threshold, 'to');
  const findings: Finding[] = [];
  for (const [key, ms] of Object.entries({ from, to })) {
    if (ms === null) continue;
    if (ms % 1000 !== 0)
      findings.push({
        path: [...path, key],
        message: 'is not a whole number of seconds, as measurements are; round it',
      });
    else if (key === 'from' ? ms >= endMs : ms > endMs)
      findings.push({
        path: [...path, key],
        message: `is after the end of the plan (${formatDurationMs(endMs)}); choose an earlier time`,
      });
  }
  if (to !== null && (from ?? 0) >= to)
    findings.push({ path: [...path, 'to'], message: `must be later than ${from === null ? '0s' : 'from'}` });
  return findings;
}

/** Finds a window that lies outside the loads of the threshold's scenarios, where it would never be judged. */
function missedLoadFindings(threshold: unknown, path: Path, root: unknown): readonly Finding[] {
  const [from, to, step] = [durationAt(threshold, 'from') ?? 0, durationAt(threshold, 'to'), at(threshold, 'step')];
  // `windowFindings` reports a window that is empty, or begins after the end.
  if ((from === 0 && to === null) || from >= Math.min(to ?? Infinity, plannedMs(root))) return [];
  const times = scenariosOf(threshold, listAt(root, 'scenarios'))
    .filter((scenario) => step === undefined || namesIn(scenario).some(({ name }) => name === step))
    .map((scenario) => loadTimeOf(scenario, root));
  if (times.length === 0 || times.some(({ startMs, endMs }) => from < endMs && startMs < (to ?? Infinity))) return [];
  const { startMs, endMs } = times[0]!;
  const [key, when] =
    from >= endMs ? ['from', `ends at ${formatDurationMs(endMs)}`] : ['to', `begins at ${formatDurationMs(startMs)}`];
  const message = `leaves nothing to judge, because the load ${when}; from and to count from the start of the run`;
  return [{ path: [...path, key], message }];
}

/** Returns the run times at which the load of a scenario begins and ends. The end is Infinity if it cannot be read. */
function loadTimeOf(scenario: unknown, root: unknown): { readonly startMs: number; readonly endMs: number } {
  const load = at(scenario, 'load') ?? at(root, 'load');
  const [startMs, runMs] = [durationAt(load, 'after') ?? 0, durationAt(at(root, 'config'), 'duration')];
  const holdsLastStage = at(scenario, 'load') === undefined && runMs !== null;
  const stages = holdsLastStage ? [] : listAt(load, 'stages').map((stage) => durationAt(stage, 'duration') ?? 0);
  const lengthMs = durationAt(load, 'duration') ?? sum(stages);
  return { startMs, endMs: lengthMs > 0 ? startMs + lengthMs : (runMs ?? Infinity) };
}

/** Returns how long the plan takes, or Infinity if that cannot be read. */
const plannedMs = (root: unknown): number =>
  Math.max(0, ...listAt(root, 'scenarios').map((scenario) => loadTimeOf(scenario, root).endMs)) || Infinity;
