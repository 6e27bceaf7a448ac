import type { Progress } from '../../../node/src/lib/progress.ts';
import type { StackConfig } from '../config/schema.ts';
import { planCluster } from '../plan/cluster-plan.ts';
import { machineSpecOf, withFamily } from '../plan/machines.ts';
import { maxRunSecs } from '../plan/runtime.ts';
import { CloudFailure } from '../failure.ts';
import type { Compute } from '../google/compute.ts';
import { unlessDisabled } from '../google/requests.ts';

/**
 * Rejects with a CloudFailure if the existing nodes cannot take the configured machine type, which the provider would
 * notice only halfway through the update. Only warns of a type that may have been changed outside Pulumi, which an
 * update need not touch. Rejects with a GoogleFailure if Compute Engine does not answer.
 */
export async function requireUsableMachineType(
  compute: Compute,
  config: StackConfig,
  progress: Progress,
): Promise<void> {
  const { project, runtime, stack } = config;
  if (runtime.kind !== 'gce') return;
  const { machineType } = runtime;
  const names = planCluster(config).nodes.map(({ name }) => name);
  const disks = await unlessDisabled(compute.diskTypes(project, stack), new Map<string, string>());
  if (disks.size === 0) return;
  const { diskType, takesHyperdisk } = machineSpecOf(machineType);
  const fits = (type: string): boolean =>
    type === diskType || (takesHyperdisk === true && type === 'hyperdisk-balanced');
  const isOtherType = (type = machineType): boolean => withFamily(type) !== withFamily(machineType);
  const { items } = await compute.machines(project, stack);
  const other = names
    .filter((name) => !items.some((machine) => machine.name === name && !isOtherType(machine.type)))
    .flatMap((name) => disks.get(`${name}-data`) ?? [])
    .find((type) => !fits(type));
  if (other !== undefined)
    throw CloudFailure.input(
      `tutti:runtime.machineType: ${machineType} needs ${diskType} disks, but the nodes keep their data on ${other} disks; ` +
        'choose a family with these disks (docs/reference/google-cloud.md#machine-types), or start over: destroy the stack, or deploy your program once without its LoadTest',
    );
  const running = items.filter(
    (machine) =>
      names.includes(machine.name) &&
      machine.status !== 'TERMINATED' &&
      isOtherType(machine.type) &&
      // Another time limit replaces the machine anyway.
      machine.maxRunSecs === maxRunSecs(runtime),
  );
  if (running.length === 0) return;
  const type = running[0]!.type!;
  const steps = [
    'stop the machines between two tests, which keeps their data, and then repeat this command:',
    ...running.map(({ name, zone }) => `  gcloud compute instances stop ${name} --zone=${zone} --project=${project}`),
  ].join('\n');
  if (running.some(({ deployedType }) => isOtherType(deployedType)))
    throw CloudFailure.input(
      `tutti:runtime.machineType: a running machine cannot change from ${type} to ${machineType}; ${steps}`,
    );
  progress(
    `tutti:runtime.machineType is ${machineType}, but ${running[0]!.name} runs as ${type}. If Pulumi tries to change that, the update fails; in that case, ${steps}`,
    'warning',
  );
}
