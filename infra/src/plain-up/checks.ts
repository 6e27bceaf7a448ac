/**
 * The checks of plain `pulumi up`. They ask Google instead of reading the stack's outputs, because a first `up` that is
 * interrupted while it waits leaves a working cluster without any outputs.
 */

import { GoogleFailure, unlessMissing } from '../../../node/src/for-infra/google.ts';
import { healthObject, stopNameOf } from '../../../node/src/for-infra/nodes.ts';
import { activeRunOf, requireMajority, requireSameAccount, requireSameSubnets } from '../operations/checks.ts';
import { configBucketOf, foundersObject } from '../components/buckets.ts';
import { revisionsFolder } from '../components/cloud-run/discovery-bucket.ts';
import type { StackConfig } from '../config/schema.ts';
import type { DeployedPlan } from '../plan-file.ts';
import { planCluster } from '../plan/cluster-plan.ts';
import { regionOfZone } from '../plan/regions.ts';
import { planObject } from '../plan/test-request.ts';
import type { UpContext } from './context.ts';

export const stopCommandOf = (config: StackConfig, request = 'stop'): string =>
  `echo ${request} | gcloud storage cp - gs://${configBucketOf(config)}/${stopNameOf(planObject)}`;

/** Rejects with a CloudFailure if a cluster on Compute Engine would lose its majority, its addresses or its accounts. */
export async function checkVoters(context: UpContext, config: StackConfig): Promise<void> {
  if (config.runtime.kind !== 'gce') return;
  await unlessUnreadable(context, 'whether the cluster keeps its majority', async () => {
    // Until the founders are written, there is no cluster to protect.
    if ((await context.storage.stat(configBucketOf(config), foundersObject)) === null) return;
    const { items, unreachable } = await context.compute.machines(config.project, config.stack);
    // The user may be removing a region because it is down, and its voters would be missing from the count.
    if (unreachable.length > 0)
      throw new GoogleFailure('transient', `Compute Engine could not reach ${unreachable.join(', ')}`);
    const { prefix, nodes } = planCluster(config);
    const voters = items.map(({ name }) => name.slice(prefix.length + 1)).filter((id) => !id.includes('-load-'));
    requireMajority(voters, config, 'pulumi');
    const subnets = items.map(({ zone, subnet = null }) => [regionOfZone(zone), subnet] as const);
    requireSameSubnets(new Map(subnets), config, 'pulumi');
    for (const { name, accountId } of nodes) {
      const account = items.find((machine) => machine.name === name)?.account;
      if (account !== undefined) requireSameAccount(account.startsWith(`${accountId}@`) ? null : account, config);
    }
  });
}

/** Returns why the pools must not change to the revision with this digest now, or null. `bucket` is for discovery. */
export function revisionProblem(
  context: UpContext,
  config: StackConfig,
  bucket: string,
  digest: string,
): Promise<string | null> {
  return unlessUnreadable(context, 'whether a run is in progress', async () => {
    const objects = (await unlessMissing(context.storage.list(bucket, revisionsFolder))) ?? [];
    // An interrupted update leaves more than one revision.
    const others = objects.filter(({ name }) => name.startsWith(revisionsFolder) && name !== revisionsFolder + digest);
    for (const { generation } of others) {
      const run = await activeRunOf(context.storage, `gs://${bucket}/${healthObject(generation)}`);
      if (run !== null)
        return `${run} is in progress, and this change replaces all nodes on Cloud Run; wait for its end, or stop it: ${stopCommandOf(config)}`;
    }
    return null;
  });
}

/** Warns if tutti:baseline does not fit the plan. */
export function checkKeys({ progress }: UpContext, { baseline }: StackConfig, { plan }: DeployedPlan): void {
  if (baseline !== undefined && plan.baselineThresholds === undefined)
    progress(
      'no threshold refers to tutti:baseline, so no time is compared with it; write, for example, "p95 < baseline + 10%"',
      'warning',
    );
}

/** Warns and returns null if Google does not answer, so that a check never blocks the repair of a stack. */
export async function unlessUnreadable<Value>(
  { progress }: UpContext,
  question: string,
  check: () => Promise<Value>,
): Promise<Value | null> {
  try {
    return await check();
  } catch (thrown) {
    if (!(thrown instanceof GoogleFailure)) throw thrown;
    progress(`could not check ${question}: ${thrown.message}`, 'warning');
    return null;
  }
}
