import type { IterationStart } from '../../../node/src/load/generator/scenario/runner-interface.ts';
import type { SharedValues } from '../../../node/src/load/generator/run-context.ts';
import type { HookResult } from '../../../node/src/load/generator/single-iteration.ts';
import { intervalToJson } from '../../../node/src/load/measure/encoding/encoding.ts';
import { metricOf } from '../../../node/src/load/measure/extras.ts';
import {
  zeroCounts,
  type EncodedInterval,
  type StepMeasurements,
} from '../../../node/src/load/measure/measurements.ts';
import { createMeasurements } from '../../../node/src/load/measure/merge.ts';
import { ownAddress, recordInBin } from '../../../node/src/load/measure/response-bins.ts';
import { noUsage } from '../../../node/src/load/measure/usage.ts';
import { countsByLoad } from '../../../node/src/load/plan/schedules.ts';
import type { Hook } from '../../../node/src/load/aggregate/setup-teardown.ts';
import type {
  Generators,
  GeneratorsJob,
  GeneratorsListener,
  PrepareOutcome,
} from '../../../node/src/load/run/generators/generators.ts';
import { IntervalMerger } from '../../../node/src/load/run/generators/interval-merger.ts';
import { Relay } from '../../../node/src/load/run/generators/relay.ts';
import { StripeAccounting } from '../../../node/src/load/run/generators/stripe-accounting.ts';
import { arrivalsBefore, arrivalTimeMs } from '../../../node/src/load/schedule/arrivals.ts';
import { concurrencyByTable, loadWithChanges } from '../../../node/src/load/schedule/load-changes.ts';
import { OwnArrivals } from '../../../node/src/load/schedule/stripes.ts';
import type { StripeTable } from '../../../node/src/load/schedule/types.ts';
import { ClosedGenerator } from './closed-generator.ts';
import type { MachineClock, World } from './world.ts';

/** How long a generator may sleep before it checks its schedule again. On a loaded machine, arrivals are fired late. */
const tickMs = 40;

/**
 * Records what really happened, as seen from outside: which generator fired which arrival, and every reported interval.
 */
export class Witness {
  readonly firedBy = new Map<number, string[]>();
  readonly cuts = new Map<string, EncodedInterval[]>();
  /** The run time at which each generator's loop first passed the start. */
  readonly startedMs = new Map<string, number[]>();

  /** The iterations that real engines started. */
  readonly iterations: {
    readonly number: number;
    readonly start: IterationStart;
    readonly takesMs: number;
    readonly slot: string;
    readonly atMs: number;
    readonly hasValues: boolean;
  }[] = [];
  /** The times from the first iteration of a user on a generator until it left there. */
  readonly stays: { readonly start: IterationStart; readonly slot: string; readonly fromMs: number; toMs: number }[] =
    [];
  readonly once: {
    readonly part: Hook;
    readonly slot: string;
    readonly atMs: number;
    readonly hasValues: boolean;
  }[] = [];

  fired(arrival: number, slot: string): void {
    this.firedBy.set(arrival, [...(this.firedBy.get(arrival) ?? []), slot]);
  }
}

/** How the target treats the nodes. Tests change it. */
export interface SimulatedTarget {
  iterationMs(slot: string): number;
  onceMs: number;
  fails: Hook | null;
  /** Whether a failed setup has run a part of the teardown. */
  isUndone?: boolean;
  /** Sees each request of a rate, and returns the response time that is recorded for it. */
  respond?: (job: GeneratorsJob) => number;
  /** Returns the response time of a later step of a rate. Without it, only the first step is recorded. */
  laterStepMs?: (job: GeneratorsJob, step: number) => number;
  /** The size of each response to a rate's first step. Without it, the responses are not followed. */
  bodyBytes?: number;
  /** The share of a rate's requests that fail, rounded up in each second. */
  failedShare?: number;
}

const setupValues: SharedValues = [{ name: 'token', text: 'from-the-setup', isJson: false }];

