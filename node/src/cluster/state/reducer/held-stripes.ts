import type { Schedule } from '../../../load/plan/schedules.ts';
import { arrivalsBefore } from '../../../load/schedule/arrivals.ts';
import { tablesOf } from '../../../load/schedule/schedule-tables.ts';
import { countInSlot, partsOf, rankIn } from '../../../load/schedule/stripes.ts';
import type { Run } from '../state.ts';

/** The share of the load that the stripe tables gave to one agent. */
export interface HeldStripes {
  /** When its first stripe began and its last one ended. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** The number of arrivals in all its stripes; 0 for closed load models. */
  readonly arrivals: number;
}

/** The run times at which agents braked, by their keys. */
export type Brakes = ReadonlyMap<string, number>;

/**
 * Returns what each agent held of a load up to `endMs` or its brake, by its key. Counts the same arrivals as
 * `OwnArrivals`, but for all agents in one pass: with 300 agents and a thousand tables, one pass for each would block
 * every member for seconds.
 */
export function heldStripes(
  run: Run,
  schedule: Schedule,
  endMs: number,
  brakes?: Brakes,
): ReadonlyMap<string, HeldStripes> {
  const tables = tablesOf(run.plan, schedule, run.tables);
  const arrivalsAt = (ms: number): number => (schedule.isClosed ? 0 : arrivalsBefore(schedule.load, ms));
  const held = new Map<string, HeldStripes>();
  for (const [position, table] of tables.entries()) {
    const { fromMs } = table;
    const untilMs = Math.min(tables[position + 1]?.fromMs ?? Infinity, schedule.endMs, endMs);
    if (untilMs <= fromMs) continue;
    for (const part of partsOf(table)) {
      const [first, end] = [rankIn(part, arrivalsAt(fromMs)), rankIn(part, arrivalsAt(untilMs))];
      for (const [slot, key] of part.slots.entries()) {
        const ownUntilMs = Math.min(untilMs, brakes?.get(key) ?? Infinity);
        if (ownUntilMs <= fromMs) continue;
        const ownEnd = ownUntilMs === untilMs ? end : rankIn(part, arrivalsAt(ownUntilMs));
        const arrivals = countInSlot(ownEnd, slot, part.slots.length) - countInSlot(first, slot, part.slots.length);
        const before = held.get(key);
        held.set(key, {
          fromMs: before?.fromMs ?? fromMs,
          untilMs: ownUntilMs,
          arrivals: (before?.arrivals ?? 0) + arrivals,
        });
      }
    }
  }
  return held;
}
