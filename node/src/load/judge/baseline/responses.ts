import * as z from 'zod';
import { getOrAdd } from '../../../lib/collections.ts';
import type { Plan } from '../../plan/plan.ts';
import { responseBin } from '../../result/schema/response-shapes.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { isKeyedByScenario, stepsByKey } from '../../figures/step-keys.ts';
import { responsesTag, valueOfTag } from '../thresholds/applied-baseline.ts';
import type { Bins } from './bins.ts';

// The nodes never see a baseline, so a tag of the plan brings them its responses.

const tagShape = z.object({ isByScenario: z.boolean(), steps: z.record(z.string(), z.array(responseBin)) });

/** Returns the tag with the responses of a baseline's steps, or null if it has none. It takes at most `maxLength`. */
export function responsesTagOf(baseline: RunReport, plan: Plan, maxLength: number): string | null {
  const isByScenario = isKeyedByScenario(baseline, plan);
  const planned = stepsByKey(plan.scenarios, isByScenario);
  let length = 0;
  const steps = [...stepsByKey(baseline.scenarios, isByScenario)]
    .flatMap(([key, step]) => (step.responses && planned.has(key) ? [[key, step.responses.bins] as const] : []))
    .filter((entry) => (length += JSON.stringify(entry).length) <= maxLength);
  return steps.length === 0 ? null : responsesTag + JSON.stringify({ isByScenario, steps: Object.fromEntries(steps) });
}

const known = new WeakMap<Plan, ReadonlyMap<object, Bins>>();

/** Returns the responses that each step of a plan got in its baseline. A tag that somebody has damaged counts as none. */
export const baselineBinsOf = (plan: Plan): ReadonlyMap<object, Bins> =>
  getOrAdd(known, plan, () => {
    const { isByScenario = true, steps = {} } = parsed(valueOfTag(plan, responsesTag)) ?? {};
    const planned = [...stepsByKey(plan.scenarios, isByScenario)];
    return new Map(planned.flatMap(([key, step]) => (steps[key] ? [[step, steps[key]] as const] : [])));
  });

function parsed(json = 'null'): z.output<typeof tagShape> | undefined {
  try {
    return tagShape.safeParse(JSON.parse(json)).data;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
