import { formatCounted } from '../../../lib/text/format-number.ts';
import { queryOf } from '../../plan/monitoring.ts';
import type { Baseline, Plan } from '../../plan/plan.ts';
import {
  type BaselineThreshold,
  describeThreshold,
  isUpperLimit,
  type Threshold,
  unitOf,
} from '../../plan/thresholds.ts';
import { type Warning, warning } from '../../plan/warning.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { splitByPlan, splitByRegion } from '../thresholds/each.ts';
import { thresholdId } from '../thresholds/id.ts';
import type { JudgedPlan } from '../thresholds/sample.ts';
import { typicalValue } from './margin.ts';
import { type BaselineValue, baselineValue, limitFrom } from './values.ts';

/** A threshold for one step or scenario, with a piece for each region that has a limit of its own. */
export interface Part {
  readonly written: BaselineThreshold;
  readonly part: BaselineThreshold;
  /** The figure of each piece in the baseline, or why it has none. */
  readonly pieces: readonly { readonly threshold: BaselineThreshold; readonly found: BaselineValue | string }[];
}

/** Looks up the thresholds of a plan in the runs of a baseline, of which the newest comes first. */
export function partsIn(plan: Plan, reports: readonly RunReport[]): readonly Part[] {
  const { regions } = reports[0]!;
  // Over all regions, distance would hide a slowdown.
  const isByRegion = (each: BaselineThreshold): boolean =>
    regions.length > 1 && each.region === undefined && unitOf(each) === 'ms' && !queryOf(plan, each.metric);
  return (plan.baselineThresholds ?? []).flatMap((written) =>
    splitByPlan(written, plan).map((part) => ({
      written,
      part,
      pieces: splitByRegion(isByRegion(part) ? { ...part, each: 'region' } : part, regions).map((threshold) => ({
        threshold,
        found: typicalValue(threshold, reports),
      })),
    })),
  );
}

/** Returns the limits of the parts that have any. A region that the baseline has no figure for gets the most lenient one. */
export const limitsOf = (parts: readonly Part[]): Baseline['limits'] =>
  parts.flatMap(({ written, part: { scenario, step, region }, pieces }) => {
    const limits = pieces.flatMap(({ threshold, found }) =>
      typeof found === 'string' ? [] : [[threshold.region!, limitFrom(threshold, found.value)] as const],
    );
    if (limits.length === 0) return [];
    return {
      id: thresholdId(written),
      ...(scenario !== undefined && { scenario }),
      ...(step !== undefined && { step }),
      limit: (isUpperLimit(written) ? Math.max : Math.min)(...limits.map(([, limit]) => limit)),
      ...(limits[0]![0] !== region && { regionLimits: limits }),
    };
  });

/** Returns a parsed plan with its baseline, and with the thresholds that get a limit from it at their places. */
export function withBaseline(plan: Plan, baseline: Baseline): Plan {
  const limits = new Map(baseline.limits.map((each) => [JSON.stringify([each.id, each.scenario, each.step]), each]));
  const byPosition: (readonly Threshold[])[] = (plan.thresholds ?? []).map((each) => [each]);
  for (const written of plan.baselineThresholds ?? []) {
    const parts = splitByPlan(written, plan).flatMap((part): readonly Threshold[] => {
      const { limit, regionLimits } =
        limits.get(JSON.stringify([thresholdId(written), part.scenario, part.step])) ?? {};
      return limit === undefined ? [] : [{ ...part, limit, ...(regionLimits && { each: 'region', regionLimits }) }];
    });
    byPosition.splice(written.position, 0, parts);
  }
  const thresholds = byPosition.flat();
  return { ...plan, baseline, ...(thresholds.length > 0 && { thresholds }) };
}

type LimitedPlan = JudgedPlan & Pick<Plan, 'baselineThresholds'>;

const limitedPartsOf = ({ position }: BaselineThreshold, { thresholds = [] }: LimitedPlan): readonly Threshold[] =>
  thresholds.filter((each) => each.position === position);

/** Describes the thresholds on the baseline that have got no limit at all. A run skips them. */
export const unresolvedThresholds = (plan: LimitedPlan): readonly string[] =>
  (plan.baselineThresholds ?? []).filter((each) => limitedPartsOf(each, plan).length === 0).map(describeThreshold);

/** Returns the warning for a plan that runs without a baseline, or nothing if it needs none. */
export function skippedBaselines(plan: Plan): readonly Warning[] {
  const { length } = unresolvedThresholds(plan);
  // A run that was told to compare says itself why it could not.
  if (length === 0 || (plan.baseline?.kind ?? 'unused') !== 'unused') return [];
  const text = `skipping ${formatCounted(length, 'threshold')} with a baseline, unless the run is compared with an earlier result that has measured the same metric`;
  return [warning('baseline_missing', 'run', text, { thresholds: length })];
}

/** Describes the parts of thresholds with `each` that this run has measured and the baseline has not, such as a new step. */
export function partsWithoutLimit(plan: LimitedPlan, report: RunReport): readonly string[] {
  const scopeOf = ({ scenario, step, region }: Omit<Threshold, 'limit'>): string =>
    JSON.stringify([scenario, step, region]);
  const isOfRegions = ({ each }: Threshold): boolean => each === 'region';
  return (plan.baselineThresholds ?? []).flatMap((written) => {
    const limited = limitedPartsOf(written, plan);
    if (written.each === undefined || limited.length === 0) return [];
    if (written.each === 'region' && limited.some(isOfRegions)) return [];
    const judged = new Set(limited.map(scopeOf));
    return splitByPlan(written, plan)
      .flatMap((part) => splitByRegion(part, report.regions))
      .filter((part) => !judged.has(scopeOf(part)) && typeof baselineValue(part, report) !== 'string')
      .map(describeThreshold);
  });
}
