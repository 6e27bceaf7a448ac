import {
  allowedMsOf,
  checkOutputFiles,
  printBeforeFailure,
  printReport,
} from '../../../../node/src/for-infra/commands.ts';
import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { exitCodeOf } from '../../../../node/src/load/judgement.ts';
import { isUnlimited } from '../../../../node/src/load/figures/run.ts';
import { bucketOf, type StackOutputs } from '../../outputs.ts';
import { describeNat } from '../../plan/cost.ts';
import { describeEgress } from '../../plan/egress.ts';
import { type DeployedPlan, loadCloudPlan } from '../../plan-file.ts';
import { reachOf } from '../../plan/network.ts';
import { hostWarnings } from '../../operations/plan-hosts.ts';
import { natWarnings } from '../../plan-limits.ts';
import { type CloudCommand, type CloudContext, numberOf, textsOf } from '../command.ts';
import { deployedStack } from '../deployed.ts';
import { isStopped } from '../../google/compute.ts';
import { awaitResult, type FollowedUpload } from '../../operations/follow-upload.ts';
import { requireNewNodes, requireNewRun } from '../../operations/old-nodes.ts';
import { profileWarnings, withUploadProfile } from '../uploads/profiles.ts';
import { type UploadedPlan, uploadPlan } from '../uploads/upload-plan.ts';
import { explicitVariables, withUploadVariables } from '../uploads/variables.ts';
import { StackMachines } from '../../operations/wake/machines.ts';
import { makeTimeFor } from '../../operations/wake/time-limit.ts';
import { explainSilence } from '../../operations/wake/silent-nodes.ts';
import { UploadWaker } from '../../operations/wake/upload-waker.ts';

/**
 * Time beyond the plan's own duration: for the leader to find the plan, prepare the run, drain requests and upload the
 * result.
 */
const overheadMs = 300_000;

/** Uploads a plan to the object that the leader watches, which starts the next test. */
export const upload: CloudCommand = {
  usage: 'upload <plan>',
  description: 'Check a plan and upload it with its files to the config bucket; the cluster runs it within seconds.',
  options: [
    ['--wait', 'wait for the result and print it'],
    [
      '--timeout <seconds>',
      'with --wait: how long to wait beyond the duration of the plan and its time in the queue',
      String(overheadMs / 1000),
    ],
  ],
  overridesPlan: true,
  out: { when: 'with --wait: ' },
  examples: ['tutti cloud upload plan.yaml --wait'],
  notes:
    'During a run, a plan that differs only in its load changes that run; any other plan starts when the run has ended.\n' +
    'Starts stopped machines, and first restarts idle ones if their time limit would cut the plan off.\n' +
    'With --wait, the exit code is 104 if the cluster refuses the plan, and 1 if a later upload or a stop drops it.',
  async run(context, [file = ''], options) {
    const aroundMs = numberOf(options, 'timeout', 1, 30 * 86_400) * 1000;
    const out = textsOf(options, 'out');
    if (out.length > 0 && options.wait !== true)
      context.printer.progress('--out writes nothing without --wait; add that, or use `tutti cloud result`', 'warning');
    else await checkOutputFiles(out);
    if (options.verbose === true && options.wait !== true)
      context.printer.progress('--verbose has no effect without --wait', 'warning');
    const outputs = await deployedStack(context);
    const regions = outputs.nodes.map(({ region }) => region);
    const overrides = await withUploadVariables(
      context,
      withUploadProfile(context, options, outputs.uploadProfile),
      outputs,
    );
    const deployed = await loadCloudPlan(file, outputs, regions, overrides);
    const { egress, plan, text } = deployed;
    context.printer.progress(describeEgress(egress));
    if (outputs.cloudRun !== null) {
      context.printer.progress(describeNat(egress));
      for (const line of natWarnings(plan, outputs.nodes)) context.printer.progress(line, 'warning');
    }
    const externalAddresses = outputs.nodes.some(({ externalIp }) => externalIp !== null);
    const reach = reachOf({ network: outputs.network ?? undefined, externalAddresses });
    for (const line of hostWarnings(plan, reach)) context.printer.progress(line, 'warning');
    if (overrides.profile === undefined)
      for (const line of profileWarnings(outputs, plan)) context.printer.progress(line);
    const uploaded = await uploadAndWake(context, outputs, deployed, explicitVariables(options));
    const { bytes, generation, submission } = uploaded;
    if (options.wait !== true) {
      const next = 'tutti cloud result --wait';
      context.printer.result({ submission, generation, bytes, next }, () => [
        `uploaded ${submission} (${bytes} bytes)`,
        `next: ${next}`,
      ]);
      return exitCodes.ok;
    }
    const length = isUnlimited(plan.durationMs) ? '' : ` (the plan takes ${plan.durationMs / 1000} s)`;
    context.printer.progress(`uploaded ${submission}; waiting for its result${length}`);
    const timeoutMs = allowedMsOf(plan) + aroundMs;
    const shown = { json: context.printer.json, verbose: options.verbose === true, out, plan: { text } };
    const { report } = await awaitResult(context, { ...uploaded, timeoutMs }, (incomplete) =>
      printBeforeFailure(incomplete.report, shown),
    );
    requireNewRun(report);
    await printReport(report, shown);
    return exitCodeOf(report);
  },
};

/** Uploads a plan, and gives it machines that run long enough. Rejects as Storage and `requireNewNodes` do. */
export async function uploadAndWake(
  context: CloudContext,
  outputs: StackOutputs,
  deployed: DeployedPlan,
  variables: readonly string[],
): Promise<UploadedPlan & Omit<FollowedUpload, 'timeoutMs'>> {
  const machines = new StackMachines({ ...context, progress: context.printer.progress }, outputs);
  await requireNewNodes(machines);
  try {
    const stored = await uploadPlan(context, outputs, deployed, variables, async () => {
      const found = await makeTimeFor(machines, deployed.plan);
      return outputs.cloudRun === null && found.some(isStopped);
    });
    const uploaded = { ...stored, bucket: bucketOf(outputs.results) };
    const upCommand = outputs.component === undefined ? 'tutti cloud up' : undefined;
    const { wake } = new UploadWaker(machines, uploaded, upCommand);
    await wake();
    return { ...uploaded, wake, explainSilence: (hasAnswered) => explainSilence(machines, hasAnswered) };
  } catch (thrown) {
    machines.warnOfUnfinishedRestart();
    throw thrown;
  }
}
