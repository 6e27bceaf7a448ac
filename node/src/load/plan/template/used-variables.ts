import { messageFieldsIn, namesIn, responseFieldsIn } from '../../syntax/expression-text.ts';
import { columnVariables, isRepeatedStep, nodesOf, rowsIn, sequencesOf, wholeFlowOf } from '../flow.ts';
import { withLiteralText } from './literal-text.ts';
import type { FlowNode, Plan, Scenario, Step } from '../plan.ts';
import { isExpression } from '../../syntax/template.ts';
import { bindingOf } from '../kinds/kinds.ts';
import { authFieldsOf, fieldsOf, generalHeaderFields, readsOf, type TextField } from './fields.ts';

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
export function templateExpressions(plan: Plan): readonly string[] {
  const listed = (each: Plan): readonly string[] => placeholdersIn(each, false).filter(isExpression);
  // A plan for nodes of version 0.1.0 lacks the escapes that tell text from expressions (`toLiteralFields`).
  return listed(plan).length === 0 ? [] : listed(withLiteralText(plan));
}

/** Lists the conditions of a plan, and the expressions in its templates. */
export const expressionsIn = (plan: Plan): readonly string[] => [
  ...bareExpressions(plan),
  ...templateExpressions(plan),
];

/** Lists the functions that the expressions of a plan call. */
export const functionsCalledIn = (plan: Plan): readonly string[] =>
  expressionsIn(plan).flatMap((text) => namesIn(text).calls);

/** Lists the fields of `response` that the conditions of a plan read. Elsewhere, `response` is an ordinary variable. */
export function responseFieldsReadIn(plan: Plan): readonly string[] {
  const conditions = sequencesOf(plan).flatMap((each) => [
    ...each.steps.filter((step) => bindingOf(step) === 'response').flatMap(expectationsOf),
    ...allNodes(each).flatMap((node) => (node.type === 'repeat' && isRepeatedStep(node) ? (node.until ?? []) : [])),
  ]);
  return conditions.flatMap(responseFieldsIn);
}

/** Lists the fields of `message` that the conditions of a plan read. Elsewhere, `message` is an ordinary variable. */
export function messageFieldsReadIn(plan: Plan): readonly string[] {
  const conditions = sequencesOf(plan)
    .flatMap(({ steps }) => steps)
    .flatMap((step) => [
      ...(bindingOf(step) === 'message' ? expectationsOf(step) : []),
      ...('until' in step && !('stream' in step) && bindingOf(step) !== 'event' ? [step.until] : []),
    ]);
  return conditions.flatMap(messageFieldsIn);
}

const allNodes = (scenario: Scenario): readonly FlowNode[] => nodesOf(wholeFlowOf(scenario));

const expectationsOf = (step: Step): readonly string[] =>
  fieldsOf(step).flatMap(({ place, value }) => (place === 'assertion' ? value : []));

/** Lists the expressions that are written without `${}`, such as conditions. */
export const bareExpressions = (plan: Plan): readonly string[] => placeholdersIn(plan, true);

const placeholdersIn = (plan: Plan, isBare: boolean): readonly string[] =>
  allFields(plan).flatMap(({ syntax, placeholders }) => ((syntax === 'expression') === isBare ? placeholders : []));

function allFields(plan: Plan): readonly TextField[] {
  const ofSequences = sequencesOf(plan).flatMap((each) => {
    const { steps, auth, load = plan.load } = each;
    const pacing: FlowNode[] = load.model === 'concurrent' && load.pacing ? [{ type: 'pause', ...load.pacing }] : [];
    return [...[...pacing, ...steps, ...allNodes(each)].flatMap(fieldsOf), ...authFieldsOf(auth)];
  });
  return [...generalHeaderFields(plan), ...authFieldsOf(plan.auth), ...ofSequences];
}
