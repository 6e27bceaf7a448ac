import { GoogleFailure } from '../../../node/src/for-infra/google.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { NodeOutputs, StackOutputs } from '../outputs.ts';
import type { CloudContext } from './command.ts';
import { CloudFailure } from '../failure.ts';
import { isStopped, type Machine, type MachineLocation } from '../google/compute.ts';
import type { Inventory } from '../google/inventory.ts';
import type { ApiLocation } from './tunnel/tunnel.ts';

/** Returns the outputs of a deployed stack. Rejects with a CloudFailure if it has not been deployed. */
export async function deployedStack({ engine }: Pick<CloudContext, 'engine'>): Promise<StackOutputs> {
  const outputs = await engine.outputs();
  if (outputs !== null) return outputs;
  throw new CloudFailure(`stack ${await engine.stack()} is not deployed yet; run: tutti cloud up`, exitCodes.noCluster);
}

/**
 * Returns the outputs of a stack; null if it is not deployed, `unread` if another version deployed it and its outputs
 * have another form.
 */
export async function outputsIfReadable({
  engine,
}: Pick<CloudContext, 'engine'>): Promise<StackOutputs | null | 'unread'> {
  try {
    return await engine.outputs();
  } catch (thrown) {
    if (thrown instanceof CloudFailure) return 'unread';
    throw thrown;
  }
}

/** Throws CloudFailure if the stack belongs to the user's program, whose other resources tutti must not change. */
export function requireOwnProgram(outputs: StackOutputs | null | 'unread'): void {
  if (outputs === 'unread' || outputs?.component === undefined) return;
  throw CloudFailure.input(
    `this cluster is the LoadTest ${outputs.component} of your own program; change or remove it there, and deploy that program as usual; ` +
      'to restart its machines afterwards: tutti cloud roll --no-up',
  );
}

export const locationOf = ({ project }: StackOutputs, { zone, instance }: NodeOutputs): MachineLocation => ({
  project,
  zone,
  instance,
});

/** Returns where a node's tunnel ends: its machine or, on Cloud Run, the relay, which forwards to the leader. */
export function apiOf(outputs: StackOutputs, node: NodeOutputs): ApiLocation {
  const { cloudRun, project } = outputs;
  return cloudRun === null ? locationOf(outputs, node) : { project, ...cloudRun.relay };
}

/** Lists the machines or the worker pools of a stack. */
export async function machinesOf({ compute, pools }: CloudContext, outputs: StackOutputs): Promise<Inventory<Machine>> {
  const { cloudRun, nodes, project, stack } = outputs;
  if (cloudRun === null) return compute.machines(project, stack);
  const regions = nodes.map(({ region }) => region);
  return { items: await pools.list(project, stack, regions), unreachable: [] };
}

/** Returns the nodes that are running or starting. If Google does not say, it warns and returns all nodes. */
export async function runningNodes(context: CloudContext, outputs: StackOutputs): Promise<readonly NodeOutputs[]> {
  try {
    const { items, unreachable } = await machinesOf(context, outputs);
    return outputs.nodes.filter(({ instance }) => {
      const machine = items.find(({ name }) => name === instance);
      return machine === undefined ? unreachable.length > 0 : !isStopped(machine);
    });
  } catch (thrown) {
    if (!(thrown instanceof GoogleFailure)) throw thrown;
    context.printer.progress(`cannot tell whether the nodes are running: ${thrown.message}`);
    return outputs.nodes;
  }
}

/** Finds a node by its id or by the name of its machine. Throws CloudFailure if there is none. */
export function nodeNamed({ nodes }: StackOutputs, name: string): NodeOutputs {
  const node = nodes.find(({ id, instance }) => id === name || instance === name);
  if (node !== undefined) return node;
  throw CloudFailure.input(`no node is called ${name}; the nodes are ${nodes.map(({ id }) => id).join(', ')}`);
}
