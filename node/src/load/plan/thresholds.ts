import { clip } from '../../lib/text/clip.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import { formatDurationMs, parseDurationMs, parseExactMs, type ParseResult } from '../../lib/text/units.ts';
import type { ErrorCategory } from './statuses.ts';
import type { Selection } from './step-classes.ts';
import { describeStatus, type ExpectedStatus } from './kinds/expected-status.ts';

/** The types of a plan's own metrics. */
export const metricTypes = ['share', 'count', 'time', 'value', 'gauge'] as const;
export type MetricType = (typeof metricTypes)[number];

export const timeMetrics = ['responseTime', 'serviceTime', 'lateness', 'iterationDuration'] as const;
/** The parts of a request's time, in the order in which they occur. */
export const phaseMetrics = ['blocked', 'lookup', 'connect', 'tls', 'send', 'firstByte', 'download'] as const;
/** The time until the first event of a stream, and between its events. */
export const streamMetrics = ['firstEvent', 'eventGap'] as const;
export const countMetrics = ['requests', 'failedRequests', 'iterations', 'failedIterations'] as const;
export const builtinMetrics: readonly string[] = [...timeMetrics, ...phaseMetrics, ...streamMetrics, ...countMetrics];
export const outcomes = ['succeeded', 'failed'] as const;
export const thresholdParts = ['step', 'scenario', 'region'] as const;
/** A threshold with `each` counts once for every step or scenario, because each of them needs its own histograms. */
export const maxThresholds = 1_000;

/** The units of a limit on a metric with a query, in the base units of Prometheus: seconds, shares of 1, and bytes. */
export const limitUnits = {
  ms: 1e-3,
  s: 1,
  m: 60,
  '%': 0.01,
  kB: 1e3,
  MB: 1e6,
  GB: 1e9,
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
};
export type LimitUnit = keyof typeof limitUnits;

/** The product of decimal fractions is rarely exact. */
const withoutNoise = (value: number): number => Number(value.toPrecision(14));

export const amountIn = (unit: LimitUnit, plain: number): number => withoutNoise(plain / limitUnits[unit]);

/** A condition on the merged measurements of a run. It decides whether the target passes the test. */
export interface Threshold extends Condition {
  readonly metric: string;
  /** These limit the threshold to a part of the measurements. */
  readonly scenario?: string;
  readonly step?: string;
  readonly region?: string;
  readonly only?: Selection;
  /** Every such part must meet the condition by itself. */
  readonly each?: (typeof thresholdParts)[number];
  /** The name of a split that the plan writes as `each`. Each of its values must meet the condition by itself. */
  readonly split?: string;
  /** In a part of such a threshold, the words for its value. It is never stored. */
  readonly value?: string;
  /** At most one of these three filters the requests. threshold-rules.ts says which metrics allow which filter. */
  readonly status?: ExpectedStatus;
  readonly outcome?: (typeof outcomes)[number];
  readonly error?: ErrorCategory;
  /** Whole seconds of run time. Without them, the threshold applies to the whole run. */
  readonly fromMs?: number;
  readonly toMs?: number;
  readonly abortOnFail?: true;
  /** These two are present if the limit comes from a baseline, as in `BaselineThreshold`. */
  readonly position?: number;
  readonly baseline?: Margin;
  /** With `each: region`, the limits that replace `limit`. */
  readonly regionLimits?: readonly (readonly [region: string, limit: number])[];
}

/** A threshold whose limit is the value of an earlier run, times `factor`, plus `offset` in the unit of the limit. */
export interface BaselineThreshold extends Omit<Threshold, 'limit'> {
  /** Its position among all thresholds in the text of the plan. */
  readonly position: number;
  readonly baseline: Margin;
}

interface Margin {
  readonly factor: number;
  readonly offset: number;
}

type WrittenCondition = Condition | (Omit<Condition, 'limit'> & { readonly baseline: Margin });