/** Follows the rules of a generator with the real schedule arithmetic, but without processes and HTTP. */
class FakeGenerator {
  readonly #world: World;
  readonly #clock: MachineClock;
  readonly #job: GeneratorsJob;
  readonly #share: { readonly node: string; readonly index: number; readonly of: number };
  readonly #onCut: (cut: EncodedInterval) => void;
  readonly #onStarted: (lateMs: number) => void;
  readonly #witness: Witness;
  readonly #target: SimulatedTarget;
  isAlive = true;
  startMs: number | null = null;
  tables: readonly StripeTable[] = [];
  #horizonMs = 0;
  #isOver = false;
  drain: { readonly atMs: number; readonly deadlineMs: number } | null = null;
  #isTicking = false;
  #decidedMs = 0;
  #second: number | null = null;
  #books = zeroCounts();
  #endsAtMs: number[] = [];
  readonly #responsesMs: number[] = [];

  constructor(of: {
    world: World;
    clock: MachineClock;
    job: GeneratorsJob;
    index: number;
    count: number;
    witness: Witness;
    target: SimulatedTarget;
    onCut: (cut: EncodedInterval) => void;
    onStarted: (lateMs: number) => void;
  }) {
    this.#world = of.world;
    this.#clock = of.clock;
    this.#job = of.job;
    this.#share = { node: of.job.slot, index: of.index, of: of.count };
    this.#witness = of.witness;
    this.#target = of.target;
    this.#onCut = of.onCut;
    this.#onStarted = of.onStarted;
  }

