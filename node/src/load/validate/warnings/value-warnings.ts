import { clip } from '../../../lib/text/clip.ts';
import {
  authsOf,
  bodyOf,
  inExpression,
  jsonTemplateToken,
  jsonValuesOf,
  listWarning,
  requestOf,
  textValuesAt,
  textValuesOf,
} from '../../plan/steps.ts';
import { plainValue, typedValue, type Value } from '../../syntax/expression/values.ts';
import { formOf, type Plan } from '../../plan/plan.ts';
import { withWrittenNames } from '../../syntax/local-names.ts';
import { callsOf, clausesIn, encoders, type Term } from '../../syntax/expression-text.ts';
import { isJsonScalar, spellsBoolean, spellsQuantity } from '../../syntax/values/spelling.ts';
import { sampleOf } from './column-warnings.ts';
import { isText, type ValueTypes, valueTypes } from './value-types.ts';
import type { SequenceUses } from './variable-uses.ts';
import { type Subject, type Warning, warning, type WarningCode } from '../../plan/warning.ts';

/** Warns of values that arrive, or are compared, with another type or spelling than the plan suggests. */
export function valueWarnings(plan: Plan, uses: readonly SequenceUses[]): readonly Warning[] {
  return uses.flatMap((each) => {
    const types = valueTypes(plan, each, uses);
    return [
      ...listsAsText(plan, each, types),
      ...neverEqual(each, types),
      ...columnsInJson(plan, each),
      ...capitalsInBodies(plan, each),
      ...lostSpellings(plan, each),
      ...templatesInNames(each),
      ...templatesInStepNames(each),
    ];
  });
}

const shown = (name: string): string => clip(withWrittenNames(name));

function listsAsText(plan: Plan, { sequence }: SequenceUses, types: ValueTypes): readonly Warning[] {
  const senders = [
    ...sequence.steps.map((step) => [`step:*/${step.name}`, step.name, textValuesAt(step)] as const),
    ['field:auth', 'auth', textValuesOf(authsOf(plan, sequence).flatMap(formOf))] as const,
  ];
  return senders.flatMap(([subject, sender, names]) =>
    names.filter((name) => types.get(name) === 'list').map((name) => listWarning(subject, sender, shown(name))),
  );
}

const typeNames = { boolean: 'true or false', number: 'a number', text: 'text' } as const;

/** In CEL, values of different types are simply unequal, so `readOnly != true` holds for "yes", "true" and 1. */
function neverEqual({ sequence, all }: SequenceUses, types: ValueTypes): readonly Warning[] {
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
      // Text that is used as a number has a warning of its own (type-warnings.ts).
      if (has === null || wanted === null || !types.has(name) || (has === 'text' && wanted === 'number')) return [];
      // `on == true || on == "yes"` is prepared for several types.
      if (comparisons.some((each) => each.name === name && each.wanted === has)) return [];
      const remedy = {
        boolean: 'give it the value true or false, without quotes',
        number: 'compare it with true or false',
        text: 'remove the quotes in the expression, or put the value in quotes',
      }[wanted];
      const conversion = has === 'text' ? `, or write bool(${shown(name)})` : '';
      return warning(
        'never_equal',
        `scenario:${sequence.name}#${shown(name)}`,
        `an expression in "${sequence.name}" compares ${shown(name)} with ${typeNames[wanted]}, but it is ${typeNames[has]}, so the two are never equal; ${remedy}${conversion}`,
      );
    });
  });
}

function columnsInJson(plan: Plan, { sequence, all }: SequenceUses): readonly Warning[] {
  if (plan.tables === undefined) return [];
  const written = new Set(all.flatMap(({ writes }) => writes));
  return all.flatMap(({ node, step }) =>
    jsonValuesOf(step ?? node).flatMap(({ placeholder, isQuoted }) => {
      const cells = written.has(placeholder) ? [] : sampleOf(plan, sequence, placeholder);
      const problem = problemInJson(shown(placeholder), cells, isQuoted);
      if (problem === null) return [];
      const [code, how] = problem;
      const subject: Subject = step ? `step:*/${step.name}` : `scenario:${sequence.name}`;
      return warning(
        code,
        `${subject}#${shown(placeholder)}`,
        `"${(step ?? sequence).name}" takes the column ${shown(placeholder)} ${how}`,
      );
    }),
  );
}

