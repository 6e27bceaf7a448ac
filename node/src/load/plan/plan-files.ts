import { sumBy } from '../../lib/sum.ts';
import type { ParseResult } from '../../lib/text/units.ts';
import { planLimits, shortName } from './limits.ts';
import type { DataFormat, LargeFile, Plan } from './plan.ts';
import type { Violation, Path } from './problems.ts';
import type { ReadTable } from './files/table.ts';
import type { RowTimes } from './row-times.ts';

/**
 * The files of a plan, by the path that the plan or the client uses. A file that is sent with the plan has its content
 * in base64. A large file stays on disk and has only a summary.
 */
export type PlanFiles = Readonly<Record<string, string | FileSummary>>;

/** All that checking a plan needs to know about a large file. */
export interface FileSummary extends Pick<LargeFile, 'bytes' | 'sha256'> {
  /** The columns, the number of rows and the times in any `timeColumn`, for each format in which the plan reads the file. */
  readonly tables: readonly (TableReading &
    Partial<RowTimes> & {
      readonly read: ParseResult<{ readonly columns: readonly string[]; readonly rowCount: number }>;
      /** What the rules on mistakes read. It stays in the process that has read the file. */
      readonly top?: Pick<ReadTable, 'rows' | 'gaps'> | undefined;
    })[];
}

/** Removes the rows from a summary, so that it can be sent. */
export const withoutTops = (file: FileSummary): FileSummary => ({
  ...file,
  tables: file.tables.map(({ top: _top, ...table }) => table),
});

/** One way in which a plan reads a data file. */
export interface TableReading extends DataFormat {
  /** Present if a load follows the times in this column. */
  readonly timeColumn?: string;
}

export const isSameFormat = (one: DataFormat, other: DataFormat): boolean =>
  one.format === other.format && one.encoding === other.encoding && one.columns?.join() === other.columns?.join();

/** A file that a plan names. */
export interface NamedFile {
  readonly path: string;
  /** The data formats in which the plan reads the file. Empty if the file is not test data. */
  readonly formats: readonly TableReading[];
  /** Present for an included file, a template or code, whose text becomes part of the plan. */
  readonly isPartOfPlan?: true;
  /** Present only for a .proto file. The files that it imports belong to the plan as well. */
  readonly importPaths?: readonly string[];
}

export const noFiles: PlanFiles = {};

/** Among the files of a plan, this one holds its `Baseline` as JSON, so that the text of the plan stays as it is written. */
export const baselineFile = '.tutti-baseline.json';

export const missingFileAt = (path: Path): Violation => ({
  path,
  code: 'missingFile',
  message:
    'there is no such file in the folder of the plan or below it; put it there, or send it along with POST /config (multipart/form-data)',
});

/** Looks up the files that a plan names, and lists the large ones among them. */
export class GivenFiles {
  readonly large: LargeFile[] = [];
  readonly #files: PlanFiles;

  constructor(files: PlanFiles) {
    this.#files = files;
  }

