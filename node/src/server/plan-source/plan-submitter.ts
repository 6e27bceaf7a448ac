import { basename } from 'node:path/posix';
import type { LeaderContext } from '../../cluster/coordinator/context.ts';
import { changeLoadAsLeader, submitAsLeader, UnfitPlanError } from '../../cluster/coordinator/leader-runs.ts';
import type { PlanSubmission, Reloaded } from '../../cluster/coordinator/run-service.ts';
import { isOver } from '../../cluster/state/reducer/transitions.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import { InvalidPlanError } from '../../load/parsing.ts';
import { type LeaderJournal, unlessDeposed } from '../status/leader-journal.ts';
import {
  type PlanSource,
  type SourcedPlan,
  type StartedPlans,
  submissionOf,
  VersionError,
  versionOf,
} from './source.ts';
import type { StopWatcher } from './stop-watcher.ts';

/** How long a plan waits for a missing file or region. Files that are copied together with it arrive within this time. */
const incompleteWaitMs = 30_000;
/** A shorter wait for other nodes gets no record. */
const noticeAfterMs = 12_000;

export interface PlanSubmitterOptions {
  readonly source: PlanSource;
  readonly context: LeaderContext;
  readonly journal: LeaderJournal;
  /** Null if the source has no stop requests. */
  readonly stops: Pick<StopWatcher, 'beforeRun'> | null;
  /** Whether a refused version stays refused when its cause goes away, unless a person asks for it again. */
  readonly isRefusalFinal: boolean;
  readonly newRunId: () => string;
  /** What to do with a plan that arrives during a run and changes more than its load (CLUSTER_ON_RELOAD). */
  readonly onReload: 'refuse' | 'next';
  /** Null if only the log remembers which plans were started. */
  readonly started: StartedPlans | null;
  readonly clusterId: () => string;
  readonly log: Log;
}

/** Submits the plans of a source that all nodes share, and records what becomes of each version (ADR 90). */
export class PlanSubmitter {
  readonly #options: PlanSubmitterOptions;
  /** The version that the source holds, as far as is known, or null if it is empty. */
  #storedVersion: string | null | undefined;
  /** The versions that the source held before, and that may still need their answer. */
  readonly #replaced = new Set<string>();
  #waiting: SourcedPlan | null = null;
  #incomplete: { readonly version: string; readonly untilMs: number } | null = null;

  constructor(options: PlanSubmitterOptions) {
    this.#options = options;
  }

  currentRunId(): string | null {
    const { run } = this.#options.context.state();
    return run === null || isOver(run.phase) ? null : run.id;
  }

  /** Call this when the source is found to hold a version, or none. It supersedes any other that has not started. */
  found(version: string | null): void {
    const { journal } = this.#options;
    const before = this.#storedVersion;
    this.#storedVersion = version;
    if (before === version) return;
    for (const each of [journal.queuedVersion(), before]) if (each != null) this.#replaced.add(each);
  }

  /** Returns the waiting plan, if there is one, once no run is in progress. */
  takeWaiting(): SourcedPlan | null {
    const plan = this.#waiting;
    if (plan === null || this.currentRunId() !== null) return null;
    this.#waiting = null;
    return plan;
  }

