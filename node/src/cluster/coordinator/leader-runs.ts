import { sleepUntil } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { buildReportInSlices, prepareReport } from '../../load/aggregate/build-report.ts';
import { fingerprintOf } from '../../load/baselines.ts';
import { travellingBytes, withFileName } from '../../load/plan/plan-files.ts';
import { schedulesOf } from '../../load/plan/schedules.ts';
import { warning } from '../../load/plan/warning.ts';
import { newestRules } from '../../load/result/compat/counting-rules.ts';
import type { LiveRun } from '../../load/result/progress.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { planHash } from '../../load/running.ts';
import { termsOf } from '../../load/schedule/load-changes.ts';
import { changedLoads, type LoadChange } from '../../load/schedule/requested-change.ts';
import { termFields } from '../../load/schedule/schedule-tables.ts';
import type { CommandBody, CommandResult } from '../state/commands.ts';
import { rememberRegions } from '../state/expected-regions.ts';
import { mayChangeLoad } from '../state/reducer/horizon.ts';
import { currentTerms, differInLoadAlone } from '../state/reducer/load-change.ts';
import { isOver } from '../state/reducer/transitions.ts';
import { standbyOf } from '../state/standby.ts';
import type { ClusterState, Run } from '../state/state.ts';
import { countedSeconds, liveRun, reportInput, runProgress } from '../state/views.ts';
import { missingRegions, type LeaderContext } from './context.ts';
import { hastenEnd, stopRun } from './controllers/finish.ts';
import type { PlanSubmission, RunProgress, Submitted } from './run-service.ts';
import { goneAfterMs } from './timings.ts';

/** A larger plan would delay the horizon of a run in progress, which travels in the same log. */
const largePlanBytes = 32 * 1024;
const placeholderPlan = `
version: "1.0"
config: { baseUrl: "http://placeholder.invalid", duration: 1s }
load: { model: rps, target: 1 }
scenarios: [{ name: placeholder, steps: [{ request: { method: GET, path: / } }] }]
`;

/** The plan is valid by itself, but the nodes of this cluster cannot send it. */
export class UnfitPlanError extends TuttiError {}

/**
 * Commits a new run for the agents that are connected to this leader. A new leader first waits a few seconds for
 * missing members. Those still missing after that are named in the result, and may join the run later. If another run
 * gets in first, a plan that `queues` rejects with BUSY, because the log would refuse it for good.
 */
export async function submitAsLeader(
  context: LeaderContext,
  { planText, files, submissionId, source, fileName, passed, label, expectedRegions }: PlanSubmission,
  runId: string,
  queues = false,
): Promise<Submitted> {
  const checked = await context.checkPlan(planText, fileName, files, passed);
  const { warnings, shownTarget, ...plan } = checked;
  const checkTurn = (): void => {
    const { run } = context.state();
    if (queues && run !== null && !isOver(run.phase) && run.submissionId !== submissionId)
      throw new TuttiError('BUSY', `run ${run.id} has started first`);
  };
  checkTurn();
  const mayStart = mayStartRun(context.state(), { planText, submissionId });
  const missing = mayStart ? await context.waitForMembers(missingRegions(plan, context.members()) !== null) : [];
  const refusal = mayStart ? missingRegions(plan, context.members()) : null;
  if (refusal !== null) throw new UnfitPlanError('PLAN_INVALID', refusal);
  // The members get the values before the run is proposed, so that an accepted run survives the death of this leader.
  if (passed !== undefined) await context.shareValues(runId, passed, peersOf(context));
  const command = {
    kind: 'submitRun',
    runId,
    planText,
    rules: newestRules,
    submissionId,
    source: source ?? null,
    planHash: planHash(planText, files),
    ...(passed && { hasPassedValues: true as const }),
    expected: context.members(),
    missing,
    submittedAtUnixMs: Math.round(context.unixMs()),
  } as const;
  if (!mayStart && planText.length + travellingBytes(files ?? {}) > largePlanBytes) {
    const earlier = await decideWithoutPlan(context, command);
    if (earlier !== null) return { runId: earlier, created: earlier === runId, missing: [] };
  }
  shareDigestKey(context, runId);
  const advice = context.timingsAdvice();
  const allWarnings = advice === null ? warnings : [warning('cluster_timings', 'run', advice), ...(warnings ?? [])];
  const absent = missing.flatMap((node) => context.lastAgentOf(node) ?? []);
  const whole = {
    ...command,
    plan: {
      ...withFileName(plan, fileName),
      fingerprint: fingerprintOf(plan),
      ...(allWarnings && { warnings: allWarnings }),
      ...(shownTarget && { shownTarget }),
    },
    ...(label && { label }),
    ...(expectedRegions ? { expectedRegions } : rememberRegions([...command.expected, ...absent], command.expected)),
  };
  const propose = (): Promise<CommandResult> => {
    checkTurn();
    return context.propose(whole);
  };
  // A submission during a run must not delay the horizon of that run.
  const result = await (mayStart ? context.exclusively(propose) : propose());
  const accepted = runIdOrThrow(result);
  const created = accepted === runId;
  if (created && missing.length > 0)
    context.log.warn({ run: runId, missing }, 'starting without members that are not connected');
  if (created) for (const { text } of allWarnings ?? []) context.log.warn({ run: runId }, text);
  return { runId: accepted, created, missing: created ? missing : [], ...(advice !== null && { warning: advice }) };
}

