import type { Root } from 'protobufjs';
import { sumBy } from '../../../lib/sum.ts';
import { clip } from '../../../lib/text/clip.ts';
import type { ParseResult } from '../../../lib/text/units.ts';
import { fileAt, missingFileAt, type NamedFile, normalized, type PlanFiles } from '../plan-files.ts';
import { planLimits } from '../limits.ts';
import type { Violation } from '../problems.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { rpcOf } from '../kinds/grpc/grpc-step.ts';
import { callViolations, similarMethod } from './call-rules.ts';
import { methodsOf, packDefinitions } from '../../syntax/protobuf/protobuf.ts';
import { readDefinitions } from './read-definitions.ts';
import type { PlacedStep } from '../draft/steps.ts';
import type { StepDraft } from '../draft/draft.ts';

/** The definitions that the gRPC steps of a plan use. */
export interface PlanProtos {
  /**
   * The packed definitions of each .proto file that a step names, including its imports (protobuf.ts). They are followed
   * by an empty text for each server that is asked by reflection before the run.
   */
  readonly protos: readonly string[];
  /** Returns the position in `protos` for the key `grpc` of a valid plan. */
  positionOf(grpc: StepDraft['grpc']): number;
  readonly violations: readonly Violation[];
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
  const violations = steps.flatMap((placed): readonly Violation[] => {
    const file = protoFileOf(placed.step.grpc);
    if (file === null) return [];
    const path = [...placed.path, 'grpc', 'proto'];
    if (fileAt(files, file.path) === null) return [missingFileAt(path)];
    const known = read.get(identityOf(file));
    const root = known ?? readDefinitions(file.path, file.importPaths, files);
    read.set(identityOf(file), root);
    if (root.ok) return stepViolations(root.value, placed, document);
    return known === undefined ? [{ path, message: root.message }] : [];
  });
  const protos = [...read.values()].map((root) => (root.ok ? packDefinitions(root.value) : ''));
  if (sumBy(protos, ({ length }) => length) > planLimits.textBytes) {
    const message =
      `the definitions are too large, with more than ${planLimits.textBytes / 1024 ** 2} MiB once packed; ` +
      'import all services in one .proto file, and name that in every step';
    violations.push({ path: [...steps[0]!.path, 'grpc', 'proto'], message });
  }
  const servers = [...new Set(steps.flatMap(({ step: { grpc } }) => (protoFileOf(grpc) ? [] : [grpc?.url])))];
  const positionOf: PlanProtos['positionOf'] = (grpc) => {
    const file = protoFileOf(grpc);
    return file === null ? read.size + servers.indexOf(grpc?.url) : [...read.keys()].indexOf(identityOf(file));
  };
  return { protos: [...protos, ...servers.map(() => '')], violations, positionOf };
}

function stepViolations(root: Root, placed: PlacedStep, document: PlanDocument): readonly Violation[] {
  const written = placed.step.grpc?.method;
  if (typeof written !== 'string') return [];
  const methods = methodsOf(root);
  const method = methods.get(rpcOf(written));
  if (method !== undefined) return callViolations(method, placed, document);
  return [{ path: [...placed.path, 'grpc', 'method'], message: unknownMethod(rpcOf(written), [...methods.keys()]) }];
}

function unknownMethod(name: string, known: readonly string[]): string {
  if (known.length === 0) return 'the .proto file defines no service; name the file that does';
  const meant = similarMethod(name, known);
  const hint = meant === null ? `its methods: ${clip(known.join(', '), 300)}` : `did you mean "${meant}"?`;
  return `the .proto file has no such method; ${hint}`;
}
