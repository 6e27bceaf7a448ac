import { hasChains, regionsNamedIn } from '../../../load/plan/schedules.ts';
import { planWithChanges } from '../../../load/schedule/schedule-tables.ts';
import { agentOfKey } from '../by-agent.ts';
import type { Run } from '../state.ts';
import { changePhase, wrongPhase, type CommandOf, type RunOrRefusal } from './apply-result.ts';
import { plannedEndMs } from './settle.ts';
import { mayStart } from './setup-teardown.ts';
import { isOutdated } from './transitions.ts';
import type { StripeTable } from '../../../load/schedule/types.ts';

/**
 * Limits the size of the state. In each standstill the horizon did not move for at least 1.5 s, so a run reaches this
 * limit after 25 minutes at the earliest.
 */
const maxStandstills = 1_000;

export function scheduleStart(run: Run, command: CommandOf<'scheduleStart'>): RunOrRefusal {
  const { start, startedAtUnixMs, sourceStartUnixMs, slots, horizonMs } = command;
  // The start is a time on the clock of the leader of that term, so it means nothing in another term.
  if (start.term !== command.term)
    return `the start is from term ${start.term}, but the command is from term ${command.term}`;
  if (!mayStart(run)) return `run ${run.id} waits for its setup, or is being aborted`;
  const next = changePhase(run, { kind: 'startScheduled', start });
  if (typeof next === 'string') return next;
  const tables = [tableOf(run, 0, slots)];
  // From here on, a load with `afterScenario` waits for its start, instead of having an estimate of it.
  const plan = hasChains(run.plan) ? planWithChanges(run.plan, tables) : run.plan;
  return {
    ...next,
    plan,
    startedAtUnixMs,
    ...(sourceStartUnixMs !== undefined && { sourceStartUnixMs }),
    tables,
    horizonMs,
  };
}

/**
 * Moves the horizon forward, at most to the end of the plan. If the run has already passed the old horizon, no load has
 * been able to start since. Only a leader with a majority can move the horizon, so that period is recorded as a
 * standstill.
 */
export function extendHorizon(run: Run, command: CommandOf<'extendHorizon'>): RunOrRefusal {
  if (!mayChangeLoad(run)) return wrongPhase(run, 'its horizon cannot move');
  const { runMs } = command;
  const horizonMs = Math.min(command.horizonMs, run.plan.durationMs);
  if (horizonMs <= run.horizonMs) return run;
  const next: Run = { ...run, horizonMs, horizonMovedAtMs: runMs };
  if (runMs <= run.horizonMs || run.standstills.length >= maxStandstills) return next;
  const toMs = Math.min(runMs, run.plan.durationMs);
  const standstill = { agreedMs: run.horizonMovedAtMs, fromMs: run.horizonMs, toMs };
  return { ...next, standstills: [...run.standstills, standstill] };
}

/** Gives the stripes to other agents from the horizon on, because no agent has started an arrival beyond it. */
export function assignStripes(run: Run, command: CommandOf<'assignStripes'>): RunOrRefusal {
  if (!mayChangeLoad(run)) return wrongPhase(run, 'its stripes cannot change');
  const current = run.tables.at(-1)!.slots;
  if (current.length === command.slots.length && current.every((slot, index) => slot === command.slots[index]))
    return run;
  const fromMs = run.horizonMs;
  return {
    ...run,
    tables: [...run.tables, tableOf(run, fromMs, command.slots)],
    changes: [...run.changes, { fromMs, reason: command.reason }],
  };
}

/** Makes the next stripe table. A region without agents keeps its slots, so that their agents count its load as lost. */
export function tableOf(run: Run, fromMs: number, slots: readonly string[]): StripeTable {
  const regions = regionsNamedIn(run.plan).map((name, at) => {
    const own = slots.filter((key) => agentOfKey(run, key).region === name);
    return { name, slots: own.length > 0 ? own : (run.tables.at(-1)?.regions![at]!.slots ?? []) };
  });
  return { fromMs, slots, ...(regions.length > 0 && { regions }) };
}

/**
 * Returns whether a run that has lost all its nodes may go on at this run time. The values of a setup and of
 * `--pass-env` are only in the memory of nodes, so they are lost with the last one.
 */
export function mayResume(run: Run, runMs: number, withinMs = 0): boolean {
  if (isOutdated(run) || !mayChangeLoad(run) || run.plan.setup !== undefined || run.hasPassedValues === true)
    return false;
  const awayMs = runMs - run.horizonMovedAtMs;
  return awayMs >= 0 && awayMs < withinMs && runMs < run.plan.durationMs;
}

/** Like `mayResume`, for a run whose start is not scheduled yet. The time counts from its submission. */
export function mayPrepareAgain(run: Run, unixMs: number, withinMs = 0): boolean {
  if (isOutdated(run) || run.setup !== undefined || run.hasPassedValues === true) return false;
  const awayMs = unixMs - run.submittedAtUnixMs;
  return awayMs >= 0 && awayMs < withinMs;
}

/** Returns whether the horizon and the stripes may still change. They are final once the run is draining. */
export function mayChangeLoad(run: Run): boolean {
  return run.phase.name === 'scheduled' || run.phase.name === 'running';
}

/**
 * Gives the stripe of an agent that shuts down at `fromMs` to an heir, even though `fromMs` is before the horizon. The
 * heir takes the agent's place in the tables, so every other arrival stays with the generator that may already be
 * firing it (ADR 126). From the horizon on, the remaining agents have equal stripes again. Only an heir in the same
 * region takes over the part of a region.
 */
export function handOver(run: Run, { agent, heir, fromMs, reason }: CommandOf<'handOver'>): RunOrRefusal {
  if (!('start' in run.phase)) return wrongPhase(run, 'no stripe can be handed over');
  if (!canHandOver(run, agent, fromMs)) return run;
  const { slots } = run.tables.at(-1)!;
  if (heir === agent || !slots.includes(heir)) return `${heir} cannot take over the stripe of ${agent}`;
  const inherit = (keys: readonly string[]): readonly string[] => keys.map((key) => (key === agent ? heir : key));
  const { region } = agentOfKey(run, heir);
  const withHeir = (table: StripeTable): Pick<StripeTable, 'slots' | 'regions'> => ({
    slots: inherit(table.slots),
    ...(table.regions && {
      regions: table.regions.map((each) => (each.name === region ? { ...each, slots: inherit(each.slots) } : each)),
    }),
  });
  const kept = run.tables.findLastIndex((table) => table.fromMs <= fromMs) + 1;
  const even = slots.includes(agent)
    ? [
        tableOf(
          run,
          run.horizonMs,
          slots.filter((key) => key !== agent),
        ),
      ]
    : [];
  return {
    ...run,
    tables: [
      ...run.tables.slice(0, kept),
      { fromMs, ...withHeir(run.tables[kept - 1]!), isHandOver: true },
      ...run.tables.slice(kept).map((table) => ({ ...table, ...withHeir(table) })),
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
  if (fromMs >= untilMs) return false;
  const first = run.tables.findLastIndex((table) => table.fromMs <= fromMs);
  return run.tables.slice(first).some((table) => table.fromMs < untilMs && table.slots.includes(agent));
}