  /** Returns the content of the file that a plan calls `path`, or its summary and its position in `large`, or null. */
  at(path: string): Buffer | (FileSummary & { readonly position: number }) | null {
    const file = fileAt(this.#files, path);
    if (file === null) return null;
    if (typeof file === 'string') return Buffer.from(file, 'base64');
    const known = this.large.findIndex((each) => normalized(each.path) === normalized(path));
    if (known === -1) this.large.push({ path, bytes: file.bytes, sha256: file.sha256 });
    return { ...file, position: known === -1 ? this.large.length - 1 : known };
  }
}

/**
 * Returns the entry for the file that a plan calls `path`, or null. A file name without its folder matches too, because
 * clients such as curl send only the name; see `withoutNamesakes`.
 */
export function fileAt(files: PlanFiles, path: string): PlanFiles[string] | null {
  const wanted = normalized(path);
  const found = Object.keys(files).find((name) => normalized(name) === wanted) ?? wanted.split('/').at(-1)!;
  return Object.hasOwn(files, found) ? files[found]! : null;
}

/**
 * Keeps one file from standing in for several of the `paths` that a plan names: `a.csv` then becomes `./a.csv`, which
 * matches only that path. A file from a disk or a store is named under its own path, so it never replaces another.
 * Returns `files` itself if no name is ambiguous.
 */
export function withoutNamesakes(files: PlanFiles, paths: Iterable<string>): PlanFiles {
  const exact = new Set(Object.keys(files).map(normalized));
  const [claimed, ambiguous] = [new Set<string>(), new Set<string>()];
  for (const path of new Set([...paths].map(normalized))) {
    const name = exact.has(path) ? path : path.split('/').at(-1)!;
    if (Object.hasOwn(files, name)) (claimed.has(name) ? ambiguous : claimed).add(name);
  }
  if (ambiguous.size === 0) return files;
  return Object.fromEntries(
    Object.entries(files).map(([name, file]) => [ambiguous.has(name) ? `./${name}` : name, file]),
  );
}

/** Returns the text that stands for a file in the hash of a plan. It is the same in all releases, or an upgrade would start a run. */
export const identityOf = (file: PlanFiles[string]): string =>
  typeof file === 'string'
    ? file
    : JSON.stringify({
        ...file,
        tables: withoutTops(file).tables.map((table) => ({ ...table, closerLook: undefined })),
      });

/** Returns the number of bytes that are sent with the plan. */
export const travellingBytes = (files: PlanFiles): number =>
  sumBy(Object.values(files), (file) => (typeof file === 'string' ? Buffer.byteLength(file, 'base64') : 0));

/** Normalizes a path: `a\b/./c/../d` becomes `a/b/d`. A leading `..` stays. */
export function normalized(path: string): string {
  const parts: string[] = [];
  for (const part of path.trim().replaceAll('\\', '/').split('/')) {
    if (part === '..' && parts.length > 0 && parts.at(-1) !== '..' && parts.at(-1) !== '') parts.pop();
    else if (part !== '.' && (part !== '' || parts.length === 0)) parts.push(part);
  }
  return parts.join('/');
}

/** Returns whether a path leaves the folder of the plan. Only the command line may read such files. */
export function isOutside(path: string): boolean {
  const plain = normalized(path);
  return plain === '' || /^(?:\.\.(?:\/|$)|\/|[A-Za-z]:)/.test(plain) || plain.includes('\0');
}

/** Returns why so many bytes cannot be sent with a plan, or null. */
export function filesSizeProblem(bytes: number): string | null {
  if (bytes <= planLimits.filesBytes) return null;
  const limit = `${planLimits.filesBytes / 1024 / 1024} MiB`;
  return `the files that are sent with the plan have more than ${limit} in total; ${largeFilesRemedy}`;
}

export const largeFilesRemedy = 'leave out the large ones, and put them into CLUSTER_FILES_DIR on every node';

/** Returns why a large file cannot be used, or null. */
export function largeFileProblem({ path, formats }: NamedFile, bytes: number): string | null {
  const { csvBytes, jsonBytes, largeFileBytes } = planLimits;
  if (formats.some(({ format }) => format !== 'csv') && bytes > jsonBytes)
    return `${path} has more than ${jsonBytes / 1024 ** 2} MiB, the limit for test data in JSON; convert it to CSV`;
  if (formats.length > 0 && bytes > csvBytes)
    return `${path} has more than ${csvBytes / 1024 ** 3} GiB, the limit for test data; remove rows or columns`;
  if (bytes > largeFileBytes)
    return `${path} has more than ${largeFileBytes / 1024 ** 3} GiB, the limit for a file; use a smaller one`;
  return null;
}

/**
 * Notes the name of its file in a plan that has no name, as the title of its reports. The folder is left out, because
 * reports are passed around. Only YAML and JSON files count, since a path such as /dev/fd/63 says nothing about a plan.
 */
export function withFileName(plan: Plan, path = ''): Plan {
  const name = path.split(/[/\\]/).at(-1)!;
  return plan.metadata.name === null && /.\.(ya?ml|json)$/i.test(name) ? { ...plan, fileName: shortName(name)! } : plan;
}

export const dataFormats = ['csv', 'json', 'jsonl'] as const;
