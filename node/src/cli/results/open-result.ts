import { existsSync } from 'node:fs';
import { TuttiError } from '../../lib/errors.ts';
import { readBinaryFile, readBytes } from '../../lib/text/read-text.ts';
import { findRun, type RunList } from '../../load/comparisons.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { maxResultBytes, readResult, unreadableResult } from '../../load/saved-results.ts';
import type { ClusterClient } from '../cluster/client.ts';
import { clientOf, type ConnectionOptions, namesCluster } from '../cluster/connect.ts';
import { survivorResult } from '../cluster/survivors.ts';
import { clusterResult, clusterRuns } from './cluster-runs.ts';
import { ownHistory } from './own-history.ts';

const noRuns: RunList = { runs: [], problems: [] };
const looksLikeFile = /[/\\]|\.(?:json|gz)$/i;

/**
 * Reads the result that a command line names: a file, a gs:// object, `-` for standard input, or a run of this machine
 * or of the cluster. Rejects with RESULT_UNREADABLE, or with an error of `ClusterClient`.
 */
export async function openResult(name: string, options: ConnectionOptions = {}): Promise<RunReport> {
  if (name === '-') return readResult(await readBytes(process.stdin, maxResultBytes, null), 'standard input');
  // Google's libraries take most of a second to load.
  if (name.startsWith('gs://'))
    return readResult(await (await import('./bucket-result.ts')).downloadResult(name), name);
  if (!looksLikeFile.test(name) && !existsSync(name))
    return openRun(name, namesCluster(options) ? clientOf(options) : null).catch((thrown: unknown) => {
      const error = TuttiError.from(thrown);
      throw error.code === 'RUN_NOT_FOUND' ? new TuttiError('RESULT_UNREADABLE', error.message) : thrown;
    });
  const bytes = await readBinaryFile(name, maxResultBytes).catch((error: unknown) => {
    throw unreadableResult(
      name,
      `cannot be read: ${(error as Error).message}; tutti runs lists the runs in the history`,
      error,
    );
  });
  return readResult(bytes, name);
}

async function openRun(name: string, client: ClusterClient | null): Promise<RunReport> {
  const history = ownHistory();
  const own = await history.list();
  const isHere = own.runs.some(({ id, key }) => id === name || key === name);
  const remote = client === null || isHere ? noRuns : await clusterRuns(client);
  const run = findRun([...own.runs, ...remote.runs], name);
  if (run !== null) return own.runs.includes(run) ? history.open(run.key) : clusterResult(client!, run.key);
  // The cluster's replicated state has the current or last run, even before any history has it.
  const current = await client
    ?.get<RunReport>(`/result?run_id=${encodeURIComponent(name)}`)
    .catch((thrown: unknown) => (TuttiError.from(thrown).code === 'NO_LEADER' ? survivorResult(client, name) : null));
  if (current?.run.id === name) return current;
  const damaged = [...own.problems, ...remote.problems].find((each) => name !== '' && each.includes(`-${name}`));
  if (damaged !== undefined) throw new TuttiError('RESULT_UNREADABLE', damaged);
  const where =
    client === null
      ? 'this machine keeps no such run; tutti runs lists its runs, and --node or TUTTI_NODES names a cluster'
      : 'neither this machine nor the cluster keeps such a run; tutti runs lists them';
  throw unreadableResult(name, `there is no such file, and ${where}`);
}
