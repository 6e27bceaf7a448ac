import { nodesOf, sequencesOf, wholeFlowOf } from '../flow.ts';
import type { Plan } from '../plan.ts';
import { jsonValuesAt } from '../template/sent-values.ts';
import { jsonSpelling } from '../values/spelling.ts';

/**
 * Up to version 0.5, nodes read a variable such as `True` correctly in conditions, but would write it into JSON as it is
 * spelled. For them, this returns the plan with JSON's spelling for the variables that go into JSON.
 */
export function withJsonSpelling(plan: Plan): Plan {
  const { variables = [] } = plan;
  if (variables.every(({ text, isJson }) => !isJson || jsonSpelling(text) === text)) return plan;
  const values = sequencesOf(plan).flatMap((each) =>
    nodesOf(wholeFlowOf(each)).flatMap((node) => jsonValuesAt(each, node)),
  );
  const inJson = new Set(values.map(({ placeholder }) => placeholder));
  return {
    ...plan,
    variables: variables.map((each) =>
      each.isJson && inJson.has(each.name) ? { ...each, text: jsonSpelling(each.text) } : each,
    ),
  };
}
