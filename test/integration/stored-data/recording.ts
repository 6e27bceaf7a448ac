import { mkdirSync, readdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { create, extract } from 'tar';
import type { RunList } from '../../../node/src/load/history/kept-run.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';

/** What a command of the release has printed, and how it has ended. An older result lacks fields of this type. */
export interface Outcome {
  readonly result: RunReport;
  readonly exitCode: number;
}

/** What the target itself has seen of one run. */
export interface TargetCount {
  /** The number of requests by the name of their step. */
  readonly requests: Readonly<Record<string, number>>;
  /** The different values of the header X-Literal. */
  readonly literals: readonly string[];
}

export type Storage = 'wal' | 'lmdb' | 'level' | 'postgres';

/** All nodes of a cluster at one moment. Their data directories are in CLUSTER/MOMENT/NODE. */
export interface Moment {
  readonly target: TargetCount;
  /** Each node's answer to GET /runs, or null if the release has no history. */
  readonly runs: Readonly<Record<string, RunList>> | null;
  /** The rows of the table tutti_storage, with their values in base64. */
  readonly postgresRows: readonly { readonly node: string; readonly key: string; readonly value: string }[];
  /** Consul's keys as its API lists them. */
  readonly consulKeys: readonly { readonly Key: string; readonly Value: string }[];
}

export interface RecordedCluster {
  readonly storage: Readonly<Record<string, Storage>>;
  /** The result of the first run, whose plan came from the bucket or from Consul. */
  readonly first: RunReport;
  /** The nodes were shut down after their second run, which `tutti submit --wait` has reported. */
  readonly finished: Moment & Outcome;
  /** The nodes were killed during their third run, whose plan came from the bucket or from Consul. */
  readonly unfinished: Moment & {
    /** The node that was killed last, after it had saved its unsent intervals, or null if all were killed at once. */
    readonly survivor: string | null;
    /** What `tutti result --data-dir` has said of each node, or null if the release lacks that option. */
    readonly stored: Readonly<Record<string, Outcome>> | null;
    /** The result after the release had started again with these directories, and had aborted the run. */
    readonly aborted: RunReport;
  };
}

/** What a release itself said about the data that it stored. The objects of its results bucket are in results/. */
export interface Recording {
  readonly version: string;
  readonly commit: string;
  /** `tutti run`, with its --out file in alone/result.json, and its history in alone/tutti/runs. */
  readonly alone: Outcome & { readonly target: TargetCount; readonly runs: RunList | null };
  /** `bucket` keeps its log in files. `consul` keeps it in the three databases, if the release can. */
  readonly clusters: Readonly<Record<'bucket' | 'consul', RecordedCluster>>;
}

/** The content of recording.json in an archive. */
interface Index extends Recording {
  /** The true lengths of the log's segments. They are mostly zeros at the end, which the archive leaves out. */
  readonly segmentBytes: Readonly<Record<string, number>>;
}

const archives = join(import.meta.dirname, 'releases');
const [archiveEnd, indexName] = ['.tar.br', 'recording.json'];

/** The versions that have a recording, oldest first. */
export const recordedVersions = (): readonly string[] =>
  readdirSync(archives)
    .map((name) => name.replace(archiveEnd, ''))
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));

/** Returns whether a version is `first` or a later one. */
export const isSince = (version: string, first: string): boolean =>
  version.localeCompare(first, 'en', { numeric: true }) >= 0;

/** Returns the paths of all files below a folder, relative to it. */
export const filesBelow = (folder: string): readonly string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => statSync(join(folder, path)).isFile())
    .sort();

/** Saves a folder and its figures as the archive of that version, and returns its path. This changes the folder. */
export async function packRecording(recording: Recording, folder: string): Promise<string> {
  const segmentBytes: Record<string, number> = {};
  for (const path of filesBelow(folder).filter((each) => each.includes('/wal/'))) {
    const bytes = readFileSync(join(folder, path));
    segmentBytes[path] = bytes.length;
    truncateSync(join(folder, path), bytes.findLastIndex((byte) => byte !== 0) + 1);
  }
  writeFileSync(join(folder, indexName), JSON.stringify({ ...recording, segmentBytes } satisfies Index));
  const tar = await buffer(create({ cwd: folder, portable: true, noMtime: true }, readdirSync(folder)));
  // The nodes store nearly the same bytes, which only a large window notices.
  const params = { [constants.BROTLI_PARAM_LGWIN]: 24, [constants.BROTLI_PARAM_QUALITY]: 10 };
  const archive = join(archives, recording.version + archiveEnd);
  writeFileSync(archive, brotliCompressSync(tar, { params }));
  return archive;
}

/** Restores the files of a version in a folder, and returns its figures. */
export function unpackRecording(version: string, folder: string): Recording {
  mkdirSync(folder, { recursive: true });
  extract({ cwd: folder, sync: true, strict: true }).end(
    brotliDecompressSync(readFileSync(join(archives, version + archiveEnd))),
  );
  const index = JSON.parse(readFileSync(join(folder, indexName), 'utf8')) as Index;
  for (const [path, bytes] of Object.entries(index.segmentBytes)) truncateSync(join(folder, path), bytes);
  return index;
}
