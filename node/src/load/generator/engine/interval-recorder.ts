import { tally, type Segment } from '../../measure/during-load.ts';
import { extraCount } from '../../measure/extras.ts';
import { clearMeasurements, createMeasurements } from '../../measure/merge.ts';
import { zeroCounts, type IterationCounts, type Interval, type Measurements } from '../../measure/measurements.ts';
import type { Plan } from '../../plan/plan.ts';
import type { UsageMeter } from './usage-meter.ts';

/**
 * Records the results of the current second and emits them as an interval. `emit` must read the interval before it
 * returns, because its measurements are cleared and reused: a histogram takes up to 60 KB.
 */
export class IntervalRecorder {
  readonly measurements: Measurements;
  inFlight = 0;
  #counts: IterationCounts = zeroCounts();
  #number = 0;
  #isLoadOver = false;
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
    this.measurements = createMeasurements(plan);
    // The tallies must exist even when empty: they show that these measurements follow version 3 of the counting rules.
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

  ended(succeeded: boolean): void {
    if (succeeded) this.#counts.answered++;
    else this.#counts.failed++;
    this.inFlight--;
  }

  /** Marks the end of the load. Stream events that arrive later do not count towards the event rate. */
  endLoad(): void {
    this.#tallyEvents();
    this.#isLoadOver = true;
  }

  /** Emits all intervals that end at or before `runMs`. */
  closeUntil(runMs: number): void {
    while (this.endMs <= runMs) this.#close(false);
  }

  closeLast(): void {
    this.#close(true);
  }

  /** No threshold applies to the event rate, so all events are counted in the first segment. */
  #tallyEvents(): void {
    if (this.#isLoadOver) return;
    for (const step of this.measurements.scenarios.flatMap(({ steps }) => steps)) {
      const events = extraCount(step, 'events');
      if (events > 0) tally(step, 0, 'events', events);
    }
  }

  #close(final: boolean): void {
    this.#tallyEvents();
    this.#beforeClose(this.endMs);
    const { measurements, inFlight } = this;
    const usage = this.#meter?.take({ final, books: this.#counts, inFlight, measurements });
    this.#emit({ number: this.#number, final, books: this.#counts, inFlight, measurements, ...(usage && { usage }) });
    this.#number++;
    this.#counts = zeroCounts();
    clearMeasurements(measurements);
  }
}
