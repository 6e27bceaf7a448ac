import { hostsOf } from '../plan/destinations.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import type { SecretValues } from '../../../node/src/load/plan/secrets.ts';
import { type Obstacle, whyUnreachable } from '../plan-limits.ts';
import type { Reach } from '../plan/network.ts';

/** Lists the hosts of a plan that the nodes may not reach. `values` fill its templates, and are never shown. */
export function unreachableHosts(plan: Plan, reach: Reach, values: SecretValues = {}): readonly Obstacle[] {
  const found = new Map<string, boolean>();
  for (const { host, place, isCertain } of hostsOf(plan, values)) {
    const why = host === null ? null : whyUnreachable(host, reach);
    if (why === null) continue;
    const problem = `the host ${place} ${why.problem}`;
    found.set(problem, found.get(problem) === true || (isCertain && why.isCertain));
  }
  return [...found].map(([problem, isCertain]) => ({ problem, isCertain }));
}

/** Warns of each host of a plan that the nodes may not reach. */
export const hostWarnings = (plan: Plan, reach: Reach, values: SecretValues = {}): readonly string[] =>
  unreachableHosts(plan, reach, values).map(({ problem }) => problem);
