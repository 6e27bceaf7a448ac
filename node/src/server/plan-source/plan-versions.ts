import { basename } from 'node:path/posix';
import type { LeaderContext } from '../../cluster/coordinator/context.ts';
import { UnfitPlanError } from '../../cluster/coordinator/leader-runs.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import { InvalidPlanError } from '../../load/parsing.ts';
import type { LeaderJournal } from '../status/leader-journal.ts';
import { versionOf } from './names.ts';
import { type PlanSource, type SourcedPlan, type StartedPlans, VersionError } from './source.ts';

/** How long a plan waits for a missing file or region. Files that are copied together with it arrive within this time. */
const incompleteWaitMs = 30_000;

export interface PlanVersionsOptions {
  readonly source: PlanSource;
  readonly context: LeaderContext;
  readonly journal: LeaderJournal;
  /** Whether a refused version stays refused when its cause goes away, unless a person asks for it again. */
  readonly isRefusalFinal: boolean;
  /** Null if only the log remembers which plans were started. */
  readonly started: StartedPlans | null;
  readonly clusterId: () => string;
  readonly log: Log;
}

/**
 * Knows which version a shared source holds, and answers the versions that do not become a run. Its methods reject with
 * NOT_LEADER or OUTCOME_UNKNOWN, after which the plan is tried again.
 */
export class PlanVersions {
  readonly #options: PlanVersionsOptions;
  #stored: string | null | undefined;
  /** The versions that the source held before, and that may still need their answer. */
  readonly #replaced = new Set<string>();
  #incomplete: { readonly version: string; readonly untilMs: number } | null = null;

  constructor(options: PlanVersionsOptions) {
    this.#options = options;
  }

  /** The version that the source holds: null if it is empty, and undefined until this leader has read it. */
  get stored(): string | null | undefined {
    return this.#stored;
  }

  /** Call this when the source is found to hold a version, or none. It supersedes any other that has not started. */
  found(version: string | null): void {
    if (this.#stored === version) return;
    for (const each of [this.#options.journal.queuedVersion(), this.#stored])
      if (each != null) this.#replaced.add(each);
    this.#stored = version;
  }

  /** Supersedes what the source no longer holds, and resolves with whether that includes this version. */
  async isReplaced(version: string): Promise<boolean> {
    await this.#supersedeReplaced();
    return this.#stored !== undefined && version !== this.#stored;
  }

  async #supersedeReplaced(): Promise<void> {
    for (const plan of this.#replaced) {
      await this.supersede(plan, this.#stored ?? null);
      this.#replaced.delete(plan);
    }
  }

  /** Supersedes a version that has not started, unless it is the one that the source holds. */
  async supersede(plan: string, stored: string | null): Promise<void> {
    const { journal } = this.#options;
    const why = stored === null ? 'it was deleted' : `${stored} has replaced it`;
    if (plan !== stored && journal.isOpen(plan) && !(await this.isTaken(plan)))
      await journal.answer({ state: 'superseded', plan, message: `the plan will not run, because ${why}` });
  }

  queue(plan: string, message: string): Promise<void> {
    return this.#options.journal.answer({ state: 'queued', plan, message });
  }

  /** Records what a failed read means for the versions of the plan. */
  async recordFailedRead(error: TuttiError): Promise<void> {
    if (!(error instanceof VersionError)) return this.#supersedeReplaced();
    const { version, message, isPermanent } = error;
    if ((await this.isReplaced(version)) || !this.#options.journal.isOpen(version) || (await this.isTaken(version)))
      return;
    if (!isPermanent && this.#mayWait(version)) await this.queue(version, waitingFor('a file that cannot be read'));
    else await this.#refuse(version, this.#withNextStep(message));
  }

  /** Records why a plan was not accepted. Returns the error for the caller, which is BUSY while the plan still waits. */
  async recordFailure(plan: SourcedPlan, error: TuttiError, isAsked: boolean): Promise<TuttiError> {
    const { journal, source } = this.#options;
    const version = versionOf(plan.submissionId);
    const { code, message } = error;
    if (code === 'RUN_IN_PROGRESS') await journal.recordDecision();
    if (code === 'UPGRADE_NEEDED') await this.queue(version, message);
    if ((code !== 'PLAN_INVALID' && code !== 'NOT_SET_UP') || !journal.isOpen(version)) return error;
    const lacking = whatIsLacking(plan, error);
    if (lacking !== null && !isAsked && this.#mayWait(version)) {
      await this.queue(version, waitingFor(lacking));
      await this.note(`${waitingFor(lacking)}: ${message}`, true);
      return new TuttiError('BUSY', waitingFor(lacking), { cause: error });
    }
    const isFileMissing = error instanceof InvalidPlanError && lacking !== null;
    const place = isFileMissing ? `\nThe nodes looked for ${lacking} beside ${source.name}.` : '';
    const isTextWrong = error instanceof InvalidPlanError && lacking === null;
    // `pulumi up` says how to repeat the stack's own test.
    await this.#refuse(version, isTextWrong || plan.test ? message + place : this.#withNextStep(message + place));
    return error;
  }

  /** Resolves with whether an earlier cluster has answered this version. */
  async isTaken(version: string): Promise<boolean> {
    return (await this.#askStarted('isTaken', version)) === true;
  }

  /** Keeps later clusters from starting this version. Resolves with false if another cluster was first. */
  async take(version: string): Promise<boolean> {
    return (await this.#askStarted('take', version)) !== false;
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

  #mayWait(version: string): boolean {
    const nowMs = this.#options.context.clock.nowMs();
    if (this.#incomplete?.version !== version) this.#incomplete = { version, untilMs: nowMs + incompleteWaitMs };
    return nowMs < this.#incomplete.untilMs;
  }

  /** If the cause lies outside the plan, its text stays the same, and Consul does not notice such a write. */
  #withNextStep(message: string): string {
    const again =
      this.#options.source.kind === 'gcs' ? 'upload the plan again' : 'delete the key of the plan and put it again';
    return `${message}\nAfter you have fixed that, ${again}.`;
  }

  async #refuse(plan: string, message: string): Promise<void> {
    if (this.#options.isRefusalFinal) await this.take(plan);
    await this.#options.journal.answer({ state: 'refused', plan, message });
  }

  /** Asks the record of started plans, or resolves with null if there is no such record. */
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
}

const waitingFor = (what: string): string => `the plan waits up to ${incompleteWaitMs / 1000} s for ${what}`;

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
