import { orNull } from '../../../lib/or-null.ts';
import type { Value } from '../../syntax/expression/values.ts';
import { columnVariables } from '../../plan/flow.ts';
import type { Extraction, Plan } from '../../plan/plan.ts';
import { jsonTemplateToken, soleValueOf } from '../../plan/steps.ts';
import { termsOf } from '../../syntax/expression-text.ts';
import { isSecretName } from '../../syntax/template.ts';
import { spellsBoolean } from '../../syntax/values/spelling.ts';
import { sampleOf } from './columns.ts';
import { readsIn, type SequenceUses } from '../variable-uses.ts';

export const builtinNumbers: readonly string[] = ['timestamp', 'iteration', 'scenarioIteration', 'user'];

/** `boolean`, `number`, `list`, or a kind of text: `time`, the name of the built-in number that it copies, or `text`. */
export type ValueType = string;
/** The type of each variable or field. Null if it varies, or if only the run can know it. */
export type ValueTypes = ReadonlyMap<string, ValueType | null>;

export const isText = (type: ValueType | null | undefined): boolean =>
  type != null && !['boolean', 'number', 'list'].includes(type);

/** Follows the types of values through the setup and one sequence. */
export function valueTypes(plan: Plan, { sequence, all }: SequenceUses, ofPlan: readonly SequenceUses[]): ValueTypes {
  const { data, sets = [] } = sequence;
  const uses = [...(ofPlan.find((each) => each.sequence === plan.setup)?.all ?? []), ...all];
  const reads = readsIn(all);
  const types = new Map<string, ValueType | null>();
  const fieldsOf = new Map<string, readonly string[]>();
  const note = (name: string, type: ValueType | null): void => {
    // A variable that is written twice may have other fields the second time.
    for (const path of fieldsOf.get(name) ?? []) types.delete(path);
    const earlier = types.has(name) ? types.get(name) : type;
    types.set(name, earlier === type ? type : isText(earlier) && isText(type) ? 'text' : null);
  };
  const noteValue = (name: string, json: string): void => {
    const fields = types.has(name) ? [] : textFields(name, outlineOf(json));
    note(name, typeOfTemplate(json, types));
    for (const [path, text] of fields) note(path, typeOfTemplate(JSON.stringify(text), types));
    fieldsOf.set(
      name,
      fields.map(([path]) => path),
    );
  };
  const noteColumns = (names: Iterable<string>, table: number): void => {
    const isCsv = /\.[ct]sv$/i.test(plan.tables![table]!.name);
    for (const name of names) {
      const cells = isCsv || !reads.has(name) ? [] : sampleOf(plan, sequence, name);
      if (cells.length === 0) note(name, isCsv ? 'text' : null);
      for (const cell of cells) note(name, typeOfValue(cell));
    }
  };
  for (const variable of plan.variables ?? []) note(variable.name, typeOfValue(variable));
  if (data !== undefined) noteColumns(plan.tables![data.table]!.columns, data.table);
  for (const set of sets) noteColumns(columnVariables(plan, [set]), plan.sets![set]!.table);
  for (const { node, step, writes } of uses) {
    if (node.type === 'set') for (const { name, value } of node.values) noteValue(name, value);
    else
      for (const name of writes) {
        const extraction = step?.extract.find((each) => each.name === name);
        note(name, extraction ? typeOfExtraction(extraction) : null);
      }
  }
  return types;
}

/** Returns a value of `set` with null for each variable without quotes, or null if it is no object or list. */
function outlineOf(json: string): unknown {
  if (!/^[[{]/.test(json)) return null;
  const outline = json.replace(jsonTemplateToken, (token) => (token.startsWith('"') ? token : 'null'));
  // An expression without quotes has braces of its own, so the fields stay unknown.
  return orNull((): unknown => JSON.parse(outline));
}

function textFields(path: string, value: unknown): readonly (readonly [path: string, text: string])[] {
  if (typeof value === 'string') return [[path, value]];
  return Object.entries(value ?? {}).flatMap(([key, inner]) =>
    textFields(Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`, inner),
  );
}

function typeOfValue({ text, isJson }: Value): ValueType | null {
  if (!isJson) return 'text';
  if (spellsBoolean(text)) return 'boolean';
  if (text.startsWith('[')) return 'list';
  return /^[-+.\d]/.test(text) ? 'number' : null;
}

function typeOfExtraction(each: Extraction): ValueType | null {
  if ('pick' in each && each.pick === 'all') return (each.default ?? '[]').startsWith('[') ? 'list' : null;
  return each.type !== 'jsonPath' && each.type !== 'xpath' && /^"[^$]*"$/.test(each.default ?? '""') ? 'text' : null;
}

/** `json` is a value of `set`, in which a variable without quotes becomes a number if it looks like one. */
function typeOfTemplate(json: string, types: ValueTypes): ValueType | null {
  if (!json.startsWith('"')) return typeOfValue({ text: json, isJson: true });
  const variable = soleValueOf(json);
  if (variable === null) return 'text';
  if (types.has(variable)) return isText(types.get(variable)) ? 'text' : types.get(variable)!;
  if (builtinNumbers.includes(variable)) return variable;
  const shape = termsOf(variable)
    .map(({ kind, text }) => (kind === 'call' ? `${text}()` : text))
    .join(' ');
  if (['now()', 'now() + duration()', 'now() - duration()'].includes(shape)) return 'time';
  return isSecretName(variable) || shape === 'string()' || shape === 'formatDate()' ? 'text' : null;
}
