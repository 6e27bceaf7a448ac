import { withRowCounts } from '../../../load/plan/found-rows.ts';
import type { Plan, Scenario } from '../../../load/plan/plan.ts';
import { countsByLoad, followsTimestamps, schedulesOf } from '../../../load/plan/schedules.ts';
import { describeChange, maxLoadChanges } from '../../../load/schedule/requested-change.ts';
import { latestTerms, planWithChanges, termFields, totalConcurrency } from '../../../load/schedule/schedule-tables.ts';
import type { LoadTerms } from '../../../load/schedule/types.ts';
import type { ClusterState, Run } from '../state.ts';
import { refuse, wrongPhase, type ApplyResult, type CommandOf } from './apply-result.ts';
import { mayChangeLoad, tableOf } from './horizon.ts';
import { clearRefusals, resultOfRepeat, withSourceDecision, withSubmission } from './submissions.ts';

/**
 * Applies a plan that differs from the current run's plan only in its load. The new rate, number of users and duration
 * apply from the horizon onwards, because no agent has started anything beyond it (ADR 91). From then on, the
 * submission id refers to the current run.
 */
export function changeLoad(state: ClusterState, run: Run, command: CommandOf<'changeLoad'>): ApplyResult {
  const { planHash, source, submissionId, otherTerms = [] } = command;
  const terms = [command.terms, ...otherTerms];
  const earlier = state.submissions.find((each) => each.submissionId === submissionId);
  if (earlier !== undefined) return { state, result: resultOfRepeat(earlier, planHash) };
  const current = currentTerms(run);
  const why = mayChangeLoad(run) ? whyNever(run, terms) : null;
  if (why !== null) {
    // The recorded decision keeps the plan source from submitting the plan again.
    const refusal = { submissionId, planHash, runId: null, refusal: why };
    return {
      state: withSourceDecision(state, source, refusal),
      result: { ok: false, code: 'RUN_IN_PROGRESS', message: why },
    };
  }
  const changed = describeChange(run.plan, current, terms) === null ? run : changedRun(run, current, terms);
  if (typeof changed === 'string') return refuse(state, changed);
  const submission = { submissionId, planHash, runId: run.id };
  const next = {
    ...state,
    run: changed,
    submissions: withSubmission(state.submissions, submission),
    sources: clearRefusals(state.sources, planHash, run.id),
  };
  return {
    state: withSourceDecision(next, source, { ...submission, refusal: null }),
    result: { ok: true, runId: run.id },
  };
}

function changedRun(run: Run, from: readonly LoadTerms[], to: readonly LoadTerms[]): Run | string {
  if (!mayChangeLoad(run)) return wrongPhase(run, 'its load cannot change');
  const { horizonMs: fromMs, plan } = run;
  if (fromMs >= plan.durationMs) return `run ${run.id} is about to end`;
  const { slots } = run.tables.at(-1)!;
  // Arrivals before the horizon may already have started, so the run cannot end earlier.
  const terms = to.map((each) => ({ ...each, durationMs: Math.max(each.durationMs, fromMs) }));
  const tables = [...run.tables, { ...tableOf(run, fromMs, slots), ...termFields(terms) }];
  return {
    ...run,
    plan: planWithChanges(plan, tables),
    tables,
    changes: [...run.changes, { fromMs, reason: describeChange(plan, from, terms) ?? 'the load changed' }],
  };
}

/** Returns why this run can never take the new load, however long the caller waits, or null if it can. */
function whyNever(run: Run, to: readonly LoadTerms[]): string | null {
  const { slots } = run.tables.at(-1)!;
  const share = totalConcurrency(to);
  if (share < slots.length && !countsByLoad(run.plan))
    return `run ${run.id} is in progress with ${slots.length} nodes, which cannot share ${share} workers`;
  if (run.tables.filter((table) => table.terms !== undefined).length < maxLoadChanges) return null;
  return `run ${run.id} is in progress, and its load has already changed ${maxLoadChanges} times, the maximum`;
}

/**
 * Returns the terms of each load that are in force now. `run.plan` still has the number of workers at the start; changes are in
 * `run.tables`.
 */
export function currentTerms({ plan, tables }: Run): readonly LoadTerms[] {
  return latestTerms(plan, tables);
}

/**
 * Returns whether the plans differ at most in rates, numbers of users and the duration of the run. A run that
 * follows timestamps takes no other load, so these must then be equal too.
 */
export function differInLoadAlone(one: Plan, other: Plan): boolean {
  const isFixed = [one, other].flatMap(schedulesOf).some(followsTimestamps);
  if (rest(withRowCounts(one)) !== rest(withRowCounts(other))) return false;
  return !isFixed || describeChange(one, latestTerms(one, []), latestTerms(other, [])) === null;
}

function rest(plan: Plan): string {
  const withoutAmount = (owner: Plan | Scenario): object => ({
    ...owner,
    workers: null,
    load: owner.load && {
      ...withoutChainedStart(owner.load),
      ratePerSecond: null,
      curve: null,
      changes: null,
      random: 'random' in owner.load,
    },
  });
  const scenarios = plan.scenarios.map(withoutAmount);
  const ignored = { durationMs: null, fileName: null, shownTarget: null, warnings: null, fingerprint: null };
  // A run keeps the baseline with which it has begun.
  const written = { baseline: null, thresholds: (plan.thresholds ?? []).filter(({ baseline }) => !baseline) };
  return JSON.stringify({ ...withoutAmount(plan), scenarios, ...ignored, ...written }, inKeyOrder);
}

/** The run decides when a load with `afterScenario` starts, so only its length belongs to the plan. */
function withoutChainedStart(load: Plan['load']): object {
  const { follows, afterMs = 0, untilMs } = load;
  if (follows === undefined) return load;
  return { ...load, follows: { ...follows, earliestMs: null }, afterMs: null, untilMs: untilMs && untilMs - afterMs };
}

/** Sorts the keys, because the fields of a plan from the log may be in another order. */
function inKeyOrder(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
