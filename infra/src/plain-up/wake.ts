import { unlessMissing } from '../../../node/src/for-infra/google.ts';
import { shortList } from '../../../node/src/lib/collections.ts';
import { visibleText } from '../../../node/src/lib/escape/terminal.ts';
import { isStopped } from '../google/compute.ts';
import type { PoolMachine } from '../google/pools.ts';
import type { TestVersion } from '../gate/stack-tests.ts';
import { describeWakeCost, StackMachines } from '../operations/wake/machines.ts';
import { UploadWaker } from '../operations/wake/upload-waker.ts';
import { configBucketOf } from '../components/buckets.ts';
import { discoveryBucketOf, revisionsFolder } from '../components/cloud-run/discovery-bucket.ts';
import type { StackConfig } from '../config/schema.ts';
import { planCluster } from '../plan/cluster-plan.ts';
import { costOf } from '../plan/cost.ts';
import { poolNameOf } from '../plan/pool-network.ts';
import { planObject, wakeFolder } from '../plan/test-request.ts';
import type { DeclareObject } from '../program.ts';
import { isEarlierTest, type WantedTest } from './start-test.ts';
import { revisionProblem, unlessUnreadable } from './checks.ts';
import type { UpContext } from './context.ts';

/** Returns the machines or pools of a configuration. */
export function machinesFor(context: UpContext, config: StackConfig, resultsBucket: string): StackMachines {
  const { project, runtime, stack } = config;
  const isGce = runtime.kind === 'gce';
  return new StackMachines(context, {
    project,
    stack,
    cost: costOf(config, null),
    plan: `gs://${configBucketOf(config)}/${planObject}`,
    results: `gs://${resultsBucket}`,
    nodes: planCluster(config).nodes.map((node) => ({ ...node, instance: isGce ? node.name : poolNameOf(node) })),
    cloudRun: isGce ? null : {},
    idleMinutes: isGce ? runtime.idleMinutes : null,
  });
}

/** Returns what wakes the stack for a version of its test, or null if the test waits for machines that must stay stopped. */
export async function wakerFor(
  machines: StackMachines,
  wanted: WantedTest,
  version: TestVersion,
  declare: DeclareObject,
): Promise<UploadWaker | null> {
  const { configBucket, resultsBucket: bucket } = wanted;
  const { storage, unixMs } = machines.context;
  const waker = new UploadWaker(machines, { ...version, bucket });
  if (!isEarlierTest(wanted, version) || !(await waker.isNeeded())) return waker;
  // A destroy or a refresh may run the program too, but only an update creates objects.
  const object = `${wakeFolder}${unixMs()}`;
  await declare(object);
  return (await storage.stat(configBucket, object)) === null ? null : waker;
}

/**
 * Resolves with whether the pools need a new cluster, and says why and what that costs. They do if they have stopped, or if
 * their last rollout has failed: Pulumi stores a failed update, and sends it again only with a change such as a new cluster.
 * Aborts the update if a run keeps it from repeating a rollout.
 */
export async function shouldWakePools(context: UpContext, config: StackConfig): Promise<boolean> {
  const bucket = discoveryBucketOf(config);
  const found = await unlessUnreadable(context, 'whether the nodes have stopped', async () => {
    // A new project may not have Cloud Run's API yet.
    const revisions = (await unlessMissing(context.storage.list(bucket, revisionsFolder))) ?? [];
    if (revisions.length === 0) return null;
    // An interrupted update leaves more than one revision.
    const newest = revisions.map(({ generation }) => BigInt(generation)).reduce((a, b) => (a > b ? a : b));
    return { newest: String(newest), pools: await context.pools.list(config.project, config.stack, config.regions) };
  });
  if (found === null) return false;
  const { newest, pools } = found;
  // The pool of a node that this update removes does not have to work.
  const wanted = planCluster(config).nodes.map(poolNameOf);
  const behind = pools.filter((pool) => wanted.includes(pool.name) && !isStopped(pool) && pool.clusterId !== newest);
  if (behind.length === 0 && !pools.some(isStopped)) return false;
  const reason = behind.length === 0 ? 'the pools have stopped' : describeBehind(behind);
  // The remaining nodes may still have a run. If none remains, the last report of their leader is out of date.
  const problem = pools.every(isStopped) ? null : await revisionProblem(context, config, bucket, '');
  if (problem !== null) return behind.length === 0 ? false : context.abort(`${reason}, but ${problem}`);
  context.progress(`${reason}, so an update starts a new cluster; ${describeWakeCost(costOf(config, null))}`);
  return true;
}

function describeBehind(pools: readonly PoolMachine[]): string {
  const names = pools.map(({ name, failure }) => (failure === undefined ? name : `${name} (${visibleText(failure)})`));
  return `Cloud Run has not rolled out the last change of ${shortList(names, 3).join(', ')}`;
}
