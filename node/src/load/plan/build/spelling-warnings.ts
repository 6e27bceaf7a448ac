import { isLosslessNumber, parse } from 'lossless-json';
import { orNull } from '../../../lib/or-null.ts';
import { groupBy, shortList } from '../../../lib/collections.ts';
import { encoders, type Term, termsOf } from '../../syntax/expression-text.ts';
import { plainValue, typedValue } from '../../syntax/expression/values.ts';
import type { ReadTable } from '../files/table.ts';
import { nodesOf, sequencesOf, wholeFlowOf } from '../flow.ts';
import type { Plan, Scenario } from '../plan.ts';
import { fieldOf, type Path } from '../problems.ts';
import { at } from '../raw-values.ts';
import { isContainer } from '../resolve/fields.ts';
import { jsonValuesOf, soleValueOf, textValuesAt } from '../template/sent-values.ts';
import { sentFields } from '../template/fields.ts';
import { type Warning, warning } from '../warning.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { variableValue } from './values.ts';

/** The name of a variable, and the keys that lead into it. */
type Reference = readonly string[];
const anyKey = '*';
/** As the last key, this stands for every number at any depth, which `toJson` writes anew. */
const anyNumber = '**';
/** A list may have thousands of such values. */
const maxNamed = 3;

/** Warns of values in list and map variables that are sent as text in another spelling, such as 2.0 as 2. */
export function spellingWarnings(plan: Plan, document: PlanDocument): readonly Warning[] {
  const changedPaths = (value: unknown, path: Path, keys: Reference): readonly Path[] => {
    if (isContainer(value))
      return childrenAt(value, keys).flatMap(([name, child, rest]) =>
        changedPaths(child, [...path, Array.isArray(value) ? Number(name) : name], rest),
      );
    if (!endsHere(keys) || value == null) return [];
    const written = variableValue(value, path, document);
    if (keys[0] === anyNumber && !isRespelledNumber(written.isJson ? written.text : '')) return [];
    return plainValue(typedValue(written)).text === written.text ? [] : [path];
  };
  const variables = at(document.value, 'variables');
  if (!isContainer(variables)) return [];
  const paths = distinctReferences(plan)
    .filter((keys) => keys.length > 1)
    .flatMap((keys) => changedPaths(variables, ['variables'], keys));
  return [...groupBy(paths, ([, name]) => String(name))].map(([name, changed]) => {
    const places = changed.map((path) => fieldOf(path.slice(1)));
    return warning(
      'spelling_lost',
      `variable:${name}`,
      `the value of ${shortList(places, maxNamed).join(', ')} is sent without its spelling, so 1.10 becomes 1.1, 2.0 becomes 2, and True becomes true; to keep it, put the value in quotes`,
    );
  });
}

/** Likewise for numbers inside the fields of a set. `contents` has the tables that travel with the plan. */
export function rowSpellingWarnings(plan: Plan, contents: readonly (ReadTable | undefined)[]): readonly Warning[] {
  if (plan.sets === undefined) return [];
  const contentOf = (name: string | undefined): ReadTable | undefined =>
    contents[plan.sets?.find((each) => each.name === name)?.table ?? -1];
  const nested = distinctReferences(plan)
    .flatMap((keys) =>
      keys[1] === anyNumber
        ? (contentOf(keys[0])?.columns ?? []).map((column) => keys.toSpliced(1, 0, column))
        : [keys],
    )
    .filter((keys) => keys.length > 2);
  return [...groupBy(nested, (keys) => keys.slice(0, 2).join()).values()].flatMap((references) => {
    const [name, column = ''] = references[0]!;
    const content = contentOf(name);
    if (!content) return [];
    const position = content.columns.indexOf(column);
    const values = content.rows.map(({ [position]: cell }) => (cell?.isJson ? orNull(() => parse(cell.text)) : null));
    return references.flatMap((keys) => {
      const row = values.findIndex((value) => losesSpelling(value, keys.slice(2))) + 1;
      if (row === 0) return [];
      const shown = keys.filter((key) => key !== anyNumber);
      return warning(
        'spelling_lost',
        `set:${name!}#${fieldOf(shown.slice(1))}`,
        `the value of ${fieldOf(shown)} in row ${row} is sent without its spelling, so 1.10 becomes 1.1, and 2.0 becomes 2; to keep it, put the value in quotes`,
        { row },
      );
    });
  });
}

