import { orNull } from '../../../lib/or-null.ts';
import { unpack } from '../../../lib/packed.ts';
import { decodeText } from '../../../lib/text/decode-text.ts';
import { headerNamesOf } from '../../generator/protocols/request/request-headers.ts';
import { jsonFields } from '../../generator/scenario/users/request-fields.ts';
import { sequencesOf, variablesKnownIn } from '../../plan/flow.ts';
import type { NameValue, Plan, Scenario, Step } from '../../plan/plan.ts';
import { planLimits } from '../../plan/limits.ts';
import { functionNames } from '../../syntax/expression-text.ts';
import { isSecretName, scanTemplate, variablesOf } from '../../syntax/template.ts';
import { hasVariableMethod } from '../../syntax/values/methods.ts';
import { headerOf, requestOf, type RequestSpec, sentFields } from '../../plan/steps.ts';
import { placeholderWarnings } from './placeholder-warnings.ts';
import { type Warning, warning } from '../../plan/warning.ts';

/** Warns of valid requests that are sent differently than users of other tools expect. */
export function requestWarnings(plan: Plan): readonly Warning[] {
  const hasContentType = plan.headers.some(isContentType);
  const variablesInFile = bodyFileCheck(plan);
  const ofSteps = sequencesOf(plan).flatMap((sequence) =>
    sequence.steps.flatMap((step) => {
      const request = requestOf(step);
      if (request === null) return [];
      return [
        ...typographicQuote(step.name, request),
        ...(step.kind === 'grpc' ? idleMetadata(step.name, request) : []),
        ...mislabelledJson(plan, step),
        ...mislabelledEncoding(plan, step),
        ...changingUuids(plan, sequence, step),
        ...(hasContentType ? [] : withoutContentType(step.name, request)),
        ...variablesInFile(sequence, step),
        ...unencodedBasic(plan, sequence, step.name, request),
      ];
    }),
  );
  return [...placeholderWarnings(plan), ...ofSteps];
}

/** YAML treats typographic quotes as text. Only paths get a warning, because elsewhere the quotes may be intended. */
function typographicQuote(name: string, { path }: RequestSpec): Warning[] {
  if (!/^[“”„‘’‚]/.test(path)) return [];
  return [
    warning(
      'typographic_quote',
      `step:*/${name}`,
      `the path of "${name}" begins with a typographic quote, which is sent; write " or no quotes`,
    ),
  ];
}