export interface Condition {
  /** The type of one of the plan's metrics, or `time` for a server timing. Absent for a built-in metric. */
  readonly type?: MetricType;
  readonly statistic: Statistic;
  readonly operator: '<' | '<=' | '>' | '>=';
  /** Milliseconds for times, a fraction of 1 for a share, and a number for the others. */
  readonly limit: number;
  /** The unit in which the plan writes the limit, or the offset from a baseline. Both are plain numbers here. */
  readonly writtenUnit?: LimitUnit;
}

const countStatistics = ['count', 'share', 'perSecond'] as const;
export type CountStatistic = (typeof countStatistics)[number];
/** A percentile is written as in `p99.9`. */
export type TimeStatistic = 'min' | 'mean' | 'max' | `p${number}`;
export type Statistic = CountStatistic | TimeStatistic | 'last';

export function quantileOf(statistic: Exclude<TimeStatistic, 'mean'>): number {
  return statistic === 'min' ? 0 : statistic === 'max' ? 1 : Number(statistic.slice(1)) / 100;
}

type Figure = Pick<Condition, 'statistic' | 'type'>;

/** Returns the unit of a limit. `count` stands for any plain number. */
export function unitOf({ statistic, type = 'time' }: Figure): CountStatistic | 'ms' {
  if (isCountStatistic(statistic)) return statistic;
  return type === 'time' ? 'ms' : 'count';
}

export const isBuiltin = <Of extends Figure>(figure: Of): figure is Of & { statistic: Exclude<Statistic, 'last'> } =>
  figure.type === undefined;

export const mayBeNegative = ({ type }: Figure): boolean => type === 'value' || type === 'gauge';

export const isCountStatistic = (statistic: Statistic): statistic is CountStatistic =>
  (countStatistics as readonly string[]).includes(statistic);

export const isThresholdPart = (name: unknown): name is (typeof thresholdParts)[number] =>
  (thresholdParts as readonly unknown[]).includes(name);

export const isCountMetric = (metric: unknown): boolean => (countMetrics as readonly unknown[]).includes(metric);

export const conditionSyntax = 'a condition such as "p95 < 500ms", "share < 1%" or "perSecond >= 100"';

const ofDistribution = { pattern: /^(?:min|mean|max|p\d.*)$/, inWords: 'mean, min, max or a percentile such as p95' };
const statisticsOf = {
  share: { pattern: /^share$/, inWords: 'share' },
  count: { pattern: /^(?:count|perSecond)$/, inWords: 'count or perSecond' },
  time: ofDistribution,
  value: ofDistribution,
  gauge: { pattern: /^(?:min|mean|max|last)$/, inWords: 'last, mean, min or max' },
};

/**
 * Parses a condition on a metric of this type, or on a built-in one. It also accepts the percentiles of k6, as in
 * `p(95)<500ms`. Only a gauge that `isQueried` takes `limitUnits`, because steps may record theirs in any unit.
 */
export function parseCondition(text: string, type?: MetricType, isQueried = false): ParseResult<WrittenCondition> {
  const [, name, operator, written] = /^\s*([^\s<>=!]+)\s*(<=|>=|<|>)\s*([^\s<>=][^<>=]*)$/.exec(text) ?? [];
  if (name === undefined || written === undefined)
    return { ok: false, message: `"${clip(text)}" is not a condition; write ${conditionSyntax}, with <, <=, > or >=` };
  const statistic = statisticOf(name, type);
  if (statistic === null) {
    const ours = ourStatisticFor(name, type === undefined ? operator!.startsWith('<') : type === 'share');
    if (ours !== null) return { ok: false, message: `"${name}" is not known; did you mean "${ours}"?` };
    const known = type
      ? statisticsOf[type].inWords
      : 'p50, p95, p99.9 or another percentile, mean, min, max, count, share or perSecond';
    return { ok: false, message: `"${clip(name)}" is not known; write ${known}` };
  }
  if (type !== undefined && !statisticsOf[type].pattern.test(statistic))
    return { ok: false, message: `a ${type} has no ${statistic}; use ${statisticsOf[type].inWords}` };
  const comparison = { ...(type && { type }), statistic, operator: operator as Condition['operator'] };
  const [, start, amount, unit] = (isQueried && amountWithUnit.exec(written.trim())) || [];
  // A percentage of a baseline is relative.
  if (unit === undefined || (unit === '%' && start!.includes('baseline'))) return withLimit(comparison, written.trim());
  if (!Object.hasOwn(limitUnits, unit)) {
    const known = Object.keys(limitUnits).join(', ');
    return { ok: false, message: `"${clip(unit)}" is not a unit; write a plain number, or one of ${known}` };
  }
  const writtenUnit = unit as LimitUnit;
  const plain = withoutNoise(Number(amount) * limitUnits[writtenUnit]);
  return withLimit({ ...comparison, writtenUnit }, start! + plain.toFixed(20));
}

