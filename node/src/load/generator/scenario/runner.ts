import type { Segment } from '../../measure/during-load.ts';
import type { Measurements } from '../../measure/measurements.ts';
import type { IterationStart, Runner, RunnerHost, TimeLeft } from './runner-interface.ts';
import { sliceMs } from '../event-loop.ts';
import { TimerHeap } from '../timer-heap.ts';
import type { ScenarioData } from './values/data-source.ts';
import type { CompiledScenario } from './compile.ts';
import type { RunnableScenario, Sleeper } from './flow/iteration-state.ts';
import type { Failure, FlowObserver } from './flow/observer.ts';
import { Iteration, type IterationOwner } from './iteration.ts';
import type { Protocol, Protocols, SampleWriter } from './step-protocol.ts';
import type { Random } from './values/random.ts';
import { type UserState, UserStates } from './users/user-state.ts';
import type { VariableSources } from './values/variables.ts';
import type { BackgroundReader } from './reading/background-reader.ts';
import type { Clocks } from './reading/reading-cost.ts';

/** No new users start while the work of running users is more than this far behind. */
const maxBacklogMs = 5;

export interface ScenarioRunnerParts {
  readonly scenarios: readonly CompiledScenario[];
  /** The data of each scenario. Absent if none has any. */
  readonly data?: readonly ScenarioData[];
  /** The protocols that the scenarios were compiled with. */
  readonly protocols: Protocols;
  readonly random: Random;
  readonly sources: VariableSources;
  readonly nowMs: () => number;
  /** Converts to run time. Without it, the monotonic clock stands for the run time. */
  readonly runMs?: (atMs: number) => number;
  /** Where the results are recorded. Must come from the same plan as `scenarios`. */
  readonly measurements: Measurements;
  /** By scenario. Absent if what is sent is not recorded. */
  readonly recorders?: readonly RunnableScenario['recorder'][];
  readonly observer?: FlowObserver | null;
  readonly samples?: SampleWriter | null;
  readonly clocks?: Clocks;
  readonly background?: BackgroundReader | null;
  /** Called after each iteration and each `onStop`. The iteration is valid only during the call. */
  readonly onFinished?: (failure: Failure | null, iteration: Iteration) => void;
}

/** Runs iterations of compiled scenarios. */
export class ScenarioRunner implements Runner, IterationOwner {
  readonly random: Random;
  readonly sources: VariableSources;
  readonly observer: FlowObserver | null;
  readonly samples: SampleWriter | null;
  readonly clocks: Clocks | null;
  readonly background: BackgroundReader | null;
  readonly nowMs: () => number;
  readonly runMs: () => number;
  timeLeft: TimeLeft | null = null;
  readonly #onFinished: ScenarioRunnerParts['onFinished'];
  readonly #scenarios: readonly RunnableScenario[];
  readonly #protocols: readonly Protocol[];
  readonly #host: RunnerHost;
  readonly #timers = new TimerHeap<Sleeper>();
  /** Finished iterations, kept for reuse. There are never more than the engine allows in flight at once. */
  readonly #free: Iteration[] = [];
  readonly #all: Iteration[] = [];
  readonly #users: UserStates;
  /** For each user that is stopping, the scenarios whose `onStop` has not ended yet. */
  readonly #stopping = new Set<RunnableScenario[]>();

