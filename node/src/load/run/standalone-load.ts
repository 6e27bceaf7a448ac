import { randomUUID } from 'node:crypto';
import { deferred } from '../../lib/async/deferred.ts';
import type { Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { brakeLeadMs, gracefulStopMsOf, stoppedGraceMs } from '../plan/limits.ts';
import { describeThreshold } from '../plan/thresholds.ts';
import { mayEndEarly } from '../schedule/pools.ts';
import type { LoadChange } from '../schedule/requested-change.ts';
import { latestTerms, totalConcurrency } from '../schedule/schedule-tables.ts';
import { createGeneratorPool } from './generators/generator-pool.ts';
import { readingTimeMs, seedOf, type Generators } from './generators/generators.ts';
import type { RunOutput } from './output.ts';
import type { StandaloneOptions } from './standalone-options.ts';
import { standaloneNode, type RunStatus, type StandaloneResult } from './standalone-result.ts';

/** The time allowed for starting the generators and resolving names. A slower machine could not keep a schedule. */
const prepareTimeoutMs = 30_000;
/** Generators get the order to start this much in advance. If one reads it late, it still fires all its arrivals. */
const startLeadMs = 25;
/**
 * How far ahead the generators may fire, as in a cluster. If this process pauses, they stop. The time is shorter than
 * in a cluster, because it need not outlast an election.
 */
const horizonLengthMs = 1_000;
const extendEveryMs = 100;
/** A generator whose last interval is this late after the deadline is stuck. Its remaining arrivals count as lost. */
const lastIntervalTimeoutMs = 5_000;

type Timer = 'end' | 'horizon' | 'deadline';

/** Drives the generators of a standalone run: starts the load, moves the horizon, and drains the load at the end. */
export class StandaloneLoad {
  status: RunStatus;
  readonly #runId: string;
  readonly #options: StandaloneOptions;
  readonly #clock: Clock;
  readonly #result: StandaloneResult;
  readonly #timers = new Map<Timer, () => void>();
  readonly #ended = deferred<undefined>();
  /** Set by `open`. */
  #generators!: Generators;
  #startMs: number | null = null;
  #horizonMs = 0;

  constructor(runId: string, options: StandaloneOptions, clock: Clock, result: StandaloneResult) {
    this.#runId = runId;
    this.#options = options;
    this.#clock = clock;
    this.#result = result;
    this.status = { state: 'preparing', ended: null, endMs: options.plan.durationMs };
  }

  /** The run time, or 0 if the start has not been set yet. */
  get elapsedMs(): number {
    return this.#startMs === null ? 0 : this.#clock.nowMs() - this.#startMs;
  }

  /** Creates the generators. The caller prepares them before `start`, and calls `close` at the end. */
  open({ onSamples }: RunOutput, onOpening: (connections: number) => void): Generators {
    const { generators: wanted, plan } = this.#options;
    const useful = totalConcurrency(latestTerms(plan, []));
    const create =
      this.#options.createGenerators ??
      createGeneratorPool({
        ...this.#options,
        count: Math.max(1, Math.min(wanted, useful)),
        clock: this.#clock,
        niceCommand: null,
      });
    const job = {
      // Always collect bodies, because the terminal shows them even without `config.showBodies`.
      plan: { ...plan, showBodies: true } as const,
      seed: seedOf(this.#runId),
      digestKey: randomUUID(),
      slot: standaloneNode,
      prepareTimeoutMs: prepareTimeoutMs + readingTimeMs(plan),
      ...(onSamples && { samples: { runId: this.#runId, onSamples } }),
    };
    return (this.#generators = create(job, {
      onOpening,
      onStarted: (lateMs) => this.#result.started(lateMs),
      onInterval: (interval) => {
        this.#result.add(interval);
        if (interval.final) return this.#ended.resolve(undefined);
        this.#stopAtThreshold();
        this.#abortAtExcess();
        this.#startNextLoads();
      },
      onRequest: () => queueMicrotask(() => this.#deal()),
      onFault: (message) => this.#onFault(message),
    }));
  }

  /** Starts the load, and returns the time of the start on the clock. */
  start(): number {
    const startMs = (this.#startMs = this.#clock.nowMs() + startLeadMs);
    this.#generators.setTables(this.#result.tables);
    this.#extendHorizon();
    this.#generators.start(startMs);
    this.#result.startedAtUnixMs = (this.#options.unixMs ?? Date.now)() + startLeadMs;
    this.#planEnd();
    return startMs;
  }

  /** Resolves when the last measurements have arrived, or can no longer arrive. */
  async ended(): Promise<void> {
    await this.#ended.promise;
    this.#cancel(...this.#timers.keys());
  }

  /** Implements `RunControls.changeLoad`. */
  change(change: LoadChange): void {
    const { endMs, state } = this.status;
    if (state === 'preparing') throw new TuttiError('BUSY', 'the load can change once the run has begun');
    if (state !== 'running' || this.#horizonMs >= endMs)
      throw new TuttiError('RUN_NOT_FOUND', `${this.#runId} is not in progress, or is about to end`);
    this.#result.changeLoad(change, this.#horizonMs);
    this.#generators.setTables(this.#result.tables);
    this.#planEnd();
  }

  /** Stops the load at once. If the load has already ended, this only shortens the graceful stop. */
  stop(): void {
    const { deadlineMs = 0, endMs, state } = this.status;
    const atMs = Math.min(endMs, this.#horizonMs, Math.ceil(this.elapsedMs) + brakeLeadMs);
    if (state === 'running') return this.#drain('stopped', atMs);
    const soonerMs = Math.max(endMs, this.elapsedMs) + stoppedGraceMs;
    if (soonerMs < deadlineMs) this.#setDeadline(soonerMs);
  }

  close(): Promise<void> {
    this.#cancel(...this.#timers.keys());
    return this.#generators.close();
  }

  #onFault(message: string): void {
    const { log, plan } = this.#options;
    const living = this.#generators.aliveCount();
    log.error({ why: message, living }, 'a generator failed');
    if (living > 0 || this.status.state === 'preparing') return;
    this.#result.hasFailed ||= this.status.state === 'running';
    // With a fixed number of iterations, the duration is only a cap, so the planned load ends at the horizon.
    const endMs = Math.min(this.status.endMs, mayEndEarly(plan) ? this.#horizonMs : Infinity);
    this.status = { ...this.status, state: 'draining', ended: 'every generator failed', endMs };
    this.#ended.resolve(undefined);
  }

  #deal(): void {
    const { endMs } = this.#result;
    this.#result.pools.answer(this.#generators.relay, this.elapsedMs);
    if (this.#result.endMs < endMs && this.status.state === 'running' && this.#generators.aliveCount() > 0)
      this.#planEnd();
  }

  #startNextLoads(): void {
    if (this.status.state !== 'running' || this.#horizonMs >= this.status.endMs) return;
    const atMs = Math.ceil(this.elapsedMs);
    if (!this.#result.endLoads(this.#horizonMs, { atMs, nextFromMs: atMs + horizonLengthMs })) return;
    this.#generators.setTables(this.#result.tables);
    this.#planEnd();
  }

  #planEnd(): void {
    const { endMs } = this.#result;
    this.status = { state: 'running', ended: null, endMs };
    if (endMs <= this.elapsedMs) this.#drain('completed', endMs);
    else this.#at('end', this.#startMs! + endMs, () => this.#drain('completed', endMs));
  }

  #stopAtThreshold(): void {
    const stoppedBy = this.status.state === 'running' ? this.#result.thresholdToStopAt() : null;
    if (stoppedBy === null) return;
    const failed = describeThreshold(this.#options.plan.thresholds![stoppedBy]!);
    this.#options.log.warn({}, `stopping the run, because a threshold failed: ${failed}`);
    this.stop();
    this.status = { ...this.status, stoppedBy };
  }

  #abortAtExcess(): void {
    const abortReason = this.status.state === 'running' ? this.#result.measuredExcess() : null;
    if (abortReason === null) return;
    this.stop();
    this.status = { ...this.status, abortReason };
  }

  #extendHorizon(): void {
    const { durationMs } = this.#result.terms;
    const nowMs = this.#clock.nowMs();
    this.#horizonMs = Math.min(durationMs, Math.ceil(Math.max(0, nowMs - this.#startMs!)) + horizonLengthMs);
    this.#generators.setHorizon(this.#horizonMs);
    if (this.#horizonMs < durationMs) this.#at('horizon', nowMs + extendEveryMs, () => this.#extendHorizon());
  }

  #drain(ended: 'completed' | 'stopped', atMs: number): void {
    this.#cancel('end', 'horizon');
    // After a pause of this process, the horizon may not have reached the end yet. The generators need it there to
    // account for the last arrivals.
    if (this.#horizonMs < atMs) this.#generators.setHorizon(atMs);
    this.status = { state: 'draining', ended, endMs: atMs };
    this.#setDeadline(atMs + gracefulStopMsOf(this.#options.plan, ended));
  }

  #setDeadline(deadlineMs: number): void {
    this.status = { ...this.status, deadlineMs };
    this.#generators.drain(this.status.endMs, deadlineMs, this.status.ended === 'stopped');
    this.#at('deadline', this.#startMs! + deadlineMs + lastIntervalTimeoutMs, () => {
      this.#options.log.error({}, 'generators did not send their last measurements in time; the rest counts as lost');
      this.#ended.resolve(undefined);
    });
  }

  #at(timer: Timer, atMs: number, callback: () => void): void {
    this.#cancel(timer);
    this.#timers.set(timer, this.#clock.at(atMs, callback));
  }

  #cancel(...timers: readonly Timer[]): void {
    for (const timer of timers) this.#timers.get(timer)?.();
  }
}
