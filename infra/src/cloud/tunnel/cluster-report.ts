import type { ClusterHealth } from '../../../../node/src/for-infra/nodes.ts';
import { type RunProgress, sendRequest } from '../../../../node/src/for-infra/commands.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { authorizationFor } from '../../../../node/src/lib/net/bearer-token.ts';
import { type NodeOutputs, type StackOutputs } from '../../outputs.ts';
import type { CloudContext } from '../command.ts';
import { locationOf } from '../deployed.ts';
import { CloudFailure } from '../../failure.ts';
import { type ClusterReport, storedReport } from '../../operations/stored-report.ts';
import { tokenOfStack } from './with-client.ts';

const responseTimeoutMs = 5_000;

export interface NodeReport extends ClusterReport {
  /** The newest log format that the node reads. */
  readonly format: number;
}

/** Asks the node at this URL for its report. Rejects with a TuttiError. */
export async function fetchReport(url: string, token: string | null): Promise<ClusterReport> {
  const health = (await get(url, '/health/cluster', token)) as ClusterHealth;
  if (health.leader_id === null) return { health, run: null };
  try {
    return { health, run: (await get(url, '/run', token)) as RunProgress };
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
  context: CloudContext,
  outputs: StackOutputs,
  nodes: readonly NodeOutputs[],
): Promise<ClusterReport> {
  const { storage, tunnels } = context;
  if (outputs.cloudRun !== null) return storedReport(storage, outputs.cloudRun.health);
  const reason = await tunnels.unavailableReason();
  if (reason !== null) throw new CloudFailure(reason);
  if (nodes.length === 0) throw new CloudFailure('no machine of the stack is running');
  const token = await tokenOfStack(context, outputs);
  const failures: string[] = [];
  for (const node of nodes) {
    try {
      return await throughTunnel(tunnels, outputs, node, (url) => fetchReport(url, token));
    } catch (thrown) {
      failures.push(`${node.id}: ${(thrown as Error).message}`);
    }
  }
  throw new CloudFailure(failures.join('\n'));
}

/** Asks the node of a machine for its report and its newest log format. Rejects if the tunnel or the node fails. */
export function askNode(
  { tunnels }: CloudContext,
  outputs: StackOutputs,
  node: NodeOutputs,
  token: string | null,
): Promise<NodeReport> {
  return throughTunnel(tunnels, outputs, node, async (url) => ({
    format: await fetchFormat(url, token),
    ...(await fetchReport(url, token)),
  }));
}

/** The first releases do not name their format. */
async function fetchFormat(url: string, token: string | null): Promise<number> {
  const health = (await get(url, '/health', token)) as { readonly readable_format?: number };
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

function get(url: string, path: string, token: string | null): Promise<object> {
  const headers = authorizationFor([url], { token });
  return sendRequest(url, { method: 'GET', path, headers, body: null }, responseTimeoutMs);
}
