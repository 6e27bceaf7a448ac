import { clip } from '../../../lib/text/clip.ts';
import { responseFieldsIn } from '../../syntax/expression-text.ts';
import { planLimits } from '../limits.ts';
import { isServerTiming, isTimingName, serverTimingPrefix, type MetricType } from '../metrics.ts';
import { type Violation, didYouMean, atKey } from '../problems.ts';
import { allSteps, opensScope, type PlacedStep } from '../draft/steps.ts';
import { ourMetricFor } from '../other-tools/thresholds.ts';
import { isQueried, monitoringViolations, presetMetricsIn } from './monitoring-rules.ts';
import { builtinMetrics } from '../thresholds.ts';
import {
  type Absent,
  type PlanDraft,
  type ScenarioDraft,
  type StepDraft,
  type Placed,
  placedItems,
} from '../draft/draft.ts';

/** Returns the type of a declared metric or a server timing. Returns undefined for any other name. */
export function metricTypeIn(plan: PlanDraft, name: string): MetricType | undefined {
  if (builtinMetrics.includes(name)) return undefined;
  if (isServerTiming(name)) return 'time';
  return isQueried(plan, name) ? 'gauge' : (plan.metrics?.[name]?.type ?? undefined);
}

type MessageEntry = NonNullable<NonNullable<StepDraft['stream']>['onMessage']>[number];

/** Lists the entries of a step's `onMessage`. */
export const messageEntries = ({ step, path }: PlacedStep): readonly Placed<MessageEntry>[] =>
  (['websocket', 'stream', 'grpc'] as const).flatMap((key) =>
    placedItems(step[key]?.onMessage, [...path, key, 'onMessage']),
  );

/** Lists the expressions under the key `record` of a step or of an entry. Each path ends with the metric's name. */
export const recordsAt = ({ value, path }: Placed<Pick<StepDraft, 'record'>>): readonly Placed<string | undefined>[] =>
  Object.entries(value.record ?? {}).map(([name, source]) => ({
    value: source?.toString(),
    path: [...path, 'record', name],
  }));

const declaredIn = (plan: PlanDraft): readonly string[] =>
  Object.keys(plan.metrics ?? {}).slice(0, planLimits.metrics + 1);

export const isDeclared = (plan: PlanDraft, metric: string | Absent): boolean =>
  metric != null && (Object.hasOwn(plan.metrics ?? {}, metric) || isQueried(plan, metric));

/** Checks `metrics`, `record`, `onMessage` and `measured`, except for the content of expressions. */
export function ownMetricViolations(plan: PlanDraft): readonly Violation[] {
  const declared = declaredIn(plan);
  const steps = allSteps(plan);
  const records = steps.flatMap((placed) =>
    [{ ...placed, value: placed.step }, ...messageEntries(placed)].flatMap(recordsAt),
  );
  if (declared.length > planLimits.metrics)
    return [atKey(['metrics'], `has more than ${planLimits.metrics} metrics; remove some`)];
  if (records.length > planLimits.metricSeries) {
    const message = `the plan has ${records.length} values under "record"; reduce them to ${planLimits.metricSeries} or fewer`;
    return [atKey(['scenarios'], message)];
  }
  return [
    ...declared.filter((name) => !presetMetricsIn(plan).includes(name)).flatMap(nameViolations),
    ...monitoringViolations(plan),
    ...records.flatMap((each) => recordViolations(each, declared, plan)),
    ...steps.flatMap(conversationViolations),
    ...unmeasuredViolations(plan.scenarios ?? []),
  ];
}

function nameViolations(name: string): readonly Violation[] {
  const refuse = (message: string): readonly Violation[] => [atKey(['metrics', name], message)];
  if (builtinMetrics.includes(name) || name === 'serverTiming')
    return refuse('is the name of a built-in metric; choose another name');
  // Results have objects with these names as their keys.
  if (name in Object.prototype) return refuse('is a reserved word; choose another name');
  if (/^[a-z][\w-]{0,63}$/i.test(name)) return [];
  return refuse('is not a name for a metric; begin with a letter, and use up to 64 letters, digits, _ and -');
}

function recordViolations(
  { value, path }: Placed<string | undefined>,
  declared: readonly string[],
  plan: PlanDraft,
): readonly Violation[] {
  const name = String(path.at(-1));
  if (isQueried(plan, name)) return [atKey(path, 'gets its values from its query; record another metric')];
  if (!declared.includes(name)) {
    const hint = didYouMean(name, declared) ?? `add it there, as in "${clip(name)}: { type: count }"`;
    return [atKey(path, `is not declared under "metrics"; ${hint}`)];
  }
  return value?.trim() === '' ? [{ path, message: 'must not be empty' }] : [];
}

function conversationViolations(placed: PlacedStep): readonly Violation[] {
  const entries = messageEntries(placed);
  if (entries.length > 0 && !opensScope(placed.step)) {
    const message = 'needs a conversation; add "steps" to this step, such as a "receive" for the last message';
    return [{ path: entries[0]!.path.slice(0, -1), at: 'key', message }];
  }
  const idle = entries.filter((entry) => recordsAt(entry).length === 0 && entry.value.fail === undefined);
  const violations = idle.map(({ path }): Violation => ({ path, message: 'has no effect; add "record" or "fail"' }));
  if (placed.step.stream === undefined || !opensScope(placed.step)) return violations;
  const message = 'looks at the body, but the events go to the inner steps; move it to "onMessage" or to a "receive"';
  const ofBody = Object.entries(placed.step.record ?? {}).filter(
    ([, source]) =>
      typeof source === 'string' && responseFieldsIn(source).some((field) => field === 'body' || field === 'json'),
  );
  return [...violations, ...ofBody.map(([name]) => atKey([...placed.path, 'record', name], message))];
}

function unmeasuredViolations(scenarios: readonly ScenarioDraft[]): readonly Violation[] {
  if (scenarios.length === 0 || scenarios.some((each) => each.measured !== false)) return [];
  const message = 'leaves nothing to measure; remove it, or add a scenario that is measured';
  return [{ path: ['scenarios', 0, 'measured'], message }];
}

/** Returns why a threshold cannot judge the metric of this name, or null. */
export function unknownMetric(plan: PlanDraft, name: string): string | null {
  if (builtinMetrics.includes(name) || isDeclared(plan, name)) return null;
  if (isServerTiming(name) && isTimingName(name.slice(serverTimingPrefix.length))) return null;
  if (name === 'checks')
    return 'no metric is named "checks"; a failed assertion fails its request, so write the threshold as { metric: failedRequests, expect: share < 1% }';
  const [untagged = ''] = name.split('{', 1);
  const ours = ourMetricFor(untagged);
  if (ours !== undefined) {
    const ofTags = untagged === name ? '' : ' In place of a tag, add "scenario", "step" or "status"';
    return `no metric is named "${clip(untagged)}"; did you mean "${ours}"?${ofTags}`;
  }
  const hint =
    didYouMean(name, [...builtinMetrics, ...declaredIn(plan), ...presetMetricsIn(plan)]) ??
    `declare it under "metrics", or write ${serverTimingPrefix}NAME or one of ${builtinMetrics.join(', ')}`;
  return `no metric is named "${clip(name)}"; ${hint}`;
}