function idleMetadata(step: string, { headers }: RequestSpec): Warning[] {
  return headers.flatMap(({ name, value }) => {
    if (/^grpc-timeout$/i.test(name))
      return warning(
        'grpc_timeout_ignored',
        `step:*/${step}`,
        `"${step}" does not send the grpc-timeout of its metadata; remove it, and set "timeout", which is the deadline of a call without steps`,
      );
    if (!/^grpc-encoding$/i.test(name) || /^(?:gzip|deflate|identity)$|\$\{/.test(value)) return [];
    return warning(
      'grpc_encoding_unsupported',
      `step:*/${step}`,
      `"${step}" sends its messages uncompressed, because its grpc-encoding is not supported; write gzip or deflate`,
    );
  });
}

function mislabelledJson({ headers }: Plan, step: Step): Warning[] {
  if (step.kind !== 'request' || step.content?.type !== 'json' || headerNamesOf(step).has('content-type')) return [];
  if (!/xml|form-/i.test(headers.find(isContentType)?.value ?? '')) return [];
  return [
    warning(
      'wrong_content_type',
      `step:*/${step.name}`,
      `"${step.name}" sends JSON with the Content-Type of customHeaders, which is that of XML or a form; give the step its own Content-Type`,
    ),
  ];
}

/** Only a file can hold a body that is already compressed. */
function mislabelledEncoding(plan: Plan, step: Step): Warning[] {
  if (step.kind !== 'request' || step.content?.type === 'file' || (!step.content && !step.body && !step.bodyBytes))
    return [];
  if (!/^(?:(?:x-)?gzip|deflate|br|zstd|compress|snappy)\b/i.test(headerOf(plan, step, 'content-encoding'))) return [];
  return [
    warning(
      'body_not_compressed',
      `step:*/${step.name}`,
      `"${step.name}" has a Content-Encoding, but tutti sends its body uncompressed; remove the header, or send a compressed file as "bodyFile"`,
    ),
  ];
}

const isUuid = (name: string): boolean => name === 'uuid' || name === 'newUuid';

/** Spells a template with NUL for each `${...}` that reads a new UUID, and without a `/` or a `?` in any other. */
const withUuidMarks = (template: string): string =>
  scanTemplate(template)
    .parts.map((part) =>
      typeof part === 'string'
        ? part
        : variablesOf([part]).some(isUuid)
          ? '\0'
          : `{${part.variable.replace(/[/?]/g, ' ')}}`,
    )
    .join('');

export const hasNewUuid = (template: string): boolean => withUuidMarks(template).includes('\0');

/** Warns where two requests are meant to have the same UUID. */
function changingUuids({ tables }: Plan, { steps, data }: Scenario, step: Step): Warning[] {
  if (data !== undefined && tables![data.table]!.columns.includes('uuid')) return [];
  const { method, path } = requestOf(step)!;
  const remedy = 'give a variable the UUID with "set", and use that variable';
  if (!/^[^?]*\0/.test(withUuidMarks(path)) || hasVariableMethod({ method })) return [];
  // PUT and POST may well create another item.
  const creator = /^(?:PUT|POST)$/.test(method)
    ? undefined
    : steps.slice(0, steps.indexOf(step)).find((each) => createsItemAt(each, path));
  if (creator !== undefined)
    return [
      warning(
        'uuid_changes',
        `step:*/${step.name}`,
        `the path of "${step.name}" does not have the id that "${creator.name}" sends in its body, because a UUID is new at each use; ${remedy}`,
      ),
    ];
  const first = steps.find((each) => requestOf(each)?.path === path)!;
  if (requestOf(first)!.method === method || hasVariableMethod(requestOf(first)!)) return [];
  return [
    warning(
      'uuid_changes',
      `step:*/${step.name}`,
      `"${first.name}" and "${step.name}" have different paths, because a UUID is new at each use; ${remedy}`,
    ),
  ];
}

/** Returns whether the step sends a new UUID as an id to a path such as `/orders`, while `itemPath` is `/orders/${uuid}`. */
function createsItemAt(step: Step, itemPath: string): boolean {
  if (step.kind !== 'request') return false;
  const collection = withUuidMarks(step.path).split('?', 1)[0]!.replace(/\/?$/, '/');
  const item = withUuidMarks(itemPath);
  if (!item.startsWith(collection) || !/^[^/]*\0/.test(item.slice(collection.length))) return false;
  const isNewId = ({ name, value }: NameValue): boolean => /id$/i.test(name) && hasNewUuid(value);
  return sentFields(step).some((field) => {
    if (field.place !== 'body') return field.place === 'form' && isNewId(field);
    return field.syntax === 'json'
      ? jsonFields(field.value).some(isNewId)
      : /id"?\s*[:=>]\s*"?\0/i.test(withUuidMarks(field.value));
  });
}

/** Returns a check that warns of a `bodyFile` with variables, and reads each file once. */
function bodyFileCheck(plan: Plan): (sequence: Scenario, step: Step) => Warning[] {
  const { files = [], sets = [] } = plan;
  const namesByFile = new Map<number, readonly string[]>();
  return (sequence, step) => {
    const { content } = requestOf(step)!;
    if (content?.type !== 'file' || files[content.file]!.large !== undefined) return [];
    const file = files[content.file]!;
    const names = namesByFile.get(content.file) ?? namesInFile(unpack(file.content));
    namesByFile.set(content.file, names);
    // Listing the variables of each step takes seconds in a large plan, and few steps need them.
    const known = new Set(names.length === 0 ? [] : variablesKnownIn(plan, sequence, step));
    const found = names.find(
      (name) =>
        known.has(name) ||
        known.has(name.split('.')[0]!) ||
        sets.some((set) => name.startsWith(`${set.name}.`)) ||
        isSecretName(name) ||
        functionNames.includes(name),
    );
    if (found === undefined) return [];
    return [
      warning(
        'template_in_body_file',
        `step:*/${step.name}#${file.name}`,
        `"${step.name}" sends ${file.name} as it is, so \${${found}} in it stays text; to replace variables, write "bodyTemplate" instead of "bodyFile"`,
      ),
    ];
  };
}

/** Lists the names with which the `${...}` of a text file begin. */
function namesInFile(bytes: Buffer): readonly string[] {
  const text = orNull(() => decodeText(bytes)) ?? '';
  return [...new Set(text.match(/(?<=\$\{)[A-Za-z_][\w.-]{0,100}/g))].slice(0, planLimits.expressions);
}

function unencodedBasic(plan: Plan, sequence: Scenario, name: string, { headers }: RequestSpec): Warning[] {
  const isPlain = headers.some((each) => /^authorization$/i.test(each.name) && /^Basic [^(]*:/i.test(each.value));
  if (!isPlain) return [];
  const takesAuth =
    plan.scenarios.includes(sequence) && !plan.headers.some((each) => /^authorization$/i.test(each.name));
  const remedy = takesAuth
    ? 'write "auth: { type: basic, user: ..., password: ... }" in its scenario'
    : 'encode them, as in Basic ${base64("ann:" + env.PASSWORD)}';
  return [
    warning(
      'basic_without_base64',
      `step:*/${name}`,
      `"${name}" sends a user and a password after "Basic" without base64; ${remedy}`,
    ),
  ];
}

function withoutContentType(name: string, { body, headers, withoutHeaders = [] }: RequestSpec): Warning[] {
  if (body === null || headers.some(isContentType) || withoutHeaders.includes('content-type')) return [];
  const [kind, key] = /^\s*[{[]/.test(body) ? ['JSON', 'json'] : /^[^\s=&<]+=\S*$/.test(body) ? ['a form', 'form'] : [];
  if (kind === undefined) return [];
  return [
    warning(
      'missing_content_type',
      `step:*/${name}`,
      `"${name}" sends ${kind} without a Content-Type, which many servers refuse; write it under "${key}" instead of "body", or add the header`,
    ),
  ];
}

const isContentType = ({ name }: { readonly name: string }): boolean => name.toLowerCase() === 'content-type';
