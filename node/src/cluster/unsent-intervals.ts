import { countedBy } from '../load/result/compat/later-measurements.ts';
import type { UnsentIntervals } from './agent/unsent-interval-saver.ts';
import { mergeBatch } from './coordinator/controllers/merge-batch.ts';
import { byAgent } from './state/by-agent.ts';
import { countIntervals } from './state/reducer/count-intervals.ts';
import { isOver } from './state/reducer/transitions.ts';
import { agentKey, type Run } from './state/state.ts';

/**
 * Returns a copy of an unfinished run that also counts the intervals which a node saved after it had lost its cluster.
 * Rejects if `text` is not such a file, or does not continue this replica.
 */
export async function withUnsentIntervals(run: Run, text: string): Promise<Run> {
  if (isOver(run.phase)) return run;
  const { agent, cuts } = JSON.parse(text) as UnsentIntervals;
  const counted = byAgent(run.agents).get(agentKey(agent))?.lastInterval ?? -1;
  // The load paused at the horizon, and the empty seconds after that would only lower the rates.
  const last = cuts.findLast(({ books }) => books.fired > 0)?.number ?? -1;
  const batch = cuts
    .filter(({ number }) => number > counted && number <= last)
    .map((interval) => ({
      agent,
      start: null,
      interval: { ...interval, measurements: countedBy(run, interval.measurements) },
    }));
  const { commands, unreadable } = await mergeBatch(run, batch, { run: (work) => Promise.resolve(work()) });
  if (unreadable.length > 0) throw new Error(unreadable[0]!.why);
  return commands.reduce((before, command) => {
    const after = countIntervals(before, { ...command, term: 0 });
    if (typeof after === 'string') throw new Error(after);
    return after;
  }, run);
}
