import type { RunService, StopRequest, Submitted } from '../../cluster/coordinator/run-service.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { LoadedPlan } from '../../load/editing.ts';
import { type CheckPlan, collectPlanFiles, type PlanChecker } from '../../load/parsing.ts';
import { fileAt, type PlanFiles, withFileName, withoutNamesakes } from '../../load/plan/plan-files.ts';
import { isStoppable, type LiveRun, type RunProgress } from '../../load/result/progress.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { planHash, type RunControls } from '../../load/running.ts';

export type LocalPlan = Omit<LoadedPlan, 'displayName'>;

export interface LocalRunsOptions {
  readonly checkPlan: CheckPlan;
  readonly filesNamedIn: PlanChecker['filesNamedIn'];
  /** Gives each submitted plan its baseline, and rejects if it cannot be compared. Absent without `--baseline`. */
  readonly withBaseline?: ((plan: LocalPlan) => Promise<LocalPlan>) | undefined;
  /** Runs the plan to its end. Must call `onCreated` synchronously. Aborting `signal` stops the run. */
  readonly execute: (plan: LocalPlan, signal: AbortSignal, onCreated: (run: RunControls) => void) => Promise<void>;
  /** Called if a submitted run fails, because the client has already received its response by then. */
  readonly onFailure: (error: unknown) => void;
}

interface LocalRun {
  readonly controls: RunControls;
  readonly plan: LocalPlan;
  readonly stop: AbortController;
}

/** Manages the runs of `tutti run --open`, one at a time, behind the same API as the runs of a cluster. */
export class LocalRuns implements RunService {
  readonly #options: LocalRunsOptions;
  /** By submission id. */
  readonly #submissions = new Map<string, { readonly planHash: string; readonly runId: string }>();
  /** The plan of the command line. Later plans may use its files, which the page does not have. */
  #first: LocalPlan | null = null;
  #last: LocalRun | null = null;
  /** Settles when the run in progress has ended and its reports are written. Null if there is none. */
  #running: Promise<unknown> | null = null;
  #isClosed = false;

  constructor(options: LocalRunsOptions) {
    this.#options = options;
  }

