import { newestFirst, type RunList } from '../../load/comparisons.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { ClusterClient } from '../cluster/client.ts';

const listTimeoutMs = 3_000;
/** Results may have megabytes. */
const resultTimeoutMs = 30_000;

/**
 * Returns the runs of all the client's nodes, because a node that was down or joined later lacks some. Rejects as the
 * client does.
 */
export async function clusterRuns(client: ClusterClient): Promise<RunList> {
  const answers = await client.everyNode<RunList>('/runs', listTimeoutMs);
  // If no node responded, `get` retries for the client's patience, and explains a failure.
  const lists = answers.length > 0 ? answers : [await client.get<RunList>('/runs')];
  const byKey = new Map(lists.flatMap(({ runs }) => runs).map((run) => [run.key, run]));
  return { runs: newestFirst([...byKey.values()]), problems: [...new Set(lists.flatMap(({ problems }) => problems))] };
}

/** Returns the result of a run from any node that has an intact copy. Rejects with the first node's error. */
export async function clusterResult(client: ClusterClient, key: string): Promise<RunReport> {
  const path = `/runs/${encodeURIComponent(key)}`;
  try {
    return await client.get<RunReport>(path);
  } catch (thrown) {
    const [report] = await client.everyNode<RunReport>(path, resultTimeoutMs);
    if (report === undefined) throw thrown;
    return report;
  }
}
