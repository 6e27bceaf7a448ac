import { isLosslessNumber, parse } from 'lossless-json';
import { orNull } from '../../../lib/or-null.ts';
import { groupBy } from '../../../lib/collections.ts';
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
import type { PlanDocument } from '../yaml/document.ts';
import { variableValue } from './values.ts';
import type { Mistake } from '../mistake.ts';

/** The name of a variable, and the keys that lead into it. */
type Reference = readonly string[];
const anyKey = '*';

/**
 * Finds values in lists, maps and rows that would be sent as text in another spelling, such as 2.0 as 2. `contents` has
 * the tables that travel with the plan.
 */
export function lostSpellings(
  plan: Plan,
  document: PlanDocument,
  contents: readonly (ReadTable | undefined)[],
): readonly Mistake[] {
  const references = distinctReferences(plan);
  return [...inVariables(references, document), ...inRows(references, plan, contents)];
}

function inVariables(references: readonly Reference[], document: PlanDocument): readonly Mistake[] {
  const changedPaths = (value: unknown, path: Path, keys: Reference): readonly Path[] => {
    if (isContainer(value))
      return childrenAt(value, keys).flatMap(([name, child]) =>
        changedPaths(child, [...path, Array.isArray(value) ? Number(name) : name], keys.slice(1)),
      );
    if (keys.length > 0 || value == null) return [];
    const written = variableValue(value, path, document);
    return plainValue(typedValue(written)).text === written.text ? [] : [path];
  };
  return references
    .filter((keys) => keys.length > 1)
    .flatMap((keys) => changedPaths(at(document.value, 'variables'), ['variables'], keys))
    .map((keys) => ({
      keys,
      message: `${fieldOf(keys.slice(1))} would be sent without its spelling, so 1.10 becomes 1.1, and True becomes true; put the value in quotes, or write it as it should be sent`,
    }));
}

function inRows(
  references: readonly Reference[],
  { sets = [] }: Plan,
  contents: readonly (ReadTable | undefined)[],
): readonly Mistake[] {
  const nested = references.filter((keys) => keys.length > 2);
  return [...groupBy(nested, (keys) => keys.slice(0, 2).join()).values()].flatMap((ofColumn) => {
    const [name = '', column = ''] = ofColumn[0]!;
    const content = contents[sets.find((each) => each.name === name)?.table ?? -1];
    if (!content) return [];
    const position = content.columns.indexOf(column);
    const values = content.rows.map(({ [position]: cell }) => (cell?.isJson ? orNull(() => parse(cell.text)) : null));
    return ofColumn.flatMap((keys) => {
      const row = values.findIndex((value) => losesSpelling(value, keys.slice(2))) + 1;
      if (row === 0) return [];
      const message = `${fieldOf(keys)} in row ${row} would be sent without its spelling, so 1.10 becomes 1.1, and 2.0 becomes 2; put the value in quotes, or wrap it in double() where it is sent`;
      return { keys: ['data', name], message };
    });
  });
}

const isRespelledNumber = (text: string): boolean => /^-?\d+[.e]/i.test(text) && String(Number(text)) !== text;

/** Returns the children that the first key selects, each with its name. */
const childrenAt = (value: object, [key]: Reference): readonly (readonly [string, unknown])[] =>
  Object.entries(value).filter(([name]) => key === anyKey || key === name);

function losesSpelling(value: unknown, keys: Reference): boolean {
  if (isLosslessNumber(value)) return keys.length === 0 && isRespelledNumber(value.value);
  return isContainer(value) && childrenAt(value, keys).some(([, child]) => losesSpelling(child, keys.slice(1)));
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
    if (text === 'randomElement') return [name, ...rest, anyKey];
    return encoders.includes(text) ? [name, ...rest] : [undefined];
  });
  return keys.every((key) => key !== undefined) && terms.every(({ text }) => text !== 'in') ? keys : [];
}
