import { protoFileOf } from '../grpc/read-protos.ts';
import { grpcSteps } from '../raw-steps.ts';
import { at, listAt } from '../raw-values.ts';
import { readDocument } from '../yaml/document.ts';
import { withoutLookAlikes } from '../yaml/look-alikes.ts';
import { type NamedFile, normalized } from './plan-files.ts';
import { namedFiles } from './read-bodies.ts';
import { formatOf } from './read-tables.ts';

/** A quick test that saves parsing most plans. False means that the plan certainly names no file. */
export const mayNameFiles = (planText: string): boolean => /\b(?:dataFile|bodyFile|file|proto)\b/.test(planText);

/** Lists all files that the text of a plan names, each once. Returns an empty list if the text is not valid YAML. */
export function filesNamedIn(planText: string): readonly NamedFile[] {
  if (!mayNameFiles(planText)) return [];
  const document = readDocument(planText).document ?? readDocument(withoutLookAlikes(planText)).document;
  if (document === null) return [];
  const tables = listAt(document.value, 'scenarios').flatMap((scenario) => {
    const data = at(scenario, 'dataFile');
    const path = at(data, 'path');
    return typeof path === 'string' && path.trim() !== '' ? [{ path, format: formatOf(data) }] : [];
  });
  const paths = new Set([...tables.map(({ path }) => path), ...namedFiles(document.value).map(({ file }) => file)]);
  const protos = grpcSteps(document.value).flatMap(({ step }) => protoFileOf(at(step, 'grpc')) ?? []);
  const others = [...paths].map((path) => {
    const formats = tables.flatMap((table) =>
      normalized(table.path) === normalized(path) ? (table.format ?? []) : [],
    );
    return { path, formats: [...new Map(formats.map((format) => [JSON.stringify(format), format])).values()] };
  });
  // The .proto files come first, because they must be sent with the plan. Other files can stay on disk.
  return [...new Map(protos.map((file) => [JSON.stringify(file), file])).values(), ...others];
}
