import { accountedIn, loadsOf } from '../../load/measure/merge.ts';
import { type Schedule, schedulesOf } from '../../load/plan/schedules.ts';
import { byAgent, agentOfKey, store } from './by-agent.ts';
import { heldStripes, type Brakes } from './reducer/held-stripes.ts';
import { lostSpans, plannedArrivals, plannedEndMs } from './reducer/settle.ts';
import { isStopped } from './reducer/transitions.ts';
import { agentKey, type LostSpan, type Run } from './state.ts';

/** A node that sends for longer than this after the first brake is named in the result. */
const inTimeMs = 1_000;

/** The accounting of a stopped run, in which the load of each agent ends at its own brake (ADR 133). */
export interface BrakedRun {
  /** When the first agent braked. */
  readonly stoppedAtMs: number;
  /** When the last load ended that has been measured. */
  readonly endMs: number;
  /** The planned iterations of each load. */
  readonly planned: readonly (number | null)[];
  /** Both lists are empty until the run has finished. */
  readonly lostSpans: readonly LostSpan[];
  readonly lateStops: readonly { readonly node: string; readonly untilMs: number }[];
}

const accounts = new WeakMap<Run, BrakedRun>();

/** Returns null unless the run has been stopped and an agent has reported its brake. */
export function brakedRun(run: Run): BrakedRun | null {
  if (!isStopped(run.phase) || run.agents.every(({ brakedAtMs }) => brakedAtMs === undefined)) return null;
  return accounts.get(run) ?? store(accounts, run, account(run));
}

/** Returns the run time at which the load ends, as far as that is known. */
export const runEndMs = (run: Run): number => brakedRun(run)?.endMs ?? plannedEndMs(run);

function account(run: Run): BrakedRun {
  const horizonMs = plannedEndMs(run);
  const brakes: Brakes = new Map(
    run.agents.flatMap(({ agent, brakedAtMs }) => (brakedAtMs === undefined ? [] : [[agentKey(agent), brakedAtMs]])),
  );
  const stoppedAtMs = Math.min(horizonMs, ...brakes.values());
  const endsMs = new Map<string, number>();
  for (const schedule of schedulesOf(run.plan))
    for (const [key, { untilMs }] of heldStripes(run, schedule, horizonMs, brakes))
      endsMs.set(key, Math.max(untilMs, endsMs.get(key) ?? 0));
  let endMs = stoppedAtMs;
  for (const { agent, lastInterval, final } of run.agents) {
    const measuredMs = Math.min(endsMs.get(agentKey(agent)) ?? 0, (lastInterval + 1) * 1_000);
    endMs = Math.max(endMs, measuredMs);
    // An agent that has shut down sends nothing more, whatever stripes it still has.
    if (final) endsMs.set(agentKey(agent), measuredMs);
  }
  const isFinished = run.phase.name === 'finished';
  const late = [...endsMs].filter(
    ([key, untilMs]) => isFinished && untilMs > stoppedAtMs + (brakes.has(key) ? inTimeMs : 0),
  );
  return {
    stoppedAtMs,
    endMs,
    planned: schedulesOf(run.plan).map((schedule) => plannedUntilBrakes(run, schedule, brakes)),
    lostSpans: isFinished ? lostSpans(run, horizonMs, brakes) : [],
    lateStops: late.map(([key, untilMs]) => ({ node: agentOfKey(run, key).node, untilMs })),
  };
}

/** Leaves out the arrivals between each agent's brake and the horizon. */
function plannedUntilBrakes(run: Run, schedule: Schedule, brakes: Brakes): number | null {
  let planned = plannedArrivals(run, schedule);
  if (planned === null || schedule.isClosed) return planned;
  const untilBrakes = heldStripes(run, schedule, plannedEndMs(run), brakes);
  for (const [key, { arrivals }] of heldStripes(run, schedule, plannedEndMs(run))) {
    if (!brakes.has(key)) continue;
    // A generator that reads the brake late has started a few more arrivals.
    const accounted = accountedIn(loadsOf(byAgent(run.agents).get(key)!)[schedule.index]!.books);
    planned -= Math.max(0, arrivals - Math.max(accounted, untilBrakes.get(key)?.arrivals ?? 0));
  }
  return planned;
}
