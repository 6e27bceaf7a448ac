import { hasFinishedLoad, noIntervals } from '../../../load/aggregate/counting.ts';
import { gracefulStopMsOf } from '../../../load/plan/limits.ts';
import type { Schedule } from '../../../load/plan/schedules.ts';
import { awaitedLoads } from '../../../load/schedule/chains.ts';
import { planWithChanges } from '../../../load/schedule/schedule-tables.ts';
import { byAgent } from '../by-agent.ts';
import type { Run } from '../state.ts';
import type { CommandOf, RunOrRefusal } from './apply-result.ts';
import { heldStripes } from './held-stripes.ts';
import { busyHolders, loadEndMs, writeOffStranded } from './pools.ts';

/**
 * Returns whether the loads that wait for this one may get their start, because every agent that had a share of it has
 * finished. A silent agent may only be cut off, so its iterations in flight get the plan's `gracefulStop` (ADR 150).
 */
export function mayEndLoad(run: Run, schedule: Schedule, runMs: number, isSilent: (key: string) => boolean): boolean {
  if (run.phase.name !== 'running' || run.horizonMs >= run.plan.durationMs) return false;
  const endMs = loadEndMs(run, schedule, isSilent);
  if (endMs > Math.min(runMs, run.horizonMs)) return false;
  const holding = new Set(busyHolders(run, schedule));
  return [...heldStripes(run, schedule, endMs)].every(([key, { untilMs }]) => {
    const progress = byAgent(run.agents).get(key) ?? noIntervals;
    if (progress.final || (!holding.has(key) && hasFinishedLoad(progress, schedule.index, untilMs))) return true;
    return isSilent(key) && runMs >= untilMs + gracefulStopMsOf(run.plan, 'completed');
  });
}

/**
 * Records the end of a load in a table at the horizon, so no agent reaches the start of the next loads without knowing
 * it. The end is checked again, because an agent may have given iterations back since the leader proposed it.
 */
export function endLoad(run: Run, { end, silent }: CommandOf<'endLoad'>): RunOrRefusal {
  const schedule = awaitedLoads(run.plan, run.tables).find(({ index }) => index === end.load);
  if (schedule === undefined) return `no load waits for load ${end.load}`;
  if (!mayEndLoad(run, schedule, end.atMs, (key) => silent.includes(key))) return `load ${end.load} cannot end now`;
  const { horizonMs: fromMs } = run;
  const { slots, regions } = run.tables.at(-1)!;
  const ended = { ...end, nextFromMs: Math.max(end.nextFromMs, Math.ceil(fromMs)) };
  const tables = [...run.tables, { fromMs, slots, ...(regions && { regions }), ended }];
  return {
    ...writeOffStranded(run, schedule),
    plan: planWithChanges(run.plan, tables),
    tables,
    changes: [...run.changes, { fromMs, reason: `the load of ${schedule.name} has ended` }],
  };
}