  /**
   * Submits a plan unless its version has had its answer. If a person asked for it (`isAsked`), a refused plan is
   * submitted again, and so is one with other files, or one that another cluster has started. Waits for `untilReady`
   * before it starts a run. Rejects with PLAN_INVALID, with BUSY while a file may still arrive, or like any submission.
   */
  async submit(plan: SourcedPlan, isAsked: boolean, untilReady: () => Promise<void>): Promise<Reloaded> {
    const { isRefusalFinal, journal } = this.#options;
    const version = versionOf(plan.submissionId);
    await journal.recordDecision();
    if (await this.#isReplaced(version)) return unchanged;
    this.#waiting = null;
    if (!isAsked && !journal.isOpen(version)) {
      const answer = journal.answerTo(version);
      const isInvalid = answer?.state === 'refused' && version !== versionOf(journal.decision()?.submissionId ?? '');
      if (!isInvalid || isRefusalFinal) {
        await this.note(isInvalid ? answer.message : null);
        return unchanged;
      }
    }
    if (!isAsked && (await this.isTaken(version))) return this.#skip();
    try {
      return await this.#submit(plan, isAsked, untilReady);
    } catch (thrown) {
      throw await this.#recordFailure(plan, TuttiError.from(thrown), isAsked);
    }
  }

  /** Records what a failed read means for the versions of the plan. Rejects with NOT_LEADER or OUTCOME_UNKNOWN. */
  async recordFailedRead(error: TuttiError): Promise<void> {
    const { journal } = this.#options;
    if (!(error instanceof VersionError)) return this.#supersede();
    const { version, message, isPermanent } = error;
    if ((await this.#isReplaced(version)) || !journal.isOpen(version) || (await this.isTaken(version))) return;
    if (isPermanent) await this.#refuse(version, message);
    else await this.#queue(version, `the plan is waiting until its files can be read: ${message}`);
  }

  /** Resolves with whether an earlier cluster has answered this version. Rejects with OUTCOME_UNKNOWN. */
  async isTaken(version: string): Promise<boolean> {
    return (await this.#askStarted('isTaken', version)) === true;
  }

  /** Logs the problem once and reports it to every node. Never rejects, because the next attempt reports it again. */
  async note(reason: string | null, isWaiting = false): Promise<void> {
    const { context, log, source } = this.#options;
    if ((context.state().sourceProblem?.reason ?? null) === reason) return;
    if (isWaiting) log.info({ source: source.name }, reason ?? '');
    else if (reason !== null) log.error({ source: source.name }, `cannot run a plan from the source: ${reason}`);
    try {
      await context.propose({ kind: 'noteSource', source: source.kind, reason, isWaiting });
    } catch (thrown) {
      const why = TuttiError.from(thrown).message;
      log.debug({ why }, 'could not tell the other nodes about the problem with the source yet');
    }
  }

  async #submit(plan: SourcedPlan, isAsked: boolean, untilReady: () => Promise<void>): Promise<Reloaded> {
    const { context, journal, log, onReload, source } = this.#options;
    const version = versionOf(plan.submissionId);
    const { profile } = await context.checkPlan(plan.text, source.name, plan.files);
    const warnings = profileWarnings(plan, profile);
    const decision = journal.decision()?.submissionId === plan.submissionId ? journal.decision() : undefined;
    if (decision !== undefined && decision.runId !== null) {
      await this.note(null);
      return { ...unchanged, runId: decision.runId };
    }
    await journal.replicate();
    const submission = submissionOf({ plan, source: source.kind, fileName: source.name, decision });
    const changed = await changeLoadAsLeader(context, submission);
    if (changed !== null) {
      log.info(
        { run: changed.runId, submission: plan.submissionId },
        'the run continues with the load of the new plan',
      );
      await journal.recordDecision(warnings);
      await this.#askStarted('take', version);
      return { ...unchanged, runId: changed.runId, changed: true };
    }
    if (this.currentRunId() === null) await this.#waitForNodes(version, untilReady);
    const waitsFor = this.currentRunId();
    if (onReload === 'next' && waitsFor !== null) {
      this.#waiting = plan;
      const message = `the plan is waiting until run ${waitsFor} has ended`;
      await journal.answer({ state: 'queued', plan: version, message, warnings }, isAsked);
      await this.note(`${message} (CLUSTER_ON_RELOAD=next)`, true);
      return { ...unchanged, waitsFor };
    }
    const started = await this.#start(submission, isAsked);
    await journal.recordDecision(warnings);
    return started;
  }

  #waitForNodes(version: string, untilReady: () => Promise<void>): Promise<void> {
    const { clock } = this.#options.context;
    const cancel = clock.at(clock.nowMs() + noticeAfterMs, () => {
      this.#queue(version, 'the plan is waiting for nodes that are not connected yet').catch(unlessDeposed);
    });
    return untilReady().finally(cancel);
  }

  #start(submission: PlanSubmission, isAsked: boolean): Promise<Reloaded> {
    const { context, journal, log, newRunId, stops } = this.#options;
    const { submissionId } = submission;
    const version = versionOf(submissionId);
    const runId = newRunId();
    const start = async (): Promise<Reloaded> => {
      if ((await this.#isReplaced(version)) || (!isAsked && journal.answerTo(version)?.state === 'superseded')) {
        await this.note(null);
        return unchanged;
      }
      if ((await this.#askStarted('take', version)) === false && !isAsked) return this.#skip();
      const submitted = await submitAsLeader(context, submission, runId);
      const message = submitted.created
        ? 'submitted the plan from its source'
        : 'the plan from the source has already started this run';
      log.info({ run: submitted.runId, submission: submissionId }, message);
      return { ...unchanged, ...submitted };
    };
    // During a run, the submission only gets the plan refused, and a stop is still meant for that run.
    return stops === null || this.currentRunId() !== null ? start() : stops.beforeRun(runId, start);
  }

  /** Records why a plan was not accepted, and returns the error for the caller. */
  async #recordFailure(plan: SourcedPlan, error: TuttiError, isAsked: boolean): Promise<TuttiError> {
    const { context, journal, source } = this.#options;
    const version = versionOf(plan.submissionId);
    const { code, message } = error;
    if (code === 'RUN_IN_PROGRESS') await journal.recordDecision();
    if (code === 'UPGRADE_NEEDED') await this.#queue(version, message);
    if ((code !== 'PLAN_INVALID' && code !== 'NOT_SET_UP') || !journal.isOpen(version)) return error;
    const lacking = whatIsLacking(plan, error);
    const nowMs = context.clock.nowMs();
    if (this.#incomplete?.version !== version) this.#incomplete = { version, untilMs: nowMs + incompleteWaitMs };
    if (lacking !== null && !isAsked && nowMs < this.#incomplete.untilMs) {
      const waiting = `the plan waits up to ${incompleteWaitMs / 1000} s for ${lacking}`;
      await this.#queue(version, waiting);
      await this.note(`${waiting}: ${message}`, true);
      return new TuttiError('BUSY', waiting, { cause: error });
    }
    // Consul does not notice the same text, and the text need not change if the cause lies elsewhere.
    const again = source.kind === 'gcs' ? 'upload the plan again' : 'delete the key of the plan and put it again';
    const isTextWrong = error instanceof InvalidPlanError && lacking === null;
    await this.#refuse(version, isTextWrong ? message : `${message}\nAfter you have fixed that, ${again}.`);
    return error;
  }

  #queue(plan: string, message: string): Promise<void> {
    return this.#options.journal.answer({ state: 'queued', plan, message });
  }

  async #refuse(plan: string, message: string): Promise<void> {
    if (this.#options.isRefusalFinal) await this.#askStarted('take', plan);
    await this.#options.journal.answer({ state: 'refused', plan, message });
  }

  /** Supersedes what the source no longer holds, and resolves with whether that includes this version. */
  async #isReplaced(version: string): Promise<boolean> {
    await this.#supersede();
    return this.#storedVersion !== undefined && version !== this.#storedVersion;
  }

  async #supersede(): Promise<void> {
    const { journal } = this.#options;
    for (const plan of this.#replaced) {
      const stored = this.#storedVersion;
      const why = stored == null ? 'it was deleted' : `${stored} has replaced it`;
      if (plan !== stored && journal.isOpen(plan) && !(await this.isTaken(plan)))
        await journal.answer({ state: 'superseded', plan, message: `the plan will not run, because ${why}` });
      this.#replaced.delete(plan);
    }
  }

  /**
   * Asks the record of started plans, or resolves with null if there is no such record. Rejects with OUTCOME_UNKNOWN,
   * after which the plan is tried again.
   */
  async #askStarted(question: keyof StartedPlans, version: string): Promise<boolean | null> {
    const { started, clusterId } = this.#options;
    try {
      return (await started?.[question](version, clusterId())) ?? null;
    } catch (thrown) {
      const message = `cannot find out whether the plan has run before: ${TuttiError.from(thrown).message}`;
      await this.note(message);
      throw new TuttiError('OUTCOME_UNKNOWN', message, { cause: thrown });
    }
  }