const amountWithUnit = /^(-?|baseline\s*[+-]\s*)(\d+(?:\.\d+)?)\s*([A-Za-zµ%]+)$/;

function withLimit(comparison: Omit<Condition, 'limit'>, written: string): ParseResult<WrittenCondition> {
  if (written.includes('baseline')) {
    const baseline = baselineOf(comparison, written);
    return baseline.ok ? { ok: true, value: { ...comparison, baseline: baseline.value } } : baseline;
  }
  const limit = limitOf(comparison, written);
  return limit.ok ? { ok: true, value: { ...comparison, limit: limit.value } } : limit;
}

/**
 * Parses a limit such as `baseline + 10%`. The percentage is relative to the baseline. For a share it means percentage
 * points, because the baseline is often 0.
 */
function baselineOf(figure: Figure, written: string): ParseResult<Margin> {
  const [all, sign, margin] = /^baseline(?:\s*([+-])\s*(\S.*))?$/s.exec(written) ?? [];
  if (all === undefined)
    return { ok: false, message: `"${clip(written)}" is not a limit; write, for example, baseline + 10%` };
  if (margin === undefined) return { ok: true, value: { factor: 1, offset: 0 } };
  const direction = sign === '-' ? -1 : 1;
  const [, percent] = /^(\d+(?:\.\d+)?)\s*%$/.exec(margin) ?? [];
  if (percent !== undefined && figure.statistic !== 'share')
    return { ok: true, value: { factor: 1 + (direction * Number(percent)) / 100, offset: 0 } };
  const offset = limitOf(figure, margin);
  return offset.ok ? { ok: true, value: { factor: 1, offset: direction * offset.value } } : offset;
}

/** Returns our name for a statistic of k6 or Artillery, or null. Their `rate` is a share of failures, or else a frequency. */
export function ourStatisticFor(name: string, isShare: boolean): Statistic | null {
  if (name === 'rate') return isShare ? 'share' : 'perSecond';
  return name === 'avg' || name === 'average' ? 'mean' : name === 'med' || name === 'median' ? 'p50' : null;
}

function statisticOf(name: string, type: MetricType | undefined): Statistic | null {
  if (name === 'last' && type !== undefined) return name;
  if (name === 'sum' && type === 'count') return 'count';
  if (name === 'min' || name === 'mean' || name === 'max') return name;
  if (name === 'count' || name === 'share' || name === 'perSecond') return name;
  const [, plain, inBrackets] = /^p(?:(\d+(?:\.\d+)?)|\((\d+(?:\.\d+)?)\))$/.exec(name) ?? [];
  const percentile = Number(plain ?? inBrackets);
  return percentile > 0 && percentile < 100 ? `p${percentile}` : null;
}

function limitOf(figure: Figure, written: string): ParseResult<number> {
  const { statistic, type } = figure;
  // A server's timings are often shorter than a millisecond.
  if (unitOf(figure) === 'ms') return (type === undefined ? parseDurationMs : parseExactMs)(written, ['ms', 's']);
  if (mayBeNegative(figure) && /^-\d+(?:\.\d+)?$/.test(written)) return { ok: true, value: Number(written) };
  const [, amount, percent] = /^(\d+(?:\.\d+)?)\s*(%?)$/.exec(written) ?? [];
  if (statistic === 'share') {
    const share = Number(amount) / (percent === '%' ? 100 : 1);
    if (share <= 1) return { ok: true, value: share };
    return { ok: false, message: `"${clip(written)}" is not a share; write, for example, 1% or 0.01` };
  }
  if (amount !== undefined && percent === '') return { ok: true, value: Number(amount) };
  return { ok: false, message: `"${clip(written)}" is not a number; write, for example, ${statistic} < 100` };
}

