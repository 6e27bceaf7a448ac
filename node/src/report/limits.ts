import { clockTime } from '../lib/text/format-number.ts';
import { exactValue } from '../load/figures/thresholds.ts';
import type { RunReport, ThresholdCondition, ThresholdReport } from '../load/result/schema/report.ts';
import type { Color } from './series-colors.ts';
import type { Span } from './series.ts';

/** A threshold as a chart draws it: a dashed line across its window. `toMs` may be infinite. */
export interface Limit extends Span {
  /** Null for a total, which has no line among the values of single periods. */
  readonly value: number | null;
  readonly name: string;
  readonly color: Color;
  readonly hasWindow: boolean;
}

/** The part of a run that a chart shows. It is empty for the whole run. */
export type Scope = Pick<ThresholdCondition, 'scenario' | 'step' | 'region'>;

/** More lines would hide the measurements. */
const maxLimits = 4;

export function limitOf({ limit, unit, passed }: ThresholdReport, condition: ThresholdCondition): Limit {
  const { statistic, operator, fromMs = 0, toMs = Infinity } = condition;
  const window =
    (fromMs > 0 ? ` from ${clockTime(fromMs)}` : '') + (toMs < Infinity ? ` until ${clockTime(toMs)}` : '');
  return {
    fromMs,
    toMs,
    value: statistic === 'count' || statistic === 'sum' ? null : unit === 'share' ? limit * 100 : limit,
    name: `limit: ${unit === 'perSecond' ? 'rate' : statistic} ${operator} ${exactValue(limit, unit)}${window}`,
    color: passed === false ? 'red' : 'olive',
    hasWindow: window !== '',
  };
}

/** Timelines do not tell requests apart by status, outcome or cause. */
export const isFiltered = ({ status, outcome, error }: ThresholdCondition): boolean =>
  (status ?? outcome ?? error) !== undefined;

/** Returns the thresholds on a metric that judge exactly what the chart of this scope shows, the failed ones first. */
export function thresholdsOn(
  { thresholds = [] }: RunReport,
  metric: string,
  scope: Scope = {},
): readonly ThresholdReport[] {
  const fits = ({ scenario = scope.scenario, step, region, only, split }: ThresholdCondition): boolean =>
    split === undefined &&
    (only === undefined || step !== undefined) &&
    scenario === scope.scenario &&
    step === scope.step &&
    region === scope.region;
  return thresholds
    .filter(({ condition }) => condition?.metric === metric && !isFiltered(condition) && fits(condition))
    .sort((one, other) => Number(other.passed === false) - Number(one.passed === false))
    .slice(0, maxLimits);
}

export const limitsOn = (report: RunReport, metric: string, scope?: Scope): readonly Limit[] =>
  thresholdsOn(report, metric, scope).map((threshold) => limitOf(threshold, threshold.condition!));
