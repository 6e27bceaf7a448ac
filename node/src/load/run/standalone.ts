import { randomUUID } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { systemClock, type Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { fingerprintOf } from '../judge/baseline/index.ts';
import { planHash } from '../validate/plan-hash.ts';
import { stoppedGraceMs } from '../plan/limits.ts';
import { buildReport, prepareReport, type ReportInput } from '../aggregate/build-report.ts';
import { setupFailure, type Hook } from '../aggregate/setup-teardown.ts';
import { buildLiveRun } from '../aggregate/live-run.ts';
import type { LiveRun, RunProgress } from '../result/progress.ts';
import type { RunReport } from '../result/schema/report.ts';
import { termsOf } from '../schedule/load-changes.ts';
import type { LoadChange } from '../schedule/requested-change.ts';
import type { Generators } from './generators/generators.ts';
import { Monitor, type MonitoredPlan } from './monitoring/monitor.ts';
import { openOutputs, type RunOutput } from './output.ts';
import { savePeriodically } from './partial-saves.ts';
import { StandaloneLoad } from './standalone-load.ts';
import type { RunControls, StandaloneOptions } from './standalone-options.ts';
import { StandaloneResult } from './standalone-result.ts';
import type { SharedValues } from '../generator/run-context.ts';
import { countRows, findsRows } from '../plan/found-rows.ts';

export type { RunControls, StandaloneOptions };

const progressEveryMs = 500;

/**
 * Runs a plan on this machine alone, with the same generators and the same report as a cluster. Rejects with
 * GENERATOR_FAILED if the generators cannot be prepared, with NOT_SET_UP if a query of the plan is refused, and with the
 * error of an output that cannot be opened.
 */
export async function runStandalone(options: StandaloneOptions): Promise<RunReport> {
  if (options.plan.standby !== undefined)
    options.log.warn({}, 'no standby load is sent, because this command ends with the run; use a cluster (tutti node)');
  const run = new StandaloneRun(options);
  options.onCreated?.(run);
  const observed = { id: run.id, splits: options.plan.splits ?? [], input: () => run.input(), isReporter: () => true };
  const output = openOutputs(options.outputs ?? [], observed);
  try {
    if (options.outputs !== undefined)
      await output.ready?.catch((error: unknown) => {
        // The live page outlasts the run, and shows why it ended.
        run.abort(TuttiError.from(error).message);
        throw error;
      });
    if (options.plan.monitoring !== undefined) await run.checkQueries();
    // The run may have been stopped in the meantime.
    return options.signal.aborted ? run.abort() : await run.toEnd(output);
  } finally {
    await output.close();
  }
}

/** Takes a run through its stages (preparation, setup, load, teardown and the target's metrics), and reports its progress. */
class StandaloneRun implements RunControls {
  readonly id: string;
  readonly #options: StandaloneOptions;
  readonly #clock: Clock;
  readonly #result: StandaloneResult;
  readonly #load: StandaloneLoad;
  readonly #monitor: Monitor;
  #metricsDueMs: number | null = null;
  #hasBegunSetup = false;
  #lastLive: LiveRun | null = null;
  #buildingLive: Promise<void> | null = null;
  #openedConnections: number | null = null;
  #cancelProgress: (() => void) | undefined;
  #cancelSaves: (() => void) | undefined;
  #cancelSetupTimeout: (() => void) | undefined;

  constructor(options: StandaloneOptions) {
    const { files, plan, planText } = options;
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.id = plan.metadata.runId ?? `run-${randomUUID().slice(0, 8)}`;
    const tested = { ...plan, fingerprint: fingerprintOf(plan) };
    this.#result = new StandaloneResult(tested, { id: this.id, planHash: planHash(planText, files) });
    this.#load = new StandaloneLoad(this.id, options, this.#clock, this.#result);
    this.#monitor = new Monitor(options, this.#clock, options.unixMs);
  }

  input(): ReportInput {
    return this.#result.reportInput(this.#load.status);
  }

  report(): RunReport {
    return buildReport(this.input());
  }

  reportForTerminal(): RunReport {
    const input = this.input();
    return buildReport(input.run.bodies === 'shown' ? input : { ...input, run: { ...input.run, bodies: 'terminal' } });
  }

  async live(): Promise<LiveRun> {
    const [progress, { terms }] = [this.progress(), this.#result];
    const input = await prepareReport(this.#result.copiedInput(this.#load.status), nextTurn);
    return buildLiveRun(input, progress, terms, termsOf(this.#options.plan));
  }

  progress(): RunProgress {
    const progress = this.#result.progress(this.#load.status, this.#load.elapsedMs);
    if (this.#metricsDueMs !== null)
      return { ...progress, metricsDueInMs: Math.max(0, this.#metricsDueMs - this.#clock.nowMs()) };
    return this.#openedConnections === null ? progress : { ...progress, openedConnections: this.#openedConnections };
  }

  changeLoad(change: LoadChange): void {
    this.#load.change(change);
  }

  async toEnd(output: RunOutput): Promise<RunReport> {
    const { plan, signal } = this.#options;
    const generators = this.#load.open(output, (connections) => {
      this.#openedConnections = connections;
      this.#showProgress();
    });
    const onStop = (): void => this.#stop(generators);
    signal.addEventListener('abort', onStop, { once: true });
    try {
      const outcome = await generators.prepare();
      this.#openedConnections = null;
      // A signal to the whole process group may end a starting generator just before the signal reaches this process,
      // so wait one turn for it.
      if (!outcome.ok) await nextTurn();
      if (signal.aborted) return this.abort();
      if (!outcome.ok) {
        const message = `the run could not be prepared (step: ${outcome.step}): ${outcome.message}`;
        // The live page outlasts the run, and shows why it ended.
        this.abort(message);
        throw new TuttiError('GENERATOR_FAILED', message);
      }
      const failure = await this.#runHook(generators, 'setup');
      const isMonitored = failure === null && plan.monitoring !== undefined;
      const offsetMs = isMonitored ? await this.#monitor.sourceOffsetMs(this.#monitored, signal) : undefined;
      if (failure !== null || this.#isStopped) {
        if (failure === null) await this.#runHook(generators, 'teardown');
        return this.abort(failure === null || this.#isStopped ? 'stopped' : setupFailure(failure));
      }
      const startMs = this.#load.start();
      this.#showProgressFrom(startMs);
      this.#saveFrom(startMs);
      await this.#load.ended();
      await this.#runHook(generators, 'teardown');
      await this.#readMetrics(startMs, offsetMs);
      const { status } = this.#load;
      this.#load.status = {
        ...status,
        ...(status.abortReason === undefined ? { state: 'finished' } : { state: 'aborted', ended: status.abortReason }),
      };
      this.#showProgress();
      return this.report();
    } finally {
      signal.removeEventListener('abort', onStop);
      this.#cancelProgress?.();
      this.#cancelSaves?.();
      this.#cancelSetupTimeout?.();
      await this.#load.close();
    }
  }

  /** Ends a run before its start. */
  abort(ended = 'stopped'): RunReport {
    this.#load.status = { state: 'aborted', ended, endMs: this.#options.plan.durationMs };
    return this.report();
  }

  get #isStopped(): boolean {
    return this.#options.signal.aborted;
  }

  get #monitored(): MonitoredPlan {
    const { plan, readSecrets } = this.#options;
    return { plan, secrets: async () => (await readSecrets?.(plan)) ?? {} };
  }

  /** Rejects with NOT_SET_UP if the source of the plan's `monitoring` refuses a query. */
  async checkQueries(): Promise<void> {
    const { log, signal } = this.#options;
    const refusal = await this.#monitor.check(this.#monitored, (text) => log.warn({}, text), signal);
    if (refusal === null || signal.aborted) return;
    this.abort(refusal);
    throw new TuttiError('NOT_SET_UP', refusal);
  }

  async #readMetrics(startMs: number, sourceOffsetMs: number | undefined): Promise<void> {
    const { plan, signal } = this.#options;
    if (plan.monitoring === undefined) return;
    const { ended, endMs: durationMs } = this.#load.status;
    this.#metricsDueMs = startMs + durationMs + plan.monitoring.delayMs;
    const sourceStartUnixMs = sourceOffsetMs === undefined ? undefined : startMs + sourceOffsetMs;
    const time = { startUnixMs: this.#result.startedAtUnixMs!, sourceStartUnixMs, startMs, durationMs };
    const stop = ended === 'stopped' ? AbortSignal.abort() : signal;
    this.#result.readings = await this.#monitor.read(this.#monitored, time, stop);
    this.#metricsDueMs = null;
  }

  /** Runs the setup or the teardown, if the plan has it. Returns why it failed, or null. */
  async #runHook(generators: Generators, hook: Hook): Promise<string | null> {
    if (this.#options.plan[hook] === undefined) return null;
    this.#hasBegunSetup ||= hook === 'setup';
    const beganMs = this.#clock.nowMs();
    this.#result.hooks[hook] = { state: 'running' };
    this.#showProgressFrom(beganMs);
    const result = await generators.runHook(hook);
    this.#cancelSetupTimeout?.();
    const durationMs = Math.round(this.#clock.nowMs() - beganMs);
    if (!result.ok) {
      const { teardown } = result;
      this.#result.hooks[hook] = { state: 'failed', durationMs, reason: result.message };
      if (teardown !== undefined) this.#result.hooks.teardown = teardown;
      return result.message;
    }
    this.#result.hooks[hook] = { state: 'succeeded', durationMs };
    if (hook === 'setup') await this.#share(generators, result.values);
    return null;
  }

  async #share(generators: Generators, values: SharedValues): Promise<void> {
    const { plan, signal } = this.#options;
    generators.setValues(values);
    if (!findsRows(plan)) return;
    this.#result.setRowCounts(countRows(plan, values));
    // The start waits until the generators have read their rows.
    if (signal.aborted) return;
    await new Promise<void>((resolve) => {
      signal.addEventListener('abort', () => resolve(), { once: true });
      generators.confirm(resolve);
    });
    this.#cancelSetupTimeout?.();
  }

  #stop(generators: Generators): void {
    if (this.#load.status.state !== 'preparing') return this.#load.stop();
    const close = (): void => void generators.close();
    // A setup gets time to finish, so that the teardown can undo it.
    if (this.#hasBegunSetup && this.#options.plan.teardown !== undefined)
      this.#cancelSetupTimeout = this.#clock.at(this.#clock.nowMs() + stoppedGraceMs, close);
    else close();
  }

  #saveFrom(startMs: number): void {
    const { savePartial } = this.#options;
    if (savePartial === undefined) return;
    const input = (): ReportInput => this.#result.partialInput(this.#load.status);
    this.#cancelSaves = savePeriodically({ id: this.id, startMs, input }, savePartial, this.#clock);
  }

  #showProgressFrom(atMs: number): void {
    this.#cancelProgress?.();
    this.#cancelProgress = this.#clock.at(atMs, () => {
      this.#showProgress();
      this.#showProgressFrom(atMs + progressEveryMs);
    });
  }

  #showProgress(): void {
    this.#options.onProgress(this.progress(), () => this.#latestLive());
  }

  /** Returns the last view that was built, and begins the next. This thread also deals rows, so it must not block. */
  #latestLive(): LiveRun {
    // Before the start, a view has no measurements and costs little.
    if (this.#lastLive === null || this.#lastLive.progress.state === 'preparing')
      this.#lastLive = buildLiveRun(
        this.#result.copiedInput(this.#load.status),
        this.progress(),
        this.#result.terms,
        termsOf(this.#options.plan),
      );
    else
      this.#buildingLive ??= this.live().then((live) => {
        this.#lastLive = live;
        this.#buildingLive = null;
      });
    return this.#lastLive;
  }
}
