import { baseFormat, type ClusterHealth } from '../../../../node/src/for-infra/nodes.ts';
import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { objectOf, type StackOutputs } from '../../outputs.ts';
import { type CloudCommand, type CloudContext, numberOf, requireConfirmation } from '../command.ts';
import { deployedStack, locationOf } from '../deployed.ts';
import { CloudFailure } from '../../failure.ts';
import { isStopped } from '../../google/compute.ts';
import { isActive } from '../../operations/stored-report.ts';
import { askNode, type NodeReport } from '../tunnel/cluster-report.ts';
import { tokenOfStack } from '../tunnel/with-client.ts';
import { waitForCluster } from '../tunnel/wait-for-cluster.ts';
import { restartTogether } from '../full-stop.ts';
import { oldMachines, outdatedProblem } from '../../operations/old-nodes.ts';
import { hasOpenTest } from '../../gate/stack-tests.ts';
import { type NodeMachine, StackMachines } from '../../operations/wake/machines.ts';
import { bringUp } from './up.ts';

/** Brings a new build or new settings to every node while the cluster keeps running, or with a full stop if it must. */
export const roll: CloudCommand = {
  usage: 'roll',
  description: 'Update the stack, then restart its machines one at a time, the leader last.',
  options: [
    ['--yes', 'skip the preview and the confirmation'],
    ['--no-up', 'restart the machines without updating the stack'],
    ['--during-run', 'restart even during a run; its report will show the lost load'],
    ['--timeout <seconds>', 'how long to wait for each node to return', '600'],
  ],
  changesStack: true,
  examples: ['tutti cloud roll', 'tutti cloud roll --no-up --yes'],
  notes:
    'Each node hands over its load before its machine stops. The next machine follows once the node is back and has caught\n' +
    'up. If a node does not return, the command fails, and the remaining machines keep running.\n' +
    'If any node runs a release before 0.10.0, all machines stop first, and then start together.',
  async run(context, _args, options) {
    const timeoutMs = numberOf(options, 'timeout', 1, 86_400) * 1000;
    // Commander turns `--no-up` into `up: false`. The stack of a LoadTest has outputs, but no configuration.
    const isCloudRun =
      options.up === false
        ? (await deployedStack(context)).cloudRun !== null
        : (await context.engine.config()).runtime.kind === 'cloudrun';
    if (isCloudRun)
      throw CloudFailure.input(
        'roll does not apply to Cloud Run, where nodes keep no disk and a change replaces all of them; run: tutti cloud up',
      );
    const reason = await context.tunnels.unavailableReason();
    if (reason !== null) throw new CloudFailure(reason);
    if (options.up !== false) await bringUp(context, options);
    else await requireConfirmation(context, options, 'Restart all machines of the stack?');
    const outputs = await deployedStack(context);
    const rolled = await restart(context, outputs, timeoutMs, options['duringRun'] === true);
    if (options.up !== false && (await hasOpenTest(context.storage, objectOf(outputs.plan).bucket)))
      context.printer.progress("the stack's test has not run; to start it, update the stack again", 'warning');
    context.printer.result({ rolled }, () => [
      rolled.length === 0
        ? 'no machine is running; each gets the change at its next start'
        : `all ${rolled.length} nodes are back and have caught up`,
    ]);
    return exitCodes.ok;
  },
};

/** Restarts the machines in the way that their nodes allow, and returns the ids of these nodes. */
async function restart(
  context: CloudContext,
  outputs: StackOutputs,
  timeoutMs: number,
  mayRun: boolean,
): Promise<readonly string[]> {
  const machines = new StackMachines({ ...context, progress: context.printer.progress }, outputs);
  const all = await machines.list();
  const outdated = outdatedProblem(machines, all);
  if (outdated !== null) throw CloudFailure.input(outdated);
  const suspects = await oldMachines(machines, all);
  if (suspects.length === 0 && all.filter(isStopped).length === outputs.nodes.length) return [];
  const reports = await askNodes(context, outputs, all);
  const whole = [...reports.values()].find(isWholeAndNew);
  const hasOldNodes =
    whole === undefined &&
    ([...reports.values()].some(({ format }) => format < baseFormat) || suspects.some(({ id }) => !reports.has(id)));
  // The cluster might not survive another loss.
  if (whole === undefined && !hasOldNodes)
    throw new CloudFailure(
      'not restarting any machine: some nodes are missing from the cluster; see tutti cloud status',
      exitCodes.noCluster,
    );
  // A node without a leader reports no run, and no run can end without one.
  const run = [...reports.values()].find((report) => isActive(report.run))?.run;
  if (run && !mayRun)
    throw new CloudFailure(
      `${run.runId} is in progress; wait for its result (tutti cloud result --wait), or restart anyway: --during-run`,
    );
  if (reports.size === 0 && !mayRun && !all.every(isStopped))
    throw new CloudFailure(
      'no node answers, so a run may be in progress; to restart anyway: --during-run',
      exitCodes.noCluster,
    );
  if (whole === undefined) return restartTogether(context, outputs, machines, timeoutMs);
  await rollAll(context, outputs, whole.health, timeoutMs);
  return outputs.nodes.map(({ id }) => id);
}

/** New nodes refuse old ones, so one such report speaks for all nodes. */
const isWholeAndNew = ({ format, health }: NodeReport): boolean => format >= baseFormat && health.cluster_formed;

/** Returns the reports of the running nodes by their ids, until one of them has a whole cluster. */
async function askNodes(
  context: CloudContext,
  outputs: StackOutputs,
  machines: readonly NodeMachine[],
): Promise<ReadonlyMap<string, NodeReport>> {
  // A token that cannot be read must not make healthy nodes look silent.
  const token = await tokenOfStack(context, outputs);
  const reports = new Map<string, NodeReport>();
  for (const node of outputs.nodes) {
    if (!machines.some((machine) => machine.id === node.id && !isStopped(machine))) continue;
    try {
      const report = await askNode(context, outputs, node, token);
      reports.set(node.id, report);
      if (report.health.cluster_formed) break;
    } catch (thrown) {
      context.signal.throwIfAborted();
      context.printer.progress(`${node.id} does not answer: ${(thrown as Error).message}`);
    }
  }
  return reports;
}

/**
 * Stops and starts one machine after the other. Restarting only the service would be faster, but a changed cloud-init
 * applies at the next boot. Resetting the machine would not let the node hand over its load.
 */
async function rollAll(
  context: CloudContext,
  outputs: StackOutputs,
  before: ClusterHealth,
  timeoutMs: number,
): Promise<void> {
  const { compute, nowMs, printer } = context;
  let { leader_id: leader, commit_index: reached } = before;
  const left = new Set(outputs.nodes);
  while (left.size > 0) {
    // The leader comes last, since stopping it costs an election.
    const node = [...left].find(({ id }) => id !== leader) ?? [...left][0]!;
    left.delete(node);
    const startedMs = nowMs();
    printer.progress(`${node.id}${node.id === leader ? ' (the leader)' : ''}: stopping ...`);
    await compute.stop(locationOf(outputs, node));
    printer.progress(`${node.id}: starting ...`);
    await compute.start(locationOf(outputs, node));
    const goal = reached;
    const { health } = await waitForCluster(context, outputs, node, {
      what: `${node.id} to be back`,
      timeoutMs,
      isTrue: ({ health: one }) => one.cluster_formed && one.applied_index >= goal,
    });
    printer.progress(`${node.id}: back and caught up after ${Math.round((nowMs() - startedMs) / 1000)} s`);
    leader = health.leader_id;
    reached = Math.max(reached, health.commit_index);
  }
}