  start(startMs: number): void {
    this.startMs = startMs;
    if (this.#isTicking) return;
    this.#isTicking = true;
    this.#tick();
  }

  kill(): void {
    this.isAlive = false;
  }

  /** The old horizon decides about arrivals that came due while nothing was allowed. */
  set horizonMs(horizonMs: number) {
    this.#look();
    this.#horizonMs = horizonMs;
  }

  #tick(): void {
    this.#look();
    if (this.isAlive && !this.#isOver) this.#world.after(this.#world.random.between(5, tickMs), () => this.#tick());
  }

  #look(): void {
    if (!this.isAlive || this.#isOver || this.startMs === null) return;
    const runMs = this.#clock.nowMs() - this.startMs;
    if (runMs >= 0) {
      if (this.#second === null) this.#onStarted(runMs);
      this.#second ??= Math.floor(runMs / 1_000);
      for (let endMs = (this.#second + 1) * 1_000; endMs <= runMs; endMs += 1_000) {
        this.#decide(endMs);
        this.#isOver = this.#cut(endMs);
        if (this.#isOver) return;
      }
      this.#decide(runMs);
    }
  }

  /**
   * Decides about arrivals planned before `untilMs`: they are fired if the horizon is beyond them now, otherwise never.
   */
  #decide(untilMs: number): void {
    if (untilMs <= this.#decidedMs) return;
    const load = loadWithChanges(this.#job.plan.load, this.tables);
    const concurrency = concurrencyByTable(this.#job.plan, this.tables);
    const own = OwnArrivals.of({ load, tables: this.tables, share: this.#share, concurrency });
    const end = arrivalsBefore(load, untilMs);
    for (
      let arrival = own.next(arrivalsBefore(load, this.#decidedMs));
      arrival < end;
      arrival = own.next(arrival + 1)
    ) {
      const plannedMs = arrivalTimeMs(load, arrival);
      if (plannedMs >= this.#horizonMs || plannedMs >= (this.drain?.atMs ?? Infinity)) continue;
      this.#witness.fired(arrival, this.#job.slot);
      this.#books.fired++;
      if (this.#target.respond) this.#responsesMs.push(this.#target.respond(this.#job));
      this.#endsAtMs.push(plannedMs + this.#world.random.between(5, 1_500));
    }
    this.#decidedMs = untilMs;
  }

  #cut(atMs: number): boolean {
    const measurements = createMeasurements(this.#job.plan);
    const ended = this.#endsAtMs.filter((endMs) => endMs <= atMs).length;
    this.#endsAtMs = this.#endsAtMs.filter((endMs) => endMs > atMs);
    measurements.scenarios[0]!.succeeded = ended;
    measurements.scenarios[0]!.steps[0]!.requests = ended;
    measurements.scenarios[0]!.steps[0]!.failed = Math.ceil(ended * (this.#target.failedShare ?? 0));
    const { responseUs } = measurements.scenarios[0]!.steps[0]!;
    const responsesMs = this.#responsesMs.splice(0, ended);
    if (this.#target.respond) for (const ms of responsesMs) responseUs.record(ms * 1_000);
    else responseUs.record(1_000 + this.#second!, ended);
    this.#recordDetails(measurements.scenarios[0]!.steps, responsesMs);
    // Each response records the number of its second in every metric.
    for (const { name, type } of this.#job.plan.metrics ?? [])
      for (let n = 0; n < ended; n++)
        metricOf(measurements.scenarios[0]!.steps[0]!, name).record(type, this.#second!, atMs);
    const { drain } = this;
    const final = drain !== null && atMs >= drain.atMs && (this.#endsAtMs.length === 0 || atMs >= drain.deadlineMs);
    const books = { ...this.#books, answered: ended };
    const usage = { ...noUsage, elapsedMs: 1_000, connectionsOpened: books.fired };
    const inFlight = this.#endsAtMs.length;
    const cut = intervalToJson({ number: this.#second!, final, books, inFlight, measurements, usage });
    this.#second!++;
    this.#books = zeroCounts();
    this.#onCut(cut);
    return final;
  }

  #recordDetails([first, ...later]: readonly StepMeasurements[], responsesMs: readonly number[]): void {
    const { bodyBytes: bytes, laterStepMs } = this.#target;
    if (bytes !== undefined && responsesMs.length > 0) {
      first!.statuses.set(200, responsesMs.length);
      for (const ms of responsesMs) recordInBin((first!.responseBins ??= []), bytes, 0, ownAddress, ms * 1_000, 0);
    }
    if (laterStepMs === undefined) return;
    for (const [at, step] of later.entries())
      for (; step.requests < responsesMs.length; step.requests++)
        step.responseUs.record(laterStepMs(this.#job, at + 1) * 1_000);
  }
}

/** Two generators of a node behind the interface that the agent uses, merged by the real merger. */
export class FakeGenerators implements Generators {
  static readonly count = 2;
  /** How long the generators go on firing before they read an order to drain. */
  readsAfterMs = 0;
  readonly relay: Relay;
  readonly runHook: (part: Hook) => Promise<HookResult>;
  readonly #slot: string;
  #hasValues = false;
  readonly #world: World;
  readonly #listener: GeneratorsListener;
  readonly #accounts: StripeAccounting;
  readonly #merger: IntervalMerger;
  readonly #all: readonly (FakeGenerator | ClosedGenerator)[];
  readonly #prepare: () => Promise<PrepareOutcome>;
  readonly #closed = Promise.withResolvers<PrepareOutcome>();

  constructor(of: {
    readonly world: World;
    readonly clock: MachineClock;
    readonly witness: Witness;
    readonly job: GeneratorsJob;
    readonly target: SimulatedTarget;
    readonly listener: GeneratorsListener;
    readonly prepare: () => Promise<PrepareOutcome>;
  }) {
    const { job, listener, target, witness, world } = of;
    const count = FakeGenerators.count;
    this.#world = of.world;
    this.#slot = job.slot;
    this.#listener = listener;
    this.#prepare = of.prepare;
    this.#accounts = new StripeAccounting({ plan: job.plan, slot: job.slot, generators: count });
    this.relay = new Relay(
      job.plan,
      count,
      (index, message) => world.after(1, () => (this.#all[index] as ClosedGenerator).receive(message)),
      () => listener.onRequest?.(),
    );
    this.#merger = new IntervalMerger(job.plan, this.#accounts, count, this.relay.dispensers);
    const seen = () => ({ slot: job.slot, atMs: world.nowMs, hasValues: this.#hasValues });
    this.runHook = (part) => {
      witness.once.push({ part, ...seen() });
      const result: HookResult =
        target.fails === part
          ? {
              ok: false,
              message: 'step "one": status 500',
              ...(target.isUndone && { teardown: { state: 'succeeded', durationMs: 5 } }),
            }
          : { ok: true, values: setupValues };
      return new Promise((resolve) => void world.after(target.onceMs, () => resolve(result)));
    };
    witness.cuts.set(job.slot, witness.cuts.get(job.slot) ?? []);
    this.#all = Array.from({ length: count }, (_, index) => {
      const onCut = (cut: EncodedInterval): void => void this.#emit(this.#merger.add(index, cut), witness, job.slot);
      const onStarted = (lateMs: number): void => {
        witness.startedMs.set(job.slot, [...(witness.startedMs.get(job.slot) ?? []), lateMs]);
        listener.onStarted(lateMs);
      };
      if (
        job.plan.load.model === 'rps' &&
        this.relay.dispensers.size === 0 &&
        !countsByLoad(job.plan) &&
        job.plan.scenarios.length === 1
      )
        return new FakeGenerator({ ...of, index, count, onCut, onStarted });
      const stays = new Map<number, Witness['stays'][number]>();
      return new ClosedGenerator({
        ...of,
        plan: job.plan,
        share: { node: job.slot, index, of: count },
        onCut,
        onStarted,
        relay: this.relay,
        watcher: {
          begin: (start) => {
            const takesMs = target.iterationMs(job.slot);
            witness.iterations.push({ number: start.iteration, start, takesMs, ...seen() });
            if (!stays.has(start.user)) {
              witness.stays.push({ start, slot: job.slot, fromMs: world.nowMs, toMs: Infinity });
              stays.set(start.user, witness.stays.at(-1)!);
            }
            return takesMs;
          },
          left: (user) => {
            stays.get(user)!.toMs = world.nowMs;
            stays.delete(user);
          },
        },
      });
    });
    this.died = (index) => this.#emit(this.#merger.died(index), witness, job.slot);
  }

  readonly died: (index: number) => readonly EncodedInterval[];

  #emit(cuts: readonly EncodedInterval[], witness: Witness, slot: string): readonly EncodedInterval[] {
    for (const cut of cuts) {
      witness.cuts.get(slot)!.push(cut);
      this.#listener.onInterval(cut);
    }
    return cuts;
  }

  killGenerator(index: number): void {
    const generator = this.#all[index]!;
    if (!generator.isAlive) return;
    generator.kill();
    this.relay.died(index);
    this.died(index);
    this.#listener.onFault('killed by the test');
  }

  /** Fails if it is closed meanwhile, like the real pool. */
  prepare(): Promise<PrepareOutcome> {
    return Promise.race([this.#prepare(), this.#closed.promise]);
  }

  setValues(values: SharedValues): void {
    this.#hasValues = JSON.stringify(values) === JSON.stringify(setupValues);
  }

  aliveCount(): number {
    return this.#all.filter((each) => each.isAlive).length;
  }

  start(startMs: number): void {
    for (const each of this.#all) if (each.isAlive) each.start(startMs);
  }

  setTables(tables: readonly StripeTable[]): void {
    this.#accounts.setTables(tables);
    for (const each of this.#all) each.tables = tables;
    this.relay.setTables(tables, this.#slot);
  }

  setHorizon(horizonMs: number): void {
    this.#accounts.setHorizon(horizonMs);
    for (const each of this.#all) each.horizonMs = horizonMs;
  }

  drain(atMs: number, deadlineMs: number, isStop = false): void {
    this.#accounts.drain(atMs);
    this.#whenRead(() => {
      for (const each of this.#all) each.drain = { atMs, deadlineMs, isStop };
    });
  }

  confirm(onConfirmed: () => void): void {
    this.#whenRead(onConfirmed);
  }

  #whenRead(then: () => void): void {
    if (this.readsAfterMs === 0) then();
    else this.#world.after(this.readsAfterMs, then);
  }

  close(): Promise<void> {
    for (const each of this.#all) each.kill();
    this.#closed.resolve({ ok: false, step: 'prepare', message: 'the run ended while it was prepared' });
    return Promise.resolve();
  }
}
