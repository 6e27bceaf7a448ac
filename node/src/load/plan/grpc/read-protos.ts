import type { Root, Type } from 'protobufjs';
import { sumBy } from '../../../lib/sum.ts';
import { clip } from '../../../lib/text/clip.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import type { ParseResult } from '../../../lib/text/units.ts';
import { LimitExceeded, withWorkLimit } from '../../../lib/work-limit.ts';
import { fileAt, missingFileAt, type NamedFile, normalized, type PlanFiles } from '../files/plan-files.ts';
import { planLimits } from '../limits.ts';
import { type Finding, type Path, atKey } from '../problems.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { messageFindings } from './message-rules.ts';
import { methodsOf, packDefinitions } from './protobuf.ts';
import { readDefinitions } from './read-definitions.ts';
import { stepsInScope, type PlacedStep, refuseKey, type KeyInStep } from '../draft/steps.ts';
import type { StepDraft } from '../draft/draft.ts';

/** The definitions that the gRPC steps of a plan use. */
export interface PlanProtos {
  /** The packed definitions of each .proto file that a step names, including its imports (protobuf.ts). */
  readonly protos: readonly string[];
  /** Returns the position in `protos` for the key `grpc` of a valid plan. */
  positionOf(grpc: StepDraft['grpc']): number;
  readonly findings: readonly Finding[];
}

type ProtoFile = NamedFile & { readonly importPaths: readonly string[] };

/** Returns the .proto file that the key `grpc` names, or null. */
export function protoFileOf(grpc: StepDraft['grpc']): ProtoFile | null {
  const path = grpc?.proto;
  const importPaths = (grpc?.importPaths ?? []).filter((folder) => typeof folder === 'string');
  return typeof path === 'string' && path.trim() !== '' ? { path, formats: [], importPaths } : null;
}

const identityOf = ({ path, importPaths }: ProtoFile): string => [path, ...importPaths].map(normalized).join('\n');

/** Reads the .proto files of a plan, and checks the method and the message of each gRPC step. */
export function readProtos(steps: readonly PlacedStep[], document: PlanDocument, files: PlanFiles): PlanProtos {
  const read = new Map<string, ParseResult<Root>>();
  const findings = steps.flatMap((placed): readonly Finding[] => {
    const file = protoFileOf(placed.step.grpc);
    if (file === null) return [];
    const path = [...placed.path, 'grpc', 'proto'];
    if (fileAt(files, file.path) === null) return [missingFileAt(path)];
    const known = read.get(identityOf(file));
    const root = known ?? readDefinitions(file.path, file.importPaths, files);
    read.set(identityOf(file), root);
    if (root.ok) return callFindings(root.value, placed, document);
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

function callFindings(root: Root, placed: PlacedStep, document: PlanDocument): readonly Finding[] {
  const [value, path] = [placed.step.grpc, [...placed.path, 'grpc']];
  const name = value?.method;
  if (typeof name !== 'string') return [];
  const methods = methodsOf(root);
  const method = methods.get(name);
  if (method === undefined) return [{ path: [...path, 'method'], message: unknownMethod(name, [...methods.keys()]) }];
  const check = (message: unknown, place: Path): readonly Finding[] =>
    message == null ? [] : limitedFindings(method.resolvedRequestType!, message, place, document);
  const inner = stepsInScope(placed);
  const findings = [
    ...check(value?.message, [...path, 'message']),
    ...inner.flatMap((each) => check(each.step.send?.json, [...each.path, 'send', 'json'])),
  ];
  const refuse = (step: PlacedStep, key: KeyInStep, why: string): number => findings.push(...refuseKey(step, key, why));
  const [takesStream, returnsStream] = [method.requestStream === true, method.responseStream === true];
  if (!returnsStream) refuse(placed, ['grpc', 'until'], `${name} returns no stream; remove "until"`);
  if (takesStream)
    refuse(placed, ['grpc', 'message'], `${name} takes a stream; send each message in "steps", with "send"`);
  if (placed.step.steps === undefined) {
    if (takesStream)
      refuse(placed, ['grpc', 'method'], 'takes a stream of messages; add "steps" with a "send" for each');
    return findings;
  }
  if (!takesStream && !returnsStream) refuse(placed, 'steps', `${name} has no stream; move these steps after the call`);
  for (const key of returnsStream && !takesStream ? (['extract', 'assertions'] as const) : [])
    refuse(placed, key, 'has no response to look at while the call stays open; move it to a step with "receive"');
  for (const each of inner) {
    if (!takesStream) refuse(each, 'send', `${name} takes no stream; write its one message under "message"`);
    if (!returnsStream)
      refuse(each, 'receive', `${name} returns no stream; check its response with the assertions of the call`);
    for (const key of ['text', 'base64', 'file'] as const)
      refuse(each, ['send', key], 'is not a gRPC message; write "json"');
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
    return [atKey(path, 'has too many values for a type with so many fields; set fewer of them')];
  }
}

function unknownMethod(name: string, known: readonly string[]): string {
  if (known.length === 0) return 'the .proto file defines no service; name the file that does';
  const meant = known.find((each) => each.endsWith(`.${name}`) || each.endsWith(`/${name}`)) ?? nearest(name, known);
  const hint = meant === null ? `its methods: ${clip(known.join(', '), 300)}` : `did you mean "${meant}"?`;
  return `the .proto file has no such method; ${hint}`;
}
