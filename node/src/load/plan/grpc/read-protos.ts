import type { Root, Type } from 'protobufjs';
import { sumBy } from '../../../lib/sum.ts';
import { clip } from '../../../lib/text/clip.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import type { ParseResult } from '../../../lib/text/units.ts';
import { LimitExceeded, withWorkLimit } from '../../../lib/work-limit.ts';
import { fileAt, missingFileAt, type NamedFile, normalized, type PlanFiles } from '../files/plan-files.ts';
import { planLimits } from '../limits.ts';
import type { Finding, Path } from '../problems.ts';
import { at, listAt } from '../raw-values.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { messageFindings } from './message-rules.ts';
import { methodsOf, packDefinitions } from './protobuf.ts';
import { readDefinitions } from './read-definitions.ts';
import { stepsInScope, type RawStep } from '../raw-steps.ts';

/** The definitions that the gRPC steps of a plan use. */
export interface PlanProtos {
  /** The packed definitions of each .proto file that a step names, including its imports (protobuf.ts). */
  readonly protos: readonly string[];
  /** Returns the position in `protos` for the key `grpc` of a valid plan. */
  positionOf(grpc: unknown): number;
  readonly findings: readonly Finding[];
}

type ProtoFile = NamedFile & { readonly importPaths: readonly string[] };

/** Returns the .proto file that the key `grpc` names, or null. */
export function protoFileOf(grpc: unknown): ProtoFile | null {
  const path = at(grpc, 'proto');
  const importPaths = listAt(grpc, 'importPaths').filter((folder) => typeof folder === 'string');
  return typeof path === 'string' && path.trim() !== '' ? { path, formats: [], importPaths } : null;
}

const identityOf = ({ path, importPaths }: ProtoFile): string => [path, ...importPaths].map(normalized).join('\n');

/** Reads the .proto files of a plan, and checks the method and the message of each gRPC step. */
export function readProtos(steps: readonly RawStep[], document: PlanDocument, files: PlanFiles): PlanProtos {
  const read = new Map<string, ParseResult<Root>>();
  const findings = steps.flatMap((raw): readonly Finding[] => {
    const file = protoFileOf(at(raw.step, 'grpc'));
    if (file === null) return [];
    const path = [...raw.path, 'grpc', 'proto'];
    if (fileAt(files, file.path) === null) return [missingFileAt(path)];
    const known = read.get(identityOf(file));
    const root = known ?? readDefinitions(file.path, file.importPaths, files);
    read.set(identityOf(file), root);
    if (root.ok) return callFindings(root.value, raw, document);
    return known === undefined ? [{ path, message: root.message }] : [];
  });
  const protos = [...read.values()].map((root) => (root.ok ? packDefinitions(root.value) : ''));
  if (sumBy(protos, ({ length }) => length) > planLimits.textBytes) {
    const message =
      `the definitions are too large, with more than ${planLimits.textBytes / 1024 ** 2} MiB once packed; ` +
      'import all services in one .proto file, and name that in every step';
    findings.push({ path: [...steps[0]!.path, 'grpc', 'proto'], message });
  }
  return { protos, findings, positionOf: (grpc) => [...read.keys()].indexOf(identityOf(protoFileOf(grpc)!)) };
}

function callFindings(root: Root, raw: RawStep, document: PlanDocument): readonly Finding[] {
  const [value, path] = [at(raw.step, 'grpc'), [...raw.path, 'grpc']];
  const name = at(value, 'method');
  if (typeof name !== 'string') return [];
  const methods = methodsOf(root);
  const method = methods.get(name);
  if (method === undefined) return [{ path: [...path, 'method'], message: unknownMethod(name, [...methods.keys()]) }];
  const check = (message: unknown, place: Path): readonly Finding[] =>
    message == null ? [] : limitedFindings(method.resolvedRequestType!, message, place, document);
  const inner = stepsInScope(raw);
  const findings = [
    ...check(at(value, 'message'), [...path, 'message']),
    ...inner.flatMap((each) => check(at(at(each.step, 'send'), 'json'), [...each.path, 'send', 'json'])),
  ];
  const refuse = ({ step, path: place }: RawStep, keys: readonly string[], message: string): void => {
    if (keys.reduce(at, step) !== undefined) findings.push({ path: [...place, ...keys], at: 'key', message });
  };
  const [takesStream, returnsStream] = [method.requestStream === true, method.responseStream === true];
  if (!returnsStream) refuse(raw, ['grpc', 'until'], `${name} returns no stream; remove "until"`);
  if (takesStream)
    refuse(raw, ['grpc', 'message'], `${name} takes a stream; send each message in "steps", with "send"`);
  if (at(raw.step, 'steps') === undefined) {
    if (takesStream) refuse(raw, ['grpc', 'method'], 'takes a stream of messages; add "steps" with a "send" for each');
    return findings;
  }
  if (!takesStream && !returnsStream) refuse(raw, ['steps'], `${name} has no stream; move these steps after the call`);
  for (const key of returnsStream && !takesStream ? ['extract', 'assertions'] : [])
    refuse(raw, [key], 'has no response to look at while the call stays open; move it to a step with "receive"');
  for (const each of inner) {
    if (!takesStream) refuse(each, ['send'], `${name} takes no stream; write its one message under "message"`);
    if (!returnsStream)
      refuse(each, ['receive'], `${name} returns no stream; check its response with the assertions of the call`);
    for (const key of ['text', 'base64', 'file']) refuse(each, ['send', key], 'is not a gRPC message; write "json"');
  }
  return findings;
}

/** Each value is checked as part of its message, so the work is the number of values times the number of fields. */
const maxCheckUnits = 30_000_000;

function limitedFindings(type: Type, message: unknown, path: Path, document: PlanDocument): readonly Finding[] {
  try {
    return withWorkLimit(() => messageFindings(type, message, path, document), maxCheckUnits);
  } catch (error) {
    if (!(error instanceof LimitExceeded)) throw error;
    return [{ path, at: 'key', message: 'has too many values for a type with so many fields; set fewer of them' }];
  }
}

function unknownMethod(name: string, known: readonly string[]): string {
  if (known.length === 0) return 'the .proto file defines no service; name the file that does';
  const meant = known.find((each) => each.endsWith(`.${name}`) || each.endsWith(`/${name}`)) ?? nearest(name, known);
  const hint = meant === null ? `its methods: ${clip(known.join(', '), 300)}` : `did you mean "${meant}"?`;
  return `the .proto file has no such method; ${hint}`;
}
