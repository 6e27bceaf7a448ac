/** What the update that upgrades a stack of a release before 0.10.0 leaves in its config bucket (ADR 151). */

import { unlessMissing } from '../../../node/src/for-infra/google.ts';
import { stackMarkerOf, statusFolder, stopNameOf } from '../../../node/src/for-infra/nodes.ts';
import { configBucketOf } from '../components/buckets.ts';
import type { StackConfig } from '../config/schema.ts';
import { planObject, upgradeObject } from '../plan/test-request.ts';
import { unlessUnreadable } from './checks.ts';
import type { UpContext } from './context.ts';

/**
 * Call this before any change. If an old release has deployed the stack, it notes the time, by which later commands know
 * the machines that have not been restarted. Resolves with whether the update is such an upgrade.
 */
export async function beginUpgrade(context: UpContext, config: StackConfig): Promise<boolean> {
  const { compute, isPreview, pools, storage } = context;
  const { project, regions, runtime, stack } = config;
  const bucket = configBucketOf(config);
  const isUpgrade = await unlessUnreadable(context, 'whether an old release has deployed the stack', async () => {
    // A new project may not have the API of the runtime yet.
    const objects = (await unlessMissing(storage.list(bucket))) ?? [];
    if (objects.length === 0) return false;
    const machines =
      runtime.kind === 'gce'
        ? (await compute.machines(project, stack)).items
        : await pools.list(project, stack, regions);
    if (!machines.some(({ isOutdated }) => isOutdated)) return false;
    if (isPreview) return true;
    await storage.write(bucket, upgradeObject, 'upgrading\n', 'text/plain');
    // Stacks have this marker since 0.6.0. On Cloud Run, the new nodes read the plan before the update has ended.
    if (objects.every(({ name }) => name !== stackMarkerOf(planObject))) await dropUndecidedPlan(context, bucket);
    return true;
  });
  return isUpgrade === true;
}

/** Call this after the changes of an upgrade. Machines may run a much older release than the one that deployed them. */
export async function endUpgrade(context: UpContext, config: StackConfig, resultsBucket: string): Promise<void> {
  // The new nodes on Cloud Run may have started a run by now, which a stop would end.
  if (config.runtime.kind !== 'gce') return;
  await unlessUnreadable(context, 'whether the nodes have refused the last plan', async () => {
    const records = await context.storage.list(resultsBucket, statusFolder);
    if (records.length === 0) await dropUndecidedPlan(context, configBucketOf(config));
  });
}

/**
 * Nodes up to 0.5.0 do not record that they have refused a plan, so the first new leader would run it. It answers this stop
 * request first, which the old nodes do not read. A plan that has run keeps its result.
 */
export async function dropUndecidedPlan({ storage }: Pick<UpContext, 'storage'>, bucket: string): Promise<void> {
  const [plan, stop] = [await storage.stat(bucket, planObject), await storage.stat(bucket, stopNameOf(planObject))];
  if (plan === null || (stop !== null && Date.parse(stop.updated) > Date.parse(plan.updated))) return;
  await storage.write(bucket, stopNameOf(planObject), 'stop all\n', 'text/plain');
}
