import { setupFailure } from '../../../load/aggregate/setup-teardown.ts';
import { withRowCounts } from '../../../load/plan/found-rows.ts';
import type { Run } from '../state.ts';
import { changePhase, wrongPhase, type CommandOf, type RunOrRefusal } from './apply-result.ts';

/** Returns false while the run waits for its setup, or while an abort waits for the teardown. */
export const mayStart = ({ abortReason, plan, setup }: Run): boolean =>
  abortReason === undefined && (plan.setup === undefined || setup?.outcome?.state === 'succeeded');

/** Returns whether the plan has a teardown that has neither ended nor been given up. */
export const awaitsTeardown = ({ plan, teardown }: Run): boolean =>
  plan.teardown !== undefined && teardown?.outcome === undefined;

/** Names the only agent that may run the setup or the teardown. A second command is always refused (ADR 130). */
export function beginHook(run: Run, { part, agent }: CommandOf<'beginOnce'>): RunOrRefusal {
  if (run[part] !== undefined) return `the ${part} of run ${run.id} has already begun`;
  const isDue =
    part === 'setup' ? run.phase.name === 'ready' : run.phase.name === 'draining' || run.abortReason !== undefined;
  return isDue ? { ...run, [part]: { agent } } : wrongPhase(run, `its ${part} cannot begin`);
}

/** Records the first outcome of the setup or the teardown. */
export function endHook(run: Run, { part, outcome }: CommandOf<'endOnce'>): RunOrRefusal {
  if (run[part]?.outcome !== undefined) return run;
  const ended: Run = { ...run, [part]: { ...run[part], outcome } };
  if (part === 'teardown') return run.abortReason === undefined ? ended : abortBeforeStart(ended, run.abortReason);
  if (outcome.state !== 'succeeded') {
    const { teardown, ...failed } = outcome;
    const undone = teardown && { teardown: { ...run.setup, outcome: teardown } };
    const reason = run.abortReason ?? setupFailure(outcome.reason);
    return abortBeforeStart({ ...run, setup: { ...run.setup, outcome: failed }, ...undone }, reason);
  }
  const { rowCounts, ...succeeded } = outcome;
  const counted: Run = {
    ...run,
    plan: withRowCounts(run.plan, rowCounts),
    setup: { ...run.setup, outcome: succeeded },
  };
  // Agents acknowledge the new attempt once they have the values, so no stripe goes to an agent without the values.
  const next = changePhase(counted, { kind: 'setupSucceeded' });
  return typeof next === 'string' ? next : { ...next, attempt: run.attempt + 1, acknowledgements: [] };
}

/** Aborts a run that has not started. If its setup has begun, the abort waits for the teardown. */
export function abortAfterTeardown(run: Run, reason: string): RunOrRefusal {
  if (run.setup === undefined || !awaitsTeardown(run)) return abortBeforeStart(run, reason);
  return run.abortReason === undefined ? { ...run, abortReason: reason } : run;
}

const abortBeforeStart = (run: Run, reason: string): RunOrRefusal =>
  changePhase(run, { kind: 'aborted', reason, endMs: 0, lostSpans: [] });