/** Describes a threshold in the words of the plan, as in `responseTime p95 < 500ms (step Log in, from 1m to 5m)`. */
export function describeThreshold(threshold: Threshold | BaselineThreshold): string {
  const { metric, statistic, operator, scenario, step, region, status, outcome, error, fromMs, toMs } = threshold;
  const { split, value } = threshold;
  const where = [
    ...(threshold.only === undefined ? [] : [`only ${threshold.only}`]),
    ...(status === undefined ? [] : [`status ${describeStatus(status)}`]),
    ...(outcome === undefined ? [] : [`outcome ${outcome}`]),
    ...(error === undefined ? [] : [error]),
    ...(scenario === undefined ? [] : [`scenario ${scenario}`]),
    ...(step === undefined ? [] : [`step ${step}`]),
    ...(region === undefined ? [] : [`region ${region}`]),
    ...(threshold.each === undefined ? [] : [`each ${threshold.each}`]),
    ...(split === undefined ? [] : [value === undefined ? `each ${split}` : `${split} ${value}`]),
    ...(fromMs === undefined && toMs === undefined ? [] : [describeWindow(fromMs, toMs)]),
  ];
  const limit = !('limit' in threshold)
    ? describeBaseline(threshold)
    : threshold.baseline
      ? describeLimit(threshold)
      : limitInWords(threshold);
  const condition = `${metric} ${statistic} ${operator} ${limit}`;
  return where.length === 0 ? condition : `${condition} (${where.join(', ')})`;
}

/** Returns the limit as a plan writes it. */
export function describeLimit(condition: Condition): string {
  const { statistic, limit } = condition;
  if (unitOf(condition) === 'ms') return formatDurationMs(limit);
  // The product of decimal fractions is rarely exact.
  return statistic === 'share' ? `${Number((limit * 100).toPrecision(12))}%` : String(limit);
}

/** Shows a limit with a unit beside its plain number, as in `80% (0.8)`, because the measured values have no unit. */
function limitInWords(condition: Condition): string {
  const { limit, writtenUnit } = condition;
  if (writtenUnit === undefined) return describeLimit(condition);
  return `${amountIn(writtenUnit, limit)}${writtenUnit} (${Number.isInteger(limit) ? formatCount(limit) : limit})`;
}

function describeBaseline({ baseline: { factor, offset }, ...condition }: BaselineThreshold): string {
  if (factor === 1 && offset === 0) return 'baseline';
  const margin =
    offset === 0
      ? `${Number((Math.abs(factor - 1) * 100).toFixed(9))}%`
      : limitInWords({ ...condition, limit: Math.abs(offset) });
  return `baseline ${factor < 1 || offset < 0 ? '-' : '+'} ${margin}`;
}

function describeWindow(fromMs: number | undefined, toMs: number | undefined): string {
  const from = fromMs === undefined ? '' : `from ${formatDurationMs(fromMs)}`;
  const to = toMs === undefined ? '' : `to ${formatDurationMs(toMs)}`;
  return `${from} ${to}`.trim();
}

/**
 * Returns whether the value is known only at the end of the threshold's window: too few requests may still become
 * enough, and a rate is not defined earlier.
 */
export function isKnownOnlyAtEnd({ statistic, operator }: Omit<Condition, 'limit'>): boolean {
  return statistic === 'perSecond' || (statistic === 'count' && (operator === '>' || operator === '>='));
}

export const isUpperLimit = ({ operator }: Pick<Condition, 'operator'>): boolean =>
  operator === '<' || operator === '<=';

/** Returns the limit in microseconds if an open request that exceeds it already counts against the threshold. */
export function overdueLimitUs(threshold: Threshold): number | null {
  const { metric, status, outcome, limit } = threshold;
  const isWhole = metric === 'responseTime' || metric === 'serviceTime' || metric === 'iterationDuration';
  return isWhole && isUpperLimit(threshold) && (status ?? outcome) === undefined ? Math.round(limit * 1_000) : null;
}
