import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { bucketOf, objectOf, type StackOutputs } from '../../outputs.ts';
import type { CloudCommand, CloudContext } from '../command.ts';
import { locationOf, deployedStack, machinesOf } from '../deployed.ts';
import { type Machine, mayBeRunning } from '../../google/compute.ts';
import type { Inventory } from '../../google/inventory.ts';
import { askCluster } from '../tunnel/cluster-report.ts';
import { readStateOf, StatusLog } from '../../operations/status-log.ts';
import { uploadOf } from '../uploads/upload-plan.ts';
import { readResult, resultNames } from '../../operations/stored-results.ts';
import { oldNodesProblem } from '../../operations/old-nodes.ts';
import { StackMachines } from '../../operations/wake/machines.ts';
import { joinStatus, type StatusSources, statusLines } from '../status.ts';

/** Shows what Compute Engine, the buckets and the cluster itself report about a stack. */
export const status: CloudCommand = {
  usage: 'status',
  description: 'Show machines, cluster, run, plan and results.',
  options: [['--no-tunnel', 'do not ask the cluster, only Google']],
  examples: ['tutti cloud status', 'tutti cloud status --json --no-tunnel'],
  async run(context, _args, options) {
    const outputs = await deployedStack(context);
    const machines = await machinesOf(context, outputs);
    const cluster: StatusSources['cluster'] =
      options.tunnel === false
        ? { unknown: '--no-tunnel was given' }
        : await reportOrReason(context, outputs, machines);
    const [lastOperations, stored] = await Promise.all([
      lastOperationsOf(context, outputs, machines.items),
      storedOf(context, outputs),
    ]);
    const joined = joinStatus({ outputs, machines, lastOperations, cluster, ...stored });
    const oldNodes = await oldNodesProblem(new StackMachines({ ...context, progress: () => undefined }, outputs));
    if (oldNodes !== null) context.printer.progress(oldNodes, 'warning');
    context.printer.result(joined, () => statusLines(joined, context.printer.paint));
    // On Cloud Run, a missing report means that the cluster has no leader.
    const isDown =
      joined.cluster === null
        ? joined.nodes.some(({ machine }) => machine !== 'RUNNING') ||
          (outputs.cloudRun !== null && options.tunnel !== false)
        : joined.cluster.leader === null;
    return isDown ? exitCodes.noCluster : exitCodes.ok;
  },
};

async function reportOrReason(
  context: CloudContext,
  outputs: StackOutputs,
  machines: Inventory<Machine>,
): Promise<StatusSources['cluster']> {
  try {
    return await askCluster(
      context,
      outputs,
      outputs.nodes.filter(({ instance }) => mayBeRunning(machines, instance)),
    );
  } catch (thrown) {
    return { unknown: (thrown as Error).message };
  }
}

async function lastOperationsOf(
  { compute }: CloudContext,
  outputs: StackOutputs,
  machines: readonly Machine[],
): Promise<ReadonlyMap<string, string>> {
  const stopped = (outputs.cloudRun === null ? machines : []).filter(({ status }) => status !== 'RUNNING');
  const found = await Promise.all(
    stopped.map(async ({ id, name, zone }) => {
      const address = locationOf(outputs, { ...outputs.nodes[0]!, zone, instance: name });
      return [name, await compute.lastOperation(address, id)] as const;
    }),
  );
  return new Map(found.flatMap(([name, operation]) => (operation === null ? [] : [[name, operation] as const])));
}

async function storedOf(
  { storage }: CloudContext,
  outputs: StackOutputs,
): Promise<Pick<StatusSources, 'plan' | 'record' | 'resultCount' | 'newest'>> {
  const { bucket, object } = objectOf(outputs.plan);
  const results = bucketOf(outputs.results);
  const [plan, objects] = await Promise.all([storage.stat(bucket, object), storage.list(results)]);
  const names = resultNames(objects);
  const name = names.at(-1);
  return {
    plan,
    record: plan === null ? null : await readStateOf(new StatusLog(storage, results), objects, uploadOf(outputs, plan)),
    resultCount: names.length,
    newest: name === undefined ? null : await readResult(storage, results, name),
  };
}
