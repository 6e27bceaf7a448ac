import { clip } from '../../../lib/text/clip.ts';
import {
  authsOf,
  bodyOf,
  inExpression,
  jsonTemplateToken,
  jsonValuesOf,
  textValuesAt,
  textValuesOf,
  listAsText,
} from '../../plan/steps.ts';
import { plainValue, typedValue, type Value } from '../../syntax/expression/values.ts';
import { formOf, type Plan } from '../../plan/plan.ts';
import { withWrittenNames } from '../../syntax/local-names.ts';
import { callsOf, clausesIn, encoders, type Term } from '../../syntax/expression-text.ts';
import { isJsonScalar, spellsBoolean } from '../../syntax/values/spelling.ts';
import { sampleOf } from './columns.ts';
import { isText, type ValueTypes, valueTypes } from './value-types.ts';
import type { SequenceUses } from '../variable-uses.ts';
import type { Mistake } from '../../plan/mistake.ts';

/** Finds values that would arrive, or be compared, with another type or spelling than the plan suggests. */
export function valueMistakes(plan: Plan, uses: readonly SequenceUses[]): readonly Mistake[] {
  return uses.flatMap((each) => {
    const types = valueTypes(plan, each, uses);
    return [
      ...listsAsText(plan, each, types),
      ...neverEqual(each, types),
      ...columnsInJson(plan, each),
      ...capitalsInBodies(plan, each),
      ...lostSpellings(plan, each),
    ];
  });
}

const shown = (name: string): string => clip(withWrittenNames(name));

function listsAsText(plan: Plan, { sequence }: SequenceUses, types: ValueTypes): readonly Mistake[] {
  const senders = [
    ...sequence.steps.map((step) => [{ sequence, step }, step.name, textValuesAt(step)] as const),
    [sequence.auth ? { sequence } : {}, 'auth', textValuesOf(authsOf(plan, sequence).flatMap(formOf))] as const,
  ];
  return senders.flatMap(([place, sender, names]) =>
    names
      .filter((name) => types.get(name) === 'list')
      .map((name) => ({ ...place, fragment: `\${${name}}`, message: listAsText(`"${sender}"`, shown(name)) })),
  );
}

const typeNames = { boolean: 'true or false', number: 'a number', text: 'text' } as const;

/** In CEL, values of different types are simply unequal, so `readOnly != true` holds for "yes", "true" and 1. */
function neverEqual({ sequence, all }: SequenceUses, types: ValueTypes): readonly Mistake[] {
  const typeOf = ({ kind, text }: Term): keyof typeof typeNames | null => {
    if (text === 'true' || text === 'false') return 'boolean';
    const type = kind === 'name' ? types.get(text) : kind === 'number' ? kind : null;
    if ((kind === 'string' && !/^b/i.test(text)) || isText(type)) return 'text';
    return type === 'boolean' || type === 'number' ? type : null;
  };
  const sources = new Set(all.flatMap(({ placeholders }) => placeholders).filter((each) => /[=!]=/.test(each)));
  return [...sources].flatMap((source) => {
    const comparisons = clausesIn(source).flatMap(([left, sign, right, ...rest]) => {
      if (rest.length > 0 || (sign?.text !== '==' && sign?.text !== '!=')) return [];
      const [variable, other] = types.has(left!.text) ? [left!, right!] : [right!, left!];
      return { name: variable.text, has: typeOf(variable), wanted: typeOf(other) };
    });
    return comparisons.flatMap(({ name, has, wanted }) => {
      // Text that is used as a number has a rule of its own (types.ts).
      if (has === null || wanted === null || !types.has(name) || (has === 'text' && wanted === 'number')) return [];
      // `on == true || on == "yes"` is prepared for several types.
      if (comparisons.some((each) => each.name === name && each.wanted === has)) return [];
      const remedy = {
        boolean: 'give it the value true or false, without quotes',
        number: 'compare it with true or false',
        text: 'remove the quotes in the expression, or put the value in quotes',
      }[wanted];
      const conversion =
        has === 'text'
          ? `, or write bool(${shown(name)}) if the text is "true" or "false"`
          : wanted === 'text'
            ? `, or write string(${shown(name)})`
            : '';
      return {
        sequence,
        fragment: source,
        message: `an expression in "${sequence.name}" compares ${shown(name)} with ${typeNames[wanted]}, but it is ${typeNames[has]}, so the two are never equal; ${remedy}${conversion}`,
      };
    });
  });
}

