import * as z from 'zod';
import { getOrAdd } from '../../../lib/collections.ts';
import { parseJson } from '../../../lib/text/parse-json.ts';
import { isKeyedByScenario, stepsByKey } from '../../figures/step-keys.ts';
import type { Baseline, Plan } from '../../plan/plan.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { responseBin } from '../../result/schema/response-shapes.ts';
import type { Bins } from '../responses/bins.ts';

/** Enough for 500 steps with a few sizes each. The baseline travels in the log with its plan. */
const maxLength = 200_000;

/** Returns the responses that an earlier run got for the steps of a plan. */
export function responsesIn(report: RunReport, plan: Plan): Pick<Baseline, 'responses'> {
  const isByScenario = isKeyedByScenario(report, plan);
  const planned = stepsByKey(plan.scenarios, isByScenario);
  let length = 0;
  const steps = [...stepsByKey(report.scenarios, isByScenario)]
    .flatMap(([key, step]) =>
      step.responses && planned.has(key) ? [[key, JSON.stringify(step.responses.bins)] as const] : [],
    )
    .filter((entry) => (length += JSON.stringify(entry).length) <= maxLength);
  return steps.length === 0 ? {} : { responses: { isByScenario, steps: Object.fromEntries(steps) } };
}

const known = new WeakMap<Plan, ReadonlyMap<object, Bins>>();
const binsShape = z.array(responseBin);

/** Returns the responses that each step of a plan got in its baseline. */
export const baselineBinsOf = (plan: Plan): ReadonlyMap<object, Bins> =>
  getOrAdd(known, plan, () => {
    const { isByScenario = true, steps = {} } = plan.baseline?.responses ?? {};
    return new Map(
      [...stepsByKey(plan.scenarios, isByScenario)].flatMap(([key, step]) => {
        const bins = parseJson(binsShape, steps[key] ?? 'null');
        return bins ? [[step, bins] as const] : [];
      }),
    );
  });
