import { changePhase, wrongPhase, type RunOrRefusal, type CommandOf } from './apply-result.ts';
import { mayStart } from './setup-teardown.ts';
import type { Run } from '../state.ts';

/**
 * Each means that the horizon did not move for at least 1.5 s, so this many take at least 25 minutes. Nobody reads a
 * longer list.
 */
const maxStandstills = 1_000;

export function scheduleStart(run: Run, command: CommandOf<'scheduleStart'>): RunOrRefusal {
  const { start, startedAtUnixMs, slots, horizonMs } = command;
  // The start is a time on the clock of the leader of that term, so it means nothing in another term.
  if (start.term !== command.term)
    return `the start is from term ${start.term}, but the command is from term ${command.term}`;
  if (!mayStart(run)) return `run ${run.id} waits for its setup, or is being aborted`;
  const next = changePhase(run, { kind: 'startScheduled', start });
  if (typeof next === 'string') return next;
  return { ...next, startedAtUnixMs, tables: [{ fromMs: 0, slots }], horizonMs };
}

/**
 * Moves the horizon forward, at most to the end of the plan. If the run has already passed the old horizon, no load has
 * been able to start since. Only a leader with a majority can move the horizon, so this time is recorded as one without
 * such a leader.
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
    tables: [...run.tables, { fromMs, slots: command.slots }],
    changes: [...run.changes, { fromMs, reason: command.reason }],
  };
}

/**
 * Returns whether the horizon and the stripes may still change. They are final once the end of the run has been
 * ordered.
 */
export function mayChangeLoad(run: Run): boolean {
  return run.phase.name === 'scheduled' || run.phase.name === 'running';
}