  /** Runs a plan to its end, and rejects if `execute` does. Throws RUN_IN_PROGRESS or SHUTTING_DOWN. */
  run(plan: LocalPlan): Promise<void> {
    if (this.#isClosed) throw new TuttiError('SHUTTING_DOWN', 'tutti run is shutting down');
    if (this.#running !== null)
      throw new TuttiError(
        'RUN_IN_PROGRESS',
        `run ${this.#runId()} is in progress: wait until it has ended${this.#last?.stop.signal.aborted === true ? '' : ', or stop it'}`,
      );
    this.#first ??= plan;
    const stop = new AbortController();
    const ended = this.#options
      .execute(plan, stop.signal, (controls) => (this.#last = { controls, plan, stop }))
      .finally(() => (this.#running = null));
    this.#running = Promise.allSettled([ended]);
    return ended;
  }

  /** Stops the run in progress, and resolves when it has ended. No other run starts after this. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#last?.stop.abort();
    await this.#running;
  }

  async submit(submission: Parameters<RunService['submit']>[0]): Promise<Submitted> {
    if (submission.passed !== undefined)
      throw new TuttiError(
        'NOT_SET_UP',
        'only a cluster takes values from --pass-env; list the variables in PLAN_ENV when you start tutti run',
      );
    const { planText, fileName, files: sent, submissionId } = submission;
    const checked = await this.#check(planText, fileName, sent);
    // The page offers a new run as soon as the last run has a result, so wait until that run's reports are written.
    if (this.#last !== null && !isStoppable(this.#last.controls.progress())) await this.#running;
    const compared = (await this.#options.withBaseline?.(checked)) ?? checked;
    const hash = planHash(planText, checked.files);
    const earlier = this.#submissions.get(submissionId);
    if (earlier?.planHash === hash) return { runId: earlier.runId, created: false, missing: [] };
    if (earlier !== undefined) throw new TuttiError('KEY_REUSED', `${submissionId} was already used for another plan`);
    this.run(compared).catch(this.#options.onFailure);
    this.#submissions.set(submissionId, { planHash: hash, runId: this.#runId() });
    return { runId: this.#runId(), created: true, missing: [] };
  }

  async validate({ planText, fileName, files }: Parameters<RunService['validate']>[0]): Promise<readonly string[]> {
    const { warnings = [] } = (await this.#check(planText, fileName, files)).plan;
    const getsBaseline = this.#options.withBaseline !== undefined;
    return warnings.filter(({ code }) => !getsBaseline || code !== 'baseline_missing').map(({ text }) => text);
  }

  changeLoad({ runId, change }: Parameters<RunService['changeLoad']>[0]): Promise<void> {
    return this.#with(runId, ({ controls }) => controls.changeLoad(change));
  }

  stop({ runId, tenant }: StopRequest): Promise<{ readonly runId: string }> {
    return this.#with(runId, ({ plan, stop }) => {
      if (runId === null && this.#running === null) throw new TuttiError('RUN_NOT_FOUND', 'no run is in progress');
      if (tenant !== null && tenant !== plan.plan.metadata.tenant)
        throw new TuttiError('RUN_NOT_FOUND', `no run of tenant ${tenant} is in progress`);
      stop.abort();
      return { runId: this.#runId() };
    });
  }

  progress(): Promise<RunProgress> {
    return this.#with(null, ({ controls }) => controls.progress());
  }

  report(): Promise<RunReport> {
    return this.#with(null, ({ controls }) => controls.report());
  }

  live(): Promise<LiveRun> | null {
    return this.#last?.controls.live() ?? null;
  }

  /** Returns the plan of the current or last run, with its secrets. */
  plan(): { readonly runId: string; readonly text: string } | null {
    return this.#last && { runId: this.#runId(), text: this.#last.plan.text };
  }

  async #check(text: string, fileName: string | undefined, sent: PlanFiles | undefined): Promise<LocalPlan> {
    const files = this.#first?.files ? await this.#completed(text, sent ?? {}, this.#first.files) : sent;
    // An unnamed plan finds its earlier runs by its file, which the editor does not send.
    const file = fileName ?? this.#last?.plan.plan.fileName ?? this.#first?.plan.fileName;
    const plan = withFileName(await this.#options.checkPlan(text, fileName, files), file);
    const largeFiles = plan.largeFiles?.map(({ path, sha256 }) => {
      const known = this.#first?.plan.largeFiles?.find((file) => file.sha256 === sha256);
      if (known !== undefined) return known;
      throw new TuttiError(
        'PLAN_INVALID',
        `${path} is too large to send with the plan; start this plan with tutti run`,
      );
    });
    return { plan: largeFiles === undefined ? plan : { ...plan, largeFiles }, text, ...(files && { files }) };
  }

  /** Adds those files of the first plan that this plan names and that were not sent. */
  #completed(text: string, sent: PlanFiles, first: PlanFiles): Promise<PlanFiles> {
    const unambiguous = withoutNamesakes(sent, Object.keys(first));
    const kept = Object.fromEntries(Object.entries(first).filter(([path]) => fileAt(unambiguous, path) === null));
    return collectPlanFiles(
      async (known) =>
        (await this.#options.filesNamedIn(text, known)).filter(({ path }) => fileAt(kept, path) !== null),
      {
        read(path) {
          const file = fileAt({ ...sent, ...kept }, path);
          return Promise.resolve(typeof file === 'string' ? Buffer.from(file, 'base64') : file && 'tooLarge');
        },
        summarize({ path }) {
          const file = fileAt(kept, path);
          return Promise.resolve(typeof file === 'string' ? null : file);
        },
        mayLeaveFolder: true,
      },
      sent,
    );
  }

  #runId(): string {
    return this.#last!.controls.id;
  }

  #with<Answer>(runId: string | null, act: (run: LocalRun) => Answer): Promise<Answer> {
    return Promise.resolve(this.#last).then((run) => {
      if (run === null) throw new TuttiError('RUN_NOT_FOUND', 'there has been no run yet');
      if (runId !== null && runId !== run.controls.id)
        throw new TuttiError('RUN_NOT_FOUND', `${runId} is neither the current run nor the last one`);
      return act(run);
    });
  }
}
