import { clockTime, formatRunTime } from '../../lib/text/format-number.ts';
import { stopEvent } from '../../load/aggregate/live-run.ts';
import type { RunEvent } from '../../load/result/schema/report.ts';
import { brakedRun } from './braked-run.ts';
import { byAgent } from './by-agent.ts';
import type { Run } from './state.ts';

/** Follows a node's name in the reason for a change. Logs of every release record a shutdown only in these words. */
export const shuttingDownText = 'is shutting down';

/** Returns the run's events in chronological order. Every node derives the same list from its replica. */
export function eventsOf(run: Run): readonly RunEvent[] {
  const elections = run.elections.map(({ atMs, term }): RunEvent => ({
    atMs,
    kind: 'leaderElected',
    text: `a new leader was elected (term ${term})`,
  }));
  const standstills = run.standstills.map(({ fromMs, toMs }): RunEvent => ({
    atMs: fromMs,
    kind: 'noMajority',
    text: `no load was sent for ${formatRunTime(toMs - fromMs)}, because no leader had a majority`,
  }));
  const changes = tableEvents(run).filter(({ atMs }) => atMs <= (brakedRun(run)?.endMs ?? Infinity));
  return [...changes, ...elections, ...standstills, ...endEvents(run)].sort((a, b) => a.atMs - b.atMs);
}

/** Each stripe table after the first has a reason in `changes`. */
function tableEvents({ agents, changes, tables }: Run): readonly RunEvent[] {
  return changes.flatMap(({ fromMs: atMs, reason }, index): RunEvent | readonly RunEvent[] => {
    const { slots, terms } = tables[index + 1]!;
    if (terms !== undefined) return { atMs, kind: 'loadChanged', text: reason };
    const staying = new Set(slots);
    const before = tables[index]!;
    const gone = before.slots.filter((key) => !staying.has(key));
    // If no node has left or joined, the table only evens out the stripes after a hand-over, which is not an event.
    if (gone.length === 0 && staying.size === new Set(before.slots).size) return [];
    if (gone.length === 0) return { atMs, kind: 'nodeJoined', text: `${reason}; the load was redistributed` };
    // The other nodes take over only at the horizon, but the load drops earlier, when the lost node's measurements end.
    const endsMs = gone.map((key) => {
      const joined = tables[tables.findLastIndex((table, at) => at < index && !table.slots.includes(key)) + 1]!;
      return Math.max(joined.fromMs, ((byAgent(agents).get(key)?.lastInterval ?? Infinity) + 1) * 1_000);
    });
    const text = `${reason}; the others take over at ${clockTime(atMs)}`;
    const shutdowns = reason.split('; ').filter((part) => part.endsWith(shuttingDownText));
    const isGraceful = shutdowns.length >= new Set(gone).size;
    return { atMs: Math.min(atMs, ...endsMs), kind: 'nodeLost', text, ...(isGraceful && { graceful: true }) };
  });
}

function endEvents(run: Run): readonly RunEvent[] {
  const { phase, plan } = run;
  if (phase.name === 'aborted')
    return phase.endMs === 0
      ? []
      : [{ atMs: phase.endMs, kind: 'stopped', text: `the run was aborted: ${phase.reason}` }];
  if (!('stop' in phase) || phase.stop.reason !== 'stopped') return [];
  return [stopEvent(plan, brakedRun(run)?.stoppedAtMs ?? phase.stop.atMs, phase.stop.threshold)];
}
