import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import type { NodeOutputs, StackOutputs } from '../../outputs.ts';
import { type CloudCommand, type CloudContext, numberOf } from '../command.ts';
import { locationOf, deployedStack, machinesOf, nodeNamed } from '../deployed.ts';
import { CloudFailure } from '../../failure.ts';
import { mayBeRunning } from '../../google/compute.ts';
import type { LogEntry } from '../../google/logging.ts';

const pollMs = 5_000;
/** Cloud Logging shows entries some seconds late, so each request covers the last minute again. */
const overlapMs = 60_000;

/** Prints the logs of the nodes from Cloud Logging or, with `--serial`, the boot log of their machines. */
export const logs: CloudCommand = {
  usage: 'logs [node]',
  description: 'Print the logs of the nodes from Cloud Logging or, with --serial, the boot log of their machines.',
  options: [
    ['--since <minutes>', 'how far to look back', '15'],
    ['--limit <entries>', 'print at most this many, the newest', '200'],
    ['--follow', 'keep printing new entries'],
    ['--serial', 'print the serial port, which shows the boot and cloud-init'],
  ],
  examples: ['tutti cloud logs --since 5', 'tutti cloud logs us-east1-1 --serial', 'tutti cloud logs --follow'],
  async run(context, [name], options) {
    const since = numberOf(options, 'since', 0.1, 43_200);
    const limit = numberOf(options, 'limit', 1, 1000);
    const outputs = await deployedStack(context);
    const wanted = name === undefined ? outputs.nodes : [nodeNamed(outputs, name)];
    if (options.serial === true) return serial(context, outputs, wanted);
    const { items, unreachable } = await machinesOf(context, outputs);
    const isCloudRun = outputs.cloudRun !== null;
    const idOf = new Map(items.map((machine) => [machine.name, machine.id]));
    const nodes = new Map(wanted.flatMap(({ id, instance }) => [[idOf.get(instance) ?? '', id] as const]));
    nodes.delete('');
    const withoutMachine = wanted.filter(({ instance }) => !idOf.has(instance)).map(({ id }) => id);
    if (withoutMachine.length > 0) {
      const why =
        unreachable.length > 0
          ? `Compute Engine could not reach ${unreachable.join(', ')}`
          : `Google has no such ${isCloudRun ? 'worker pool' : 'machine'}`;
      context.printer.progress(`no logs of ${withoutMachine.join(', ')}: ${why}`);
    }
    const seen = new Set<string>();
    const show = async (from: number, isFirst: boolean): Promise<void> => {
      const query = {
        project: outputs.project,
        isCloudRun,
        ids: [...nodes.keys()],
        since: new Date(from).toISOString(),
        limit,
      };
      const entries = (await context.logging.entries(query)).filter(({ insertId }) => !seen.has(insertId));
      for (const entry of entries) seen.add(entry.insertId);
      const lines = (): readonly string[] => entries.map((entry) => lineOf(entry, nodes));
      const isNothing = entries.length === 0;
      if (isFirst && isNothing && nodes.size > 0)
        context.printer.progress(`no log entries in the last ${since} minutes`);
      if (!isNothing || (isFirst && context.printer.json)) context.printer.result({ entries }, lines);
    };
    await show(Date.now() - since * 60_000, true);
    while (options.follow === true) {
      await context.pause(pollMs);
      await show(Date.now() - overlapMs, false);
    }
    return exitCodes.ok;
  },
};

const lineOf = ({ at, machineId, severity, text }: LogEntry, nodes: ReadonlyMap<string, string>): string =>
  `${at} ${nodes.get(machineId) ?? machineId} ${severity === 'DEFAULT' ? '' : `${severity} `}${text}`;

async function serial(
  { compute, printer }: CloudContext,
  outputs: StackOutputs,
  wanted: readonly NodeOutputs[],
): Promise<typeof exitCodes.ok> {
  if (outputs.cloudRun !== null)
    throw CloudFailure.input('--serial: Cloud Run has no serial port; the logs show how a node started');
  const machines = await compute.machines(outputs.project, outputs.stack);
  for (const node of wanted) {
    if (!mayBeRunning(machines, node.instance)) {
      printer.progress(`${node.id}: only a running machine has a serial port; try: tutti cloud logs ${node.id}`);
      continue;
    }
    const text = await compute.serialPort(locationOf(outputs, node));
    printer.result({ node: node.id, text }, () => [...(wanted.length > 1 ? [`== ${node.id}`] : []), text.trimEnd()]);
  }
  return exitCodes.ok;
}
