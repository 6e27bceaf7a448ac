import { sumBy } from '../../lib/sum.ts';
import type { ReportInput, ReportNode } from '../../load/aggregate/build-report.ts';
import { accountedIn } from '../../load/measure/merge.ts';
import { eventsOf } from './events.ts';
import { lostSpans } from './reducer/settle.ts';
import type { Run } from './state.ts';
import { measuredMs, reportInput } from './views.ts';

/**
 * Returns the input for the incomplete result of a run, which ends with the last measurements in this replica. Returns
 * null if the replica has none.
 */
export function incompleteInput(run: Run, reason: string): ReportInput | null {
  const endMs = measuredMs(run);
  if (endMs === 0) return null;
  const gaps = lostSpans(run, endMs).filter(({ fromMs, toMs }) => toMs > fromMs);
  const input = reportInput({ ...run, phase: { name: 'aborted', reason, endMs, lostSpans: gaps } });
  const stoppedBy = 'stop' in run.phase ? run.phase.stop.threshold : undefined;
  const loads = input.loads?.map((load, at) => {
    const parts = input.nodes.flatMap((node) => node.loads?.[at] ?? []);
    return { ...load, planned: load.planned === null ? null : dueOn(parts) };
  });
  return {
    ...input,
    run: { ...input.run, incomplete: true },
    planned: input.planned === null ? null : dueOn(input.nodes),
    ...(loads && { loads }),
    ...(stoppedBy !== undefined && { stoppedBy }),
    events: eventsOf(run).filter(({ atMs }) => atMs <= endMs),
  };
}

/** Counts the iterations that were due. The schedule cannot tell, because no interval ends exactly on its second. */
const dueOn = (nodes: readonly Pick<ReportNode, 'books' | 'lost'>[]): number =>
  sumBy(nodes, ({ books, lost }) => accountedIn(books) + (lost?.arrivals ?? 0));