function problemInJson(
  column: string,
  cells: readonly Value[],
  isQuoted: boolean,
): readonly [WarningCode, string] | null {
  if (cells.some(({ text, isJson }) => isJson && /^[+\d]/.test(text) && !spellsQuantity(text)))
    return [
      'column_loses_zeros',
      'as a number, so a value such as 01234 becomes 1234; put such values in quotes in the rows',
    ];
  const texts = cells.filter(({ isJson }) => !isJson).map(({ text }) => text);
  if (isQuoted || texts.every(isJsonScalar)) return null;
  if (texts.every(spellsBoolean))
    return [
      'column_booleans_as_text',
      `as text, because its true and false have capitals; write '\${bool(${inExpression(column)})}', or '\${${column}}' in quotes if you mean text`,
    ];
  if (!texts.some((text) => text !== 'null' && isJsonScalar(text))) return null;
  return [
    'column_type_varies',
    `as text in some rows, and as a number or a boolean in others; for text, write '\${${column}}' in quotes`,
  ];
}

/** A `body` is text, in which `True` keeps its spelling even if the text is JSON. */
function capitalsInBodies(plan: Plan, { sequence, all }: SequenceUses): readonly Warning[] {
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
      .map((name) =>
        warning(
          'capitals_in_json_body',
          `step:*/${step.name}#${shown(name)}`,
          `the body of "${step.name}" is not valid JSON, because \${${shown(name)}} spells true or false with capitals; write \${bool(${inExpression(shown(name))})}`,
        ),
      );
  });
}

/** An expression sees only the value, so `urlEncode(version)` makes 1.1 of 1.10. */
function lostSpellings({ variables = [] }: Plan, { sequence, all }: SequenceUses): readonly Warning[] {
  const written = new Set(all.flatMap(({ writes }) => writes));
  const calls = all.flatMap(({ placeholders }) => placeholders.flatMap((source) => callsOf(encoders, source)));
  const functions = new Map(
    calls.flatMap(({ text, inside: [value, next] }) => (value?.kind === 'name' && !next ? [[value.text, text]] : [])),
  );
  return variables
    .filter(({ name, isJson }) => isJson && functions.has(name) && !written.has(name))
    .filter((value) => plainValue(typedValue(value)).text !== value.text)
    .map(({ name }) =>
      warning(
        'spelling_lost',
        `scenario:${sequence.name}#${shown(name)}`,
        `${functions.get(name)!}(${shown(name)}) in "${sequence.name}" loses the spelling of the variable, so 1.10 becomes 1.1; to keep it, put the value in quotes`,
      ),
    );
}

function templatesInNames({ sequence }: SequenceUses): readonly Warning[] {
  return sequence.steps
    .filter((step) => requestOf(step)?.queryParams.some(({ name }) => name.includes('${')))
    .map(({ name }) =>
      warning(
        'template_in_query_name',
        `step:*/${name}`,
        `the names in "queryParams" are not templates, so "${name}" sends a \${...} as text; move that parameter to "path", with urlEncode()`,
      ),
    );
}

/** A name that shows a path, such as `GET /items/${id}`, is meant as a pattern. */
function templatesInStepNames({ sequence }: SequenceUses): readonly Warning[] {
  return [sequence, ...sequence.steps, ...(sequence.groups ?? [])]
    .filter(({ name }) => /\$\{.+\}/.test(name) && !/(?:^|\s)\//.test(name))
    .map(({ name }) =>
      warning(
        'template_in_name',
        name === sequence.name ? `scenario:${name}` : `step:*/${name}`,
        `names are not templates, so all values share one row "${name}" in the report; write a fixed name, or for a row each, write a step with "if" for each value`,
      ),
    );
}
