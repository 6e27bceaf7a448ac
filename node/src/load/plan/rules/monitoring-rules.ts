import { keysIn, type PlanDraft, type ThresholdDraft } from '../draft/draft.ts';
import { headerViolations } from '../kinds/request/rules.ts';
import { presetKeys, presetMetrics } from '../monitoring.ts';
import { atKey, missing, type Path, type Violation } from '../problems.ts';

/** Lists the metrics that `cloudRun` and `cloudSql` add to a plan. */
export const presetMetricsIn = ({ monitoring }: PlanDraft): readonly string[] =>
  keysIn(monitoring, presetKeys).flatMap(presetMetrics);

/** Returns whether a metric gets its values from a query. */
export const isQueried = (plan: PlanDraft, metric: string): boolean =>
  presetMetricsIn(plan).includes(metric) || plan.metrics?.[metric]?.query !== undefined;

/** Checks `monitoring`, and the `type` and the `query` of each metric. */
export function monitoringViolations(plan: PlanDraft): readonly Violation[] {
  const ofMetrics = Object.entries(plan.metrics ?? {}).flatMap(([name, metric]): readonly Violation[] => {
    const path = ['metrics', name];
    if (metric == null) return [];
    if (metric.query === undefined) {
      if (isQueried(plan, name)) return [missing([...path, 'query'], 'write the query that replaces the built-in one')];
      return metric.type === undefined
        ? [missing([...path, 'type'], 'write the "type" that steps record, or a "query"')]
        : [];
    }
    if (plan.monitoring === undefined)
      return [atKey([...path, 'query'], 'needs a source; add "monitoring" with "prometheus" or "googleProject"')];
    const isGauge = (metric.type ?? 'gauge') === 'gauge';
    return isGauge ? [] : [atKey([...path, 'type'], 'must be gauge for a metric with a query; remove it')];
  });
  return [...ofMetrics, ...sourceViolations(plan), ...keyViolations(plan)];
}

function keyViolations({ monitoring }: PlanDraft): readonly Violation[] {
  const path = ['monitoring', 'headers'];
  const headers = Object.entries(monitoring?.headers ?? {});
  const doubled = headers.filter(([name]) => monitoring?.auth !== undefined && name.toLowerCase() === 'authorization');
  const isRegionAlone = monitoring?.cloudRunRegion !== undefined && monitoring.cloudRun === undefined;
  return [
    ...headerViolations(headers, path),
    ...doubled.map(([name]) => atKey([...path, name], 'cannot be combined with auth; remove one of them')),
    ...(isRegionAlone ? [atKey(['monitoring', 'cloudRunRegion'], 'has no effect without "cloudRun"; remove it')] : []),
  ];
}

function sourceViolations(plan: PlanDraft): readonly Violation[] {
  const { monitoring } = plan;
  if (monitoring == null) return [];
  const [source, other] = keysIn(monitoring, ['prometheus', 'googleProject']);
  if (other !== undefined)
    return [atKey(['monitoring', other], `cannot be combined with ${source!}; remove one of them`)];
  if (source === undefined) {
    const needed = presetMetricsIn(plan).length > 0 ? 'googleProject' : 'prometheus';
    return [missing(['monitoring', needed], 'write "prometheus" or "googleProject"')];
  }
  const stray =
    source === 'prometheus'
      ? keysIn(monitoring, presetKeys).map((key) =>
          atKey(['monitoring', key], 'needs "googleProject" in place of "prometheus"'),
        )
      : keysIn(monitoring, ['auth', 'headers']).map((key) =>
          atKey(['monitoring', key], "has no effect, because Google gets the machine's own credentials; remove it"),
        );
  const isUsed = [...presetMetricsIn(plan), ...Object.keys(plan.metrics ?? {})].some((name) => isQueried(plan, name));
  return isUsed ? stray : [...stray, atKey(['monitoring'], 'has no effect; add a metric with a "query"')];
}

/** Finds the keys that have no meaning in a threshold on a metric with a query. */
export function queriedThresholdViolations(threshold: ThresholdDraft, path: Path): readonly Violation[] {
  const filters = keysIn(threshold, ['scenario', 'step', 'region', 'each', 'only', 'status', 'outcome', 'error']);
  const violations = filters.map((key) =>
    atKey([...path, key], 'has no effect on a metric with a query; choose its series in the query'),
  );
  const message = 'cannot stop the run, because a metric with a query is read only after the load; remove it';
  return threshold.abortOnFail === true ? [...violations, { path: [...path, 'abortOnFail'], message }] : violations;
}
