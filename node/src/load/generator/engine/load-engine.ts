import { invariant } from '../../../lib/invariant.ts';
import { sumBy } from '../../../lib/sum.ts';
import type { Segment } from '../../measure/during-load.ts';
import type { Interval, Measurements } from '../../measure/measurements.ts';
import { defaultGracefulStopMs, gracefulStopMsOf } from '../../plan/limits.ts';
import { scheduleOf } from '../../plan/schedules.ts';
import type { Block } from '../../schedule/blocks.ts';
import { durationWithChanges } from '../../schedule/load-changes.ts';
import type { Supply } from '../../schedule/pools.ts';
import { generatorSlew, SlewingClock } from '../../schedule/slewing-clock.ts';
import type { StripeTable } from '../../schedule/types.ts';
import type { Visits } from '../../schedule/visits.ts';
import { IntervalRecorder } from './interval-recorder.ts';
import { LoadGroup, type LoadGroupOptions } from './load-group.ts';
import type { Outlook, RoundTime } from './load-model.ts';
import { PauseWatch } from './pause-watch.ts';
import { RunLimits } from './run-limits.ts';
import type { Runner, RunnerHost } from '../scenario/runner-interface.ts';
import type { RunningLoad } from './running-load.ts';
import type { UsageMeter } from './usage-meter.ts';

export interface LoadEngineOptions extends LoadGroupOptions {
  /** Called once, before the first interval, with the run time at which the event loop first passed the start. */
  readonly started: (lateMs: number) => void;
  /** Must read the interval before it returns. */
  readonly emit: (interval: Interval) => void;
  readonly runnerFor: (host: RunnerHost, measurements: Measurements) => Runner;
  /** Without it, intervals have no `usage`. */
  readonly meter?: UsageMeter;
}

/** Timers are accurate to about a millisecond. */
const resolutionMs = 1;
/**
 * The longest sleep. It limits how late the engine notices the timeout of a request that was sent after the engine went
 * to sleep.
 */
const maxSleepMs = 20;
/**
 * Rates count an iteration or a request at its planned time unless it began more than this late, so that brief delays
 * change no rate.
 */
const maxPlannedLateMs = 500;
/** Converting a planned time to the monotonic clock and back must not move it into the previous segment. */
const roundingMs = 0.001;

/**
 * Carries out a generator's share of a run. It applies the agent's messages, wakes the loads and the runner when
 * they are due, and ends the run. It starts nothing at or beyond the horizon.
 */
export class LoadEngine implements RunnerHost {
  readonly #options: LoadEngineOptions;
  readonly #recorder: IntervalRecorder;
  readonly #runner: Runner;
  readonly #limits: RunLimits;
  readonly #group: LoadGroup;
  readonly #loadsByScenario: readonly RunningLoad[];
  #runClock: SlewingClock | null = null;
  #tables: readonly StripeTable[] = [];
  #hasBegun = false;
  #isPumping = false;
  #joinsLate = false;
  #joinedMs = -Infinity;
  #hasStarted = false;
  #isOver = false;
  /** Whether the runner has yet to learn of the latest deadline. */
  #hasNewDeadline = false;
  /** Set by `#beginRound`. */
  readonly #round: RoundTime = { nowMs: 0, runMs: 0 };
  readonly #pauses = new PauseWatch();
  #armedMs = Infinity;
  #disarm: () => void = () => undefined;

