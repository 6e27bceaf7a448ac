/** The checks before a change of a stack, which both `tutti cloud up` and plain `pulumi up` make. */

import type { Plan } from '../../../node/src/load/plan/plan.ts';
import type { StackConfig } from '../config/schema.ts';
import { natWarnings, spotWarnings, timeLimitWarnings } from '../plan-limits.ts';
import { planCluster } from '../plan/cluster-plan.ts';
import { isUnknown } from '../config/unknown.ts';
import { reachOf, referenceOf } from '../plan/network.ts';
import { CloudFailure } from '../failure.ts';
import type { Storage } from '../google/storage.ts';
import { hostWarnings } from './plan-hosts.ts';
import { isActive, storedReport } from './stored-report.ts';

/** Warns of the hosts, the duration and the connections of a plan, if they may not suit the stack. */
export const planWarnings = (plan: Plan, config: StackConfig): readonly string[] => [
  ...hostWarnings(plan, reachOf(config)),
  ...timeLimitWarnings(plan, config.runtime),
  ...spotWarnings(plan, config.runtime, planCluster(config).nodes),
  ...(config.runtime.kind === 'cloudrun' ? natWarnings(plan, planCluster(config).nodes) : []),
];

/**
 * Throws CloudFailure if the new configuration removes half or more of the voters. Once their machines are deleted, the
 * remaining voters have no majority and cannot even agree to remove the deleted voters (ADR 114).
 */
export function requireMajority(
  voterIds: readonly string[],
  config: StackConfig,
  tool: 'tutti cloud' | 'pulumi' = 'tutti cloud',
): void {
  const wanted = new Set(planCluster(config).nodes.map(({ id }) => id));
  const gone = voterIds.filter((id) => !wanted.has(id));
  if (gone.length === 0 || gone.length * 2 < voterIds.length) return;
  throw CloudFailure.input(
    `this would remove ${gone.length} of ${voterIds.length} voters at once (${gone.join(', ')}), and the cluster would lose its majority; ` +
      `remove fewer than half, run ${tool} up, then remove the others; or start over: ${tool} destroy, ${tool} up`,
  );
}

/**
 * Throws CloudFailure if the new configuration moves machines to other subnets, where they would get addresses that their
 * cluster does not know. `used` has the id of each region's current subnet, or null for the stack's own subnet.
 */
export function requireSameSubnets(
  used: ReadonlyMap<string, string | null>,
  config: StackConfig,
  tool: 'tutti cloud' | 'pulumi' = 'tutti cloud',
): void {
  for (const { name: region, subnetName } of planCluster(config).regions) {
    const idOf = (text?: string | null): string =>
      referenceOf('subnetworks', text ?? subnetName, { project: config.project, region }).id;
    const [from, to] = [idOf(used.get(region)), idOf(config.network?.subnets[region])];
    if (used.has(region) && from !== to && !isUnknown(to))
      throw CloudFailure.input(
        `this would move the nodes from ${from} to ${to}, but a cluster cannot change its addresses; ` +
          `restore tutti:network, or start over: ${tool} destroy, ${tool} up`,
      );
  }
}

/**
 * Throws CloudFailure if existing machines would get another account; `current` is null if each has its own. Google
 * refuses that for a running machine, but only after the firewall has stopped admitting the old account.
 */
export function requireSameAccount(current: string | null, { serviceAccount, runtime }: StackConfig): void {
  if (runtime.kind !== 'gce' || isUnknown(serviceAccount) || current === (serviceAccount ?? null)) return;
  throw CloudFailure.input(
    `tutti:serviceAccount: the machines run as ${current ?? 'accounts of their own'}, and cannot change that; undo the change, or destroy the cluster first`,
  );
}

/** Returns the id of the run in progress on Cloud Run, or null. A cluster without a recent report has no leader or run. */
export async function activeRunOf(storage: Storage, healthUrl: string): Promise<string | null> {
  const { run = null } = (await storedReport(storage, healthUrl).catch(() => null)) ?? {};
  return run !== null && isActive(run) ? run.runId : null;
}
