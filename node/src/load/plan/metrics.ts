import { nodesOf, wholeFlowOf } from './flow.ts';
import { queryOf } from './monitoring.ts';
import type { NameValue, Plan, Scenario, Step } from './plan.ts';
import type { Threshold } from './thresholds.ts';

export { metricTypes, type MetricType } from './thresholds.ts';

/** The timing `db` of a Server-Timing header is the metric `serverTiming.db`. */
export const serverTimingPrefix = 'serverTiming.';
export const isServerTiming = (metric: string): boolean => metric.startsWith(serverTimingPrefix);
export const isTimingName = (name: string): boolean => /^[\w!#$%&'*+.^`|~-]{1,64}$/.test(name);

/** The part of a scenario that says whether it counts in totals. */
export type MeasuredScenario = Pick<Scenario, 'name' | 'measured'>;
export const isMeasured = ({ measured }: MeasuredScenario): boolean => measured !== false;

/** Returns whether a scenario adds to the total of a metric. One that is not measured exists for the plan's metrics. */
export const addsToMetric = (scenario: MeasuredScenario | undefined, metric: string): boolean =>
  scenario?.measured !== false || !isServerTiming(metric);

/**
 * Returns whether a threshold includes a scenario. With `measured: false`, a scenario counts only if the threshold names
 * it, or judges one of the plan's own metrics without `only: measured`.
 */
export function choosesScenario(
  { scenario, metric, type, only }: Pick<Threshold, 'scenario' | 'metric' | 'type' | 'only'>,
  planned: MeasuredScenario,
): boolean {
  if (scenario !== undefined) return scenario === planned.name;
  return type === undefined || only === 'measured' ? isMeasured(planned) : addsToMetric(planned, metric);
}

/** Lists the metrics and expressions of a step, including those for the messages of its conversation. */
export const recordsOf = ({ record = [], onMessage = [] }: Step): readonly NameValue[] => [
  ...record,
  ...onMessage.flatMap((entry) => entry.record ?? []),
];

/** Lists the metrics that the `record` keys of a scenario name, or those of one of its steps. */
export function metricsRecordedIn(scenario: Scenario, step?: string): readonly string[] {
  const ofSteps = scenario.steps.filter(({ name }) => (step ?? name) === name).flatMap(recordsOf);
  const between = step === undefined ? nodesOf(wholeFlowOf(scenario)).filter((node) => node.type === 'record') : [];
  return [...ofSteps, ...between.flatMap(({ values }) => values)].map(({ name }) => name);
}

/**
 * Returns whether a metric of the plan may get values while a scenario or one of its steps runs. Code can record any,
 * and a query needs no step.
 */
export const mayRecord = (plan: Plan, metric: string, scenario: Scenario, step?: string): boolean =>
  metricsRecordedIn(scenario, step).includes(metric) || plan.code !== undefined || queryOf(plan, metric) !== undefined;
