import { formatRunTime } from '../../load/results/text/format.ts';
import type { RunEvent } from '../../load/results/report.ts';
import { stopEvent } from '../../load/results/live-run.ts';
import type { Run } from './state.ts';

/** Returns what has happened to the run, in the order of time. Every node gets the same from its replica. */
export function eventsOf(run: Run): readonly RunEvent[] {
  const elections = run.elections.map(({ atMs, term }): RunEvent => ({
    ...{ atMs, kind: 'leaderElected' },
    text: `a new leader was elected (term ${term})`,
  }));
  const standstills = run.standstills.map(({ fromMs, toMs }): RunEvent => ({
    ...{ atMs: fromMs, kind: 'noMajority' },
    text: `no load was sent for ${formatRunTime(toMs - fromMs)}, because no leader had a majority`,
  }));
  return [...elections, ...standstills, ...tableEvents(run), ...endEvents(run)].sort((a, b) => a.atMs - b.atMs);
}

/** Each stripe table after the first has a reason in `changes`. */
function tableEvents({ changes, tables }: Run): readonly RunEvent[] {
  return changes.map(({ fromMs: atMs, reason }, index) => {
    const { slots, terms } = tables[index + 1]!;
    if (terms !== undefined) return { atMs, kind: 'loadChanged', text: reason };
    const staying = new Set(slots);
    const isLoss = tables[index]!.slots.some((key) => !staying.has(key));
    return { atMs, kind: isLoss ? 'nodeLost' : 'nodeJoined', text: `${reason}; the load was shared out again` };
  });
}

function endEvents({ phase, plan }: Run): readonly RunEvent[] {
  if (phase.name === 'aborted')
    return phase.endMs === 0
      ? []
      : [{ atMs: phase.endMs, kind: 'stopped', text: `the run was aborted: ${phase.reason}` }];
  if (!('stop' in phase) || phase.stop.reason !== 'stopped') return [];
  return [stopEvent(plan, phase.stop.atMs, phase.stop.threshold)];
}