  async #skip(): Promise<Reloaded> {
    const remedy = 'to run it again, upload it again or use `tutti reload`';
    await this.note(`an earlier cluster has started this plan, or refused it; ${remedy}`, true);
    return unchanged;
  }
}

const unchanged: Reloaded = { runId: '', created: false, missing: [], waitsFor: null, changed: false };

/** Names what a refused plan lacks if that may still arrive, and returns null otherwise. */
function whatIsLacking({ missing }: SourcedPlan, error: TuttiError): string | null {
  if (error instanceof UnfitPlanError) return 'nodes in all of its regions';
  if (missing === undefined || !(error instanceof InvalidPlanError)) return null;
  // Imports are searched in several places, so a path that was not found need not be the problem.
  const isNeeded = error.problems.some(
    ({ code, message }) => code === 'missingFile' || missing.paths.some((path) => message.includes(basename(path))),
  );
  return isNeeded ? missing.paths.join(', ') : null;
}

function profileWarnings({ stackProfile }: SourcedPlan, profile: string | undefined): readonly string[] {
  if (stackProfile === undefined || stackProfile === profile) return [];
  const remedy = `add "profile: ${stackProfile}" to the plan, or set tutti:uploadProfile`;
  return [`the stack's profile ${stackProfile} does not apply to an uploaded plan; to use it, ${remedy}`];
}
