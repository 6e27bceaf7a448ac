import { randomUUID } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { createGeneratorPool } from './generators/generator-pool.ts';
import { readingTimeMs, seedOf, type Generators } from './generators/generators.ts';
import { systemClock, type Clock } from '../../lib/clock.ts';
import { deferred } from '../../lib/async/deferred.ts';
import { TuttiError } from '../../lib/errors.ts';
import { planHash } from '../plan/check/plan-hash.ts';
import type { LoadChange } from '../schedule/requested-change.ts';
import { endOfIterations } from '../schedule/fixed-iterations.ts';
import { termsOf } from '../schedule/load-changes.ts';
import { stoppedGraceMs, timeToFinishMs } from '../plan/graceful-stop.ts';
import { describeThreshold } from '../plan/thresholds.ts';
import { buildReport } from '../result/build/build-report.ts';
import { buildLiveRun } from '../result/live-run.ts';
import type { LiveRun, RunProgress } from '../result/progress.ts';
import type { RunReport } from '../result/schema/report.ts';
import { setupFailure, type Hook } from '../result/build/setup-teardown.ts';
import { openMetricsPort } from './metrics-port.ts';
import { standaloneNode, StandaloneResult, usefulGenerators, type RunStatus } from './standalone-result.ts';
import type { RunControls, StandaloneOptions } from './standalone-options.ts';

export type { RunControls, StandaloneOptions };

/**
 * The time allowed for starting the generators and resolving host names. A machine that needs longer could not keep to
 * a schedule either.
 */
const prepareTimeoutMs = 30_000;
/** The time between the order to start and the start itself. A generator that reads the order later still fires all its arrivals. */
const startLeadMs = 25;
/**
 * How far ahead the generators may fire, as in a cluster. If this process pauses, they stop. A stop takes effect at the
 * horizon, so no generator has fired beyond it, however late it learns of the stop. The time is shorter than in a
 * cluster, because it need not outlast an election, and because the user waits this long for a stop.
 */
const horizonLengthMs = 1_000;
const extendEveryMs = 100;
/**
 * Generators send their last interval at the deadline. One that has not sent it after this time is stuck, and its
 * remaining arrivals count as lost.
 */
const lastCutMs = 5_000;
const progressEveryMs = 500;

/**
 * Runs a plan on this machine alone, with the same generators and the same report as a cluster. Rejects with
 * GENERATOR_FAILED if the generators cannot be prepared, and with SETTINGS_INVALID if the address for the metrics is not
 * one of this machine. If only its port is in use, the run serves no metrics.
 */
export async function runStandalone(options: StandaloneOptions): Promise<RunReport> {
  if (options.plan.standby !== undefined) {
    options.log.warn({}, 'no standby load is sent, because this command ends with the run; use a cluster (tutti node)');
  }
  const run = new StandaloneRun(options);
  options.onCreated?.(run);
  const metrics = options.metricsAddress === null ? null : await openMetrics(options.metricsAddress, options, run);
  try {
    // The run may have been stopped while the metrics port was opened.
    return options.signal.aborted ? run.abort() : await run.toEnd();
  } finally {
    await metrics?.close();
  }
}

async function openMetrics(
  address: NonNullable<StandaloneOptions['metricsAddress']>,
  { hostNames, log, metricsToken }: StandaloneOptions,
  run: StandaloneRun,
): Promise<{ close(): Promise<void> } | null> {
  try {
    return await openMetricsPort(address, hostNames, () => run.report(), metricsToken);
  } catch (thrown) {
    const error = TuttiError.from(thrown);
    if (error.code !== 'ADDRESS_IN_USE') throw error;
    log.warn({}, `this run serves no metrics: ${error.message}`);
    return null;
  }
}

class StandaloneRun implements RunControls {
  readonly id: string;
  readonly #options: StandaloneOptions;
  readonly #clock: Clock;
  readonly #result: StandaloneResult;
  readonly #timers = new Map<string, () => void>();
  readonly #ended = deferred<undefined>();
  #status: RunStatus;
  /** Null before the start. */
  #generators: Generators | null = null;
  #startMs: number | null = null;
  #horizonMs = 0;
  #hasBegunSetup = false;

