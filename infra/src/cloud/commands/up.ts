import { type ExitCode, exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { objectOf, type StackOutputs } from '../../outputs.ts';
import { activeRunOf, requireMajority, requireSameAccount, requireSameSubnets } from '../../operations/checks.ts';
import {
  type CloudCommand,
  type CloudContext,
  type CommandOptions,
  numberOf,
  requireConfirmation,
} from '../command.ts';
import { deployedStack, machinesOf, outputsIfReadable, runningNodes } from '../deployed.ts';
import { cloudRunFindings } from '../doctor/cloud-run-quotas.ts';
import { findingLines, regionFindings } from '../doctor/examine.ts';
import { monitoringFindings } from '../doctor/monitoring.ts';
import { networkFindings } from '../doctor/network.ts';
import { describeChanges } from '../pulumi/events.ts';
import { upWithRetries } from '../pulumi/retry.ts';
import { CloudFailure } from '../../failure.ts';
import { isStopped } from '../../google/compute.ts';
import { unlessRefused } from '../../google/requests.ts';
import { requireUsableMachineType } from '../../operations/machine-type.ts';
import { grantLines } from '../run/invokers.ts';
import { checkPlanFlags, definesStack, definitionOf, planFlags, stackFlags } from '../stacks/flags.ts';
import { waitUntilFormed } from '../tunnel/wait-for-cluster.ts';
import { oldNodesProblem } from '../../operations/old-nodes.ts';
import { hasOpenTest } from '../../gate/stack-tests.ts';
import { StackMachines } from '../../operations/wake/machines.ts';

/** Runs `pulumi up`, then waits for the cluster to form. */
export const up: CloudCommand = {
  usage: 'up',
  description: 'Create or update the stack, then wait until its nodes have formed a cluster.',
  options: [
    ...stackFlags,
    ...planFlags,
    ['--yes', 'skip the preview and the confirmation'],
    ['--no-wait', 'do not wait for the cluster'],
    ['--timeout <seconds>', 'how long to wait for the cluster', '900'],
  ],
  changesStack: true,
  examples: [
    'tutti cloud up --project my-project --regions us-central1,europe-west1,asia-northeast1',
    'tutti cloud up --yes --stack dev',
  ],
  notes:
    'With --project, the flags replace the whole configuration of the stack; without it, the configuration stays.\n' +
    'An uploaded plan stays in place, unless the plan file of the stack has changed since the last up.',
  async run(context, _args, options) {
    checkPlanFlags(options);
    const timeoutMs = numberOf(options, 'timeout', 1, 86_400) * 1000;
    const { engine, own } = context;
    const definition = own !== null && definesStack(options) ? definitionOf(options, own.name) : null;
    const config = definition?.config ?? (await engine.config());
    const { keys, runtime } = config;
    // With `external`, the user uploads the keys after the first `up`, and the nodes start only then.
    const isWaiting = options.wait !== false && keys !== 'external';
    const reason = isWaiting && runtime.kind === 'gce' ? await context.tunnels.unavailableReason() : null;
    if (reason !== null)
      throw CloudFailure.input(
        `${reason}\nup needs it to see when the cluster has formed; to run without waiting: --no-wait`,
      );
    await engine.checkPlan(config);
    await unlessRefused(requireUsableMachineType(context.compute, config, context.printer.progress));
    if (definition !== null) own?.save(definition, own.record?.state ?? 'empty');
    const checked = await Promise.all([
      regionFindings(context, config),
      cloudRunFindings(context, config),
      networkFindings(context, config),
      monitoringFindings(context, config),
    ]);
    const findings = checked.flat().filter(({ state }) => state !== 'ok');
    const warnings = findings.flatMap((one) => findingLines(one, context.printer.paint));
    await bringUp(context, options, warnings);
    const updated = await deployedStack(context);
    const problem = await oldNodesProblem(
      new StackMachines({ ...context, progress: context.printer.progress }, updated),
    );
    if (problem !== null) return endWithOldNodes(context, updated, problem);
    const outputs = await wake(context, updated);
    if (outputs.googleAudiences !== null) for (const line of grantLines(config)) context.printer.progress(line);
    // Nodes that have just decided to sleep were still listed as running.
    const keepAwake = async (): Promise<void> => {
      if (outputs.idleMinutes == null) return;
      const running = await runningNodes(context, outputs);
      if (outputs.nodes.some((node) => node.role === 'voter' && !running.includes(node))) await wake(context, outputs);
    };
    if (isWaiting) await waitUntilFormed(context, outputs, timeoutMs, keepAwake);
    context.printer.result({ formed: isWaiting, ...outputs }, () => [
      isWaiting ? 'the cluster has formed' : 'the stack is deployed; did not check whether the cluster has formed',
      `  plan     ${outputs.plan}`,
      `  results  ${outputs.results}`,
      `next: ${outputs.next}`,
    ]);
    return exitCodes.ok;
  },
};

/**
 * Neither starts machines nor waits, because new nodes form no cluster with old ones. Rejects with a CloudFailure if the
 * update has had to leave out its test.
 */
async function endWithOldNodes(context: CloudContext, outputs: StackOutputs, problem: string): Promise<ExitCode> {
  if (await hasOpenTest(context.storage, objectOf(outputs.plan).bucket))
    throw new CloudFailure(`${problem}\nto start the test afterwards, repeat this command`, exitCodes.noCluster);
  const next = 'tutti cloud roll --no-up';
  context.printer.result({ formed: false, ...outputs, next }, () => [`the stack is deployed, but ${problem}`]);
  return exitCodes.ok;
}

/** Shows the planned changes and the warnings, asks for confirmation, and applies them. */
export async function bringUp(
  context: CloudContext,
  options: CommandOptions,
  warnings: readonly string[] = [],
): Promise<void> {
  const { engine, own, printer, signal } = context;
  const tell = (line: string): void => printer.progress(line);
  own?.claim();
  const before = await outputsIfReadable(context);
  if (before !== null && before !== 'unread') {
    const config = await engine.config();
    const voters = before.nodes.filter(({ role }) => role === 'voter').map(({ id }) => id);
    if (before.cloudRun === null) {
      requireSameAccount(before.serviceAccount ?? null, config);
      requireMajority(voters, config);
      const subnets = before.nodes.map(({ region }) => [region, before.network?.subnets[region] ?? null] as const);
      requireSameSubnets(new Map(subnets), config);
    } else await requireIdlePools(context, before, before.cloudRun.health);
  }
  if (options.yes !== true) {
    printer.progress(`planning the changes to stack ${await engine.stack()} ...`);
    const changes = await engine.preview(tell, signal);
    printer.progress(describeChanges(changes));
  }
  for (const line of warnings) tell(line);
  await requireConfirmation(context, options, `Apply these changes to stack ${await engine.stack()}?`);
  printer.progress(`updating stack ${await engine.stack()} ...`);
  own?.mark('kept');
  const destroy = `tutti cloud destroy --stack ${await engine.stack()}`;
  await upWithRetries(context, tell).catch((thrown: unknown) => {
    tell(`what was created so far stays and costs money; to continue: run this again; to delete it: ${destroy}`);
    throw thrown;
  });
}

/** Rejects with a CloudFailure during a run, which a change would end. */
async function requireIdlePools(context: CloudContext, before: StackOutputs, health: string): Promise<void> {
  if ((await machinesOf(context, before)).items.every(isStopped)) return;
  const run = await activeRunOf(context.storage, health);
  if (run !== null)
    throw new CloudFailure(
      `${run} is in progress, and a change on Cloud Run replaces all nodes; wait for it: tutti cloud result --wait; or end it: tutti cloud stop`,
    );
}

/** Starts the nodes that the update has left stopped, and returns the outputs. Rejects if a voter does not start. */
async function wake(context: CloudContext, outputs: StackOutputs): Promise<StackOutputs> {
  const { progress } = context.printer;
  const machines = new StackMachines({ ...context, progress }, outputs);
  if (outputs.cloudRun !== null) {
    if (!(await machines.list()).some(isStopped)) return outputs;
    progress('the pools have stopped during the update; updating again ...');
    await upWithRetries(context, (line) => progress(line));
    return deployedStack(context);
  }
  await machines.startOrFail();
  return outputs;
}
