import { isCountStatistic, isUpperLimit, type Threshold } from '../../plan/thresholds.ts';
import type { JudgedPlan } from './sample.ts';
import { choosesScenario, isMeasured } from '../../plan/metrics.ts';
import { choosesStep, metricsOfClasses, mixedClasses, type Selection } from '../../plan/step-classes.ts';

// A threshold with `each` stands for several ordinary thresholds. The plan names its steps and scenarios, but the
// regions are known only once they have reported.

type Scope = Pick<Threshold, 'each' | 'scenario' | 'step' | 'region' | 'metric' | 'type' | 'only' | 'regionLimits'>;

/** Returns whether a threshold applies to this scenario, or to any of its steps or groups. */
export function covers(threshold: Scope, scenario: JudgedPlan['scenarios'][number]): boolean {
  const [{ step, only }, { steps, groups = [] }] = [threshold, scenario];
  const hasStep =
    (step ?? only) === undefined ||
    steps.some((each) => choosesStep(threshold, each)) ||
    groups.some(({ name }) => name === step);
  return hasStep && choosesScenario(threshold, scenario);
}

/** Returns a threshold for each step or scenario if `each` asks for that, and otherwise the threshold itself. */
export function splitByPlan<Of extends Scope>(
  threshold: Of,
  { scenarios }: Pick<JudgedPlan, 'scenarios'>,
): readonly Of[] {
  const { each, ...rest } = threshold;
  if (each === undefined || each === 'region') return [threshold];
  return scenarios
    .filter((scenario) => covers(threshold, scenario))
    .flatMap(({ name: scenario, steps }) => {
      if (each === 'scenario') return [{ ...rest, scenario } as Of];
      const names = new Set(steps.filter((step) => choosesStep(threshold, step)).map(({ name }) => name));
      return [...names].map((step) => ({ ...rest, ...(scenarios.length > 1 && { scenario }), step }) as Of);
    });
}

/** Returns a threshold for each region if `each` asks for that and there are any, and otherwise the threshold itself. */
export function splitByRegion<Of extends Scope>(
  threshold: Of,
  regions: readonly { readonly region: string }[],
): readonly Of[] {
  const { each, regionLimits, ...rest } = threshold;
  if (each !== 'region' || regions.length === 0) return [threshold];
  const limits = new Map(regionLimits);
  return regions.map(
    ({ region }) => ({ ...rest, region, ...(limits.has(region) && { limit: limits.get(region) }) }) as Of,
  );
}

/** Lists the values of `only` with which a threshold might fail, although it passes as it is written. */
export function dilutedSelections(
  threshold: Threshold,
  { scenarios }: Pick<JudgedPlan, 'scenarios'>,
): readonly Selection[] {
  const { only, type, metric, statistic, status } = threshold;
  if (only !== undefined) return [];
  const covered = scenarios.filter((scenario) => covers(threshold, scenario));
  if (type !== undefined) return covered.some(isMeasured) && !covered.every(isMeasured) ? ['measured'] : [];
  if (!metricsOfClasses.includes(metric)) return [];
  const classes = mixedClasses(covered.flatMap(({ steps }) => steps.filter((step) => choosesStep(threshold, step))));
  // A minimum does not apply to each class separately, except for a share of successes. Only requests have a status.
  const isOfAll =
    status === undefined && (isUpperLimit(threshold) || (statistic === 'share' && threshold.outcome === 'succeeded'));
  return classes.filter(
    (each) => each === 'requests' || (isOfAll && (each !== 'sends' || isCountStatistic(statistic))),
  );
}
