import { planLimits } from '../plan/limits.ts';
import {
  type FileSummary,
  isOutside,
  type NamedFile,
  type PlanFiles,
  travellingBytes,
  withoutNamesakes,
} from '../plan/plan-files.ts';
import { importsOf, isWellKnown, pathsOfImport } from '../plan/text.ts';

/** Reads the files of a plan from one place. Both functions resolve with null if there is no such file. */
export interface FileReader {
  /** May stop early, or resolve with `tooLarge`, if the file is too large to be sent with a plan. */
  readonly read: (path: string) => Promise<Buffer | 'tooLarge' | null>;
  readonly summarize: (file: NamedFile) => Promise<FileSummary | null>;
  /** Whether .proto files may import files from outside the folder of the plan. */
  readonly mayLeaveFolder?: boolean;
}

/**
 * Like `collectFiles`, for a plan whose included files may name further files. `list` returns the files to read, as far
 * as it can tell from those read so far.
 */
export async function collectPlanFiles(
  list: (files: PlanFiles) => readonly NamedFile[] | Promise<readonly NamedFile[]>,
  reader: FileReader,
  given: PlanFiles = {},
): Promise<PlanFiles> {
  const tried = new Set<string>();
  let files = given;
  // Each round reads one more level of included or imported files, and `list` follows only a limited number.
  for (;;) {
    const named = (await list(files)).filter(({ path }) => !tried.has(path));
    const parts = named.filter(({ isPartOfPlan }) => isPartOfPlan);
    if (parts.length === 0) return collectFiles(named, reader, files);
    for (const { path } of parts) tried.add(path);
    files = await collectFiles(parts, reader, files);
  }
}

/**
 * Returns `given` plus the files that a plan names and their imports. A file's content is included while the size limit
 * allows it; otherwise its summary is. Missing files are left out, and validation reports them. Rejects if the reader
 * rejects.
 */
export async function collectFiles(
  named: readonly NamedFile[],
  { read, summarize, mayLeaveFolder = false }: FileReader,
  given: PlanFiles = {},
): Promise<PlanFiles> {
  const files = { ...given };
  const found = new Set<string>();
  const missingProtos: string[] = [];
  /** Resolves with whether there is such a file. */
  const add = async (file: NamedFile): Promise<boolean> => {
    const key = JSON.stringify(file);
    if (found.has(key)) return true;
    const content = await read(file.path);
    if (content === null) return false;
    found.add(key);
    const fits = content !== 'tooLarge' && travellingBytes(files) + content.length <= planLimits.filesBytes;
    const entry = fits ? content.toString('base64') : await summarize(file);
    if (entry !== null) files[file.path] = entry;
    if (fits && file.importPaths !== undefined) await addImports(file.path, content.toString(), file.importPaths);
    return true;
  };
  const addImports = async (importer: string, source: string, importPaths: readonly string[]): Promise<void> => {
    for (const name of importsOf(source).filter((each) => !isWellKnown(each))) {
      let isFound = false;
      for (const path of pathsOfImport(name, importer, importPaths))
        isFound ||= (mayLeaveFolder || !isOutside(path)) && (await add({ path, formats: [], importPaths }));
      if (!isFound) missingProtos.push(name);
    }
  };
  for (const file of named) if (!(await add(file)) && file.importPaths !== undefined) missingProtos.push(file.path);
  // The plan does not name imported files, so its check cannot know that they were read under their own paths.
  const readPaths = Object.keys(files).filter((path) => !Object.hasOwn(given, path));
  return withoutNamesakes(files, [...readPaths, ...missingProtos]);
}
