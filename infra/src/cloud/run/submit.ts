import { withLevel } from '../../../../node/src/lib/progress.ts';
import { allowedMsOf, type RemoteRun } from '../../../../node/src/for-infra/commands.ts';
import { bucketOf } from '../../outputs.ts';
import type { CloudContext, CommandOptions } from '../command.ts';
import { deployedStack } from '../deployed.ts';
import { CloudFailure } from '../../failure.ts';
import { awaitResult, followUpload, type UploadOutcome } from '../../operations/follow-upload.ts';
import { waitForCluster, waitUntilFormed } from '../tunnel/wait-for-cluster.ts';
import { withClient } from '../tunnel/with-client.ts';
import { requireNewRun } from '../../operations/old-nodes.ts';
import { runOf } from '../../operations/status-log.ts';
import { uploadPlan } from '../uploads/upload-plan.ts';
import { UploadTracker } from '../../operations/upload-tracker.ts';
import { explicitVariables } from '../uploads/variables.ts';
import { awaitGrants, grantLines } from './invokers.ts';
import { endingMinutes, formingMinutes, type PreparedRun, startingMinutes } from './prepare.ts';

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
  if (needsGrants) for (const line of grantLines(definition.config)) printer.progress(line);
  const nodes = await waitUntilFormed(context, outputs, formingMinutes * 60_000);
  printer.progress(
    `the load comes from ${nodes.map(({ externalIp, internalIp }) => externalIp ?? internalIp).join(', ')}`,
  );
  if (needsGrants) await awaitGrants(context, options);
  const { submission, uploadedAt } = await uploadPlan(context, outputs, deployed, explicitVariables(options));
  const upload = { bucket: bucketOf(outputs.results), submission, uploadedAt };
  const outcomeNow = (bound: CloudContext): Promise<UploadOutcome> =>
    followUpload({ ...bound, progress: () => undefined }, { ...upload, timeoutMs: 0 });
  const throwIfHopeless = async (): Promise<void> => {
    const outcome = await outcomeNow(context);
    if (outcome.kind === 'refused' || outcome.kind === 'superseded')
      throw new CloudFailure(outcome.message, outcome.exitCode);
  };
  return {
    nodeCount: nodes.length,
    pushesMetrics: 'OTLP_ENABLED' in definition.config.settings,
    async awaitStart() {
      printer.progress('waiting for the run to start ...');
      // The leader cannot see that a machine has stopped, so it first waits five minutes for it (PLAN_MIN_NODES).
      const minutes = startingMinutes + (nodes.length < outputs.nodes.length ? 5 : 0);
      const started = { what: 'the run to start', timeoutMs: minutes * 60_000, throwIfHopeless };
      let runId = '';
      const tracker = new UploadTracker(context.storage, upload);
      const isTrue = async (): Promise<boolean> => {
        runId = runOf((await tracker.check()).record) ?? '';
        return runId !== '';
      };
      await waitForCluster(context, outputs, nodes[0]!, { ...started, isTrue });
      return { run: { runId } };
    },
    withClient: (attempt, signal, use) =>
      withClient(context.boundTo(signal), outputs, nodes[attempt % nodes.length]!, use),
    async awaitResult(signal, say, timeoutMs) {
      const bound = signal === context.signal ? context : context.boundTo(signal);
      const whileShown = { timeoutMs: allowedMsOf(deployed.plan) + endingMinutes * 60_000, isSilent: true } as const;
      const awaited = { ...upload, ...(timeoutMs ? { timeoutMs } : whileShown) };
      const { report } = await awaitResult(
        { ...bound, printer: { ...printer, progress: (...line) => say(withLevel(...line)) } },
        awaited,
      );
      requireNewRun(report);
      return report;
    },
    async survivorResult(signal) {
      const outcome = await outcomeNow(context.boundTo(signal));
      return (outcome.kind === 'result' ? outcome : outcome.incomplete)?.report ?? null;
    },
  };
}