  constructor(parts: ScenarioRunnerParts, host: RunnerHost) {
    this.random = parts.random;
    this.sources = parts.sources;
    this.observer = parts.observer ?? null;
    this.samples = parts.samples ?? null;
    this.clocks = parts.clocks ?? null;
    this.background = parts.background ?? null;
    this.nowMs = parts.nowMs;
    this.runMs = () => parts.runMs?.(parts.nowMs()) ?? parts.nowMs();
    this.#onFinished = parts.onFinished;
    this.#scenarios = parts.scenarios.map((scenario, index) => ({
      ...scenario,
      index,
      data: parts.data?.[index] ?? { file: null, sets: [] },
      measured: parts.measurements.scenarios[index]!,
      recorder: parts.recorders?.[index] ?? null,
      slowestUs: parts.measurements.scenarios[index]!.steps.map(() => 0),
    }));
    this.#protocols = [...new Set(Object.values(parts.protocols))].filter((each) => each !== undefined);
    this.#host = host;
    this.#users = new UserStates(this.#scenarios, (scenario) => host.maxUsers?.(scenario) ?? 0);
  }

  start(start: IterationStart): void {
    const scenario = this.#scenarios[start.scenario]!;
    const iteration = this.#free.pop() ?? this.#createIteration();
    const nowMs = this.nowMs();
    iteration.begin(scenario, start, this.#users.take(scenario, start, nowMs), nowMs);
  }

  #createIteration(): Iteration {
    const iteration = new Iteration(this);
    this.#all.push(iteration);
    return iteration;
  }

  wake(nowMs: number): void {
    for (const protocol of this.#protocols) protocol.expire(nowMs);
    const endMs = this.nowMs() + sliceMs;
    for (let due = this.#timers.takeDue(nowMs); due !== null; due = this.#timers.takeDue(nowMs)) {
      due.resume(nowMs);
      if (this.nowMs() >= endMs) return;
    }
  }

  get waitingSinceMs(): number {
    let sinceMs = this.#timers.earliestMs;
    for (const { waitingSinceMs } of this.#protocols) sinceMs = Math.min(sinceMs, waitingSinceMs);
    return sinceMs;
  }

  unreadSinceMs(scenarios: readonly number[]): number {
    return this.background?.waitingSinceMs(scenarios) ?? Infinity;
  }

  get acceptsUsers(): boolean {
    const shortage = this.#protocols.find((protocol) => protocol.shortage !== null)?.shortage ?? null;
    // Accept users even if sockets are short. Delaying them would not fix the shortage, and would only hide it.
    return shortage === 'sockets' || (shortage === null && this.nowMs() - this.waitingSinceMs <= maxBacklogMs);
  }

  isNewUser(scenario: number, user: number): boolean {
    return this.#users.isNew(this.#scenarios[scenario]!, user);
  }

  userLeft(user: number): void {
    this.#users.disconnect(user);
  }

  stopUser(user: number, onStopped: () => void): void {
    const state = this.#users.remove(user);
    if (state === undefined) return onStopped();
    const pending = this.#scenariosToStop(state);
    this.#stopping.add(pending);
    const stopNext = (): void => {
      const scenario = pending[0];
      if (scenario === undefined) {
        this.#stopping.delete(pending);
        state.clear();
        return onStopped();
      }
      const iteration = this.#free.pop() ?? this.#createIteration();
      iteration.stop(scenario, user, state, (failure) => {
        this.#onFinished?.(failure, iteration);
        this.#free.push(iteration);
        pending.shift();
        stopNext();
      });
    };
    stopNext();
  }

  #scenariosToStop(state: UserState): RunnableScenario[] {
    return this.#scenarios.filter((scenario) => scenario.onStop.length > 0 && state.hasStarted(scenario));
  }

  windDown(timeLeft: TimeLeft): void {
    // With nothing to clean up, iterations may use all the time.
    if (this.#scenarios.every((scenario) => scenario.finally.length + scenario.onStop.length === 0)) return;
    this.timeLeft = timeLeft;
    const nowMs = this.nowMs();
    this.#timers.bringForward(nowMs, (sleeper) => sleeper.isOutOfTime?.(nowMs) === true);
  }

  get nextWakeMs(): number {
    let wakeMs = this.#timers.earliestMs;
    for (const { nextDeadlineMs } of this.#protocols) wakeMs = Math.min(wakeMs, nextDeadlineMs);
    return wakeMs;
  }

  noteLongWaits(atMs: number): void {
    for (const protocol of this.#protocols) protocol.noteLongWaits(atMs);
    for (const { measured, slowestUs } of this.#scenarios)
      measured.steps.forEach(({ responseUs }, row) => (slowestUs[row] = Math.max(slowestUs[row]!, responseUs.max)));
  }

  abandon(loadEndMs = -Infinity): void {
    this.#timers.clear();
    this.background?.close();
    for (const protocol of this.#protocols) protocol.close(loadEndMs);
    const finished = new Set(this.#free);
    for (const iteration of this.#all.splice(0))
      if (!finished.has(iteration) && !iteration.progress.isUnanswered && !iteration.isStopping)
        iteration.scenario.measured.cutShort++;
    const notBegun = this.#users.removeAll().map((state) => this.#scenariosToStop(state));
    for (const { measured } of [...this.#stopping, ...notBegun].flat()) measured.unfinishedStops++;
    this.#stopping.clear();
  }

  segmentOf(plannedMs: number, nowMs: number, scenario: number): Segment {
    return this.#host.segmentOf?.(plannedMs, nowMs, scenario) ?? null;
  }

  sleep(sleeper: Sleeper, untilMs: number): void {
    this.#timers.add(untilMs, sleeper);
    this.#host.wakeSooner(untilMs);
  }

  finished(iteration: Iteration, failure: Failure | null, nowMs: number, pauseMs: number, pacingMs?: number): void {
    const { user, scenario, state } = iteration;
    this.#onFinished?.(failure, iteration);
    if (scenario.hasConnectionsPerIteration) state.disconnect();
    this.#users.release(scenario, state, nowMs, failure !== null);
    this.#free.push(iteration);
    const succeeded = failure === null && (iteration.isCutShort ? null : true);
    this.#host.iterationEnded(user, succeeded, nowMs, pauseMs, pacingMs);
  }
}