/**
 * Lets the log refuse a submission, or recognize it as a repeat, without carrying its plan. Returns the run of a
 * repeat, or null if the plan could start after all. The placeholder can never start, because its run id is taken.
 */
async function decideWithoutPlan(
  context: LeaderContext,
  command: Omit<Extract<CommandBody, { kind: 'submitRun' }>, 'plan'>,
): Promise<string | null> {
  const { warnings: _warnings, ...plan } = await context.checkPlan(placeholderPlan);
  const { runId } = context.state().submissions.at(-1)!;
  const result = await context.propose({ ...command, runId, plan, planText: placeholderPlan });
  return !result.ok && result.code === 'STALE_COMMAND' ? null : runIdOrThrow(result);
}

/** The key travels while the run is being committed, so nothing waits for it. */
function shareDigestKey(context: LeaderContext, runId: string): void {
  context.shareDigestKey(runId, peersOf(context)).catch((thrown: unknown) => {
    context.log.debug({ run: runId, why: TuttiError.from(thrown).message }, 'nodes that need the key will ask for it');
  });
}

const peersOf = (context: LeaderContext): readonly string[] =>
  context.members().flatMap(({ node }) => (node === context.self.node ? [] : [node]));

/**
 * Gives the current run the load of this plan. Returns null if the plan differs in more than its load, or if the run
 * has ended or is about to. Rejects with BUSY until the start of the run is scheduled; the load can change after that.
 * The run keeps the limits from its baseline.
 */
export async function changeLoadAsLeader(
  context: LeaderContext,
  { planText, files, submissionId, source, fileName }: PlanSubmission,
): Promise<{ readonly runId: string } | null> {
  const plan = await context.checkPlan(planText, fileName, files);
  return context.exclusively(async () => {
    const { run } = context.state();
    if (run === null || !differInLoadAlone(run.plan, plan) || !takesNewLoad(run)) return null;
    const result = await context.propose({
      kind: 'changeLoad',
      runId: run.id,
      submissionId,
      source: source ?? null,
      planHash: planHash(planText, files),
      ...termFields(schedulesOf(plan).map(termsOf)),
    });
    return { runId: runIdOrThrow(result) };
  });
}

/** Applies a change that a user asks for. See `RunService.changeLoad`; rejects with BUSY before the run has begun. */
export function adjustLoadAsLeader(
  context: LeaderContext,
  {
    runId,
    change,
    submissionId,
  }: { readonly runId: string; readonly change: LoadChange; readonly submissionId: string },
): Promise<{ readonly runId: string }> {
  return context.exclusively(async () => {
    const { run, submissions } = context.state();
    if (submissions.some((each) => each.submissionId === submissionId)) return { runId };
    if (run?.id !== runId || !takesNewLoad(run))
      throw new TuttiError('RUN_NOT_FOUND', `${runId} is not in progress, or is about to end`);
    const terms = changedLoads(run.plan, currentTerms(run), change, run.horizonMs);
    const submission = { submissionId, source: null, planHash: planHash(JSON.stringify(terms)) };
    return {
      runId: runIdOrThrow(await context.propose({ kind: 'changeLoad', runId, ...submission, ...termFields(terms) })),
    };
  });
}

/** Returns false if the run has ended or is about to. Throws BUSY until its start is scheduled. */
function takesNewLoad(run: Run): boolean {
  if (run.phase.name === 'preparing' || run.phase.name === 'ready')
    throw new TuttiError('BUSY', `run ${run.id} is ${run.phase.name}: its load can change once it has begun`);
  return mayChangeLoad(run) && run.horizonMs < run.plan.durationMs;
}

