import { clip } from '../../../lib/text/clip.ts';
import { columnVariables, sequencesOf, variablesSetIn } from '../../plan/flow.ts';
import type { Mistake } from '../../plan/mistake.ts';
import type { Plan } from '../../plan/plan.ts';
import { type Split, splitLimits } from '../../plan/splits.ts';
import { placeholdersOfSplit, variablesOfSplit } from '../../plan/steps.ts';
import { RunSecrets } from '../../secrets/run-secrets.ts';
import { isCredentialHeader } from '../../secrets/traffic-mask.ts';
import { isRandom, namesIn } from '../../syntax/expression-text.ts';
import { builtinVariables, isSecretName } from '../../syntax/template.ts';
import type { SequenceUses } from '../variable-uses.ts';

/** Finds written splits that would show a secret, that would tell nothing apart, or that need too many rows. */
export function splitMistakes(plan: Plan, uses: readonly SequenceUses[]): readonly Mistake[] {
  const { splits = [] } = plan;
  if (splits.length === 0) return [];
  const isSecret = secrecyIn(plan, uses);
  const ofValues = splits.flatMap((split) => {
    const message = secretProblem(plan, split, isSecret) ?? valueProblem(plan, split);
    return message === null ? [] : { keys: ['config', 'splitBy', split.name], message };
  });
  return [...ofValues, ...tooManyRows(plan)];
}

/** Returns a test for the variables that a run would mask, and for their copies. */
function secrecyIn(plan: Plan, uses: readonly SequenceUses[]): (variable: string) => boolean {
  const [secrets, copies] = [new RunSecrets(plan), new Set<string>()];
  const isSecret = (name: string): boolean => isSecretName(name) || copies.has(name) || secrets.holdsSecret(name);
  for (const { node, placeholders, reads, writes } of uses.flatMap(({ all }) => all))
    if (node.type === 'set' && reads.some((name) => placeholders.includes(name) && isSecret(name)))
      for (const name of writes) copies.add(name);
  return isSecret;
}

function secretProblem(plan: Plan, split: Split, isSecret: (variable: string) => boolean): string | null {
  const why = 'and reports show the values of a split';
  if (split.header !== undefined && isCredentialHeader(split.header))
    return `the header ${clip(split.header)} holds a credential, ${why}; choose a header such as X-Served-By`;
  // A whole row shows all its columns.
  const withColumns = (name: string): readonly string[] => [
    name,
    ...[...columnVariables(plan)].filter((column) => column.startsWith(`${name}.`)),
  ];
  const secret = variablesOfSplit(plan, split).flatMap(withColumns).find(isSecret);
  if (secret === undefined) return null;
  const remedy = secret.startsWith('env.')
    ? 'use one of the plan\'s "variables", which --var can set'
    : 'split by a value that may be seen, such as a column with the name of the tenant';
  return `\${${clip(secret)}} counts as a secret, ${why}; ${remedy}`;
}

function valueProblem(plan: Plan, split: Split): string | null {
  if (split.value === undefined) return null;
  const variables = variablesOfSplit(plan, split);
  const own = [
    ...(plan.variables ?? []).map(({ name }) => name),
    ...sequencesOf(plan).flatMap((each) => variablesSetIn(plan, each)),
  ];
  const builtin = builtinVariables.find((name) => name !== 'user' && variables.includes(name) && !own.includes(name));
  const call = placeholdersOfSplit(split)
    .flatMap((source) => namesIn(source).calls)
    .find((name) => isRandom(name) || name === 'now');
  const changing = builtin === undefined ? call && `${clip(call)}()` : `\${${builtin}}`;
  if (changing !== undefined)
    return `${changing} gives a new value each time; to form a few groups, compute one in a step with "set", and split by that variable`;
  if (variables.length > 0) return null;
  const remedy =
    split.name === 'header'
      ? 'give the split a name, as in "splitBy: { instance: { header: X-Served-By } }"'
      : "write { header: X-Served-By } for a header of the response, or a template such as '${account.tenant}'";
  return `has no variable, so all requests would have the same value; ${remedy}`;
}

function tooManyRows({ scenarios }: Plan): readonly Mistake[] {
  const count = scenarios.flatMap(({ steps }) => steps).length;
  const most = splitLimits.writtenRows / splitLimits.values;
  const message = `a plan with splitBy may have ${most} steps, and this one has ${count}; remove "splitBy", or run fewer scenarios in one plan`;
  return count > most ? [{ keys: ['config', 'splitBy'], message }] : [];
}
