import { clip } from '../../../lib/text/clip.ts';
import { maxRandomLength } from '../../syntax/expression/functions.ts';
import { columnVariables, sharedVariables, hasNextRow } from '../../plan/flow.ts';
import type { Plan } from '../../plan/plan.ts';
import { callsOf, functionNames, termsOf } from '../../syntax/expression-text.ts';
import { generalFields, readsOf } from '../../plan/steps.ts';
import { builtinVariables } from '../../syntax/template.ts';
import { readsIn, type SequenceUses, type Use } from './variable-uses.ts';
import { type Subject, type Warning, warning } from '../../plan/warning.ts';
import { rowSourcesOf } from '../../schedule/row-sources.ts';
import { countAdvice, perUserAdvice } from './row-advice.ts';

/** Warns of variables that have another value than the plan suggests, and of values that cannot be built. */
export function variableWarnings(plan: Plan, uses: readonly SequenceUses[]): readonly Warning[] {
  const ofScenarios = uses.filter(({ sequence }) => plan.scenarios.includes(sequence));
  return [
    ...templatesInVariables(plan),
    ...hiddenByColumns(plan, uses),
    ...ofScenarios.flatMap((each) => [...forgottenChanges(plan, each), ...rowsAfterOnStart(plan, each)]),
    ...uses.flatMap(impossibleValues),
  ];
}

/** Returns whether a text has a `${...}` that was clearly meant to be replaced. */
export const looksLikeTemplate = (text: string, variables?: ReadonlySet<string>): boolean =>
  [...text.matchAll(/\$\{([\w-]+)([(.}])/g)].some(([, name = '', next]) => {
    if (next === '(') return functionNames.includes(name);
    if (next === '.') return name === 'env' || name === 'secret';
    return builtinVariables.some((each) => each === name) || variables?.has(name) === true;
  });

function templatesInVariables({ variables = [] }: Plan): readonly Warning[] {
  const names = new Set(variables.map(({ name }) => name));
  return variables
    .filter(({ text }) => looksLikeTemplate(text, names))
    .map(({ name }) =>
      warning(
        'template_in_variable',
        `variable:${name}`,
        `the values of "variables" are not templates, so the \${...} in ${clip(name)} stays text; compute it in a step with "set"`,
      ),
    );
}

/** A variable that some scenario does see is a default for the scenarios without data, and gets no warning. */
function hiddenByColumns(plan: Plan, uses: readonly SequenceUses[]): readonly Warning[] {
  const readers = uses.map(({ sequence: { data }, all }) => ({
    table: data && plan.tables![data.table],
    reads: readsIn(all),
  }));
  return (plan.variables ?? []).flatMap(({ name }) => {
    const tables = readers.filter(({ reads }) => reads.has(name)).map(({ table }) => table);
    if (tables.length === 0 || !tables.every((table) => table?.columns.includes(name))) return [];
    return warning(
      'variable_hidden_by_column',
      `variable:${name}`,
      `a column of ${clip(tables[0]!.name, 200)} hides the variable ${clip(name)}, so its value in "variables", a profile or --var is not sent; rename or remove one of the two`,
    );
  });
}

/** Warns of counters and rotating tokens that are meant to reach the next iteration. */
function forgottenChanges(plan: Plan, { sequence, onStart, iteration }: SequenceUses): readonly Warning[] {
  const unchanged = new Set(sharedVariables(plan, sequence));
  for (const name of onStart.flatMap(({ writes }) => writes)) unchanged.delete(name);
  const ofEveryStep = readsOf(generalFields(plan, sequence));
  const lastRead = new Map(
    iteration.flatMap(({ reads, step }, at) =>
      [...reads, ...(step ? ofEveryStep : [])].map((name) => [name, at] as const),
    ),
  );
  return iteration.flatMap((use, at) =>
    use.writes.flatMap((name) => {
      if (!unchanged.delete(name) || use.isInLoop || use.step?.cacheMs !== undefined) return [];
      const isOnlyReadBefore = (lastRead.get(name) ?? Infinity) <= at;
      if (!isOnlyReadBefore && !(countsUp(use, name) && iteration.every(({ node }) => node.type !== 'if'))) return [];
      return warning(
        'change_forgotten',
        `scenario:${sequence.name}#${name}`,
        `"${sequence.name}" changes \${${clip(name)}}, but every iteration begins with its first value again; to keep the change, give the variable a value in "onStart"`,
      );
    }),
  );
}

const countsUp = ({ node, placeholders }: Use, name: string): boolean =>
  node.type === 'set' &&
  placeholders.some(
    (each) =>
      termsOf(each)
        .map(({ text }) => text)
        .join(' ') === `${name} + 1`,
  );

function rowsAfterOnStart(plan: Plan, { sequence, onStart, iteration }: SequenceUses): readonly Warning[] {
  const { name, data, sets = [], steps, load = plan.load } = sequence;
  if (onStart.length === 0 || (load.model === 'concurrent' && load.iterationsPerUser === 1)) return [];
  const [first, later] = [readsIn(onStart), readsIn(iteration)];
  const problem = (source: string): string =>
    `"onStart" of "${name}" uses only the first row that a user gets of ${source}, but the steps get another row in each iteration`;
  const ofSets = sets.flatMap((position) => {
    const set = plan.sets![position]!;
    if (set.per === 'user' || hasNextRow(sequence, position) || plan.tables![set.table]!.rowCount === 1) return [];
    const columns = [...columnVariables(plan, [position])];
    if (![first, later].every((reads) => columns.some((column) => reads.has(column)))) return [];
    return warning(
      'row_changes_after_on_start',
      `set:${set.name}#${name}`,
      `${problem(`the set "${clip(set.name)}"`)}; ${perUserAdvice(plan, position, 'use two sets')}`,
    );
  });
  const table = data && plan.tables![data.table];
  // With a cached step, a user keeps its row of the file.
  if (table === undefined || table.rowCount === 1 || steps.some(({ cacheMs }) => cacheMs !== undefined)) return ofSets;
  if (!table.columns.some((column) => first.has(column) && later.has(column))) return ofSets;
  return [
    ...ofSets,
    warning(
      'row_changes_after_on_start',
      `file:${table.name}#${name}`,
      `${problem(clip(table.name, 200))}; replace "dataFile" with a set under "data" that has "per: user"${countAdvice(rowSourcesOf(plan).files[plan.scenarios.indexOf(sequence)]!)}`,
    ),
  ];
}

function impossibleValues({ sequence, all }: SequenceUses): readonly Warning[] {
  return all.flatMap(({ step, placeholders }) => {
    const { name } = step ?? sequence;
    const subject: Subject = step ? `step:*/${name}` : `scenario:${name}`;
    const calls = placeholders.flatMap((source) => callsOf(['randomString'], source));
    const base64 = step?.kind === 'send' && step.binary === true ? (step.body ?? '') : '';
    return [
      calls.some(
        ({ inside: [length, next] }) => Number(length?.text) > maxRandomLength && (next?.text ?? ',') === ',',
      ) &&
        warning(
          'random_string_too_long',
          subject,
          `"${name}" will fail, because randomString makes at most ${maxRandomLength} characters; for a large body, use bodySize`,
        ),
      !base64.includes('${') &&
        /[^\w+/\s=-]/.test(base64) &&
        warning(
          'invalid_base64',
          subject,
          `"${name}" will fail, because its message is not valid base64; encode it, or send it as "text"`,
        ),
    ].filter((each) => each !== false);
  });
}
