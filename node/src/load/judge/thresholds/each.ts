import type { Threshold } from '../../plan/thresholds.ts';
import type { JudgedPlan } from './sample.ts';
import { addsToMetric, isMeasured, type MeasuredScenario } from '../../plan/metrics.ts';

// A threshold with `each` stands for several ordinary thresholds. The plan names its steps and scenarios, but the
// regions are known only once they have reported.

type Scope = Pick<Threshold, 'each' | 'scenario' | 'step' | 'region' | 'metric' | 'type'>;

/**
 * Returns whether a threshold includes a scenario. With `measured: false`, a scenario counts only if the threshold names
 * it, or judges one of the plan's own metrics.
 */
export function choosesScenario({ scenario, metric, type }: Scope, planned: MeasuredScenario): boolean {
  if (scenario !== undefined) return scenario === planned.name;
  return type === undefined ? isMeasured(planned) : addsToMetric(planned, metric);
}

/** Returns whether a threshold applies to this scenario, or to any of its steps or groups. */
export function covers(threshold: Scope, scenario: JudgedPlan['scenarios'][number]): boolean {
  const [{ step }, { steps, groups = [] }] = [threshold, scenario];
  const hasStep = step === undefined || [...steps, ...groups].some(({ name }) => name === step);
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
      const names = new Set(steps.map(({ name }) => name));
      return [...names].map((step) => ({ ...rest, ...(scenarios.length > 1 && { scenario }), step }) as Of);
    });
}

/** Returns a threshold for each region if `each` asks for that and there are any, and otherwise the threshold itself. */
export function splitByRegion<Of extends Scope>(
  threshold: Of,
  regions: readonly { readonly region: string }[],
): readonly Of[] {
  const { each, ...rest } = threshold;
  return each === 'region' && regions.length > 0
    ? regions.map(({ region }) => ({ ...rest, region }) as Of)
    : [threshold];
}
