import { isOutdated } from './reducer/transitions.ts';
import type { Run } from './state.ts';

/** The load that agents send after a run, until the next plan or a stop. */
export interface StandbyOrder {
  readonly ratePerSecond: number;
  readonly workers: number;
  /** The keys of the agents that share the load. */
  readonly slots: readonly string[];
}

/**
 * Returns the standby load that the cluster sends now, or null if there is none. Only agents that were there at the end
 * of the run take part, so a restarted cluster does not resume the load.
 */
export function standbyOf(run: Run | null): StandbyOrder | null {
  if (run?.phase.name !== 'finished' || run.phase.stop.reason !== 'completed' || run.hasStandbyEnded === true)
    return null;
  const { standby } = run.plan;
  if (standby === undefined || isOutdated(run)) return null;
  // Use no more agents than `workers`, because each agent needs at least one request in flight.
  return { ...standby, slots: run.tables.at(-1)!.slots.slice(0, standby.workers) };
}
