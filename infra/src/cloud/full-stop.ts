/** The upgrade from a release whose nodes cannot form a cluster with today's: all machines stop before any starts. */

import { baseFormat } from '../../../node/src/for-infra/nodes.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { StackOutputs } from '../outputs.ts';
import type { CloudContext } from './command.ts';
import { CloudFailure } from '../failure.ts';
import { holdsNode } from '../google/compute.ts';
import { askNode } from './tunnel/cluster-report.ts';
import { tokenOfStack } from './tunnel/with-client.ts';
import { waitUntilFormed } from './tunnel/wait-for-cluster.ts';
import type { StackMachines } from '../operations/wake/machines.ts';
import { imageAdvice, oldRelease } from '../operations/old-nodes.ts';

/**
 * Stops all machines, starts them, and waits for the whole cluster. Rejects with a CloudFailure if a machine does not stop,
 * a voter does not start, or no cluster of new nodes has formed after `timeoutMs`.
 */
export async function restartTogether(
  context: CloudContext,
  outputs: StackOutputs,
  machines: StackMachines,
  timeoutMs: number,
): Promise<readonly string[]> {
  const { progress } = context.printer;
  progress(`nodes of ${oldRelease} cannot work with new ones, so all machines stop first ...`);
  let remedy = 'repeat this command, or if all machines have stopped: tutti cloud up';
  try {
    const running = (await machines.list()).filter(holdsNode);
    const errors = await Promise.all(running.map((machine) => machines.change('stop', machine)));
    const failure = errors.find((error) => error !== null);
    if (failure !== undefined) throw failure;
    remedy = 'start the remaining machines: tutti cloud up';
    await machines.startOrFail();
  } catch (thrown) {
    progress(`the upgrade is unfinished; to finish it, ${remedy}`, 'warning');
    throw thrown;
  }
  const nodes = await waitUntilFormed(context, outputs, timeoutMs);
  if ((await askNode(context, outputs, nodes[0]!, await tokenOfStack(context, outputs))).format < baseFormat)
    throw new CloudFailure(`the nodes are back, but still run ${oldRelease}; ${imageAdvice}`, exitCodes.noCluster);
  return nodes.map(({ id }) => id);
}
