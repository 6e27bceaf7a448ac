import { TuttiError } from '../../lib/errors.ts';
import { newestFirst, type RunList } from '../../load/result/kept-run.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { ClusterClient } from '../cluster/client.ts';
import { apiCodeOf } from '../cluster/node-request.ts';

const listTimeoutMs = 3_000;
/** Results may have megabytes. */
const resultTimeoutMs = 30_000;
const { signal: never } = new AbortController();

/**
 * Returns the runs that any of the client's nodes keeps, since one that was away or joined later lacks some. Rejects as
 * the client does, and with UPGRADE_NEEDED if the nodes keep no runs.
 */
export async function clusterRuns(client: ClusterClient): Promise<RunList> {
  const answers = await client.everyNode<RunList>('/runs', listTimeoutMs, never);
  // Asking again has the client's patience, and says why it fails.
  const lists = answers.length > 0 ? answers : [await client.get<RunList>('/runs').catch(explainOlderNode)];
  const byKey = new Map(lists.flatMap(({ runs }) => runs).map((run) => [run.key, run]));
  return { runs: newestFirst([...byKey.values()]), problems: [...new Set(lists.flatMap(({ problems }) => problems))] };
}

function explainOlderNode(thrown: unknown): never {
  if (apiCodeOf(TuttiError.from(thrown)) !== 'NOT_FOUND') throw thrown;
  const message = 'the node runs an older version of tutti, which keeps no runs; tutti result shows its last one';
  throw new TuttiError('UPGRADE_NEEDED', message, { cause: thrown });
}

/** Returns a result of `clusterRuns` from a node that has it undamaged. Rejects with the error of the first node. */
export async function clusterResult(client: ClusterClient, key: string): Promise<RunReport> {
  const path = `/runs/${encodeURIComponent(key)}`;
  try {
    return await client.get<RunReport>(path);
  } catch (thrown) {
    const [report] = await client.everyNode<RunReport>(path, resultTimeoutMs, never);
    if (report === undefined) throw thrown;
    return report;
  }
}
