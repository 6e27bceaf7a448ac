import { sumBy } from '../../../lib/sum.ts';
import { tally, type Segment } from '../../measure/during-load.ts';
import { extraCount } from '../../measure/extras.ts';
import {
  zeroCounts,
  type Interval,
  type IterationCounts,
  type LoadCounts,
  type Measurements,
} from '../../measure/measurements.ts';
import { clearMeasurements, createMeasurements, sumOfLoads } from '../../measure/merge.ts';
import type { Plan } from '../../plan/plan.ts';
import { countsByLoad, schedulesOf, type Schedule } from '../../plan/schedules.ts';
import type { UsageMeter } from './usage-meter.ts';

/**
 * Records the results of the current second and emits them as an interval. `emit` must read the interval before it
 * returns, because its measurements are cleared and reused: a histogram takes up to 60 KB.
 */
export class IntervalRecorder {
  readonly measurements: Measurements;
  readonly loads: readonly LoadRecorder[];
  readonly #countsByLoad: boolean;
  #number = 0;
  /** The loads that have not ended. */
  readonly #running: Set<Schedule>;
  /** The start of the run, and each `from` and `to` of a threshold on a rate, in ascending order. */
  readonly #segmentsMs: readonly number[];
  readonly #meter: UsageMeter | null;
  readonly #emit: (interval: Interval) => void;
  readonly #beforeClose: (endMs: number) => void;

  /** `beforeClose` may add to the measurements of an interval that ends at this run time. */
  constructor(
    plan: Plan,
    emit: (interval: Interval) => void,
    meter: UsageMeter | null,
    beforeClose: (endMs: number) => void,
  ) {
    this.#beforeClose = beforeClose;
    this.#meter = meter;
    this.loads = schedulesOf(plan).map(() => new LoadRecorder(this, meter));
    this.#running = new Set(schedulesOf(plan));
    this.#countsByLoad = countsByLoad(plan);
    this.measurements = createMeasurements(plan);
    // The tallies must exist even when empty: they show that beginnings were measured.
    for (const scenario of this.measurements.scenarios)
      for (const each of [scenario, ...scenario.steps]) each.duringLoad = new Map();
    this.#emit = emit;
    const rates = (plan.thresholds ?? []).filter(({ statistic }) => statistic === 'perSecond');
    this.#segmentsMs = [0, ...rates.flatMap(({ fromMs = 0, toMs = 0 }) => [fromMs, toMs])].sort((a, b) => a - b);
  }

  /** Sets the number of the first interval. Call it before anything is recorded. */
  beginAt(number: number): void {
    this.#number = number;
  }

  /** The run time at which the current interval ends. */
  get endMs(): number {
    return (this.#number + 1) * 1000;
  }

  /** Returns the segment of the load that contains a run time. */
  segmentAt(runMs: number): Segment {
    let at = this.#segmentsMs.length - 1;
    while (at > 0 && this.#segmentsMs[at]! > runMs) at--;
    return this.#segmentsMs[at]! / 1_000;
  }

  get inFlight(): number {
    return sumBy(this.loads, ({ inFlight }) => inFlight);
  }

  /** Marks the end of a load. Stream events that arrive later do not count towards the event rate. */
  endLoad(schedule: Schedule): void {
    if (this.#running.delete(schedule)) this.#tallyEvents(schedule);
  }

  /** Emits all intervals that end at or before `runMs`. */
  closeUntil(runMs: number): void {
    while (this.endMs <= runMs) this.#close(false);
  }

  closeLast(): void {
    this.#close(true);
  }

  /** No threshold applies to the event rate, so all events are counted in the first segment. */
  #tallyEvents({ scenarios }: Schedule): void {
    for (const step of scenarios.flatMap((at) => this.measurements.scenarios[at]!.steps)) {
      const events = extraCount(step, 'events');
      if (events > 0) tally(step, 0, 'events', events);
    }
  }

  #close(final: boolean): void {
    for (const schedule of this.#running) this.#tallyEvents(schedule);
    this.#beforeClose(this.endMs);
    const { measurements } = this;
    const loads = this.loads.map((load) => load.take());
    const { books, inFlight, users } = sumOfLoads(loads);
    const usage = this.#meter?.take({ final, books, inFlight, measurements });
    this.#emit({
      number: this.#number,
      final,
      books,
      inFlight,
      ...(this.#countsByLoad ? { loads } : users > 0 && { users }),
      measurements,
      ...(usage && { usage }),
    });
    this.#number++;
    clearMeasurements(measurements);
  }
}

/** Counts the iterations of one load in the current interval. */
export class LoadRecorder {
  inFlight = 0;
  /** The virtual users that have begun here and have not left. */
  users = 0;
  /** Set if another load waits for this one. Returns `LoadCounts.isBusy`. */
  isBusy: (() => boolean) | null = null;
  /** The iterations that were cut short. They never end, so intervals go on listing them as in flight. */
  #cutShort = 0;
  #overruns = 0;
  #counts: IterationCounts = zeroCounts();
  readonly #intervals: IntervalRecorder;
  readonly #meter: UsageMeter | null;

  constructor(intervals: IntervalRecorder, meter: UsageMeter | null) {
    this.#intervals = intervals;
    this.#meter = meter;
  }

  /**
   * Moves on to the interval that contains a run time. Returns false if the load has to wait for that, because other
   * loads may still have arrivals in the current interval.
   */
  reach(runMs: number): boolean {
    if (this.#intervals.loads.length === 1) this.#intervals.closeUntil(runMs);
    return runMs < this.#intervals.endMs;
  }

  fired(): void {
    this.#counts.fired++;
    this.inFlight++;
  }

  dropped(count: number): void {
    this.#counts.dropped += count;
  }

  /** Drops arrivals that the generator is too far behind to start. */
  shed(count: number): void {
    this.dropped(count);
    this.#meter?.shed(count);
  }

  notFired(count: number): void {
    this.#counts.notFired += count;
  }

  /** Records how long a virtual user was ready but held back. */
  held(ms: number): void {
    this.#counts.heldUserMs += Math.round(ms);
  }

  /** `succeeded` is null if the iteration was cut short. */
  ended(succeeded: boolean | null): void {
    if (succeeded === null) this.#cutShort++;
    else if (succeeded) this.#counts.answered++;
    else this.#counts.failed++;
    this.inFlight--;
  }

  /** Counts an iteration that is cut short before the runner has seen it. */
  withdrawn(scenario: number): void {
    this.#intervals.measurements.scenarios[scenario]!.cutShort++;
    this.ended(null);
  }

  /** Counts an iteration that took longer than its pacing. */
  overran(): void {
    this.#overruns++;
  }

  /** Returns the counts of the interval, and begins the next. */
  take(): LoadCounts {
    const taken: LoadCounts = {
      books: this.#counts,
      inFlight: this.inFlight + this.#cutShort,
      users: this.users,
      overruns: this.#overruns,
      ...(this.isBusy?.() === true && { isBusy: true }),
    };
    this.#counts = zeroCounts();
    this.#overruns = 0;
    return taken;
  }
}
