import { isSecretName, isVariableName, splitColumnName } from '../../syntax/template.ts';
import type { Value } from '../../syntax/expression/values.ts';
import type { FieldInput } from '../schema/form-fields.ts';
import { jsonSpelling, spellsQuantity } from '../../syntax/values/spelling.ts';
import type { Field, NameValue } from '../plan.ts';
import type { Path } from '../problems.ts';
import { at } from '../raw-values.ts';
import type { PlanDocument } from '../yaml/document.ts';

type Scalar = string | number | boolean;

/** Writes a value of the document as JSON. Numbers keep their digits, a code such as 007 is text, and a variable without quotes gets none. */
export function jsonOf(value: unknown, path: Path, document: PlanDocument): string {
  if (typeof value === 'string') {
    const [, name = ''] = /^\$\{([^}]*)\}$/.exec(value) ?? [];
    const isColumn = at(at(document.value, 'data'), splitColumnName(name)?.set ?? '') !== undefined;
    return document.isPlain(path) && (isColumn || isVariableName(name) || isSecretName(name))
      ? value
      : JSON.stringify(value);
  }
  if (typeof value === 'number') return variableJson(value, path, document);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value))
    return `[${value.map((each, index) => jsonOf(each, [...path, index], document)).join(',')}]`;
  const fields = Object.entries(value).map(
    ([name, each]) => `${JSON.stringify(name)}:${jsonOf(each, [...path, name], document)}`,
  );
  return `{${fields.join(',')}}`;
}

/** Returns a value of `variables`, which keeps its spelling. A code that only looks like a number, such as 007, is text. */
export function variableValue(value: unknown, path: Path, document: PlanDocument): Value {
  if (typeof value === 'string') return { text: value, isJson: false };
  if (typeof value === 'object' && value !== null) return { text: variableJson(value, path, document), isJson: true };
  const text = document.sourceOf(path) ?? '';
  return {
    text,
    isJson: typeof value === 'number' ? spellsQuantity(text) : typeof value === 'boolean' || value === null,
  };
}

/** Unlike in `jsonOf`, the texts in a variable are not templates. */
function variableJson(value: unknown, path: Path, document: PlanDocument): string {
  const jsonAt = (each: unknown, key: string | number): string => variableJson(each, [...path, key], document);
  if (value === null) return 'null';
  if (Array.isArray(value)) return `[${value.map(jsonAt).join(',')}]`;
  if (typeof value === 'object') {
    const fields = Object.entries(value).map(([name, each]) => `${JSON.stringify(name)}:${jsonAt(each, name)}`);
    return `{${fields.join(',')}}`;
  }
  const { text, isJson } = variableValue(value, path, document);
  return isJson ? jsonSpelling(text) : JSON.stringify(text);
}

/** Lists the fields of a query or a form. A list of values repeats its name. */
export function formFields(
  form: Readonly<Record<string, FieldInput>>,
  path: Path,
  document: PlanDocument,
): readonly Field[] {
  return Object.entries(form).flatMap(([name, value]): readonly Field[] => {
    if (typeof value !== 'object') return [{ name, value: textOf(value, [...path, name], document) }];
    if (!Array.isArray(value)) return [{ name, value: value.each, each: true }];
    return value.map((each, index) => ({ name, value: textOf(each, [...path, name, index], document) }));
  });
}

/** Leaves out the names whose value is null. */
export function pairs(
  mapping: Readonly<Record<string, Scalar | null>> | undefined,
  path: Path,
  document: PlanDocument,
): readonly NameValue[] {
  return Object.entries(mapping ?? {}).flatMap(([name, value]) =>
    value === null ? [] : [{ name, value: textOf(value, [...path, name], document) }],
  );
}

/** Returns an unquoted number or boolean as the document spells it. */
export function textOf(value: Scalar, path: Path, document: PlanDocument): string {
  return typeof value === 'string' ? value : (document.sourceOf(path) ?? String(value));
}
