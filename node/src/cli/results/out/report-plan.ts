import { TuttiError } from '../../../lib/errors.ts';
import type { ShownPlan } from '../../../report/formats.ts';
import type { ClusterClient } from '../../cluster/client.ts';

/** Where a report gets its plan: the unmasked text, the cluster that has it, or the reason why there is none. */
export type PlanOrigin =
  | { readonly text: string }
  | { readonly client: Pick<ClusterClient, 'get'> }
  | { readonly missing: string };

/** Returns the masked plan of a run, or why it is unavailable. The report is written in either case. */
export async function shownPlan(origin: PlanOrigin, runId: string): Promise<ShownPlan> {
  if ('missing' in origin) return origin;
  if ('text' in origin) return { masked: (await import('../../../load/plan-text.ts')).maskPlan(origin.text) };
  try {
    const answer = await origin.client.get<{ readonly run_id?: unknown; readonly plan?: unknown }>('/plan');
    if (typeof answer.plan !== 'string') return { missing: 'the node did not answer with a plan' };
    return answer.run_id === runId ? { masked: answer.plan } : { missing: 'the node had the plan of another run' };
  } catch (thrown) {
    if (!(thrown instanceof TuttiError)) throw thrown;
    return { missing: `the cluster did not provide it (${thrown.code})` };
  }
}
