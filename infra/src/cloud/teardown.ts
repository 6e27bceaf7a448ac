import { bucketOf, type StackOutputs } from '../outputs.ts';
import { poolNetworkOf } from '../plan/pool-network.ts';
import type { CloudContext } from './command.ts';
import { outputsIfReadable, requireOwnProgram } from './deployed.ts';
import type { BilledResource } from '../google/compute.ts';
import { unlessDisabled } from '../google/requests.ts';

/** The details of a stack that the teardown needs, read before the stack is deleted. */
export interface StackToDelete {
  readonly project: string;
  readonly stack: string;
  /** The regions that may have worker pools. */
  readonly poolRegions: readonly string[];
  /** The network that Cloud Run may have left, even if the stack has used Compute Engine since. */
  readonly network: string;
  /** gs://bucket, if the results outlive the stack. */
  readonly results: string | null;
  /** Null if `up` has not finished, or its outputs are unreadable. */
  readonly outputs: StackOutputs | null;
}

/** What a stack has left behind. */
export interface Remains {
  readonly left: readonly BilledResource[];
  readonly unreachable: readonly string[];
  /** The results bucket, if it is kept. */
  readonly results: string | null;
  /** The network, if Cloud Run still holds it. */
  readonly network?: string;
}

export async function stackToDelete(context: CloudContext): Promise<StackToDelete> {
  const outputs = await outputsIfReadable(context);
  requireOwnProgram(outputs);
  const isDeployed = outputs !== null && outputs !== 'unread';
  // The outputs name the project that was deployed to; the configuration may have changed since.
  const source = isDeployed ? outputs : await context.engine.config();
  const { project, stack } = source;
  const [regions, isCloudRun] =
    'nodes' in source
      ? [source.nodes.map(({ region }) => region), source.cloudRun !== null]
      : [source.regions, source.runtime.kind === 'cloudrun'];
  const network = poolNetworkOf({ stack, regions }).name;
  const bucket = isDeployed ? outputs.keepResults && bucketOf(outputs.results) : await context.engine.retainedBucket();
  const results = typeof bucket === 'string' ? `gs://${bucket}` : null;
  return {
    project,
    stack,
    poolRegions: isCloudRun ? regions : [],
    network,
    results,
    outputs: isDeployed ? outputs : null,
  };
}

/** Runs `pulumi destroy`, deletes the network that it retains if Google allows that, and looks for what is left. */
export async function tearDown(context: CloudContext, target: StackToDelete): Promise<Remains> {
  const { engine, networks, own, printer, signal } = context;
  const { project, stack, network, results } = target;
  printer.progress(`deleting stack ${stack} ...`);
  await engine
    .destroy((line) => printer.progress(line), signal)
    .catch(async (thrown: unknown) => {
      // If `up` was killed before it recorded a machine, that machine blocks the deletion of its subnet, and no retry
      // can help. So list what is left.
      const { left = [] } = (await findBilled(context, target).catch(() => null)) ?? {};
      for (const line of describeLeft(left, project)) printer.progress(line);
      throw thrown;
    });
  if (results !== null) own?.rememberResults(results);
  const [billed, isNetworkGone] = await Promise.all([
    findBilled(context, target),
    unlessDisabled(networks.remove(project, network), true),
  ]);
  const remains: Remains = { ...billed, results, ...(!isNetworkGone && { network }) };
  if (isFree(remains) && isNetworkGone) own?.forget();
  else if (isFree(remains)) own?.mark('empty');
  return remains;
}

async function findBilled(
  { compute, pools }: CloudContext,
  { project, stack, poolRegions }: StackToDelete,
): Promise<Pick<Remains, 'left' | 'unreachable'>> {
  // None of the roles for Cloud Run may list disks. Such a stack has disks only if it has used Compute Engine before.
  const options = { areDisksOptional: poolRegions.length > 0 };
  const [{ items, unreachable }, leftPools] = await Promise.all([
    unlessDisabled(compute.billedResources(project, stack, options), { items: [], unreachable: [] }),
    unlessDisabled(pools.list(project, stack, poolRegions), []),
  ]);
  return {
    left: [...items, ...leftPools.map(({ name, zone }) => ({ kind: 'worker pool' as const, name, place: zone }))],
    unreachable,
  };
}

/** Whether it is certain that nothing is left that costs money. */
export const isFree = ({ left, unreachable }: Remains): boolean => left.length === 0 && unreachable.length === 0;

export function describeRemains(remains: Remains, target: StackToDelete): readonly string[] {
  const { left, network, results, unreachable } = remains;
  const { project, stack, poolRegions } = target;
  const again = `tutti cloud destroy --yes --stack ${stack}`;
  return [
    isFree(remains) && `all ${poolRegions.length > 0 ? 'worker pools' : 'machines, disks'} and addresses are deleted`,
    ...describeLeft(left, project),
    unreachable.length > 0 && `UNKNOWN, may still cost money: Compute Engine could not reach ${unreachable.join(', ')}`,
    unreachable.length > 0 && `  check again in a few minutes: ${again}`,
    network !== undefined &&
      `Cloud Run holds the network ${network} for up to two hours. It is free, and this stack uses it again; to delete it later: ${again}`,
    results !== null &&
      `the results are kept in ${results}; to read them: tutti cloud result --stack ${stack}; to delete them: gcloud storage rm --recursive ${results}`,
  ].filter((line) => line !== false);
}

const inGcloud = {
  instance: ['compute instances', 'zone'],
  disk: ['compute disks', 'zone'],
  address: ['compute addresses', 'region'],
  'worker pool': ['run worker-pools', 'region'],
} as const;

function describeLeft(left: readonly BilledResource[], project: string): readonly string[] {
  const lines = left.flatMap(({ kind, name, place }) => {
    const [group, scope] = inGcloud[kind];
    return [
      `  ${kind} ${name} in ${place}`,
      `    gcloud ${group} delete ${name} --${scope}=${place} --project=${project}`,
    ];
  });
  return lines.length === 0 ? [] : ['STILL THERE and costing money; delete these, then destroy again:', ...lines];
}