function columnsInJson(plan: Plan, { sequence, all }: SequenceUses): readonly Mistake[] {
  if (plan.tables === undefined) return [];
  const written = new Set(all.flatMap(({ writes }) => writes));
  return all.flatMap(({ node, step }) =>
    jsonValuesOf(step ?? node).flatMap(({ placeholder, isQuoted }) => {
      const cells = written.has(placeholder) ? [] : sampleOf(plan, sequence, placeholder);
      const how = isQuoted ? null : problemInJson(shown(placeholder), cells);
      if (how === null) return [];
      const message = `"${(step ?? sequence).name}" would take the column ${shown(placeholder)} ${how}`;
      return { sequence, step, fragment: `\${${placeholder}}`, message };
    }),
  );
}

function problemInJson(column: string, cells: readonly Value[]): string | null {
  const texts = cells.filter(({ isJson }) => !isJson).map(({ text }) => text);
  if (texts.every(isJsonScalar)) return null;
  if (texts.every(spellsBoolean))
    return `as text, because its true and false have capitals; write '\${bool(${inExpression(column)})}', or '\${${column}}' in quotes if you mean text`;
  if (!texts.some((text) => text !== 'null' && isJsonScalar(text))) return null;
  return `as text in some rows, and as a number or a boolean in others; for text, write '\${${column}}' in quotes, or give each value its type in a JSON file`;
}

/** A `body` is text, in which `True` keeps its spelling even if the text is JSON. */
function capitalsInBodies(plan: Plan, { sequence, all }: SequenceUses): readonly Mistake[] {
  const written = new Set(all.flatMap(({ writes }) => writes));
  const hasCapitals = (name: string): boolean =>
    [...sampleOf(plan, sequence, name), ...(plan.variables ?? []).filter((each) => each.name === name)].some(
      ({ text }) => spellsBoolean(text) && !isJsonScalar(text),
    );
  return sequence.steps.flatMap((step) => {
    const body = bodyOf(step).body ?? '';
    if (!/^\s*[[{]/.test(body) || !body.includes('${')) return [];
    return [...new Set([...body.matchAll(jsonTemplateToken)].flatMap(([, unquoted]) => unquoted ?? []))]
      .filter((name) => !written.has(name) && hasCapitals(name))
      .map((name) => ({
        sequence,
        step,
        fragment: `\${${name}}`,
        message: `the body of "${step.name}" is not valid JSON, because \${${shown(name)}} spells true or false with capitals; write \${bool(${inExpression(shown(name))})}`,
      }));
  });
}

/** An expression sees only the value, so `urlEncode(version)` makes 1.1 of 1.10. */
function lostSpellings({ variables = [] }: Plan, { sequence, all }: SequenceUses): readonly Mistake[] {
  const written = new Set(all.flatMap(({ writes }) => writes));
  const calls = all.flatMap(({ placeholders }) => placeholders.flatMap((source) => callsOf(encoders, source)));
  const functions = new Map(
    calls.flatMap(({ text, inside: [value, next] }) => (value?.kind === 'name' && !next ? [[value.text, text]] : [])),
  );
  return variables
    .filter(({ name, isJson }) => isJson && functions.has(name) && !written.has(name))
    .filter((value) => plainValue(typedValue(value)).text !== value.text)
    .map(({ name }) => ({
      keys: ['variables', name],
      message: `${functions.get(name)!}(${shown(name)}) in "${sequence.name}" loses the spelling of the variable, so 1.10 becomes 1.1; put the value in quotes, or write the shortest number`,
    }));
}
