import { sharesOutRows } from '../../../load/schedule/data-rows.ts';
import type { StripeTable } from '../../../load/schedule/types.ts';
import { wrongPhase, type CommandOf, type RunOrRefusal } from './apply-result.ts';
import { plannedEndMs } from './settle.ts';
import type { Run } from '../state.ts';

/**
 * Gives the stripe of an agent that starts nothing from `fromMs` on to an heir, although the horizon lies beyond that.
 * The heir takes its place in the tables, so every other arrival stays with the generator that may already be firing it
 * (ADR 126). From the horizon on, the remaining agents have equal stripes again.
 */
export function handOver(run: Run, { agent, heir, fromMs, reason }: CommandOf<'handOver'>): RunOrRefusal {
  if (!('start' in run.phase)) return wrongPhase(run, 'no stripe can be handed over');
  if (!canHandOver(run, agent, fromMs)) return run;
  const { slots } = run.tables.at(-1)!;
  if (heir === agent || !slots.includes(heir)) return `${heir} cannot take over the stripe of ${agent}`;
  const withHeir = (table: StripeTable): readonly string[] => table.slots.map((key) => (key === agent ? heir : key));
  const kept = run.tables.findLastIndex((table) => table.fromMs <= fromMs) + 1;
  const even = slots.includes(agent) ? [{ fromMs: run.horizonMs, slots: slots.filter((key) => key !== agent) }] : [];
  return {
    ...run,
    tables: [
      ...run.tables.slice(0, kept),
      { fromMs, slots: withHeir(run.tables[kept - 1]!), isHandOver: true },
      ...run.tables.slice(kept).map((table) => ({ ...table, slots: withHeir(table) })),
      ...even,
    ],
    changes: [
      ...run.changes.slice(0, kept - 1),
      { fromMs, reason },
      ...run.changes.slice(kept - 1),
      ...even.map((table) => ({ fromMs: table.fromMs, reason })),
    ],
  };
}

/** Returns whether the agent has a stripe between `fromMs` and the horizon that an heir could send. */
export function canHandOver(run: Run, agent: string, fromMs: number): boolean {
  const untilMs = Math.min(run.horizonMs, plannedEndMs(run));
  if (fromMs >= untilMs || sharesOutRows(run.plan)) return false;
  const first = run.tables.findLastIndex((table) => table.fromMs <= fromMs);
  return run.tables.slice(first).some((table) => table.fromMs < untilMs && table.slots.includes(agent));
}
