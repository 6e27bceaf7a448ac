import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { LastMessage } from '../../../../node/src/lib/log-throttle.ts';
import type { NodeOutputs, StackOutputs } from '../../outputs.ts';
import type { CloudContext } from '../command.ts';
import { locationOf, runningNodes } from '../deployed.ts';
import { CloudFailure } from '../../failure.ts';
import { StackMachines } from '../../operations/wake/machines.ts';
import { explainEveryMs, explainSilence, patienceMs } from '../../operations/wake/silent-nodes.ts';
import { type ClusterReport, storedReport } from '../../operations/stored-report.ts';
import { fetchReport } from './cluster-report.ts';
import type { Tunnel } from './tunnel.ts';
import { tokenOfStack } from './with-client.ts';

const pollMs = 2_000;

export interface ClusterCondition {
  /** Completes the message "waited 60 s for ...", such as "the cluster to form". */
  readonly what: string;
  readonly timeoutMs: number;
  readonly isTrue: (report: ClusterReport) => boolean | Promise<boolean>;
  /** Ends the wait early by rejecting, if the condition can no longer be met. */
  readonly throwIfHopeless?: () => Promise<void>;
}

/**
 * Waits until the report of a node, or on Cloud Run the leader's report, meets a condition, and prints every change.
 * Reopens the tunnel when it closes, since a machine does not respond while it boots. Rejects with a CloudFailure after
 * the timeout.
 */
export async function waitForCluster(
  context: CloudContext,
  outputs: StackOutputs,
  node: NodeOutputs,
  condition: ClusterCondition,
): Promise<ClusterReport> {
  const { nowMs, pause, tunnels, printer, signal, storage } = context;
  const { cloudRun } = outputs;
  const deadlineMs = nowMs() + condition.timeoutMs;
  let tunnel: Tunnel | null = null;
  let token: string | null = null;
  const seen = new LastMessage();
  const tell = (text: string): void => {
    if (seen.changesTo(text)) printer.progress(cloudRun === null ? `  ${node.id}: ${text}` : `  ${text}`);
  };
  try {
    for (;;) {
      try {
        const report =
          cloudRun === null
            ? await fetchReport(
                (tunnel ??= await tunnels.open(locationOf(outputs, node), 0)).url,
                (token ??= await tokenOfStack(context, outputs)),
              )
            : await storedReport(storage, cloudRun.health);
        if (await condition.isTrue(report)) return report;
        tell(describeReport(report));
      } catch (thrown) {
        signal.throwIfAborted();
        tell((thrown as Error).message);
        await tunnel?.close();
        tunnel = null;
        token = null;
      }
      await condition.throwIfHopeless?.();
      if (nowMs() >= deadlineMs)
        throw new CloudFailure(
          `waited ${Math.round(condition.timeoutMs / 1000)} s for ${condition.what} (last state: ${seen.text ?? ''})`,
          exitCodes.noCluster,
          { whileUp: `see tutti cloud status and tutti cloud logs ${node.id}` },
        );
      await pause(pollMs);
    }
  } finally {
    await tunnel?.close();
  }
}

/**
 * Waits until the nodes of the stack are members, which takes a minute or two, and returns these nodes. It does not wait
 * for a node without a vote whose machine has stopped, because Google may take a Spot machine at any time.
 * `keepAwake` is called after each unsuccessful check, and ends the wait if it rejects. After some minutes, it says why
 * nodes do not start.
 */
export async function waitUntilFormed(
  context: CloudContext,
  outputs: StackOutputs,
  timeoutMs: number,
  keepAwake?: () => Promise<void>,
): Promise<readonly NodeOutputs[]> {
  const { nodes } = outputs;
  context.printer.progress(`waiting for the ${nodes.length} nodes to form a cluster ...`);
  const machines = new StackMachines({ ...context, progress: context.printer.progress }, outputs);
  let explainAtMs = context.nowMs() + patienceMs;
  const report = await waitForCluster(context, outputs, nodes[0]!, {
    what: 'the cluster to form',
    timeoutMs,
    async throwIfHopeless() {
      await keepAwake?.();
      if (context.nowMs() < explainAtMs) return;
      explainAtMs = context.nowMs() + explainEveryMs;
      // This wait shows the state of the cluster itself, so it needs only the reasons.
      const lines = await explainSilence(machines, true);
      if (lines.length > 0) machines.tell(lines.join('\n'), 'warning');
    },
    async isTrue(seen) {
      const absent = absentNodes(nodes, seen);
      if (absent.length === 0) return seen.health.cluster_formed;
      if (seen.health.leader_id === null || absent.some(({ role }) => role === 'voter')) return false;
      return outputs.cloudRun === null && !(await runningNodes(context, outputs)).some((node) => absent.includes(node));
    },
  });
  const absent = absentNodes(nodes, report);
  for (const { id } of absent)
    context.printer.progress(`the machine of ${id} has stopped; the other nodes send its share of the load`, 'warning');
  context.printer.progress(`formed; the leader is ${report.health.leader_id ?? 'unknown'}`);
  return nodes.filter((node) => !absent.includes(node));
}

function absentNodes(nodes: readonly NodeOutputs[], { health }: ClusterReport): readonly NodeOutputs[] {
  const { cluster_formed: formed, members } = health;
  if (formed && members.length >= nodes.length) return [];
  return nodes.filter(({ id, role }) => !members.some((one) => one.id === id && one.connected && one.role === role));
}

/** Returns a summary such as "2 of 3 members connected, no leader yet". */
function describeReport({ health: { leader_id: leader, members } }: ClusterReport): string {
  const connected = members.filter((member) => member.connected).length;
  return `${connected} of ${members.length} members connected, ${leader === null ? 'no leader yet' : `leader ${leader}`}`;
}
