import { changeLoadAsLeader, submitAsLeader } from '../../cluster/coordinator/leader-runs.ts';
import type { PlanSubmission, Reloaded } from '../../cluster/coordinator/run-service.ts';
import { isFallingAsleep } from '../../cluster/state/reducer/sleep.ts';
import { isOver } from '../../cluster/state/reducer/transitions.ts';
import { TuttiError } from '../../lib/errors.ts';
import { knownDurationMs } from '../../load/plan/estimates.ts';
import { metricsDelayMsOf } from '../../load/plan/monitoring.ts';
import type { Plan } from '../../load/plan/plan.ts';
import { unlessDeposed } from '../status/leader-journal.ts';
import { filesDigestIn, versionOf } from './names.ts';
import type { PlanVersions, PlanVersionsOptions } from './plan-versions.ts';
import { type SourcedPlan, submissionOf } from './source.ts';
import type { StopWatcher } from './stop-watcher.ts';

/** A shorter wait for other nodes gets no record. */
const noticeAfterMs = 12_000;
/** How long a plan waits for the nodes of its stack. Their machines exist by then, and only have to boot. */
const stackJoinsWithinMs = 300_000;

/** Resolves once the cluster is ready for a run and `isStackReady` holds, or as soon as a person asks for the plan. */
type UntilReady = (isStackReady: () => boolean) => Promise<void>;

export interface PlanSubmitterOptions extends PlanVersionsOptions {
  readonly versions: PlanVersions;
  /** Null if the source has no stop requests. */
  readonly stops: StopWatcher | null;
  readonly newRunId: () => string;
  /** What to do with a plan that arrives during a run and changes more than its load (CLUSTER_ON_RELOAD). */
  readonly onReload: 'refuse' | 'next';
}

/** Turns the plans of a source that all nodes share into runs, or into changes of the load (ADR 90). */
export class PlanSubmitter {
  readonly #options: PlanSubmitterOptions;
  readonly #versions: PlanVersions;
  readonly #electedAtMs: number;
  #waiting: SourcedPlan | null = null;

  constructor(options: PlanSubmitterOptions) {
    this.#options = options;
    this.#versions = options.versions;
    this.#electedAtMs = options.context.clock.nowMs();
  }

