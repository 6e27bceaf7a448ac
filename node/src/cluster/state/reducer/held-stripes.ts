import { arrivalsBefore } from '../../../load/schedule/arrivals.ts';
import type { Run } from '../state.ts';

/** The share of the load that the stripe tables gave to one agent. */
export interface HeldStripes {
  /** When its first stripe began and its last one ended. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** The number of arrivals in all its stripes; 0 for closed load models. */
  readonly arrivals: number;
}

/**
 * Returns what each agent held up to `endMs`, by its key. Counts the same arrivals as `OwnArrivals`, but for all agents
 * in one pass: with 300 agents and a thousand tables, one pass for each would block every member for seconds.
 */
export function heldStripes({ plan: { load }, tables }: Run, endMs: number): ReadonlyMap<string, HeldStripes> {
  const arrivalsAt = (ms: number): number => (load.model === 'concurrent' ? 0 : arrivalsBefore(load, ms));
  const held = new Map<string, { fromMs: number; untilMs: number; arrivals: number }>();
  for (const [position, { fromMs, slots }] of tables.entries()) {
    const untilMs = Math.min(tables[position + 1]?.fromMs ?? Infinity, endMs);
    if (untilMs <= fromMs) continue;
    const first = arrivalsAt(fromMs);
    const end = arrivalsAt(untilMs);
    for (const [slot, key] of slots.entries()) {
      const arrivals = countBelow(end, slot, slots.length) - countBelow(first, slot, slots.length);
      const before = held.get(key);
      if (before === undefined) held.set(key, { fromMs, untilMs, arrivals });
      else {
        before.untilMs = untilMs;
        before.arrivals += arrivals;
      }
    }
  }
  return held;
}

/** Counts the arrivals before `end` that belong to a slot. They are dealt out to the slots in turn. */
function countBelow(end: number, slot: number, slots: number): number {
  return Math.floor(end / slots) + (end % slots > slot ? 1 : 0);
}
