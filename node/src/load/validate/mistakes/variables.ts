import { clip } from '../../../lib/text/clip.ts';
import { maxRandomLength } from '../../syntax/expression/functions.ts';
import { sharedVariables } from '../../plan/flow.ts';
import type { Plan } from '../../plan/plan.ts';
import { callsOf, functionNames, termsOf } from '../../syntax/expression-text.ts';
import { generalFields, readsOf, sentFields } from '../../plan/steps.ts';
import { builtinVariables } from '../../syntax/template.ts';
import { type SequenceUses, type Use } from '../variable-uses.ts';
import { type Mistake, placeOfTable } from '../../plan/mistake.ts';
import { TableRows } from '../../plan/rows.ts';

/** Finds variables that have another value than the plan suggests, and values that cannot be built. */
export function variableMistakes(plan: Plan, uses: readonly SequenceUses[]): readonly Mistake[] {
  return [
    ...templatesInVariables(plan),
    ...templatesInRows(plan),
    ...uses.filter(({ sequence }) => plan.scenarios.includes(sequence)).flatMap((each) => lostChanges(plan, each)),
    ...uses.flatMap(templatesInNames),
    ...uses.flatMap(templatesInFixedFields),
    ...uses.flatMap(impossibleValues),
  ];
}

/** Returns whether a text has a `${...}` that was clearly meant to be replaced. */
const looksLikeTemplate = (text: string, variables?: ReadonlySet<string>): boolean =>
  [...text.matchAll(/\$\{([\w-]+)([(.}])/g)].some(([, name = '', next]) => {
    if (next === '(') return functionNames.includes(name);
    if (next === '.') return name === 'env' || name === 'secret';
    return builtinVariables.some((each) => each === name) || variables?.has(name) === true;
  });

function templatesInVariables({ variables = [] }: Plan): readonly Mistake[] {
  const names = new Set(variables.map(({ name }) => name));
  return variables
    .filter(({ text }) => looksLikeTemplate(text, names))
    .map(({ name }) => ({
      keys: ['variables', name],
      message: `the values of "variables" are not templates, so the \${...} in ${clip(name)} would stay text; give it its value in a step with "set", where $\${ is the text \${`,
    }));
}

/** A file may hold any text, so only the rows that the plan itself lists count. Of those, it reads the first. */
function templatesInRows(plan: Plan): readonly Mistake[] {
  return (plan.tables ?? []).flatMap((table, at) => {
    if (table.rows === '' || !new TableRows(table).row(0).some(({ text }) => looksLikeTemplate(text))) return [];
    const { sequence, keys = [] } = placeOfTable(plan, at);
    const path = [...(sequence ? ['scenarios', plan.scenarios.indexOf(sequence)] : []), ...keys];
    return {
      sequence,
      keys,
      fragment: '${',
      unlessWritten: [...path, 'path'],
      message: `test data are not templates, so the \${...} in row 1 of ${table.name} would stay text; write it in the step instead, or move the rows to a file if you mean the text`,
    };
  });
}

/** Finds counters and rotating tokens that are meant to reach the next iteration. */
function lostChanges(plan: Plan, { sequence, onStart, iteration }: SequenceUses): readonly Mistake[] {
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
      return {
        sequence,
        step: use.step,
        ...(use.step ? { keys: ['extract'] } : { fragment: name }),
        message: `"${sequence.name}" changes \${${clip(name)}}, but every iteration begins with its first value again; to keep the change, give the variable a value in "onStart", or else give the new value another name`,
      };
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

function templatesInNames({ sequence }: SequenceUses): readonly Mistake[] {
  return [sequence, ...sequence.steps, ...(sequence.groups ?? [])]
    .filter(({ name, ...rest }) => /\$\{.+\}/.test(name) && !('kind' in rest && /resources|repeat/.test(rest.kind)))
    .map(({ name }) => ({
      sequence,
      step: sequence.steps.find((each) => each.name === name),
      ...(sequence.groups?.some((each) => each.name === name) ? { fragment: name } : { keys: ['name'] }),
      message: `names are not templates, so all values would share one row "${name}" in the report; write a fixed name, such as "${name.replace(/\$+\{/g, '{')}", or for a row each, a step with "if" for each value`,
    }));
}

/** These fields are read before the run, so a `${...}` in them would stay text. */
function templatesInFixedFields({ sequence }: SequenceUses): readonly Mistake[] {
  return sequence.steps.flatMap((step) => {
    const parts = sentFields(step).map(({ contentType }) => ({ contentType }));
    return [...parts, ...step.extract, ...step.assertions]
      .flatMap((each) => Object.entries<unknown>(each))
      .filter(([key, text]) => /^(?:contentType|attribute|header|cookie)$/.test(key) && String(text).includes('${'))
      .map(([key, text]) => ({
        sequence,
        step,
        fragment: String(text),
        message: `"${key}" takes no variables; write a fixed value, or a step with "if" for each`,
      }));
  });
}

function impossibleValues({ sequence, all }: SequenceUses): readonly Mistake[] {
  return all.flatMap(({ step, placeholders }) => {
    const { name } = step ?? sequence;
    const isTooLong = placeholders
      .flatMap((source) => callsOf(['randomString'], source))
      .some(({ inside: [length, next] }) => Number(length?.text) > maxRandomLength && (next?.text ?? ',') === ',');
    const base64 = step?.kind === 'send' && step.binary === true ? (step.body ?? '') : '';
    return [
      isTooLong && {
        sequence,
        step,
        fragment: 'randomString',
        message: `"${name}" would fail, because randomString makes at most ${maxRandomLength} characters; for a large body, use bodySize`,
      },
      !base64.includes('${') &&
        /[^\w+/\s=-]/.test(base64) && {
          sequence,
          step,
          keys: ['send', 'base64'],
          message: `"${name}" would fail, because its message is not valid base64; encode it, or send it as "text"`,
        },
    ].filter((each) => each !== false);
  });
}
