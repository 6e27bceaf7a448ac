import { GoogleFailure } from '../../../../node/src/for-infra/google.ts';
import { groupBy, shortList } from '../../../../node/src/lib/collections.ts';
import { visibleText } from '../../../../node/src/lib/escape/terminal.ts';
import { bootFailureIn } from '../../boot/report.ts';
import { isStopped } from '../../google/compute.ts';
import type { NodeMachine, StackMachines } from './machines.ts';

/** Machines boot and elect a leader well within this time, even if a new role takes minutes to apply. */
export const patienceMs = 300_000;
/** Each explanation reads the serial ports of all machines. */
export const explainEveryMs = 120_000;
/** A reason may name its node's account, and then differs on each of a hundred nodes. */
const maxReasons = 7;

/**
 * Returns lines that say why the nodes have not started a plan, as far as Google shows it. If it shows no reason and no
 * leader has answered, they give the commands that tell more.
 */
export async function explainSilence(machines: StackMachines, hasAnswered: boolean): Promise<readonly string[]> {
  const running = (await machines.list()).filter((machine) => !isStopped(machine));
  const reasons = await failureLines(machines, running);
  if (reasons.length > 0) {
    const retry =
      'a node keeps trying until the cause is gone; a change of tutti:deploy applies only after you stop its machine';
    return ['these nodes do not start:', ...reasons, ...(machines.stack.cloudRun === null ? [retry] : [])];
  }
  const first = running.find(({ status }) => status !== 'UNKNOWN') ?? running[0];
  if (hasAnswered || first === undefined) return [];
  const { cloudRun, project } = machines.stack;
  const { id, instance, machineId } = first;
  const zone = first.zone || 'ZONE';
  const filter = cloudRun === null ? `instance_id=${machineId ?? 'ID'}` : `worker_pool_name=${instance}`;
  const boot = `to see how ${id} boots: gcloud compute instances get-serial-port-output ${instance} --zone=${zone} --project=${project}`;
  return [
    'the nodes have not answered yet',
    ...(cloudRun === null ? [boot] : []),
    `to read the log of ${id}: gcloud logging read resource.labels.${filter} --limit=50 --project=${project}`,
  ];
}

/** Returns lines that say why these nodes have taken no part in a run, as far as Google shows it. */
export async function explainAbsence(machines: StackMachines, ids: readonly string[]): Promise<readonly string[]> {
  if (ids.length === 0) return [];
  const absent = (await machines.list()).filter(({ id }) => ids.includes(id));
  const reasons = await failureLines(machines, absent);
  return reasons.length === 0 ? [] : ['the test ran without these nodes:', ...reasons];
}

/** Returns a line for each reason, with the nodes that have it. */
async function failureLines(machines: StackMachines, nodes: readonly NodeMachine[]): Promise<readonly string[]> {
  const found = await Promise.all(
    nodes.map(async (node) => ({ id: node.id, reason: await failureOf(machines, node) })),
  );
  const failed = found.filter(({ reason }) => reason !== null);
  const lines = [...groupBy(failed, ({ reason }) => reason!)].map(([reason, same]) => {
    const who = same.length === machines.stack.nodes.length ? 'all nodes' : same.map(({ id }) => id).join(', ');
    return visibleText(`${who}: ${reason}`);
  });
  return shortList(lines, maxReasons);
}

async function failureOf(machines: StackMachines, node: NodeMachine): Promise<string | null> {
  const { cloudRun, project } = machines.stack;
  if (cloudRun !== null || node.status !== 'RUNNING') return node.failure ?? null;
  try {
    const { zone, instance } = node;
    return bootFailureIn(await machines.context.compute.serialPort({ project, zone, instance }));
  } catch (thrown) {
    if (!(thrown instanceof GoogleFailure)) throw thrown;
    machines.tell(`cannot read a serial port: ${thrown.message}`);
    return null;
  }
}
