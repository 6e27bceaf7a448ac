import { LoadEngine } from '../../../node/src/load/generator/engine/load-engine.ts';
import type { StockReport } from '../../../node/src/load/generator/engine/iteration-stock.ts';
import type { Block } from '../../../node/src/load/schedule/fixed-iterations.ts';
import type { IterationStart, Runner, RunnerHost } from '../../../node/src/load/generator/engine/runner.ts';
import type { GeneratorShare, StripeTable } from '../../../node/src/load/schedule/types.ts';
import type { Plan } from '../../../node/src/load/plan/plan.ts';
import { intervalToJson } from '../../../node/src/load/measure/encoding/encoding.ts';
import type { EncodedInterval, Measurements } from '../../../node/src/load/measure/measurements.ts';
import type { MachineClock, World } from './world.ts';

/** Runs iterations of one request that take a moment of virtual time. */
class TimedRunner implements Runner {
  readonly nextWakeMs = Infinity;
  readonly waitingSinceMs = Infinity;
  readonly acceptsUsers = true;
  readonly #world: World;
  readonly #clock: MachineClock;
  readonly #host: RunnerHost;
  readonly #measurements: Measurements;
  readonly #begin: (iteration: number) => number;
  #isAbandoned = false;

  constructor(
    world: World,
    clock: MachineClock,
    host: RunnerHost,
    measurements: Measurements,
    begin: (iteration: number) => number,
  ) {
    this.#begin = begin;
    this.#world = world;
    this.#clock = clock;
    this.#host = host;
    this.#measurements = measurements;
  }

  start({ iteration, user }: IterationStart): void {
    const tookMs = this.#begin(iteration);
    this.#world.after(tookMs, () => {
      if (this.#isAbandoned) return;
      const step = this.#measurements.scenarios[0]!.steps[0]!;
      step.requests++;
      step.responseUs.record(tookMs * 1_000);
      this.#host.iterationEnded(user, true, this.#clock.nowMs());
    });
  }

  wake(): void {
    // Its iterations end by their own timers.
  }

  userLeft(): void {
    // Users have no connections here.
  }

  abandon(): void {
    this.#isAbandoned = true;
  }
}

/**
 * The real engine, for closed models and fixed numbers of iterations. As a separate process, it continues while its
 * node's process is paused.
 */
export class ClosedGenerator {
  readonly #engine: LoadEngine;
  isAlive = true;

  constructor(of: {
    readonly world: World;
    readonly clock: MachineClock;
    readonly plan: Plan;
    readonly share: GeneratorShare;
    readonly onCut: (cut: EncodedInterval) => void;
    readonly onStarted: (lateMs: number) => void;
    readonly onIterations: (report: StockReport) => void;
    /** Returns how long the iteration takes. */
    readonly begin: (iteration: number) => number;
  }) {
    const { world, clock, plan, share, onCut, onStarted, onIterations, begin } = of;
    this.#engine = new LoadEngine({
      clock: {
        nowMs: () => clock.nowMs(),
        at: (atMs, callback) => world.after(atMs - clock.nowMs(), () => this.isAlive && callback()),
      },
      plan,
      seed: 1,
      share,
      started: onStarted,
      onIterations,
      emit: (cut) => onCut(intervalToJson(cut)),
      runnerFor: (host, measurements) =>
        new TimedRunner(
          world,
          clock,
          {
            wakeSooner: (atMs) => host.wakeSooner(atMs),
            iterationEnded: (...ended) => this.isAlive && host.iterationEnded(...ended),
          },
          measurements,
          begin,
        ),
    });
  }

  // A dead process receives nothing.

  start(startMs: number): void {
    if (this.isAlive) this.#engine.start(startMs);
  }

  receiveIterations(blocks: readonly Block[], undealt: number): void {
    if (this.isAlive) this.#engine.receiveIterations(blocks, undealt);
  }

  set tables(tables: readonly StripeTable[]) {
    if (this.isAlive) this.#engine.setTables(tables);
  }

  set horizonMs(horizonMs: number) {
    if (this.isAlive) this.#engine.extendHorizon(horizonMs);
  }

  set drain({ atMs, deadlineMs }: { readonly atMs: number; readonly deadlineMs: number }) {
    if (this.isAlive) this.#engine.drain(atMs, deadlineMs);
  }
}
