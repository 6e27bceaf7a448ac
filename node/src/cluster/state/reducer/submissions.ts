import { emptySeries } from '../../../load/aggregate/counting.ts';
import { refuse, type ApplyResult, type CommandOf } from './apply-result.ts';
import type { CommandResult } from '../commands.ts';
import type { ClusterState, Run, SourceDecision, Submission } from '../state.ts';
import { isFallingAsleep } from './sleep.ts';
import { isOver } from './transitions.ts';
import { followsTimestamps, schedulesOf } from '../../../load/plan/schedules.ts';

/** Clients retry within minutes, and a hundred runs take hours. */
const maxSubmissions = 100;
/** Each node with a plan file is one source. This is far more than a cluster has members. */
const maxSources = 100;

/**
 * Returns the result for a repeated submission id: the earlier run if the plan is the same, and a refusal otherwise.
 */
export function resultOfRepeat({ submissionId, runId, planHash }: Submission, again: string): CommandResult {
  if (again === planHash) return { ok: true, runId };
  const message = `${submissionId} was already used for another plan (run ${runId}): use a new key for a new plan`;
  return { ok: false, code: 'KEY_REUSED', message };
}

/**
 * Starts a run for the plan unless another one is in progress. The decision on a plan from a source is final. Unlike a
 * client, a source does not learn that its plan was refused, so the plan must not start later (ADR 83).
 */
export function submitRun(state: ClusterState, command: CommandOf<'submitRun'>): ApplyResult {
  const { source, submissionId, planHash } = command;
  const decided = state.sources.find((each) => each.submissionId === submissionId);
  const applied = decided === undefined ? createRun(state, command) : { state, result: resultOfDecision(decided) };
  const { result } = applied;
  if (source === null || (!result.ok && result.code !== 'RUN_IN_PROGRESS')) return applied;
  const answer = result.ok ? { runId: result.runId, refusal: null } : { runId: null, refusal: result.message };
  return { state: withSourceDecision(applied.state, source, { submissionId, planHash, ...answer }), result };
}

/**
 * Records the decision on the plan from a source. If `source` is null, a client submitted the plan, and nothing is
 * recorded.
 */
export function withSourceDecision(
  state: ClusterState,
  source: string | null,
  decision: Omit<SourceDecision, 'source'>,
): ClusterState {
  if (source === null) return state;
  const others = state.sources.filter((each) => each.source !== source);
  const sources = [...others, { source, ...decision }].slice(-maxSources);
  const sourceProblem = state.sourceProblem?.source === source ? null : state.sourceProblem;
  return { ...state, sources, sourceProblem };
}

/** Records, for each source whose plan was refused earlier, that this plan now runs after all. */
export function clearRefusals(
  sources: readonly SourceDecision[],
  planHash: string,
  runId: string,
): readonly SourceDecision[] {
  return sources.map((each) =>
    each.runId === null && each.planHash === planHash ? { ...each, runId, refusal: null } : each,
  );
}

export function withSubmission(submissions: readonly Submission[], submission: Submission): readonly Submission[] {
  return [...submissions, submission].slice(-maxSubmissions);
}

function resultOfDecision({ runId, refusal }: SourceDecision): CommandResult {
  if (runId !== null) return { ok: true, runId };
  return { ok: false, code: 'RUN_IN_PROGRESS', message: refusal ?? 'the plan was refused' };
}

function createRun(state: ClusterState, command: CommandOf<'submitRun'>): ApplyResult {
  const earlier = state.submissions.find((each) => each.submissionId === command.submissionId);
  if (earlier !== undefined) return { state, result: resultOfRepeat(earlier, command.planHash) };
  if (state.run !== null && !isOver(state.run.phase)) {
    const { id, phase, plan } = state.run;
    const isFixed = schedulesOf(plan).some(followsTimestamps);
    const why = isFixed ? ', and a load that follows timestamps cannot change during its run' : '';
    const remedy =
      phase.name === 'draining'
        ? 'it is already ending, so wait until it has ended'
        : 'wait until it has ended, or stop it';
    const message =
      command.source === null
        ? `run ${id} is in progress (${phase.name}): ${remedy}`
        : `run ${id} was in progress (${phase.name}) when the plan was submitted${why}`;
    return { state, result: { ok: false, code: 'RUN_IN_PROGRESS', message } };
  }
  if (state.submissions.some((each) => each.runId === command.runId)) {
    return refuse(state, `run ${command.runId} already exists`);
  }
  if (command.expected.some((agent) => isFallingAsleep(state, agent))) {
    const message = 'the nodes are powering off, because they were idle: upload the plan, which wakes them';
    return { state, result: { ok: false, code: 'BUSY', message } };
  }
  const { runId: id, submissionId, planText, plan, planHash, expected, missing, submittedAtUnixMs } = command;
  const run: Run = {
    id,
    submissionId,
    planText,
    planHash,
    plan,
    ...(command.rules !== undefined && { rules: command.rules }),
    ...(command.hasPassedValues && { hasPassedValues: true }),
    ...(command.label !== undefined && { label: command.label }),
    ...(command.expectedRegions && { expectedRegions: command.expectedRegions }),
    ...(command.skippedThresholds && { skippedThresholds: command.skippedThresholds }),
    submittedAtUnixMs,
    startedAtUnixMs: null,
    phase: { name: 'preparing' },
    expected,
    missing,
    attempt: 1,
    failedAttempts: 0,
    acknowledgements: [],
    tables: [],
    changes: [],
    horizonMs: 0,
    horizonMovedAtMs: 0,
    standstills: [],
    agents: [],
    regions: [],
    ...emptySeries,
    elections: [],
  };
  const submissions = withSubmission(state.submissions, { submissionId, planHash, runId: id });
  const sources = clearRefusals(state.sources, planHash, id);
  return { state: { ...state, run, submissions, sources }, result: { ok: true, runId: id } };
}

/** Records the leader's problem with the shared source, so that every node can report it. A null reason clears it. */
export function noteSource(state: ClusterState, { source, reason, isWaiting }: CommandOf<'noteSource'>): ApplyResult {
  const sourceProblem = reason === null ? null : { source, reason, isWaiting };
  return { state: { ...state, sourceProblem }, result: { ok: true, runId: '' } };
}

/** Returns why the plan from this source is not run, or null if there is no problem. */
export function problemOfSource({ sourceProblem, sources }: ClusterState, source: string): string | null {
  if (sourceProblem?.source === source) return sourceProblem.reason;
  return sources.find((each) => each.source === source)?.refusal ?? null;
}