  currentRunId(): string | null {
    const { run } = this.#options.context.state();
    return run === null || isOver(run.phase) ? null : run.id;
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
  async submit(plan: SourcedPlan, isAsked: boolean, untilReady: UntilReady): Promise<Reloaded> {
    const { isRefusalFinal, journal } = this.#options;
    const version = versionOf(plan.submissionId);
    journal.label(version, plan.test?.label);
    await journal.recordDecision();
    // An older stop must end the run first, or this plan would only change a load that is about to stop.
    if (this.currentRunId() !== null) await this.#options.stops?.check();
    if (await this.#versions.isReplaced(version)) return unchanged;
    this.#waiting = null;
    if (!isAsked && !journal.isOpen(version)) {
      const answer = journal.answerTo(version);
      const isInvalid = answer?.state === 'refused' && version !== versionOf(journal.decision()?.submissionId ?? '');
      if (!isInvalid || isRefusalFinal) {
        await this.#versions.note(isInvalid ? answer.message : null);
        return unchanged;
      }
    }
    if (!isAsked && (await this.#versions.isTaken(version))) return this.#skip();
    try {
      return await this.#submit(this.#withOwnFiles(plan), isAsked, untilReady);
    } catch (thrown) {
      throw await this.#versions.recordFailure(plan, TuttiError.from(thrown), isAsked);
    }
  }

  /** Throws PLAN_INVALID if a test would run with other files than its own. A later reload runs it as an ordinary plan. */
  #withOwnFiles(plan: SourcedPlan): SourcedPlan {
    const { test, ...ordinary } = plan;
    if (test === undefined || test.files === filesDigestIn(plan.submissionId)) return plan;
    if (!this.#options.journal.isOpen(versionOf(plan.submissionId))) return ordinary;
    const names = [...Object.keys(plan.files ?? {}), ...(plan.missing?.paths ?? [])].join(', ');
    throw new TuttiError(
      'PLAN_INVALID',
      `a file of the stack's test was overwritten or deleted before it could start (${names})`,
    );
  }

  /** A run that began before a revision was deployed says nothing about it, so its test may not join that run. */
  #mayChangeLoad({ test }: SourcedPlan): boolean {
    if (test === undefined) return true;
    const { submissions } = this.#options.context.state();
    return submissions.some(
      ({ runId, submissionId }) => runId === this.currentRunId() && versionOf(submissionId) === test.adjusts,
    );
  }

  async #submit(plan: SourcedPlan, isAsked: boolean, untilReady: UntilReady): Promise<Reloaded> {
    const { context, journal, log, onReload, source } = this.#options;
    const version = versionOf(plan.submissionId);
    const checked = await context.checkPlan(plan.text, source.name, plan.files);
    const warnings = profileWarnings(plan, checked.profile);
    const decision = journal.decision()?.submissionId === plan.submissionId ? journal.decision() : undefined;
    if (decision !== undefined && decision.runId !== null) {
      await this.#versions.note(null);
      return { ...unchanged, runId: decision.runId };
    }
    await journal.replicate();
    const submission = submissionOf({ plan, source: source.kind, fileName: source.name, decision });
    const changed = this.#mayChangeLoad(plan) ? await changeLoadAsLeader(context, submission) : null;
    if (changed !== null) {
      log.info(
        { run: changed.runId, submission: plan.submissionId },
        'the run continues with the load of the new plan',
      );
      await journal.recordDecision(warnings);
      await this.#versions.take(version);
      return { ...unchanged, runId: changed.runId, changed: true };
    }
    if (this.currentRunId() === null) await this.#waitForNodes(plan, untilReady);
    const waitsFor = this.currentRunId();
    const isStopping = journal.current.records.some(({ state, run }) => state === 'stopping' && run === waitsFor);
    if ((onReload === 'next' || isStopping) && waitsFor !== null) {
      this.#waiting = plan;
      const message = `the plan is waiting until run ${waitsFor} has ended`;
      await journal.answer({ state: 'queued', plan: version, message, warnings }, isAsked);
      await this.#versions.note(isStopping ? message : `${message} (CLUSTER_ON_RELOAD=next)`, true);
      return { ...unchanged, waitsFor, version };
    }
    const started = await this.#start(plan, submission, isAsked);
    await journal.recordDecision([...timeLimitWarnings(plan, checked, context.unixMs()), ...warnings]);
    return started;
  }

  /** Returns the members of a stack whose machines are probably starting, or are about to power off and start again. */
  #bootingNodes({ stackRegions, startsMachines }: SourcedPlan): readonly string[] {
    const { clock, lastAgentOf, members, readers, state } = this.#options.context;
    if (stackRegions === undefined) return [];
    // Machines that were started together, by anyone, may boot minutes apart.
    const isWaking = clock.nowMs() < this.#electedAtMs + stackJoinsWithinMs;
    const connected = members();
    const isBooting = (node: string): boolean => {
      const agent = connected.find((each) => each.node === node);
      if (agent !== undefined) return isFallingAsleep(state(), agent);
      return startsMachines ?? (isWaking && lastAgentOf(node) === null);
    };
    return readers()
      .map(({ node }) => node)
      .filter(isBooting)
      .sort();
  }

  async #waitForNodes(plan: SourcedPlan, untilReady: UntilReady): Promise<void> {
    const { submissionId, test } = plan;
    const { context, journal } = this.#options;
    const { clock } = context;
    const version = versionOf(submissionId);
    const lacking = (): readonly string[] =>
      Object.entries(test?.nodes ?? {}).flatMap(([name, count]) =>
        context.members().filter(({ region }) => region === name).length < count ? [name] : [],
      );
    const cancel = clock.at(clock.nowMs() + noticeAfterMs, () => {
      const where = lacking().length === 0 ? '' : ` in ${lacking().join(', ')}`;
      const booting = where === '' ? this.#bootingNodes(plan) : [];
      const names = booting.length === 0 ? '' : ` (${booting.join(', ')})`;
      this.#versions
        .queue(version, `the plan is waiting for nodes${where} that are not connected yet${names}`)
        .catch(unlessDeposed);
    });
    const untilMs = clock.nowMs() + stackJoinsWithinMs;
    const isWanted = (): boolean => this.#versions.stored === version && journal.isOpen(version);
    const isComplete = (): boolean => lacking().length === 0 && this.#bootingNodes(plan).length === 0;
    await untilReady(() => isComplete() || clock.nowMs() >= untilMs || !isWanted()).finally(cancel);
  }

