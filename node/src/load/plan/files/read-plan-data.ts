import { readProtos, type PlanProtos } from '../grpc/read-protos.ts';
import type { LargeFile, Plan } from '../plan.ts';
import type { Violation } from '../problems.ts';
import { grpcSteps } from '../draft/steps.ts';
import { filesSizeProblem, GivenFiles, travellingBytes, type PlanFiles } from '../plan-files.ts';
import { readBodies, type PlanBodies } from './read-bodies.ts';
import { readTables, type PlanTables } from './read-tables.ts';
import { readCode } from '../code/read-code.ts';
import type { DraftedDocument } from '../draft/draft.ts';

/** Everything that a plan takes from files. */
export interface PlanData extends Pick<Plan, 'code'> {
  readonly tables: PlanTables;
  readonly bodies: PlanBodies;
  readonly protos: PlanProtos;
  readonly largeFiles: readonly LargeFile[];
  readonly violations: readonly Violation[];
}

export function readPlanData(document: DraftedDocument, files: PlanFiles): PlanData {
  const given = new GivenFiles(files);
  const tables = readTables(document, given);
  const bodies = readBodies(document.draft, given);
  const protos = readProtos(grpcSteps(document.draft), document, files);
  const code = readCode(document.draft, files);
  const tooLarge = filesSizeProblem(travellingBytes(files));
  const size: readonly Violation[] = tooLarge === null ? [] : [{ path: ['scenarios'], at: 'key', message: tooLarge }];
  return {
    tables,
    bodies,
    protos,
    ...code,
    largeFiles: given.large,
    violations: [...tables.violations, ...bodies.violations, ...protos.violations, ...code.violations, ...size],
  };
}
