import { ClusterClient } from '../../../../node/src/for-infra/commands.ts';
import type { NodeOutputs, StackOutputs } from '../../outputs.ts';
import type { CloudContext } from '../command.ts';
import { apiOf } from '../deployed.ts';

/** How long the client waits for a leader. An election between continents takes less. */
const patienceMs = 10_000;

/** Returns the token of the stack's nodes, or null if they have none. Rejects if its secret cannot be read. */
export async function tokenOfStack({ secrets }: CloudContext, { apiToken }: StackOutputs): Promise<string | null> {
  return apiToken === null ? null : (await secrets.read(apiToken)).trim();
}

/** Uses the API of a node through a tunnel, with the stack's token. Rejects if the token or the tunnel is unavailable. */
export async function withClient<Result>(
  context: CloudContext,
  outputs: StackOutputs,
  node: NodeOutputs,
  use: (client: ClusterClient) => Promise<Result>,
): Promise<Result> {
  const token = await tokenOfStack(context, outputs);
  const tunnel = await context.tunnels.open(apiOf(outputs, node), 0);
  try {
    return await use(new ClusterClient({ nodes: [tunnel.url], token, patienceMs }));
  } finally {
    await tunnel.close();
  }
}