/** Returns whether the submission may start a run. If not, there is no need to wait for missing members. */
function mayStartRun({ run, submissions, sources }: ClusterState, { submissionId }: PlanSubmission): boolean {
  if (run !== null && !isOver(run.phase)) return false;
  return ![...submissions, ...sources].some((each) => each.submissionId === submissionId);
}

/**
 * Brakes a run and commits its stop. Before its start is scheduled, the run is aborted. After the run, stops its
 * standby load, if there is any. Rejects with RUN_NOT_FOUND if it is not the current run or belongs to another tenant.
 */
export async function stopAsLeader(
  context: LeaderContext,
  { tenant, runId }: { readonly tenant: string | null; readonly runId: string },
): Promise<{ readonly runId: string }> {
  const run = currentRun(context.state());
  if (run.id !== runId) throw new TuttiError('RUN_NOT_FOUND', `${runId} is neither the current run nor the last one`);
  const isStandby = standbyOf(run) !== null;
  if (isOver(run.phase) && !isStandby) return { runId };
  if (tenant !== null && tenant !== run.plan.metadata.tenant) {
    throw new TuttiError('RUN_NOT_FOUND', `no run of tenant ${tenant} is in progress`);
  }
  context.brake(runId);
  if (isStandby) return { runId: runIdOrThrow(await context.propose({ kind: 'endStandby', runId })) };
  if (await abortUnlessScheduled(context, runId)) return { runId };
  if (currentRun(context.state()).phase.name === 'scheduled') {
    // A refusal means that the run is already running or has ended. `stopRun` checks the phase again.
    await context.propose({ kind: 'markRunning', runId });
  }
  if (!(await stopRun(context, runId))) await hastenEnd(context, runId);
  return { runId };
}

/** Aborts the run if its start is not scheduled yet. Returns whether it did. */
function abortUnlessScheduled(context: LeaderContext, runId: string): Promise<boolean> {
  return context.exclusively(async () => {
    const { run } = context.state();
    if (run?.id !== runId || (run.phase.name !== 'preparing' && run.phase.name !== 'ready')) return false;
    // This must be the same reason as in a normal stop: commands that wait for the run then exit with 105.
    runIdOrThrow(await context.propose({ kind: 'abortRun', runId, reason: 'stopped' }));
    return true;
  });
}

/** Returns the progress of the current run, or of the last one. Throws RUN_NOT_FOUND if there has been no run. */
export function progressOf(context: LeaderContext, runMs: (runId: string) => number | null): RunProgress {
  const run = currentRun(context.state());
  return runProgress(run, elapsedMs(run, runMs), isConnected(context));
}

/** Like `progressOf`, plus the data for the live page. Any node can compute it, without asking the leader. */
export async function liveRunOf(
  node: Pick<LeaderContext, 'state' | 'presence' | 'runMs' | 'clock'>,
): Promise<LiveRun | null> {
  const { run } = node.state();
  if (run === null) return null;
  const input = await prepareReport(reportInput(run, isConnected(node)), () => nextTurn(node));
  return liveRun(run, elapsedMs(run, node.runMs), isConnected(node), input);
}

function elapsedMs(run: Run, runMs: (runId: string) => number | null): number {
  return run.phase.name === 'finished' ? Infinity : Math.max(0, runMs(run.id) ?? countedSeconds(run) * 1_000);
}

export function reportOf(context: LeaderContext): Promise<RunReport> {
  return buildReportInSlices(reportInput(currentRun(context.state()), isConnected(context)), () => nextTurn(context));
}

const nextTurn = ({ clock }: Pick<LeaderContext, 'clock'>): Promise<void> => sleepUntil(clock, clock.nowMs());

/** A connection that recovers at once does not count as lost, just as for the assignment of stripes. */
function isConnected({ presence }: Pick<LeaderContext, 'presence'>): (key: string) => boolean {
  return (key) => presence.downForMs(key) <= goneAfterMs;
}

function currentRun(state: ClusterState): Run {
  if (state.run === null) throw new TuttiError('RUN_NOT_FOUND', 'there has been no run yet');
  return state.run;
}

function runIdOrThrow(result: CommandResult): string {
  if (!result.ok) throw new TuttiError(result.code, result.message);
  return result.runId;
}
