import { type Schedule, schedulesOf } from '../../../load/plan/schedules.ts';
import type { Command } from '../commands.ts';
import { baseFormat } from '../formats.ts';
import { rememberRegions } from '../expected-regions.ts';
import { withChange } from '../journal.ts';
import { standbyOf } from '../standby.ts';
import { agentKey, type ClusterState, type DrainOrder, type LostSpan, type Run } from '../state.ts';
import {
  changePhase,
  refuse,
  wrongPhase,
  type ApplyResult,
  type CommandOf,
  type RunOrRefusal,
} from './apply-result.ts';
import { endLoad } from './chains.ts';
import { countIntervals, widenSteps } from './count-intervals.ts';
import { assignStripes, extendHorizon, handOver, scheduleStart } from './horizon.ts';
import { changeLoad } from './load-change.ts';
import { dealBlocks, iterationsToDeal } from './pools.ts';
import { lostSpans, plannedEndMs } from './settle.ts';
import { abortAfterTeardown, awaitsTeardown, beginHook, endHook } from './setup-teardown.ts';
import { fallAsleep } from './sleep.ts';
import { noteSource, submitRun } from './submissions.ts';
import { isOver, shortensDrain } from './transitions.ts';
import { giveUpVisits, reportVisits } from './visits.ts';

export type { ApplyResult } from './apply-result.ts';
export { decodeCommand, encodeCommand } from '../codec.ts';

/** Limits the size of the state. Later elections are not recorded. */
const maxElections = 1_000;

export const initialState: ClusterState = {
  format: baseFormat,
  run: null,
  submissions: [],
  sources: [],
  sourceProblem: null,
  hosts: null,
};

/**
 * Applies a committed command to the replicated state. It is a pure function, so every node that applies the log in
 * order gets the same state. It returns a new state and leaves `before` as it is. `at` is the position in the log: if
 * its term is not that of the command, the command comes from a deposed leader and is refused (fencing). A refused
 * command does not change the run, but it still raises the format, because the log contains it all the same.
 */
export function apply(
  before: ClusterState,
  command: Command,
  at: { readonly index: number; readonly term: number },
): ApplyResult {
  const { format = baseFormat } = command;
  const state = format > before.format ? { ...before, format } : before;
  if (command.term !== at.term) {
    return refuse(state, `the command is from term ${command.term}, but log entry ${at.index} is from term ${at.term}`);
  }
  if (command.kind === 'submitRun') return submitRun(state, command);
  if (command.kind === 'noteSource') return noteSource(state, command);
  if (command.kind === 'sleep') return fallAsleep(state, command);
  if (command.kind === 'setHosts')
    return { state: { ...state, hosts: command.hosts }, result: { ok: true, runId: '' } };
  if (command.kind === 'changeJournal')
    return { state: { ...state, journal: withChange(state.journal, command) }, result: { ok: true, runId: '' } };
  const { run } = state;
  if (run === null || run.id !== command.runId) {
    const message = run === null ? 'there is no run' : `the current run is ${run.id}, not ${command.runId}`;
    return { state, result: { ok: false, code: 'RUN_NOT_FOUND', message } };
  }
  if (command.kind === 'endStandby') {
    const ended = standbyOf(run) === null ? state : { ...state, run: { ...run, hasStandbyEnded: true } as const };
    return { state: ended, result: { ok: true, runId: run.id } };
  }
  if (isOver(run.phase)) return refuse(state, `run ${run.id} is ${run.phase.name}`);
  if (command.kind === 'changeLoad') return changeLoad(state, run, command);
  const next = applyToRun(run, command);
  if (typeof next === 'string') return refuse(state, next);
  return {
    state: next === run ? state : { ...state, run: withElection(next, command) },
    result: { ok: true, runId: run.id },
  };
}

type RunCommand = Exclude<
  Command,
  { kind: 'submitRun' | 'noteSource' | 'sleep' | 'setHosts' | 'changeJournal' | 'changeLoad' | 'endStandby' }
>;

function applyToRun(run: Run, command: RunCommand): RunOrRefusal {
  switch (command.kind) {
    case 'acknowledge':
      return acknowledge(run, command);
    case 'retryPrepare':
      return retryPrepare(run, command);
    case 'scheduleStart':
      return scheduleStart(run, command);
    case 'markRunning':
      return changePhase(run, { kind: 'startReached' });
    case 'extendHorizon':
      return extendHorizon(run, command);
    case 'assignStripes':
      return assignStripes(run, command);
    case 'handOver':
      return handOver(run, command);
    case 'countIntervals':
      return isStarted(run) ? countIntervals(run, command) : wrongPhase(run, 'it has no intervals yet');
    case 'widenSteps':
      return widenSteps(run, command);
    case 'beginOnce':
      return beginHook(run, command);
    case 'endOnce':
      return endHook(run, command);
    case 'dealIterations':
      return dealBlocks(run, command);
    case 'reportVisits':
      return reportVisits(run, command);
    case 'giveUpVisits':
      return giveUpVisits(run, command);
    case 'endLoad':
      return endLoad(run, command);
    case 'beginDraining':
      if (run.phase.name === 'draining' && shortensDrain(run, command.stop))
        return { ...run, phase: { ...run.phase, stop: { ...run.phase.stop, deadlineMs: command.stop.deadlineMs } } };
      // Agents may already have started every arrival up to the horizon, so the run cannot end earlier.
      if (command.stop.atMs < Math.min(run.horizonMs, run.plan.durationMs) && !endsWithIterations(run, command.stop)) {
        return `the end at ${command.stop.atMs} ms is before the horizon at ${run.horizonMs} ms`;
      }
      return changePhase(run, { kind: 'drainOrdered', stop: command.stop });
    case 'finishRun':
      if (run.phase.name !== 'draining') return wrongPhase(run, 'it cannot finish');
      if (awaitsTeardown(run)) return `run ${run.id} waits for its teardown`;
      return changePhase(
        { ...run, ...(command.readings && { readings: command.readings }) },
        { kind: 'settled', lostSpans: lostSpans(run) },
      );
    case 'abortRun':
      if (!isStarted(run)) return abortAfterTeardown(run, command.reason);
      return changePhase(run, { kind: 'aborted', reason: command.reason, ...settledAtOnce(run) });
  }
}

