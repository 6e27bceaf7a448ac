import { unlessMissing } from '../../../node/src/for-infra/google.ts';
import { isStopped } from '../cloud/google/compute.ts';
import type { TestVersion } from '../cloud/uploads/stack-tests.ts';
import { describeWakeCost, StackMachines } from '../cloud/wake/machines.ts';
import { UploadWaker } from '../cloud/wake/upload-waker.ts';
import { configBucketOf } from '../components/buckets.ts';
import { discoveryBucketOf, revisionsFolder } from '../components/cloud-run/discovery-bucket.ts';
import type { StackConfig } from '../config/schema.ts';
import { planCluster } from '../plan/cluster-plan.ts';
import { costOf } from '../plan/cost.ts';
import { poolNameOf } from '../plan/pool-network.ts';
import { planObject, wakeFolder } from '../plan/test-request.ts';
import type { DeclareObject } from '../program.ts';
import { isEarlierTest, type WantedTest } from '../stack-test/start.ts';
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
  const { configBucket, deployed, resultsBucket: bucket } = wanted;
  const { storage, unixMs } = machines.context;
  const waker = new UploadWaker(machines, { ...version, bucket, deployed });
  if (!isEarlierTest(wanted, version) || !(await waker.isNeeded())) return waker;
  // A destroy or a refresh may run the program too, but only an update creates objects.
  const object = `${wakeFolder}${unixMs()}`;
  await declare(object);
  return (await storage.stat(configBucket, object)) === null ? null : waker;
}

/** Resolves with whether the pools need a new cluster because they have stopped, and says what that costs. */
export async function shouldWakePools(context: UpContext, config: StackConfig): Promise<boolean> {
  const bucket = discoveryBucketOf(config);
  const pools = await unlessUnreadable(context, 'whether the nodes have stopped', async () => {
    // A new project may not have Cloud Run's API yet.
    const revisions = (await unlessMissing(context.storage.list(bucket, revisionsFolder))) ?? [];
    return revisions.length === 0 ? [] : context.pools.list(config.project, config.stack, config.regions);
  });
  if (!pools?.some(isStopped)) return false;
  // The remaining nodes may still have a run. If none remains, the last report of their leader is out of date.
  if (!pools.every(isStopped) && (await revisionProblem(context, config, bucket, '')) !== null) return false;
  context.progress(
    `the pools have stopped, so an update starts a new cluster; ${describeWakeCost(costOf(config, null))}`,
  );
  return true;
}
