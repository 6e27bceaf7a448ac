import { acceptsStatus } from '../../plan/steps.ts';
import type { Threshold } from '../../plan/thresholds.ts';
import { type Progress, type Tally, talliedIn } from '../../measure/during-load.ts';
import type { Measurements } from '../../measure/measurements.ts';
import type { JudgedPlan, Sample } from './sample.ts';
import { choosesStep } from '../../plan/step-classes.ts';
import { choosesScenario } from '../../plan/metrics.ts';

/**
 * Returns whether the threshold counts requests or iterations by when they began, instead of when they ended. Rates do
 * so if the beginnings were measured.
 */
export const countsBeginnings = ({ statistic }: Threshold, { scenarios }: Measurements): boolean =>
  statistic === 'perSecond' && scenarios.some(({ duringLoad }) => duringLoad !== undefined);

/** Adds the requests or iterations that began in the threshold's window while the load was on, whenever they ended. */
export function measureRate(
  into: Sample,
  threshold: Threshold,
  { scenarios }: Pick<JudgedPlan, 'scenarios'>,
  measurements: Measurements,
): void {
  measurements.scenarios.forEach((scenario, index) => {
    const { steps, groups = [] } = scenarios[index]!;
    if (!choosesScenario(threshold, scenarios[index]!)) return;
    const counts = talliedIn(scenario, threshold);
    if (threshold.metric === 'iterations' || threshold.metric === 'failedIterations')
      return add(into, threshold, counts);
    const named = scenario.steps.filter((_, at) => choosesStep(threshold, steps[at]!));
    for (const step of named) add(into, threshold, talliedIn(step, threshold));
    // A step takes precedence over a group of the same name.
    const group = named.length > 0 ? -1 : groups.findIndex((each) => each.name === threshold.step);
    if (group >= 0) add(into, threshold, counts, group);
    // If a step was not reached while the load was on, its rate is 0, which an upper limit accepts.
    if (named.length > 0 || group >= 0) into.all += counts.get('begun') ?? 0;
  });
}

function add(into: Sample, threshold: Threshold, counts: Tally, group?: number): void {
  const countOf = (key: Progress): number => counts.get(group === undefined ? key : `${key}${group}`) ?? 0;
  const { metric, status, error } = threshold;
  const outcome = metric === 'failedRequests' || metric === 'failedIterations' ? 'failed' : threshold.outcome;
  into.all += countOf('begun') + countOf('failed');
  if (outcome !== undefined) into.matching += countOf(outcome);
  else if (error !== undefined) into.matching += counts.get(error) ?? 0;
  else if (status === undefined) into.matching += countOf('begun');
  else
    for (const [key, count] of counts)
      if (typeof key === 'number' && acceptsStatus(status, key)) into.matching += count;
  if ((outcome ?? error ?? status) !== undefined) into.pending += countOf('begun') - countOf('ended');
}
