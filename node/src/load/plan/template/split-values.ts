import { tokensOf } from '../../syntax/expression-text.ts';
import { isSecretName, placeholdersOf, scanTemplate, variablesOf } from '../../syntax/template.ts';
import { columnVariables, nodesOf, variablesKnownIn, wholeFlowOf } from '../flow.ts';
import type { Plan } from '../plan.ts';
import type { Split } from '../splits.ts';

/** Lists the names and expressions in the template of a split. */
export const placeholdersOfSplit = ({ value = '' }: Split): readonly string[] =>
  placeholdersOf(scanTemplate(value).parts);

/** Lists the variables that a split reads. They are not among those of any scenario, because a split draws no row. */
export const variablesOfSplit = (plan: Plan, { value = '' }: Split): readonly string[] =>
  variablesOf(scanTemplate(value).parts, columnVariables(plan));

/** With one of these, an expression may have a value although a variable is unset. */
const choices = ['has', 'in', '?', '||', '&&'];

/** Returns false if it is certain that every step of the load begins without a variable that the split needs. */
export function mayHaveValue(plan: Plan, split: Split): boolean {
  const needed = variablesOf(
    placeholdersOfSplit(split)
      .filter((source) => !tokensOf(source).some(({ text }) => choices.includes(text)))
      .map((variable) => ({ variable })),
    columnVariables(plan),
  ).filter((name) => !isSecretName(name));
  return plan.scenarios.some((scenario) => {
    // The next round of a loop sees what the last step has extracted.
    const hasLoop = nodesOf(wholeFlowOf(scenario)).some(({ type }) => type === 'repeat' || type === 'forEach');
    return (hasLoop ? [undefined] : scenario.steps.toReversed()).some((step) => {
      const known = variablesKnownIn(plan, scenario, step);
      return needed.every((name) => known.includes(name));
    });
  });
}
