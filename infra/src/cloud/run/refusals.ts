import { valuesByName } from '../../../../node/src/for-infra/nodes.ts';
import type { PlanPayload } from '../../../../node/src/for-infra/google.ts';
import { sumBy } from '../../../../node/src/lib/sum.ts';
import { type Plan, withBaseUrl } from '../../../../node/src/load/plans.ts';
import type { StackConfig } from '../../config/schema.ts';
import { unreachableHosts } from '../plan-hosts.ts';
import { identityProblems } from '../../plan-limits.ts';

/** Returns the reasons why a plan that runs on this machine would fail on a new stack. Shows none of the values. */
export function planRefusals(written: Plan, config: StackConfig, values: PlanPayload): readonly string[] {
  const filled = withBaseUrl(written, valuesByName(values));
  if (!filled.ok) return [filled.message];
  const plan = filled.value;
  const { runtime, settings } = config;
  const [room, gib] = runtime.kind === 'gce' ? ['dataDiskGib', runtime.dataDiskGib] : ['memoryGib', runtime.memoryGib];
  const filesGib = sumBy(plan.largeFiles ?? [], ({ bytes }) => bytes) / 2 ** 30;
  return [
    ...unreachableHosts(written, valuesByName(values)).map(
      ({ isCertain, problem }) => isCertain && `${problem}; use an address on the internet`,
    ),
    filesGib >= gib &&
      `the files of the plan have ${filesGib.toFixed(1)} GiB, but a node has only ${gib} GiB; raise it with --set runtime.${room}=GIB`,
    ...identityProblems(plan, settings.PLAN_GOOGLE_AUDIENCES ?? null),
  ].filter((problem) => problem !== false);
}
