import { existsSync, statSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { TuttiError } from '../../lib/errors.ts';
import type { RunList } from '../../load/comparisons.ts';
import { shortName } from '../../load/plan/limits.ts';
import type { Plan } from '../../load/plan/plan.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { standaloneNode } from '../../load/running.ts';
import { unreadableResult } from '../../load/saved-results.ts';
import { clientOf, type ConnectionOptions } from '../cluster/connect.ts';
import { clusterResult, clusterRuns } from './cluster-runs.ts';
import { openResult } from './open-result.ts';
import { ownHistory } from './own-history.ts';

/** Several results under one name. */
export interface ResultSet {
  readonly title: string;
  readonly isHistory: boolean;
  /** Reads each result only when it is needed, and skips those that it adds to `problems`. */
  newestFirst(): AsyncIterable<RunReport>;
  readonly problems: ReadonlySet<string>;
}

const maxOtherRuns = 20;

export interface Keeper {
  /** Which history keeps the results of the command, or null. Those of a `temporary` cluster are on this machine too. */
  readonly history: 'machine' | 'temporary' | 'cluster' | null;
  /** Says how to reach a cluster whose run may be named by its id. */
  readonly connection?: ConnectionOptions;
}

/**
 * Lists a folder, a prefix in a bucket, or for `recent` the runs in the history that may be of this plan. Returns null
 * for any other name. Rejects with RESULT_UNREADABLE or SETTINGS_INVALID, or as `ClusterClient` does.
 */
export async function resultSetNamed(name: string, plan: Plan, keeper: Keeper): Promise<ResultSet | null> {
  if (/^gs:\/\/(?:[^/]*|.*\/)$/.test(name)) return bucketSet(name);
  if (existsSync(name)) return statSync(name).isDirectory() ? folderSet(name) : null;
  if (name === 'recent') return historySet(plan, keeper);
  if (/[/\\]$/.test(name)) throw unreadableResult(name, 'there is no such folder; for a first run, create it');
  return null;
}

function setOf(
  title: string,
  keys: readonly string[],
  open: (key: string) => Promise<RunReport>,
  known: Iterable<string> = [],
): ResultSet {
  const problems = new Set(known);
  return {
    title,
    isHistory: false,
    problems,
    async *newestFirst() {
      for (const key of keys) {
        const report = await orProblem(open(key), problems);
        if (report !== null) yield report;
      }
    },
  };
}

/** A cache or a checkout changes the times of files, so only the results themselves tell their order. */
async function folderSet(folder: string): Promise<ResultSet> {
  const filesIn = async (recursive: boolean): Promise<readonly string[]> =>
    (await readdir(folder, { recursive })).filter((name) => /\.json(?:\.gz)?$/i.test(name));
  const own = await filesIn(false);
  // Downloaded artifacts each get a folder, and must not look like a first run.
  const paths = (own.length > 0 ? own : await filesIn(true)).map((name) => join(folder, name));
  const [byStart, problems] = [new Map<string, string>(), new Set<string>()];
  for (const path of paths) {
    const report = await orProblem(openResult(path), problems);
    // A copy of a result must not weigh twice in the median.
    if (report !== null) byStart.set(`${report.run.startedAt ?? ''} ${report.run.id}`, path);
  }
  const sorted = [...byStart].sort(([one], [other]) => (one < other ? 1 : -1)).map(([, path]) => path);
  return setOf(folder, sorted, openResult, problems);
}

async function bucketSet(prefix: string): Promise<ResultSet> {
  // Google's libraries take most of a second to load.
  const { resultsAt } = await import('./bucket-result.ts');
  const { objects, open } = await resultsAt(prefix);
  const keys = objects.map(({ key }) => key);
  return setOf(prefix, keys, open);
}

async function historySet({ metadata, profile }: Plan, { history, connection = {} }: Keeper): Promise<ResultSet> {
  if (history === null)
    throw new TuttiError(
      'SETTINGS_INVALID',
      '--baseline recent: no history keeps the results of this command; name the folder or the gs://bucket/prefix/ that has them',
    );
  const [client, own] = [history === 'cluster' ? clientOf(connection) : null, ownHistory()];
  const { runs, problems }: RunList = await (client ? clusterRuns(client) : own.list());
  // The list may name an unnamed plan by its target, so only the result tells which plan it was.
  const listedAs = metadata.name === null ? null : shortName(metadata.name)! + (profile ? ` (${profile})` : '');
  const ofPlan = runs.filter(({ plan }) => (listedAs ?? plan) === plan);
  // The newest runs tell whether a plan without any has been renamed.
  const keys = (ofPlan.length > 0 ? ofPlan : runs.slice(0, maxOtherRuns)).map(({ key }) => key);
  const open = (key: string): Promise<RunReport> => (client ? clusterResult(client, key) : own.open(key));
  const set = setOf(`the history of ${client ? 'the cluster' : 'this machine'}`, keys, open, problems);
  return {
    ...set,
    isHistory: true,
    // A trial in the cloud must not become the baseline of a laptop, nor the other way round.
    async *newestFirst() {
      for await (const report of set.newestFirst())
        if (client || (report.nodes[0]?.node === standaloneNode) === (history === 'machine')) yield report;
    },
  };
}

const orProblem = (reading: Promise<RunReport>, problems: Set<string>): Promise<RunReport | null> =>
  reading.catch((thrown: unknown) => {
    const { code, message } = TuttiError.from(thrown);
    if (code !== 'RESULT_UNREADABLE') throw thrown;
    problems.add(message);
    return null;
  });
