import type { Clock } from '../../../lib/clock.ts';
import type { Plan } from '../../plan/plan.ts';
import { chooseScenario } from '../../schedule/choose-scenario.ts';
import { rowChoosers, type RowChooser } from '../../schedule/data-rows.ts';
import type { StripeTable } from '../../schedule/types.ts';
import { sliceMs } from '../event-loop.ts';
import type { IntervalRecorder } from './interval-recorder.ts';
import type { Runner } from './runner.ts';

/** The time of the engine's current round of decisions, on the monotonic clock and as run time. */
export interface RoundTime {
  nowMs: number;
  runMs: number;
}

interface StarterOptions {
  readonly clock: Clock;
  readonly plan: Plan;
  readonly seed: number;
}

/** Starts the iterations that a load model finds due, and tells the model whether the generator can take more. */
export class IterationStarter {
  readonly #options: StarterOptions;
  readonly #round: Readonly<RoundTime>;
  readonly #runner: Runner;
  readonly #recorder: IntervalRecorder;
  /** One for each scenario. Null if the scenario has no data. */
  readonly #rows: readonly (RowChooser | null)[];

  constructor(options: StarterOptions, round: RoundTime, runner: Runner, recorder: IntervalRecorder) {
    this.#options = options;
    this.#round = round;
    this.#runner = runner;
    this.#recorder = recorder;
    this.#rows = rowChoosers(options.plan, options.seed);
  }

  /** Whether this round may start another iteration before responses are read again. */
  get hasTime(): boolean {
    return this.#options.clock.nowMs() < this.#round.nowMs + sliceMs;
  }

  /** How long the oldest pending work of the iterations in flight has waited for the generator. */
  get backlogMs(): number {
    return Math.max(0, this.#round.nowMs - this.#runner.waitingSinceMs);
  }

  get acceptsUsers(): boolean {
    return this.#runner.acceptsUsers;
  }

  setTables(tables: readonly StripeTable[]): void {
    for (const rows of this.#rows) rows?.setTables(tables);
  }

  /** Starts an iteration planned for run time `plannedMs`. Its number selects the scenario and the data row. */
  fire(start: { readonly iteration: number; readonly user: number; readonly plannedMs: number }): void {
    this.#recorder.fired();
    const { plan, seed } = this.#options;
    const { nowMs, runMs } = this.#round;
    const scenario = chooseScenario(plan, seed, start.iteration);
    const rows = this.#rows[scenario] ?? null;
    this.#runner.start({
      scenario,
      plannedMs: nowMs - (runMs - start.plannedMs),
      iteration: start.iteration,
      user: start.user,
      ...(rows !== null && { row: rows.choose(start, runMs) }),
    });
  }

  userLeft(user: number): void {
    this.#runner.userLeft(user);
  }
}
