import type { Root, Type } from 'protobufjs';
import { nearest } from '../../../lib/text/nearest.ts';
import { LimitExceeded, withWorkLimit } from '../../../lib/work-limit.ts';
import { fileAt, missingFileAt, type NamedFile, normalized, type PlanFiles } from '../files/plan-files.ts';
import { planLimits } from '../limits.ts';
import type { Finding, Path } from '../problems.ts';
import { at, listAt } from '../raw-values.ts';
import { clip, type ParseResult } from '../values/units.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { messageFindings } from './message-rules.ts';
import { methodsOf, packDefinitions } from './protobuf.ts';
import { readDefinitions } from './read-definitions.ts';

/** The value of a step's key `grpc`, which may not fit the schema, and the path of that key. */
export interface GrpcKey {
  readonly value: unknown;
  readonly path: Path;
}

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
export function readProtos(keys: readonly GrpcKey[], document: PlanDocument, files: PlanFiles): PlanProtos {
  const read = new Map<string, ParseResult<Root>>();
  const findings = keys.flatMap((key): readonly Finding[] => {
    const file = protoFileOf(key.value);
    if (file === null) return [];
    const path = [...key.path, 'proto'];
    if (fileAt(files, file.path) === null) return [missingFileAt(path)];
    const known = read.get(identityOf(file));
    const root = known ?? readDefinitions(file.path, file.importPaths, files);
    read.set(identityOf(file), root);
    if (root.ok) return callFindings(root.value, key, document);
    return known === undefined ? [{ path, message: root.message }] : [];
  });
  const protos = [...read.values()].map((root) => (root.ok ? packDefinitions(root.value) : ''));
  if (protos.reduce((sum, { length }) => sum + length, 0) > planLimits.textBytes) {
    const message =
      'the definitions are too large; import all services in one .proto file, and name that in every step';
    findings.push({ path: [...keys[0]!.path, 'proto'], message });
  }
  return { protos, findings, positionOf: (grpc) => [...read.keys()].indexOf(identityOf(protoFileOf(grpc)!)) };
}

function callFindings(root: Root, { value, path }: GrpcKey, document: PlanDocument): readonly Finding[] {
  const name = at(value, 'method');
  if (typeof name !== 'string') return [];
  const methods = methodsOf(root);
  const method = methods.get(name);
  if (method === undefined) return [{ path: [...path, 'method'], message: unknownMethod(name, [...methods.keys()]) }];
  if (method.requestStream === true) {
    const message = 'takes a stream of messages; tutti calls only unary and server-streaming methods';
    return [{ path: [...path, 'method'], message }];
  }
  const message = at(value, 'message');
  const findings =
    message == null ? [] : limitedFindings(method.resolvedRequestType!, message, [...path, 'message'], document);
  if (at(value, 'until') === undefined || method.responseStream === true) return findings;
  return [...findings, { path: [...path, 'until'], at: 'key', message: `${name} returns no stream; remove "until"` }];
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
