import { planLimits } from '../plan/limits.ts';
import { type FileSummary, type NamedFile, type PlanFiles, travellingBytes } from '../plan/files/plan-files.ts';

/** Reads the files of a plan from one place. Both functions resolve with null if there is no such file. */
export interface FileReader {
  /** May stop, or give up with `tooLarge`, once it has more than can travel with a plan. */
  readonly read: (path: string) => Promise<Buffer | 'tooLarge' | null>;
  readonly summarize: (file: NamedFile) => Promise<FileSummary | null>;
}

/**
 * Adds the files that a plan names to `given`. A file travels with the plan if there is room left for it, and is
 * summarized otherwise. Missing files are left out; they are problems of the plan. Rejects if the reader does.
 */
export async function collectFiles(
  named: readonly NamedFile[],
  { read, summarize }: FileReader,
  given: PlanFiles = {},
): Promise<PlanFiles> {
  const files = { ...given };
  for (const file of named) {
    const content = await read(file.path);
    if (content === null) continue;
    const fits = content !== 'tooLarge' && travellingBytes(files) + content.length <= planLimits.filesBytes;
    const entry = fits ? content.toString('base64') : await summarize(file);
    if (entry !== null) files[file.path] = entry;
  }
  return files;
}
