import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import type { NodeOutputs, StackOutputs } from '../../outputs.ts';
import { type CloudCommand, type CloudContext, numberOf } from '../command.ts';
import { apiOf, deployedStack, machinesOf, nodeNamed } from '../deployed.ts';
import { CloudFailure } from '../../failure.ts';
import { mayBeRunning } from '../../google/compute.ts';

/** Forwards a local port to the API of a node until the user interrupts. */
export const tunnel: CloudCommand = {
  usage: 'tunnel [node]',
  description: 'Forward a local port to the live page and the API of a node, until Ctrl-C.',
  options: [['--port <port>', 'local port; 0 chooses a free one', '8080']],
  examples: ['tutti cloud tunnel', 'tutti cloud tunnel europe-west1-1 --port 0'],
  notes:
    'Any node will do, since each node responds for the whole cluster; on Cloud Run, it is the leader. It prints the commands for another\n' +
    'terminal, which read the stack’s token into API_AUTH_TOKEN. The page asks for the same token.',
  async run(context, [name], options) {
    const port = numberOf(options, 'port', 0, 65_535);
    const outputs = await deployedStack(context);
    const isCloudRun = outputs.cloudRun !== null;
    if (isCloudRun && name !== undefined)
      throw CloudFailure.input('on Cloud Run, a tunnel leads only to the leader; leave out the node');
    const node = name === undefined ? await firstRunning(context, outputs) : nodeNamed(outputs, name);
    const reason = await context.tunnels.unavailableReason();
    if (reason !== null) throw new CloudFailure(reason);
    const whom = isCloudRun ? 'the leader' : node.id;
    context.printer.progress(`opening a tunnel to ${whom}; the first one takes about half a minute ...`);
    const opened = await context.tunnels.open(apiOf(outputs, node), port);
    try {
      context.printer.result({ node: isCloudRun ? null : node.id, url: opened.url }, () => [
        `the live page and the API of ${whom} are at ${opened.url} until Ctrl-C`,
        ...(outputs.apiToken === null ? [] : [`  export ${tokenCommand(outputs.apiToken)}`]),
        `  tutti status --node ${opened.url}`,
      ]);
      const interrupted = new Promise<null>((resolve) => {
        if (context.signal.aborted) resolve(null);
        context.signal.addEventListener('abort', () => resolve(null), { once: true });
      });
      const ended = await Promise.race([opened.ended, interrupted]);
      if (ended !== null) throw new CloudFailure(`the tunnel to ${whom} closed: ${ended}`);
      return exitCodes.ok;
    } finally {
      await opened.close();
    }
  },
};

/**
 * Returns a shell assignment such as "API_AUTH_TOKEN=$(gcloud secrets versions access latest --secret=...
 * --project=...)".
 */
function tokenCommand(secret: string): string {
  const [, project = '', name = ''] = /^projects\/([^/]+)\/secrets\/(.+)$/.exec(secret) ?? [];
  return `API_AUTH_TOKEN=$(gcloud secrets versions access latest --secret=${name} --project=${project})`;
}

async function firstRunning(context: CloudContext, outputs: StackOutputs): Promise<NodeOutputs> {
  const machines = await machinesOf(context, outputs);
  const node = outputs.nodes.find(({ instance }) => mayBeRunning(machines, instance));
  if (node !== undefined) return node;
  throw new CloudFailure('no machine of the stack is running; see tutti cloud status', exitCodes.noCluster);
}
