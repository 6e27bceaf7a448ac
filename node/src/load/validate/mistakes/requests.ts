import { orNull } from '../../../lib/or-null.ts';
import { unpack } from '../../../lib/packed.ts';
import { decodeText } from '../../../lib/text/decode-text.ts';
import { sequencesOf, variablesKnownIn } from '../../plan/flow.ts';
import type { Plan, Scenario, Step } from '../../plan/plan.ts';
import { planLimits } from '../../plan/limits.ts';
import { functionNames } from '../../syntax/expression-text.ts';
import { isSecretName, sampleText, scanTemplate, variablesOf } from '../../syntax/template.ts';
import { hasVariableMethod } from '../../syntax/values/methods.ts';
import { headerOf, requestOf, type RequestSpec, headerNamesOf } from '../../plan/steps.ts';
import type { Mistake } from '../../plan/mistake.ts';

/** What is wrong with one step, and where in it. */
type OfStep = Pick<Mistake, 'message' | 'keys' | 'fragment'>;

/** Finds requests that would be sent differently than they read. */
export function requestMistakes(plan: Plan): readonly Mistake[] {
  const variablesInFile = bodyFileCheck(plan);
  return sequencesOf(plan).flatMap((sequence) =>
    sequence.steps.flatMap((step) => {
      const request = requestOf(step);
      if (request === null) return [];
      return [
        ...typographicQuote(step, request),
        ...templatesInQueryNames(step, request),
        ...parametersInValues(plan, step, request),
        ...(step.kind === 'grpc' ? idleMetadata(step.name, request) : []),
        ...mislabelledJson(plan, step),
        ...mislabelledEncoding(plan, step),
        ...changingUuids(plan, sequence, step),
        ...variablesInFile(sequence, step),
        ...unencodedBasic(plan, sequence, step.name, request),
      ].map((each) => ({ ...each, sequence, step }));
    }),
  );
}

/** YAML treats typographic quotes as text. Only a path is refused, because elsewhere the quotes may be intended. */
function typographicQuote({ name, kind }: Step, { path }: RequestSpec): readonly OfStep[] {
  if (!/^[“”„‘’‚]/.test(path)) return [];
  const message = `the path of "${name}" begins with a typographic quote; write " or no quotes, or put a / before a quote that belongs to the path`;
  return [{ keys: [kind, 'path'], message }];
}

const templatesInQueryNames = ({ name: step }: Step, { queryParams }: RequestSpec): readonly OfStep[] =>
  queryParams
    .filter(({ name }) => name.includes('${'))
    .map(({ name }) => ({
      fragment: name,
      message: `the names in "queryParams" are not templates, so "${step}" would send a \${...} as text; move that parameter to "path", with urlEncode() for a value or $\${ for the text`,
    }));

/** Finds `?a=1${extra}` with a fixed value such as `&debug=1`, whose `&` would be encoded. */
function parametersInValues({ variables = [] }: Plan, step: Step, { path, rawPath }: RequestSpec): readonly OfStep[] {
  const parameters = variables.filter(({ text }) => /^&[^&=\s]+=/.test(text));
  if (parameters.length === 0 || rawPath) return [];
  const { parts } = scanTemplate(path);
  return parts.flatMap((part, at) => {
    if (typeof part === 'string' || !parameters.some(({ name }) => name === part.variable)) return [];
    const lastPair = /[?&]([^?&]*)$/.exec(sampleText(parts.slice(0, at)))?.[1];
    if (lastPair?.includes('=') !== true) return [];
    const name = part.variable;
    const message = `"${step.name}" would send ${name} as part of the value before it, with its & encoded; for a parameter of its own, write &\${${name}} and leave the & out of the variable, and for a value, write \${urlEncode(${name})}`;
    return [{ keys: [step.kind, 'path'], message }];
  });
}