  constructor(options: LoadEngineOptions) {
    this.#options = options;
    const { plan } = options;
    this.#limits = new RunLimits(plan.durationMs);
    this.#recorder = new IntervalRecorder(plan, options.emit, options.meter ?? null, (endMs) =>
      this.#noteLongWaits(Math.min(endMs, this.#round.runMs)),
    );
    this.#runner = options.runnerFor(this, this.#recorder.measurements);
    this.#group = new LoadGroup(options, { round: this.#round, runner: this.#runner }, this.#recorder, this.#limits);
    this.#loadsByScenario = plan.scenarios.map((_, at) => this.#group.loads[scheduleOf(plan, at).index]!);
  }

  /**
   * Starts the run at this monotonic instant, or corrects the instant if called again. If the agent sent the message
   * before the start, the engine fires all its arrivals, however late it reads the message. If the agent sent it after
   * the start, the engine joins late and skips the arrivals planned before it joined.
   */
  start(startMs: number, sentMs = this.#options.clock.nowMs()): void {
    const nowMs = this.#options.clock.nowMs();
    if (this.#runClock === null) {
      this.#runClock = new SlewingClock({ startMs, errorMs: 0 }, nowMs, generatorSlew);
      this.#joinsLate = sentMs > startMs;
    } else this.#runClock.observe({ startMs, errorMs: 0 }, nowMs);
    this.#tick();
  }

  /** The horizon never moves back, even if an older message arrives late. */
  extendHorizon(horizonMs: number): void {
    // Catch up under the old horizon first. Arrivals that came due beyond it must not be fired, even if this process
    // was paused at that moment.
    this.#tick();
    this.#limits.horizonMs = Math.max(this.#limits.horizonMs, horizonMs);
    this.#tick();
  }

  /**
   * Replaces the list of tables. A new table takes effect at the horizon, beyond which nothing has been decided yet,
   * unless it is a hand-over.
   */
  setTables(tables: readonly StripeTable[]): void {
    const atHorizon = (all: readonly StripeTable[]): readonly StripeTable[] => all.filter((each) => !each.isHandOver);
    const addedMs = atHorizon(tables)[atHorizon(this.#tables).length]?.fromMs ?? Infinity;
    const settledMs = Math.min(this.#group.settledMs, this.#limits.endMs);
    invariant(
      addedMs >= settledMs,
      `a table from ${addedMs} ms arrived after everything up to ${settledMs} ms had been decided`,
    );
    this.#tables = tables;
    this.#limits.durationMs = durationWithChanges(this.#options.plan, tables);
    if (this.#hasBegun) for (const load of this.#group.loads) load.setTables(tables, this.#joinedMs);
    this.#tick();
  }

  /** Adds iterations or rows to the stock of a pool. */
  receiveBlocks(pool: number, blocks: readonly Block[], supply: Supply): void {
    const stock = this.#group.stocks.get(pool)!;
    stock.receive(blocks, supply);
    if (this.#isOver) stock.close(0);
    else if (blocks.length > 0 && pool < this.#group.loads.length) this.#retryWaiting();
    this.#tick();
  }

  /** Takes the visits of the whole run, and starts the users that have waited for them to end. */
  receiveVisits(visits: Visits): void {
    this.#group.context.moves!.receive(visits);
    this.#retryWaiting();
    this.#tick();
  }

  #retryWaiting(): void {
    if (!this.#hasBegun) return;
    const runMs = this.#runClock!.runMs(this.#options.clock.nowMs());
    for (const { model } of this.#group.loads) model.retryWaiting?.(runMs);
  }

  drain(atMs: number, deadlineMs: number, isStop = false): void {
    this.#limits.drain = { atMs, deadlineMs, isStop };
    this.#hasNewDeadline = true;
    this.#tick();
  }

  iterationEnded(user: number, succeeded: boolean | null, nowMs: number, pauseMs = 0, pacingMs = 0): void {
    if (this.#isOver) return;
    const load = this.#group.loads[this.#group.context.numbers.loadOfUser(user)]!;
    const runMs = this.#runClock!.runMs(nowMs);
    const isDue = load.iterationEnded(user, succeeded, runMs, pauseMs, pacingMs);
    if (pauseMs + pacingMs > 0)
      this.wakeSooner(nowMs + Math.max(resolutionMs, load.model.nextDueMs(load.limits) - runMs));
    if (this.#isPumping) return;
    if (isDue) this.#pump(load);
    if ((this.#limits.drain !== null && load.recorder.inFlight === 0) || (isDue && load.needsBlocks))
      this.wakeSooner(nowMs);
  }

  outlooks(seconds: number): readonly Outlook[] {
    return this.#hasStarted ? this.#group.loads.map((load) => load.outlook(seconds)) : [];
  }

  /** Converts an instant on the monotonic clock to run time. Call it only after the start. */
  runMsAt(atMs: number): number {
    return this.#round.runMs + (atMs - this.#round.nowMs);
  }

  segmentOf(plannedMs: number, nowMs: number, scenario = 0): Segment {
    const runMs = this.runMsAt(nowMs - plannedMs > maxPlannedLateMs ? nowMs : plannedMs) + roundingMs;
    return runMs >= Math.min(this.#limits.loadEndMs, this.#loadsByScenario[scenario]!.untilMs)
      ? null
      : this.#recorder.segmentAt(runMs);
  }

  maxUsers(scenario: number): number {
    return this.#loadsByScenario[scenario]!.model.maxInFlight ?? Infinity;
  }

  wakeSooner(atMs: number): void {
    if (atMs >= this.#armedMs || this.#isOver) return;
    // A response that another thread has read arrived a while ago, which is no delay of this event loop.
    const dueMs = Math.max(atMs, this.#options.clock.nowMs());
    if (dueMs < this.#armedMs) this.#arm(dueMs);
  }

  /** Creates the load models once there is a table, or once the engine drains, after which no table can follow. */
  #begin(nowMs: number): void {
    if (this.#hasBegun || this.#runClock === null) return;
    if (this.#tables.length === 0 && this.#limits.drain === null) return;
    const { share } = this.#options;
    const runMs = this.#runClock.runMs(nowMs);
    if (this.#joinsLate) this.#joinedMs = runMs;
    this.#recorder.beginAt(firstInterval(this.#tables, share.node, runMs));
    this.#hasBegun = true;
    for (const load of this.#group.loads) load.setTables(this.#tables, this.#joinedMs);
  }

  #tick(): void {
    if (this.#isOver || this.#isPumping) return;
    const nowMs = this.#options.clock.nowMs();
    this.#begin(nowMs);
    if (!this.#hasBegun) return;
    for (const load of this.#group.loads) load.setLimits(this.#limits);
    this.#runner.wake(nowMs);
    this.#pump(null);
    if (this.#hasNewDeadline && this.#round.runMs >= this.#limits.endMs) this.#windDown();
    const isBehind = this.#group.loads.some(({ model }) => model.isBehind);
    const usersNotStarted = sumBy(this.#group.loads, ({ model }) => model.usersNotStarted);
    const backlogMs = this.#group.loads.reduce((most, { starter }) => Math.max(most, starter.backlogMs), 0);
    this.#options.meter?.observe({ isBehind, usersNotStarted }, backlogMs);
    this.#group.review(this.#tables);
    if (this.#isDone()) this.#finish();
    else this.#arm(this.#nextMs(nowMs));
  }

  /** Starts what is due, in one load or in all. It reads the clock again, because the horizon may have passed. */
  #pump(only: RunningLoad | null): void {
    this.#isPumping = true;
    this.#beginRound(this.#options.clock.nowMs());
    if (only !== null && this.#round.runMs < this.#recorder.endMs) only.pump();
    else if (this.#round.runMs >= 0) this.#group.pump();
    this.#isPumping = false;
  }

  #beginRound(nowMs: number): void {
    this.#round.nowMs = nowMs;
    this.#round.runMs = this.#runClock!.runMs(nowMs);
    const { horizonMs, endMs } = this.#limits;
    this.#pauses.observe(this.#round.runMs, horizonMs < endMs ? horizonMs : Infinity);
    if (this.#hasStarted || this.#round.runMs < 0) return;
    this.#hasStarted = true;
    this.#options.meter?.begin();
    this.#options.started(this.#round.runMs);
  }

  #windDown(): void {
    this.#hasNewDeadline = false;
    const deadlineMs = this.#round.nowMs + (this.#limits.drain!.deadlineMs - this.#round.runMs);
    const reservedMs = this.#limits.reservedMs(gracefulStopMsOf(this.#options.plan, 'completed'));
    this.#runner.windDown?.({ stepsUntilMs: deadlineMs - reservedMs, deadlineMs });
  }

  /** Records the requests that are still waiting at the end of an interval. */
  #noteLongWaits(endMs: number): void {
    const { nowMs, runMs } = this.#round;
    this.#runner.noteLongWaits?.(nowMs - (runMs - this.#pauses.readUntilMs(endMs)));
    this.#pauses.endInterval(this.#recorder.measurements, endMs);
  }

  /** Returns whether everything planned is decided and nothing is in flight, or the deadline has passed. */
  #isDone(): boolean {
    const { endMs } = this.#limits;
    if (this.#limits.drain === null || this.#round.runMs < endMs) return false;
    return (this.#group.isIdle && this.#group.settledMs >= endMs) || this.#round.runMs >= this.#limits.drain.deadlineMs;
  }

  #finish(): void {
    this.#isOver = true;
    this.#disarm();
    // A gracefulStop below the default must not turn slow requests into failed ones.
    const shortenedMs = Math.max(0, defaultGracefulStopMs - gracefulStopMsOf(this.#options.plan, 'completed'));
    this.#runner.abandon(this.#round.nowMs - (this.#round.runMs - this.#limits.endMs) - shortenedMs);
    this.#group.close();
    this.#recorder.closeUntil(this.#round.runMs);
    this.#recorder.closeLast();
  }

  #nextMs(nowMs: number): number {
    const run = Math.min(
      // Wake up at the start itself, even if the first arrival comes later, to measure how late the start was.
      this.#hasStarted ? Infinity : 0,
      this.#group.nextDueMs,
      this.#limits.horizonMs >= this.#recorder.endMs ? this.#recorder.endMs : Infinity,
      this.#limits.drain?.deadlineMs ?? Infinity,
    );
    const dueMs = Math.min(this.#round.nowMs + (run - this.#round.runMs), this.#runner.nextWakeMs, nowMs + maxSleepMs);
    return Math.max(dueMs, nowMs + resolutionMs);
  }

  #arm(atMs: number): void {
    this.#disarm();
    this.#armedMs = atMs;
    this.#disarm = this.#options.clock.at(atMs, () => {
      this.#armedMs = Infinity;
      this.#options.meter?.woke(atMs);
      this.#tick();
    });
  }
}

/**
 * Returns the first interval of an engine that joins late: the second in which its first table starts, or else the
 * current second.
 */
function firstInterval(tables: readonly StripeTable[], node: string, runMs: number): number {
  const ownFromMs = tables.find(({ slots }) => slots.includes(node))?.fromMs ?? runMs;
  return Math.max(0, Math.floor(Math.min(ownFromMs, runMs) / 1000));
}
