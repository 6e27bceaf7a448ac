import type { ClusterHealth } from '../../../../node/src/for-infra/nodes.ts';
import { type NodeRequest, type RunProgress, sendRequest, tokenOf } from '../../../../node/src/for-infra/commands.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { type NodeOutputs, type StackOutputs } from '../../outputs.ts';
import type { CloudContext } from '../command.ts';
import { locationOf } from '../deployed.ts';
import { CloudFailure } from '../../failure.ts';
import { type ClusterReport, storedReport } from '../../operations/stored-report.ts';

const responseTimeoutMs = 5_000;

export interface NodeReport extends ClusterReport {
  /** The newest log format that the node reads. */
  readonly format: number;
}

/** Asks the node at this URL for its report. Rejects with a TuttiError. */
export async function fetchReport(url: string): Promise<ClusterReport> {
  const health = (await sendRequest(url, get('/health/cluster'), responseTimeoutMs)) as ClusterHealth;
  if (health.leader_id === null) return { health, run: null };
  try {
    return { health, run: (await sendRequest(url, get('/run'), responseTimeoutMs)) as RunProgress };
  } catch (thrown) {
    if (TuttiError.from(thrown).code === 'RUN_NOT_FOUND') return { health, run: null };
    throw thrown;
  }
}

/**
 * Asks these nodes one after the other until one reports; on Cloud Run, reads the report of the leader. Rejects
 * with a CloudFailure that says why each of them failed.
 */
export async function askCluster(
  { storage, tunnels }: CloudContext,
  outputs: StackOutputs,
  nodes: readonly NodeOutputs[],
): Promise<ClusterReport> {
  if (outputs.cloudRun !== null) return storedReport(storage, outputs.cloudRun.health);
  const reason = await tunnels.unavailableReason();
  if (reason !== null) throw new CloudFailure(reason);
  const failures: string[] = [];
  for (const node of nodes) {
    try {
      return await throughTunnel(tunnels, outputs, node, fetchReport);
    } catch (thrown) {
      failures.push(`${node.id}: ${(thrown as Error).message}`);
    }
  }
  throw new CloudFailure(failures.length === 0 ? 'no machine of the stack is running' : failures.join('\n'));
}

/** Asks the node of a machine for its report and its newest log format. Rejects if the tunnel or the node fails. */
export function askNode({ tunnels }: CloudContext, outputs: StackOutputs, node: NodeOutputs): Promise<NodeReport> {
  return throughTunnel(tunnels, outputs, node, async (url) => ({
    format: await fetchFormat(url),
    ...(await fetchReport(url)),
  }));
}

/** The first releases do not name their format. */
async function fetchFormat(url: string): Promise<number> {
  const health = (await sendRequest(url, get('/health'), responseTimeoutMs)) as { readonly readable_format?: number };
  return health.readable_format ?? 0;
}

async function throughTunnel<Answer>(
  tunnels: CloudContext['tunnels'],
  outputs: StackOutputs,
  node: NodeOutputs,
  ask: (url: string) => Promise<Answer>,
): Promise<Answer> {
  const tunnel = await tunnels.open(locationOf(outputs, node), 0);
  try {
    return await ask(tunnel.url);
  } finally {
    await tunnel.close();
  }
}

/** Sends the token of the environment, if any, because nodes with HEALTH_AUTH_ENABLED need it. */
function get(path: string): NodeRequest {
  const token = tokenOf({});
  return { method: 'GET', path, headers: token === null ? {} : { authorization: `Bearer ${token}` }, body: null };
}
