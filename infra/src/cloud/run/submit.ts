import { allowedMsOf, ClusterClient, type RemoteRun } from '../../../../node/src/for-infra/commands.ts';
import { bucketOf } from '../../outputs.ts';
import type { CloudContext, CommandOptions } from '../command.ts';
import { apiOf, deployedStack } from '../deployed.ts';
import { awaitResult } from '../results.ts';
import { waitForCluster, waitUntilFormed } from '../tunnel/wait-for-cluster.ts';
import { uploadPlan } from '../uploads/upload-plan.ts';
import { awaitGrants, grantLines } from './invokers.ts';
import { endingMinutes, formingMinutes, type PreparedRun, startingMinutes } from './prepare.ts';

/** How long the client waits for a leader. An election between continents takes less. */
const patienceMs = 10_000;

/**
 * Uploads the plan once the cluster has formed, or the run would start without nodes that are still booting. The result
 * comes from the bucket, so it arrives even if no tunnel works. Rejects with a CloudFailure.
 */
export async function submitToStack(
  context: CloudContext,
  { definition, deployed, needsGrants }: PreparedRun,
  options: CommandOptions,
): Promise<RemoteRun> {
  const { printer } = context;
  const outputs = await deployedStack(context);
  const { nodes, apiToken } = outputs;
  if (needsGrants) for (const line of grantLines(definition.config)) printer.progress(line);
  await waitUntilFormed(context, outputs, formingMinutes * 60_000);
  printer.progress(`the load comes from ${nodes.map(({ externalIp }) => externalIp).join(', ')}`);
  if (needsGrants) await awaitGrants(context, options);
  const { submission } = await uploadPlan(context, outputs, deployed);
  return {
    nodeCount: nodes.length,
    pushesMetrics: 'OTLP_ENABLED' in definition.config.settings,
    awaitStart() {
      printer.progress('waiting for the run to start ...');
      const started = { what: 'the run to start', timeoutMs: startingMinutes * 60_000 };
      return waitForCluster(context, outputs, nodes[0]!, { ...started, isTrue: ({ run }) => run !== null });
    },
    async withClient(attempt, signal, use) {
      const { secrets, tunnels } = context.boundTo(signal);
      const token = apiToken === null ? null : (await secrets.read(apiToken)).trim();
      const tunnel = await tunnels.open(apiOf(outputs, nodes[attempt % nodes.length]!), 0);
      try {
        return await use(new ClusterClient({ nodes: [tunnel.url], token, patienceMs }));
      } finally {
        await tunnel.close();
      }
    },
    async awaitResult(signal, progress, timeoutMs) {
      const bound = signal === context.signal ? context : context.boundTo(signal);
      const whileShown = { timeoutMs: allowedMsOf(deployed.plan) + endingMinutes * 60_000, isSilent: true } as const;
      const awaited = { bucket: bucketOf(outputs.results), submission, ...(timeoutMs ? { timeoutMs } : whileShown) };
      return (await awaitResult({ ...bound, printer: { ...printer, progress } }, awaited)).report;
    },
  };
}