/** Once each load has ended or has used up its iterations, nothing can start, wherever the horizon is. */
function endsWithIterations(run: Run, { reason, atMs }: DrainOrder): boolean {
  const isDone = (each: Schedule): boolean =>
    each.endMs <= atMs || (each.load.iterations !== undefined && iterationsToDeal(run, each) === 0);
  return reason === 'completed' && schedulesOf(run.plan).every(isDone);
}

/**
 * Records what is missing when a run is aborted, because no interval is counted after that. Even if no agent has
 * reported anything since the start was scheduled, agents that learn of the abort late may have sent load up to the
 * first horizon.
 */
function settledAtOnce(run: Run): { readonly endMs: number; readonly lostSpans: readonly LostSpan[] } {
  const isUnheard = run.phase.name === 'scheduled' && run.agents.length === 0;
  const endMs = isUnheard ? run.horizonMs : plannedEndMs(run);
  return { endMs, lostSpans: lostSpans(run, endMs) };
}

/** Records an election at a new leader's first command. A command without a run time gets the latest known one. */
function withElection(run: Run, command: RunCommand): Run {
  const { agents, elections, horizonMovedAtMs, phase } = run;
  if (!('start' in phase) || elections.length >= maxElections) return run;
  if (command.term <= (elections.at(-1)?.term ?? phase.start.term)) return run;
  const countedMs = 1_000 * agents.reduce((most, { lastInterval }) => Math.max(most, lastInterval + 1), 0);
  const atMs = command.kind === 'extendHorizon' ? command.runMs : Math.max(horizonMovedAtMs, countedMs);
  return { ...run, elections: [...elections, { term: command.term, atMs }] };
}

function isStarted(run: Run): boolean {
  return run.phase.name === 'scheduled' || run.phase.name === 'running' || run.phase.name === 'draining';
}

/**
 * Records an agent's acknowledgement of the latest attempt. A success is final, but a failure may be followed by a
 * success. An agent that was not expected joins the run.
 */
function acknowledge(run: Run, command: CommandOf<'acknowledge'>): RunOrRefusal {
  const { acknowledgement } = command;
  if (run.phase.name === 'draining') return wrongPhase(run, 'it accepts no further agents');
  if (acknowledgement.attempt !== run.attempt) {
    return `attempt ${acknowledgement.attempt} is not the latest one, ${run.attempt}`;
  }
  const key = agentKey(acknowledgement.agent);
  const before = run.acknowledgements.find((each) => agentKey(each.agent) === key);
  if (before !== undefined && (before.outcome.ok || !acknowledgement.outcome.ok)) return run;
  const others = run.acknowledgements.filter((each) => each !== before);
  const acknowledged: Run = { ...run, acknowledgements: [...others, acknowledgement] };
  const prepared = new Set(
    acknowledged.acknowledgements.filter((each) => each.outcome.ok).map((each) => agentKey(each.agent)),
  );
  const everyone = run.expected.every((agent) => prepared.has(agentKey(agent)));
  if (!everyone || run.phase.name !== 'preparing') return acknowledged;
  return changePhase(acknowledged, { kind: 'everyoneAcknowledged' });
}

function retryPrepare(run: Run, command: CommandOf<'retryPrepare'>): RunOrRefusal {
  if (run.phase.name !== 'preparing') return wrongPhase(run, 'it has already been prepared');
  if (command.attempt !== run.attempt + 1) return `attempt ${command.attempt} does not follow ${run.attempt}`;
  const { attempt, expected } = command;
  const kept = new Set(expected.map(agentKey));
  const dropped = run.expected.filter((agent) => !kept.has(agentKey(agent))).map((agent) => agent.node);
  const failedAttempts = run.failedAttempts + (dropped.length === 0 ? 1 : 0);
  const missing = [...run.missing, ...dropped];
  const regions = run.expectedRegions === undefined && rememberRegions(run.expected, expected);
  return { ...run, ...regions, attempt, failedAttempts, expected, missing, acknowledgements: [] };
}