function idleMetadata(step: string, { headers }: RequestSpec): readonly OfStep[] {
  return headers.flatMap(({ name, value }) => {
    if (/^grpc-timeout$/i.test(name)) {
      const message = `"${step}" cannot send the grpc-timeout of its metadata; remove it, and set "timeout", which is the deadline of a call without steps`;
      return { fragment: name, message };
    }
    if (!/^grpc-encoding$/i.test(name) || /^(?:gzip|deflate|identity)$|\$\{/.test(value)) return [];
    return {
      fragment: name,
      message: `the grpc-encoding of "${step}" is not supported; write gzip, deflate or identity`,
    };
  });
}

function mislabelledJson({ headers }: Plan, step: Step): readonly OfStep[] {
  if (step.kind !== 'request' || step.content?.type !== 'json' || headerNamesOf(step).has('content-type')) return [];
  if (!/xml|form-/i.test(headers.find(({ name }) => /^content-type$/i.test(name))?.value ?? '')) return [];
  const message = `"${step.name}" would send JSON with the Content-Type of customHeaders, which is that of XML or a form; give the step its own Content-Type`;
  return [{ keys: ['request', 'json'], message }];
}

/** Only a file can hold a body that is already compressed. */
function mislabelledEncoding(plan: Plan, step: Step): readonly OfStep[] {
  if (step.kind !== 'request' || step.content?.type === 'file' || (!step.content && !step.body && !step.bodyBytes))
    return [];
  if (!/^(?:(?:x-)?gzip|deflate|br|zstd|compress|snappy)\b/i.test(headerOf(plan, step, 'content-encoding'))) return [];
  const message = `"${step.name}" has a Content-Encoding, but tutti sends its body uncompressed; remove the header, or send a file as "bodyFile"`;
  return [{ keys: ['request', 'headers'], message }];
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

/** Finds a path with a new UUID that an earlier step has too, with another method. */
function changingUuids({ tables }: Plan, { steps, data }: Scenario, step: Step): readonly OfStep[] {
  if (data !== undefined && tables![data.table]!.columns.includes('uuid')) return [];
  const { method, path } = requestOf(step)!;
  if (!/^[^?]*\0/.test(withUuidMarks(path)) || hasVariableMethod({ method })) return [];
  const first = steps.find((each) => requestOf(each)?.path === path)!;
  if (requestOf(first)!.method === method || hasVariableMethod(requestOf(first)!)) return [];
  const message = `"${first.name}" and "${step.name}" would have different paths, because a UUID is new at each use; give a variable the UUID with "set" and use it in both, or use two such variables`;
  return [{ keys: [step.kind, 'path'], message }];
}

/** Returns a check for a `bodyFile` with variables, which reads each file once. */
function bodyFileCheck(plan: Plan): (sequence: Scenario, step: Step) => readonly OfStep[] {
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
    const message = `"${step.name}" would send ${file.name} as it is, so \${${found}} in it stays text; write "bodyTemplate" instead of "bodyFile", with a Content-Type, and $\${ in the file for any text`;
    return [{ keys: ['request', 'bodyFile'], message }];
  };
}

/** Lists the names with which the `${...}` of a text file begin. */
function namesInFile(bytes: Buffer): readonly string[] {
  const text = orNull(() => decodeText(bytes)) ?? '';
  return [...new Set(text.match(/(?<=\$\{)[A-Za-z_][\w.-]{0,100}/g))].slice(0, planLimits.expressions);
}

function unencodedBasic(plan: Plan, sequence: Scenario, name: string, { headers }: RequestSpec): readonly OfStep[] {
  const plain = headers.find((each) => /^authorization$/i.test(each.name) && /^Basic [^(]*:/i.test(each.value));
  if (plain === undefined) return [];
  const takesAuth =
    plan.scenarios.includes(sequence) && !plan.headers.some((each) => /^authorization$/i.test(each.name));
  const remedy = takesAuth
    ? 'write "auth: { type: basic, user: ..., password: ... }" in its scenario'
    : 'encode them, as in Basic ${base64("ann:" + env.PASSWORD)}';
  const message = `"${name}" has a user and a password after "Basic" without base64; ${remedy}, or take a wrong header from a variable`;
  return [{ fragment: plain.name, message }];
}
