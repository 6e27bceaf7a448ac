import { columnVariables, nodesOf, rowsIn, sequencesOf, wholeFlowOf } from '../flow.ts';
import type { FlowNode, Plan, Scenario } from '../plan.ts';
import { isExpression } from '../../syntax/template.ts';
import { authFieldsOf, fieldsOf, generalHeaderFields, readsOf, type TextField } from './fields.ts';
import { placeholdersOfSplit } from './split-values.ts';

/** Lists the variables that the plan uses anywhere, each once. */
export const variablesIn = (plan: Plan): ReadonlySet<string> =>
  new Set(readsOf(allFields(plan), columnVariables(plan)));

/** Lists the variables that one scenario uses, also through general headers, `auth` and `pacing`. */
export const variablesReadBy = (
  { setup: _setup, teardown: _teardown, ...plan }: Plan,
  scenario: Scenario,
): ReadonlySet<string> => variablesIn({ ...plan, scenarios: [scenario] });

/** Returns whether a scenario has `onStart`, and reads none of these variables anywhere else. */
export function isUnreadAfterStart(plan: Plan, { onStart, ...scenario }: Scenario, names: Iterable<string>): boolean {
  if (onStart === undefined) return false;
  const rows = rowsIn(onStart);
  const later = variablesReadBy(plan, { ...scenario, steps: scenario.steps.filter((_, row) => !rows.includes(row)) });
  return [...names].every((name) => !later.has(name));
}

/** Lists the expressions in the templates of a plan. */
export const templateExpressions = (plan: Plan): readonly string[] =>
  [
    ...allFields(plan).flatMap(({ syntax, placeholders }) => (syntax === 'expression' ? [] : placeholders)),
    ...(plan.splits ?? []).flatMap(placeholdersOfSplit),
  ].filter(isExpression);

function allFields(plan: Plan): readonly TextField[] {
  const ofSequences = sequencesOf(plan).flatMap((each) => {
    const { steps, auth, load = plan.load } = each;
    const pacing: FlowNode[] = load.model === 'concurrent' && load.pacing ? [{ type: 'pause', ...load.pacing }] : [];
    return [...[...pacing, ...steps, ...nodesOf(wholeFlowOf(each))].flatMap(fieldsOf), ...authFieldsOf(auth)];
  });
  return [...generalHeaderFields(plan), ...authFieldsOf(plan.auth), ...ofSequences];
}
