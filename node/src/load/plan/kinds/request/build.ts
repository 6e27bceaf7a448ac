import type * as z from 'zod';
import { formFields, jsonOf, pairs, textOf } from '../../build/values.ts';
import type { Path } from '../../problems.ts';
import type { PlanDocument } from '../../yaml/document.ts';
import type { BodySpec, TargetSpec } from '../kind.ts';
import type { StepPlace } from '../step-syntax.ts';
import type { requestSchema } from './schema.ts';

type RequestInput = z.output<typeof requestSchema>;
type BodyInput = Pick<RequestInput, 'body' | 'bodySize' | 'json' | 'form' | 'multipart' | 'bodyFile'>;

export function buildTarget(
  input: Pick<RequestInput, 'path' | 'queryParams' | 'headers'>,
  path: Path,
  document: PlanDocument,
): TargetSpec {
  return {
    path: input.path,
    queryParams: formFields(input.queryParams ?? {}, [...path, 'queryParams'], document),
    ...buildHeaders(input.headers, [...path, 'headers'], document),
  };
}

/** A header whose value is null is one that the step leaves out. */
export function buildHeaders(
  headers: RequestInput['headers'],
  path: Path,
  document: PlanDocument,
): Pick<TargetSpec, 'headers' | 'withoutHeaders'> {
  const withoutHeaders = Object.entries(headers ?? {}).flatMap(([name, value]) =>
    value === null ? [name.toLowerCase()] : [],
  );
  return { headers: pairs(headers, path, document), ...(withoutHeaders.length > 0 && { withoutHeaders }) };
}

export function buildBody(input: BodyInput, path: Path, place: StepPlace): BodySpec {
  return { body: input.body ?? null, bodyBytes: input.bodySize ?? null, ...buildContent(input, path, place) };
}

function buildContent(
  { json, form, multipart, bodyFile }: BodyInput,
  path: Path,
  { document, data }: StepPlace,
): Pick<BodySpec, 'content'> {
  const { files, positions } = data.bodies;
  if (bodyFile !== undefined) return { content: { type: 'file', file: positions.get(bodyFile)! } };
  if (json !== undefined) return { content: { type: 'json', text: jsonOf(json, [...path, 'json'], document) } };
  if (form !== undefined) return { content: { type: 'form', fields: formFields(form, [...path, 'form'], document) } };
  if (multipart === undefined) return {};
  const parts = multipart.map(({ name, each, value = each ?? '', file, filename, contentType }, index) => {
    const position = file === undefined ? undefined : positions.get(file)!;
    // The name of a file on disk is not a template, so escape any `${` in it.
    const shown =
      filename ?? (position === undefined ? undefined : files[position]!.name.replaceAll('${', () => '$${'));
    return {
      name,
      value: textOf(value, [...path, 'multipart', index, 'value'], document),
      ...(each === undefined ? {} : { each: true as const }),
      ...(shown === undefined ? {} : { filename: shown }),
      ...(contentType === undefined ? {} : { contentType }),
      ...(position === undefined ? {} : { file: position }),
    };
  });
  return { content: { type: 'multipart', parts } };
}