  #start(plan: SourcedPlan, submission: PlanSubmission, isAsked: boolean): Promise<Reloaded> {
    const { context, journal, log, newRunId, stops } = this.#options;
    const { submissionId } = submission;
    const version = versionOf(submissionId);
    const runId = newRunId();
    const start = async (isChecked = true): Promise<Reloaded> => {
      if (!isChecked && !isAsked) throw new TuttiError('BUSY', 'could not check for a stop request');
      if (!isAsked) await this.#confirm(version, plan);
      if (
        (await this.#versions.isReplaced(version)) ||
        (!isAsked && journal.answerTo(version)?.state === 'superseded')
      ) {
        await this.#versions.note(null);
        return unchanged;
      }
      if (!(await this.#versions.take(version)) && !isAsked) return this.#skip();
      const submitted = await submitAsLeader(context, submission, runId, this.#options.onReload === 'next');
      const message = submitted.created
        ? 'submitted the plan from its source'
        : 'the plan from the source has already started this run';
      log.info({ run: submitted.runId, submission: submissionId }, message);
      return { ...unchanged, ...submitted };
    };
    // During a run, the submission only gets the plan refused, and a stop is still meant for that run.
    return stops === null || this.currentRunId() !== null ? start() : stops.beforeRun(runId, start);
  }

  /** The watch may be seconds behind, so this supersedes a version that the source no longer holds. Rejects with BUSY. */
  async #confirm(version: string, { isWithdrawn }: SourcedPlan): Promise<void> {
    try {
      const { signal } = new AbortController();
      const stored = (await isWithdrawn?.(signal))
        ? null
        : await this.#options.source.stopRequests?.storedPlan(signal, version);
      if (stored !== undefined) await this.#versions.supersede(version, stored?.version ?? null);
    } catch (thrown) {
      throw new TuttiError('BUSY', TuttiError.from(thrown).message, { cause: thrown });
    }
  }

  async #skip(): Promise<Reloaded> {
    const remedy = 'to run it again, upload it again or use `tutti reload`';
    await this.#versions.note(`an earlier cluster has already started or refused this plan; ${remedy}`, true);
    return unchanged;
  }
}

const unchanged: Reloaded = { runId: '', created: false, missing: [], waitsFor: null, changed: false };

/** Warns if the stack's time limit would cut off a plan that starts at `unixMs`. */
export function timeLimitWarnings(
  { stopsAtUnixMs = Infinity }: Pick<SourcedPlan, 'stopsAtUnixMs'>,
  plan: Plan,
  unixMs: number,
): readonly string[] {
  const minuteMs = 60_000;
  const leftMs = stopsAtUnixMs - unixMs;
  // Pools stop later than announced, by the time that their update took. Long after that, the time is out of date.
  if (leftMs < -30 * minuteMs) return [];
  // The result takes up to a minute.
  if (leftMs > knownDurationMs(plan) + metricsDelayMsOf(plan) + minuteMs) return [];
  return [
    `the nodes reach their time limit in ${Math.max(1, Math.ceil(leftMs / minuteMs))} min, so the run may end without a result; ` +
      'see docs/reference/cloud-costs.md#time-limits',
  ];
}

function profileWarnings({ stackProfile }: SourcedPlan, profile: string | undefined): readonly string[] {
  if (stackProfile === undefined || stackProfile === profile) return [];
  const remedy = `add "profile: ${stackProfile}" to the plan, or set tutti:uploadProfile`;
  return [`the stack's profile ${stackProfile} does not apply to an uploaded plan; to use it, ${remedy}`];
}
