import { clip } from '../../../lib/text/clip.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import { planLimits } from '../limits.ts';
import { isServerTiming, isTimingName, metricTypes, serverTimingPrefix, type MetricType } from '../metrics.ts';
import type { Finding } from '../problems.ts';
import { allRawSteps, atKey, opensScope, type RawStep } from '../raw-steps.ts';
import { at, entriesAt, listAt, type PlacedValue } from '../raw-values.ts';
import { builtinMetrics } from '../thresholds.ts';

/** Returns the type of a declared metric or a server timing. Returns undefined for any other name. */
export function metricTypeIn(root: unknown, name: unknown): MetricType | undefined {
  if (typeof name !== 'string' || builtinMetrics.includes(name)) return undefined;
  if (isServerTiming(name)) return 'time';
  return metricTypes.find((type) => type === at(at(at(root, 'metrics'), name), 'type'));
}

/** Lists the entries of a step's `onMessage`. */
export const messageEntries = ({ step, path }: RawStep): readonly PlacedValue[] =>
  ['websocket', 'stream', 'grpc'].flatMap((key) =>
    listAt(at(step, key), 'onMessage').map((value, index) => ({ value, path: [...path, key, 'onMessage', index] })),
  );

/** Lists the expressions under the key `record` of a step or of an entry. Each path ends with the metric's name. */
export const recordsAt = ({ value, path }: PlacedValue): readonly PlacedValue[] =>
  entriesAt(value, 'record').map(([name, source]) => ({ value: source, path: [...path, 'record', name] }));

const declaredIn = (root: unknown): readonly string[] =>
  entriesAt(root, 'metrics')
    .slice(0, planLimits.metrics + 1)
    .map(([name]) => name);

/** Checks `metrics`, `record`, `onMessage` and `measured`, except for the content of expressions. */
export function ownMetricFindings(root: unknown): readonly Finding[] {
  const declared = declaredIn(root);
  const steps = allRawSteps(root);
  const records = steps.flatMap((raw) => [{ ...raw, value: raw.step }, ...messageEntries(raw)].flatMap(recordsAt));
  if (declared.length > planLimits.metrics)
    return [{ path: ['metrics'], at: 'key', message: `has more than ${planLimits.metrics} metrics; remove some` }];
  if (records.length > planLimits.metricSeries) {
    const message = `the plan has ${records.length} values under "record"; reduce them to ${planLimits.metricSeries} or fewer`;
    return [{ path: ['scenarios'], at: 'key', message }];
  }
  return [
    ...declared.flatMap(nameFindings),
    ...records.flatMap((each) => recordFindings(each, declared)),
    ...steps.flatMap(conversationFindings),
    ...unmeasuredFindings(listAt(root, 'scenarios')),
  ];
}

function nameFindings(name: string): readonly Finding[] {
  const refuse = (message: string): readonly Finding[] => [{ path: ['metrics', name], at: 'key', message }];
  if (builtinMetrics.includes(name) || name === 'serverTiming')
    return refuse('is the name of a built-in metric; choose another name');
  // Results have objects with these names as their keys.
  if (name in Object.prototype) return refuse('is a reserved word; choose another name');
  if (/^[a-z][\w-]{0,63}$/i.test(name)) return [];
  return refuse('is not a name for a metric; begin with a letter, and use up to 64 letters, digits, _ and -');
}

function recordFindings({ value, path }: PlacedValue, declared: readonly string[]): readonly Finding[] {
  const name = String(path.at(-1));
  if (!declared.includes(name)) {
    const hint = hintFor(name, declared) ?? `add it there, as in "${clip(name)}: { type: count }"`;
    return [{ path, at: 'key', message: `is not declared under "metrics"; ${hint}` }];
  }
  return typeof value === 'string' && value.trim() === '' ? [{ path, message: 'must not be empty' }] : [];
}

function conversationFindings(raw: RawStep): readonly Finding[] {
  const entries = messageEntries(raw);
  if (entries.length > 0 && !opensScope(raw.step)) {
    const message = 'needs a conversation; add "steps" to this step, such as a "receive" for the last message';
    return [{ path: entries[0]!.path.slice(0, -1), at: 'key', message }];
  }
  const idle = entries.filter((entry) => recordsAt(entry).length === 0 && at(entry.value, 'fail') === undefined);
  const findings = idle.map(({ path }): Finding => ({ path, message: 'has no effect; add "record" or "fail"' }));
  if (at(raw.step, 'stream') === undefined || !opensScope(raw.step)) return findings;
  const message = 'looks at the body, but the events go to the inner steps; move it to "onMessage" or to a "receive"';
  const ofBody = entriesAt(raw.step, 'record').filter(
    ([, source]) => typeof source === 'string' && /\bresponse\.(?:body|json)\b/.test(source),
  );
  return [...findings, ...ofBody.map(([name]) => atKey(raw, ['record', name], message))];
}

function unmeasuredFindings(scenarios: readonly unknown[]): readonly Finding[] {
  if (scenarios.length === 0 || scenarios.some((each) => at(each, 'measured') !== false)) return [];
  const message = 'leaves nothing to measure; remove it, or add a scenario that is measured';
  return [{ path: ['scenarios', 0, 'measured'], message }];
}

function hintFor(name: string, known: readonly string[]): string | null {
  const near = nearest(name, known);
  return near === null ? null : `did you mean "${clip(near)}"?`;
}

/** Returns why a threshold cannot judge the metric of this name, or null. */
export function unknownMetric(root: unknown, name: string): string | null {
  if (builtinMetrics.includes(name) || at(at(root, 'metrics'), name) !== undefined) return null;
  if (isServerTiming(name) && isTimingName(name.slice(serverTimingPrefix.length))) return null;
  const hint =
    hintFor(name, [...builtinMetrics, ...declaredIn(root)]) ??
    `declare it under "metrics", or write ${serverTimingPrefix}NAME or one of ${builtinMetrics.join(', ')}`;
  return `no metric is named "${clip(name)}"; ${hint}`;
}
