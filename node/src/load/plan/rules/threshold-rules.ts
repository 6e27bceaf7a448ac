import { nearest } from '../../../lib/text/nearest.ts';
import type { Finding, Path } from '../problems.ts';
import { reportedNames, stepsAt } from '../raw-steps.ts';
import { at, listAt } from '../raw-values.ts';
import { durationAt } from './rules.ts';
import { isCountMetric, isCountStatistic, isKnownOnlyAtEnd, parseCondition, type Statistic } from '../thresholds.ts';
import { clip, formatDurationMs } from '../values/units.ts';

/**
 * Checks the rules for thresholds that involve several fields. Like `ruleFindings`, it works on the raw document, so
 * that all problems are reported at once.
 */
export function thresholdFindings(root: unknown): readonly Finding[] {
  return listAt(root, 'thresholds').flatMap((threshold, index): readonly Finding[] => {
    const path = ['thresholds', index];
    return [
      ...metricFindings(threshold, path),
      ...nameFindings(threshold, path, listAt(root, 'scenarios')),
      ...windowFindings(threshold, path, plannedMs(root)),
    ];
  });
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

/** Finds combinations that have no meaning, or that could never fail. */
function metricFindings(threshold: unknown, path: Path): readonly Finding[] {
  const metric = at(threshold, 'metric');
  const findings: Finding[] = [];
  const filters = Object.keys(metricsOfFilter).filter((key) => at(threshold, key) !== undefined);
  for (const key of filters) {
    const problem = filterProblem(key, metric, filters[0]!);
    if (problem !== null) findings.push({ path: [...path, key], at: 'key', message: problem });
  }
  const isIterations = metric === 'iterations' || metric === 'failedIterations' || metric === 'iterationDuration';
  if (isIterations && at(threshold, 'step') !== undefined)
    findings.push({ path: [...path, 'step'], at: 'key', message: 'has no effect on iterations; use scenario instead' });
  const expect = at(threshold, 'expect');
  const parsed = typeof expect === 'string' && typeof metric === 'string' ? parseCondition(expect) : null;
  if (parsed?.ok !== true) return findings;
  if ('baseline' in parsed.value) findings.push(...baselineFindings(threshold, path, parsed.value.statistic));
  const isAll = metric === 'iterations' || (metric === 'requests' && filters.length === 0);
  const message = mismatch(String(metric), parsed.value.statistic, isAll);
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
  const searched = scenario === undefined ? scenarios : scenarios.filter((each) => at(each, 'name') === scenario);
  const reported = searched.flatMap((each) => reportedNames(stepsAt(each, 'steps', [])));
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

function windowFindings(threshold: unknown, path: Path, endMs: number | null): readonly Finding[] {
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
    else if (endMs !== null && (key === 'from' ? ms >= endMs : ms > endMs))
      findings.push({
        path: [...path, key],
        message: `is after the end of the plan (${formatDurationMs(endMs)}); choose an earlier time`,
      });
  }
  if (to !== null && (from ?? 0) >= to)
    findings.push({ path: [...path, 'to'], message: `must be later than ${from === null ? '0s' : 'from'}` });
  return findings;
}

/** Returns how long the plan takes, or null if that cannot be read. */
function plannedMs(root: unknown): number | null {
  const written = durationAt(at(root, 'config'), 'duration');
  if (written !== null) return written;
  const stages = listAt(at(root, 'load'), 'stages').map((stage) => durationAt(stage, 'duration') ?? 0);
  const sumMs = stages.reduce((sum, ms) => sum + ms, 0);
  return sumMs > 0 ? sumMs : null;
}
