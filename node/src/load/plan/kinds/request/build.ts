import type { PlanBodies } from '../../files/read-bodies.ts';
import type { NameValue, Step } from '../../plan.ts';
import type { Path } from '../../problems.ts';
import type { StepInput } from '../../schema/step.ts';
import { isSecretName, isVariableName } from '../../template/template.ts';
import type { PlanDocument } from '../../yaml/document.ts';

type RequestInput = NonNullable<StepInput['request']>;
type Scalar = string | number | boolean;

/** Builds the body of a request if it is of another kind than `body` and `bodySize`. */
export function buildContent(
  { json, form, multipart, bodyFile }: RequestInput,
  path: Path,
  document: PlanDocument,
  { files, positions }: PlanBodies,
): Pick<Step, 'content'> {
  if (bodyFile !== undefined) return { content: { type: 'file', file: positions.get(bodyFile)! } };
  if (json !== undefined) return { content: { type: 'json', text: jsonOf(json, [...path, 'json'], document) } };
  if (form !== undefined) {
    const fields = Object.entries(form).flatMap(([name, value]): readonly NameValue[] => {
      const place = [...path, 'form', name];
      if (!Array.isArray(value)) return [{ name, value: textOf(value, place, document) }];
      return value.map((each, index) => ({ name, value: textOf(each, [...place, index], document) }));
    });
    return { content: { type: 'form', fields } };
  }
  if (multipart === undefined) return {};
  const parts = multipart.map(({ name, value = '', file, filename, contentType }, index) => {
    const position = file === undefined ? undefined : positions.get(file)!;
    // A name on disk is no template.
    const shown =
      filename ?? (position === undefined ? undefined : files[position]!.name.replaceAll('${', () => '$${'));
    return {
      name,
      value: textOf(value, [...path, 'multipart', index, 'value'], document),
      ...(shown === undefined ? {} : { filename: shown }),
      ...(contentType === undefined ? {} : { contentType }),
      ...(position === undefined ? {} : { file: position }),
    };
  });
  return { content: { type: 'multipart', parts } };
}

/** Writes a value of the document as JSON. Numbers keep their spelling, and a variable without quotes gets none. */
export function jsonOf(value: unknown, path: Path, document: PlanDocument): string {
  if (typeof value === 'string') {
    const [, name = ''] = /^\$\{([^}]*)\}$/.exec(value) ?? [];
    return document.isPlain(path) && (isVariableName(name) || isSecretName(name)) ? value : JSON.stringify(value);
  }
  if (typeof value === 'number') {
    const source = document.sourceOf(path) ?? '';
    return /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/.test(source) ? source : JSON.stringify(value);
  }
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value))
    return `[${value.map((each, index) => jsonOf(each, [...path, index], document)).join(',')}]`;
  const fields = Object.entries(value).map(
    ([name, each]) => `${JSON.stringify(name)}:${jsonOf(each, [...path, name], document)}`,
  );
  return `{${fields.join(',')}}`;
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