  constructor(options: StandaloneOptions) {
    const { files, plan, planText } = options;
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.id = plan.metadata.runId ?? `run-${randomUUID().slice(0, 8)}`;
    this.#result = new StandaloneResult(plan, {
      id: this.id,
      planHash: planHash(planText, files),
    });
    this.#status = { state: 'preparing', ended: null, endMs: plan.durationMs };
  }

  report(): RunReport {
    return buildReport(this.#result.reportInput(this.#status));
  }

  reportForTerminal(): RunReport {
    const input = this.#result.reportInput(this.#status);
    return buildReport(input.run.bodies === 'shown' ? input : { ...input, run: { ...input.run, bodies: 'terminal' } });
  }

  live(): LiveRun {
    return buildLiveRun(
      this.#result.reportInput(this.#status),
      this.#progress(),
      this.#result.terms,
      termsOf(this.#options.plan),
    );
  }

  changeLoad(change: LoadChange): void {
    const { endMs, state } = this.#status;
    if (state === 'preparing') throw new TuttiError('BUSY', 'the load can change once the run has begun');
    if (state !== 'running' || this.#horizonMs >= endMs)
      throw new TuttiError('RUN_NOT_FOUND', `${this.id} is not in progress, or is about to end`);
    this.#result.changeLoad(change, this.#horizonMs);
    this.#generators!.setTables(this.#result.tables);
    this.#planEnd(this.#generators!);
  }

  async toEnd(): Promise<RunReport> {
    const { signal } = this.#options;
    const generators = this.#createGenerators();
    const onStop = (): void => this.#stop(generators);
    signal.addEventListener('abort', onStop, { once: true });
    try {
      const outcome = await generators.prepare();
      // A signal to the whole process group may end a starting generator just before it reaches this process.
      if (!outcome.ok) await nextTurn();
      if (signal.aborted) return this.abort();
      if (!outcome.ok) {
        const message = `the run could not be prepared (step: ${outcome.step}): ${outcome.message}`;
        // The live page outlasts the run, and shows why it ended.
        this.abort(message);
        throw new TuttiError('GENERATOR_FAILED', message);
      }
      const failure = await this.#runHook(generators, 'setup');
      if (failure !== null || this.#isStopped) {
        if (failure === null) await this.#runHook(generators, 'teardown');
        return this.abort(failure === null || this.#isStopped ? 'stopped' : setupFailure(failure));
      }
      this.#start(generators);
      await this.#ended.promise;
      for (const name of ['end', 'horizon', 'deadline']) this.#timers.get(name)?.();
      await this.#runHook(generators, 'teardown');
      this.#status = { ...this.#status, state: 'finished' };
      this.#showProgress();
      return this.report();
    } finally {
      signal.removeEventListener('abort', onStop);
      for (const cancel of this.#timers.values()) cancel();
      await generators.close();
    }
  }

  get #isStopped(): boolean {
    return this.#options.signal.aborted;
  }

  /** Runs the setup or the teardown, if the plan has it. Returns why it failed, or null. */
  async #runHook(generators: Generators, part: Hook): Promise<string | null> {
    if (this.#options.plan[part] === undefined) return null;
    this.#hasBegunSetup ||= part === 'setup';
    const beganMs = this.#clock.nowMs();
    this.#result.noteOnce(part, { state: 'running' });
    this.#tick(beganMs);
    const result = await generators.runHook(part);
    this.#timers.get('interruptSetup')?.();
    const durationMs = Math.round(this.#clock.nowMs() - beganMs);
    if (!result.ok) {
      this.#result.noteOnce(part, { state: 'failed', durationMs, reason: result.message });
      return result.message;
    }
    this.#result.noteOnce(part, { state: 'succeeded', durationMs });
    if (part === 'setup') generators.setValues(result.values);
    return null;
  }

  /** Ends a run before its start. */
  abort(ended = 'stopped'): RunReport {
    this.#status = { state: 'aborted', ended, endMs: this.#options.plan.durationMs };
    return this.report();
  }

  #createGenerators(): Generators {
    const { generators: wanted, launcher, log, plan, readSecrets, sourceAddresses = [] } = this.#options;
    const create =
      this.#options.createGenerators ??
      createGeneratorPool({
        count: usefulGenerators(plan, wanted),
        sourceAddresses,
        allowMetadataAddresses: this.#options.allowMetadataAddresses ?? false,
        googleAudiences: this.#options.googleAudiences ?? [],
        clock: this.#clock,
        log,
        niceCommand: null,
        ...(launcher !== undefined && { launcher }),
        ...(readSecrets !== undefined && { readSecrets }),
      });
    const job = {
      // The terminal shows bodies in any case.
      plan: { ...plan, showBodies: true } as const,
      seed: seedOf(this.id),
      slot: standaloneNode,
      prepareTimeoutMs: prepareTimeoutMs + readingTimeMs(plan),
    };
    const generators = create(job, {
      onStarted: (lateMs) => this.#result.started(lateMs),
      onInterval: (interval) => {
        this.#result.add(interval);
        if (interval.final) this.#ended.resolve(undefined);
        else this.#stopAtThreshold(generators);
      },
      onIterations: () => queueMicrotask(() => this.#deal(generators)),
      onFault: (message) => {
        const living = generators.aliveCount();
        log.error({ why: message, living }, 'a generator failed');
        if (living > 0 || this.#status.state === 'preparing') return;
        this.#result.hasFailed ||= this.#status.state === 'running';
        // The duration of a fixed number of iterations is only a cap, so no load was planned until then.
        const endMs = Math.min(this.#status.endMs, plan.load.iterations === undefined ? Infinity : this.#horizonMs);
        this.#status = { ...this.#status, state: 'draining', ended: 'every generator failed', endMs };
        this.#ended.resolve(undefined);
      },
    });
    return generators;
  }

  #deal(generators: Generators): void {
    const lastEndMs = this.#result.deal(generators.iterations!);
    if (lastEndMs === null || this.#status.state !== 'running' || generators.aliveCount() === 0) return;
    const atMs = Math.min(this.#status.endMs, endOfIterations(this.#result.load, lastEndMs));
    this.#drain(generators, 'completed', atMs);
  }

  #start(generators: Generators): void {
    const startMs = this.#clock.nowMs() + startLeadMs;
    this.#startMs = startMs;
    this.#generators = generators;
    generators.setTables(this.#result.tables);
    this.#extendHorizon(generators);
    generators.start(startMs);
    this.#result.planStart((this.#options.unixMs ?? Date.now)() + startLeadMs);
    this.#planEnd(generators);
    this.#tick(startMs);
  }

  #planEnd(generators: Generators): void {
    const { durationMs: endMs } = this.#result.terms;
    this.#status = { state: 'running', ended: null, endMs };
    this.#at('end', this.#startMs! + endMs, () => this.#drain(generators, 'completed', endMs));
  }

  #stop(generators: Generators): void {
    if (this.#status.state === 'preparing') {
      // A setup gets time to finish, so that the teardown can undo it.
      const waits = this.#hasBegunSetup && this.#options.plan.teardown !== undefined;
      if (waits) this.#at('interruptSetup', this.#clock.nowMs() + stoppedGraceMs, () => void generators.close());
      else void generators.close();
      return;
    }
    if (this.#status.state === 'running') return this.#drain(generators, 'stopped', this.#horizonMs);
    // The load is complete, so the stop only shortens the time to finish.
    const { deadlineMs = 0, endMs } = this.#status;
    const soonerMs = Math.max(endMs, this.#clock.nowMs() - this.#startMs!) + stoppedGraceMs;
    if (soonerMs < deadlineMs) this.#setDeadline(generators, soonerMs);
  }

  #stopAtThreshold(generators: Generators): void {
    if (this.#status.state !== 'running') return;
    const stoppedBy = this.#result.thresholdToStopAt();
    if (stoppedBy === null) return;
    const failed = describeThreshold(this.#options.plan.thresholds![stoppedBy]!);
    this.#options.log.warn({}, `stopping the run, because a threshold failed: ${failed}`);
    this.#stop(generators);
    this.#status = { ...this.#status, stoppedBy };
  }

  #extendHorizon(generators: Generators): void {
    const { durationMs } = this.#result.terms;
    const nowMs = this.#clock.nowMs();
    this.#horizonMs = Math.min(durationMs, Math.ceil(Math.max(0, nowMs - this.#startMs!)) + horizonLengthMs);
    generators.setHorizon(this.#horizonMs);
    if (this.#horizonMs < durationMs) {
      this.#at('horizon', nowMs + extendEveryMs, () => this.#extendHorizon(generators));
    }
  }

  #drain(generators: Generators, ended: 'completed' | 'stopped', atMs: number): void {
    for (const name of ['end', 'horizon']) this.#timers.get(name)?.();
    // After a pause of this process, the horizon may not have reached the end yet, but the generators need it there to
    // settle the last arrivals.
    if (this.#horizonMs < atMs) generators.setHorizon(atMs);
    this.#status = { state: 'draining', ended, endMs: atMs };
    this.#setDeadline(generators, atMs + timeToFinishMs(this.#options.plan, ended));
  }

  #setDeadline(generators: Generators, deadlineMs: number): void {
    this.#status = { ...this.#status, deadlineMs };
    generators.drain(this.#status.endMs, deadlineMs);
    this.#at('deadline', this.#startMs! + deadlineMs + lastCutMs, () => {
      this.#options.log.error({}, 'generators did not send their last measurements in time; the rest counts as lost');
      this.#ended.resolve(undefined);
    });
  }

  #tick(atMs: number): void {
    this.#at('progress', atMs, () => {
      this.#showProgress();
      this.#tick(atMs + progressEveryMs);
    });
  }

  #showProgress(): void {
    this.#options.onProgress(this.#progress(), () => this.live());
  }

  #progress(): RunProgress {
    return this.#result.progress(this.#status, this.#startMs === null ? 0 : this.#clock.nowMs() - this.#startMs);
  }

  #at(name: string, atMs: number, callback: () => void): void {
    this.#timers.get(name)?.();
    this.#timers.set(name, this.#clock.at(atMs, callback));
  }
}
