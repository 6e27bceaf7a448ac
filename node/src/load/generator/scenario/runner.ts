import type { Measurements } from '../../results/measurements.ts';
import type { IterationStart, Runner, RunnerHost } from '../engine/runner.ts';
import { sliceMs } from '../event-loop.ts';
import type { HttpClient } from '../http/client.ts';
import type { DataSource } from './data-source.ts';
import type { CompiledScenario } from './compile.ts';
import { Iteration, type IterationOwner } from './iteration.ts';
import type { Random } from './random.ts';
import { TimerHeap } from './timer-heap.ts';
import { UserStates } from './user-state.ts';
import type { VariableSources } from './variables.ts';

/** New users wait while work of the others has waited for this long. */
const maxBacklogMs = 5;

export interface ScenarioRunnerParts {
  readonly scenarios: readonly CompiledScenario[];
  /** The data of each scenario. Absent if none has any. */
  readonly data?: readonly (DataSource | null)[];
  readonly client: HttpClient;
  readonly random: Random;
  readonly sources: VariableSources;
  readonly nowMs: () => number;
  /** Whether a user runs several iterations. Otherwise, each iteration is a user of its own. */
  readonly isClosedModel: boolean;
  /** Where the results are recorded. Must come from the same plan as `scenarios`. */
  readonly measurements: Measurements;
}

/** Runs iterations of compiled scenarios with the HTTP client. */
export class ScenarioRunner implements Runner, IterationOwner {
  readonly client: HttpClient;
  readonly random: Random;
  readonly sources: VariableSources;
  readonly nowMs: () => number;
  readonly isClosedModel: boolean;
  readonly #parts: ScenarioRunnerParts;
  readonly #host: RunnerHost;
  readonly #timers = new TimerHeap<Iteration>();
  /** Finished iterations, kept for reuse. There are never more than the engine allows in flight at once. */
  readonly #free: Iteration[] = [];

  readonly #users: UserStates;

  constructor(parts: ScenarioRunnerParts, host: RunnerHost) {
    this.client = parts.client;
    this.random = parts.random;
    this.sources = parts.sources;
    this.nowMs = parts.nowMs;
    this.isClosedModel = parts.isClosedModel;
    this.#parts = parts;
    this.#host = host;
    this.#users = new UserStates(parts.scenarios, parts.isClosedModel);
  }

  start(start: IterationStart): void {
    const { scenario, plannedMs, iteration, user } = start;
    const data = this.#parts.data?.[scenario] ?? null;
    const steps = this.#parts.scenarios[scenario]!;
    const measured = this.#parts.measurements.scenarios[scenario]!;
    const running = this.#free.pop() ?? new Iteration(this);
    const state = this.#users.take(steps, user);
    const nowMs = this.nowMs();
    if (data === null) return running.begin({ steps, measured, plannedMs, iteration, user, state }, nowMs);
    // A user of an open model who returns is logged in with the account of an earlier row.
    const row = this.isClosedModel ? (start.row ?? null) : (state.row ??= start.row ?? null);
    running.begin({ steps, measured, plannedMs, iteration, user, state, data, row }, nowMs);
  }

  wake(nowMs: number): void {
    this.client.expire(nowMs);
    const endMs = this.nowMs() + sliceMs;
    for (let due = this.#timers.takeDue(nowMs); due !== null; due = this.#timers.takeDue(nowMs)) {
      due.resume(nowMs);
      if (this.nowMs() >= endMs) return;
    }
  }

  get waitingSinceMs(): number {
    return Math.min(this.#timers.earliestMs, this.client.waitingSinceMs);
  }

  get acceptsUsers(): boolean {
    const { shortage } = this.client;
    // Holding users back would not help against a lack of sockets, but would hide it.
    return shortage === 'sockets' || (shortage === null && this.nowMs() - this.waitingSinceMs <= maxBacklogMs);
  }

  userLeft(user: number): void {
    this.#users.disconnect(user);
  }

  get nextWakeMs(): number {
    return Math.min(this.#timers.earliestMs, this.client.nextDeadlineMs);
  }

  abandon(): void {
    this.#timers.clear();
    this.client.close();
  }

  sleep(iteration: Iteration, untilMs: number): void {
    this.#timers.add(untilMs, iteration);
    this.#host.wakeSooner(untilMs);
  }

  finished(iteration: Iteration, succeeded: boolean, nowMs: number): void {
    const { user, steps, state } = iteration;
    this.#users.release(steps, state);
    this.#free.push(iteration);
    this.#host.iterationEnded(user, succeeded, nowMs);
  }
}
