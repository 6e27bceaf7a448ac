import type { ClusterHealth } from '../../../../node/src/server/api/health.ts';
import { tokenOf } from '../../../../node/src/cli/connect.ts';
import { type NodeRequest, sendRequest } from '../../../../node/src/cli/node-request.ts';
import type { RunProgress } from '../../../../node/src/cluster/coordinator/run-service.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import type { NodeOutputs, StackOutputs } from '../../outputs.ts';
import { locationOf } from '../deployed.ts';
import { CloudFailure } from '../failure.ts';
import type { Tunnels } from './tunnel.ts';

const answerTimeoutMs = 5_000;

/** What one node reports about the cluster. */
export interface ClusterReport {
  readonly health: ClusterHealth;
  /** Null before the first run, and without a leader. */
  readonly run: RunProgress | null;
}

/** Rejects with a TuttiError. */
export async function fetchHealth(url: string): Promise<ClusterHealth> {
  return (await sendRequest(url, get('/health/cluster'), answerTimeoutMs)) as ClusterHealth;
}

/** Rejects with a TuttiError. */
export async function fetchReport(url: string): Promise<ClusterReport> {
  const health = await fetchHealth(url);
  if (health.leader_id === null) return { health, run: null };
  try {
    return { health, run: (await sendRequest(url, get('/run'), answerTimeoutMs)) as RunProgress };
  } catch (thrown) {
    if (TuttiError.from(thrown).code === 'RUN_NOT_FOUND') return { health, run: null };
    throw thrown;
  }
}

/** Whether a run has been submitted and has not ended. */
export const isActive = (run: RunProgress | null): boolean =>
  run !== null && run.state !== 'finished' && run.state !== 'aborted';

/**
 * Asks these nodes one after the other until one reports. Rejects with a CloudFailure that says why each of them
 * failed.
 */
export async function askCluster(
  tunnels: Tunnels,
  outputs: StackOutputs,
  nodes: readonly NodeOutputs[],
): Promise<ClusterReport> {
  const reason = await tunnels.unavailableReason();
  if (reason !== null) throw new CloudFailure(reason);
  const failures: string[] = [];
  for (const node of nodes) {
    try {
      const tunnel = await tunnels.open(locationOf(outputs, node), 0);
      try {
        return await fetchReport(tunnel.url);
      } finally {
        await tunnel.close();
      }
    } catch (thrown) {
      failures.push(`${node.id}: ${(thrown as Error).message}`);
    }
  }
  throw new CloudFailure(failures.length === 0 ? 'no machine of the stack is running' : failures.join('\n'));
}

/** Sends the token of the environment, if any, because nodes with HEALTH_AUTH_ENABLED need it. */
function get(path: string): NodeRequest {
  const token = tokenOf({});
  return { method: 'GET', path, headers: token === null ? {} : { authorization: `Bearer ${token}` }, body: null };
}
