import { baseFields, nodeFields } from '../kinds/common-fields.ts';
import { type Declaration, type FieldTree, isDeclaration } from '../kinds/declare.ts';
import { stepKinds } from '../kinds/kinds.ts';
import type { Path } from '../problems.ts';
import { at, type PlacedTemplate, textsIn } from '../raw-values.ts';
import type { PlacedStep } from './steps.ts';

type WrittenField = PlacedTemplate & Declaration;

const declarationsIn = (entry: FieldTree[string]): readonly Declaration[] =>
  entry === null ? [] : isDeclaration(entry) ? [entry] : Object.values(entry).flatMap(declarationsIn);

const declared = [...Object.values(stepKinds).map(({ fields }) => fields), nodeFields, baseFields];
// Several fields may have one key, such as the names and the values of a form.
const byKey = new Map(declared.flatMap(declarationsIn).flatMap((field) => field.written.map((key) => [key, field])));
export const writtenKeys = [...byKey].map(([key, field]) => ({ keys: key.split('.'), field }));

/** Lists the texts that a step of a draft has at the keys that its fields declare, optionally only of one syntax. */
export const writtenFields = ({ step, path }: PlacedStep, only?: Declaration['syntax']): readonly WrittenField[] =>
  writtenKeys.flatMap(({ keys, field }) => (only && only !== field.syntax ? [] : textsUnder(step, path, keys, field)));

/** Lists the variables that get the results of a step. */
export const resultsIn = (placed: PlacedStep): readonly string[] =>
  writtenFields(placed, 'variable').map(({ text }) => text);

function textsUnder(owner: unknown, path: Path, keys: readonly string[], field: Declaration): readonly WrittenField[] {
  if (typeof owner !== 'object' || owner === null) return [];
  if (Array.isArray(owner)) return owner.flatMap((item, index) => textsUnder(item, [...path, index], keys, field));
  const [key = '', ...rest] = keys;
  if (rest.length > 0) return textsUnder(at(owner, key), [...path, key], rest, field);
  const texts = textsIn(at(owner, key), [...path, key], field.syntax === 'json' || field.place === 'form');
  return texts.map((text) => ({ ...text, ...field }));
}