const endsHere = ([key = anyNumber]: Reference): boolean => key === anyNumber;

const isRespelledNumber = (text: string): boolean => /^-?\d+[.e]/i.test(text) && String(Number(text)) !== text;

/** Returns the children that the first key selects, each with its name and the keys that remain. */
function childrenAt(value: object, keys: Reference): readonly (readonly [string, unknown, Reference])[] {
  const [key, ...rest] = keys;
  return Object.entries(value)
    .filter(([name]) => [anyNumber, anyKey, name].includes(key!))
    .map(([name, child]) => [name, child, key === anyNumber ? keys : rest]);
}

function losesSpelling(value: unknown, keys: Reference): boolean {
  if (isLosslessNumber(value)) return endsHere(keys) && isRespelledNumber(value.value);
  return isContainer(value) && childrenAt(value, keys).some(([, child, rest]) => losesSpelling(child, rest));
}

function distinctReferences(plan: Plan): readonly Reference[] {
  const sent = sequencesOf(plan).flatMap((sequence) => sentReferences(plan, sequence));
  return [...new Map(sent.map((keys) => [keys.join(), keys])).values()];
}

/** Lists what the steps send as text, also by way of `forEach` and `set`. */
function sentReferences(plan: Plan, sequence: Scenario): readonly Reference[] {
  const copies = new Map<string, Reference>();
  const resolve = (source: string): Reference => {
    // Outside an expression, a name may have a hyphen.
    const [name = '', ...keys] =
      /^[\w.-]+$/.test(source) && !source.startsWith('vars.') ? source.split('.') : referenceIn(termsOf(source));
    return (copies.get(name) ?? [name]).concat(keys);
  };
  return nodesOf(wholeFlowOf(sequence)).flatMap((node) => {
    if (node.type === 'forEach') copies.set(node.as, [...resolve(node.in), anyKey]);
    if (node.type === 'set')
      for (const { name, value } of node.values) copies.set(name, resolve(soleValueOf(value) ?? ''));
    if (!('step' in node)) return [];
    const step = sequence.steps[node.step]!;
    const typed = new Set(jsonValuesOf(step).map(({ placeholder }) => placeholder));
    const others = sentFields(step).flatMap(({ placeholders }) => placeholders.filter((each) => !typed.has(each)));
    return [...textValuesAt(step, plan.headers), ...others].map(resolve);
  });
}

const literalKeyIn = ([key, next]: readonly Term[]): string | undefined =>
  !next && (key?.kind === 'string' || key?.kind === 'number') ? /^["']?([\w-]+)["']?$/.exec(key.text)?.[1] : undefined;

/** Reads an expression that only selects or encodes a value. Returns no keys for a calculation. */
function referenceIn(terms: readonly Term[]): Reference {
  const keys = terms.flatMap(({ kind, text, inside }, at): readonly (string | undefined)[] => {
    if (kind === 'name' || kind === 'field') return text === 'vars' ? [] : text.match(/\w+/g)!;
    if (kind === 'method') return [text === 'join' ? anyKey : undefined];
    if (text === '[' && at > 0) return [literalKeyIn(inside) ?? anyKey];
    const [name, ...rest] = kind === 'call' ? referenceIn(inside) : [];
    if (text === 'toJson' || text === 'randomElement') return [name, ...rest, text === 'toJson' ? anyNumber : anyKey];
    return text === 'dyn' || encoders.includes(text) ? [name, ...rest] : [undefined];
  });
  return keys.every((key) => key !== undefined) && terms.every(({ text }) => text !== 'in') ? keys : [];
}
