import { protoFileOf } from '../grpc/read-protos.ts';
import { grpcSteps } from '../draft/steps.ts';
import { ResolvedDocument } from '../resolve/resolve.ts';
import { readDocument } from '../yaml/document.ts';
import { withoutLookAlikes } from '../../syntax/look-alikes.ts';
import { type NamedFile, noFiles, normalized, type PlanFiles } from '../plan-files.ts';
import { namedFiles } from './read-bodies.ts';
import { formatOf } from './read-tables.ts';
import { moduleGraphOf } from '../code/read-code.ts';
import { timeColumnsIn } from './read-timestamps.ts';

/** A quick test that saves parsing most plans. False means that the plan certainly names no file. */
export const mayNameFiles = (planText: string): boolean =>
  /\b(?:data|dataFile|bodyFile|bodyTemplate|file|include|proto|code)\b/.test(planText);

/**
 * Lists all files that the text of a plan names, each once, and those that the included files among `files` name.
 * Returns an empty list if the text is not valid YAML, or if the plan is already too large.
 */
export function filesNamedIn(planText: string, files: PlanFiles = noFiles): readonly NamedFile[] {
  if (!mayNameFiles(planText)) return [];
  const written = readDocument(planText).document ?? readDocument(withoutLookAlikes(planText)).document;
  if (written === null) return [];
  const repaired = new ResolvedDocument(written, files, true);
  const isHarmed = repaired.files.hasLookAlikes && repaired.inclusionViolations.some(({ code }) => code === undefined);
  const document = isHarmed ? new ResolvedDocument(written, files) : repaired;
  return document.isTooLarge ? [] : filesNamedBy(document, moduleGraphOf(document.draft, files)?.named);
}

/** Lists the files that a document names, together with the given `modules` of its code. */
export function filesNamedBy(document: ResolvedDocument, modules: Iterable<string> = []): readonly NamedFile[] {
  const parts = [...document.files.named, ...modules].map((path): NamedFile => ({
    path,
    formats: [],
    isPartOfPlan: true,
  }));
  const { draft } = document;
  const sources = [
    ...(draft.scenarios ?? []).map(({ dataFile }) => ({ data: dataFile, timeColumns: [] })),
    ...Object.entries(draft.data ?? {}).map(([set, data]) => ({ data, timeColumns: timeColumnsIn(draft, set) })),
  ];
  const tables = sources.flatMap(({ data, timeColumns: [timeColumn] }) => {
    const [path, format] = [data?.path, formatOf(data)];
    if (typeof path !== 'string' || path.trim() === '') return [];
    return [{ path, format: format === null || timeColumn === undefined ? format : { ...format, timeColumn } }];
  });
  const sent = namedFiles(document.draft);
  const messages = sent.filter(({ isMessage }) => isMessage).map(({ file }) => file);
  const paths = new Set([...messages, ...tables.map(({ path }) => path), ...sent.map(({ file }) => file)]);
  const protos = grpcSteps(document.draft).flatMap(({ step }) => protoFileOf(step.grpc) ?? []);
  const others = [...paths].map((path) => {
    const formats = tables.flatMap((table) =>
      normalized(table.path) === normalized(path) ? (table.format ?? []) : [],
    );
    return { path, formats: [...new Map(formats.map((format) => [JSON.stringify(format), format])).values()] };
  });
  // Parts of the plan, .proto files and messages come first, because only the other files can stay on disk.
  return [...parts, ...new Map(protos.map((file) => [JSON.stringify(file), file])).values(), ...others];
}
