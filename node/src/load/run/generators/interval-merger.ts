import { dealsIterations } from '../../schedule/fixed-iterations.ts';
import type { Plan } from '../../plan/plan.ts';
import { addMeasurements, createMeasurements } from '../../measure/merge.ts';
import { decodeMeasurements, encodeMeasurements } from '../../measure/encoding/encoding.ts';
import type { IterationCounts, EncodedInterval, EncodedMeasurements } from '../../measure/measurements.ts';
import { usageOfSecond } from '../../measure/node-usage.ts';
import type { IterationDispenser } from './iteration-dispenser.ts';
import type { StripeAccounting } from './stripe-accounting.ts';

interface Source {
  readonly queue: EncodedInterval[];
  /** The number of its last interval, or null. */
  last: number | null;
  final: boolean;
  dead: boolean;
  /** The iterations in flight at the end of its last merged interval. If the generator dies, they remain unanswered. */
  inFlight: number;
  fired: number;
}

/**
 * Merges the intervals of the generators into one per second for the node, once all live generators have sent theirs.
 * The remaining arrivals of a dead generator count as `lost`, computed from the schedule. `fired` and `dropped` come
 * from the generators, and `notFired` is the remainder of the settled arrivals (StripeAccounting). The counts therefore
 * add up to the arrivals of the node, whatever tables its generators knew.
 */
export class IntervalMerger {
  readonly #plan: Plan;
  readonly #accounting: StripeAccounting;
  readonly #sources: readonly Source[];
  readonly #dispenser: IterationDispenser | undefined;
  #next: number | null = null;
  #done = false;
  #firedAndDropped = 0;
  #notFired = 0;
  #lost = 0;

  constructor(plan: Plan, accounting: StripeAccounting, generators: number, dispenser?: IterationDispenser) {
    this.#dispenser = dealsIterations(plan.load) ? dispenser : undefined;
    this.#plan = plan;
    this.#accounting = accounting;
    this.#sources = Array.from({ length: generators }, () => ({
      queue: [],
      last: null,
      final: false,
      dead: false,
      inFlight: 0,
      fired: 0,
    }));
  }

  /** Adds an interval of a generator. Returns the intervals of the node that are now complete. */
  add(index: number, interval: EncodedInterval): readonly EncodedInterval[] {
    const source = this.#sources[index]!;
    // Node.js may report the exit of a process before its last message. The merge has then gone ahead without it.
    if (source.dead) return [];
    source.queue.push(interval);
    source.last = interval.number;
    source.fired += interval.books.fired;
    source.final = interval.final;
    return this.#complete();
  }

  /** Handles the death of a generator. Returns the intervals of the node that were waiting only for this generator. */
  died(index: number): readonly EncodedInterval[] {
    this.#sources[index]!.dead = true;
    return this.#complete();
  }

  /** Returns whether a generator has sent its final interval. If so, nothing is lost when it exits. */
  isFinished(index: number): boolean {
    return this.#sources[index]!.final;
  }

  #complete(): readonly EncodedInterval[] {
    const intervals: EncodedInterval[] = [];
    for (let interval = this.#mergeNext(); interval !== null; interval = this.#mergeNext()) intervals.push(interval);
    return intervals;
  }

  #mergeNext(): EncodedInterval | null {
    if (this.#done || !this.#sources.every((source) => source.queue.length > 0 || source.final || source.dead))
      return null;
    const heads = this.#sources.flatMap((source) => source.queue.slice(0, 1));
    // If all queues are empty, only the final interval can be missing: some generators have finished, and the last of
    // the others has died.
    if (heads.length === 0 && !this.#sources.some((source) => source.final)) return null;
    const number = this.#next ?? Math.min(...heads.map((interval) => interval.number));
    this.#next = number + 1;
    const parts: EncodedInterval[] = [];
    for (const source of this.#sources) {
      if (source.queue[0]?.number !== number) continue;
      const interval = source.queue.shift()!;
      source.inFlight = interval.inFlight;
      parts.push(interval);
    }
    // The interval is final only if at least one generator has finished properly. If all have died, the cluster
    // accounts for the rest.
    const final =
      this.#sources.every((source) => source.queue.length === 0 && (source.final || source.dead)) &&
      this.#sources.some((source) => source.final);
    this.#done = final;
    const usage = usageOfSecond(parts);
    return {
      number,
      final,
      books: this.#countsOf(parts, final ? Infinity : (number + 1) * 1_000),
      inFlight: this.#sources.reduce((sum, source) => sum + source.inFlight, 0),
      measurements: this.#merge(parts),
      ...(usage && { usage }),
    };
  }

  #countsOf(parts: readonly EncodedInterval[], reachedMs: number): IterationCounts {
    const sum = (of: (counts: Readonly<IterationCounts>) => number): number =>
      parts.reduce((total, interval) => total + of(interval.books), 0);
    const fired = sum((counts) => counts.fired);
    const dropped = sum((counts) => counts.dropped);
    this.#firedAndDropped += fired + dropped;
    const settledMs = this.#accounting.settledMs(reachedMs);
    const lost = Math.max(0, this.#countLost(settledMs) - this.#lost);
    this.#lost += lost;
    const unaccounted = this.#accounting.owned(settledMs) - this.#firedAndDropped - this.#lost - this.#notFired;
    const notFired = Math.max(0, unaccounted);
    this.#notFired += notFired;
    return {
      fired,
      dropped,
      notFired,
      lost,
      answered: sum((counts) => counts.answered),
      failed: sum((counts) => counts.failed),
      heldUserMs: sum((counts) => counts.heldUserMs),
    };
  }

  #countLost(settledMs: number): number {
    let lost = 0;
    this.#sources.forEach((source, index) => {
      if (!source.dead || source.final) return;
      if (this.#dispenser !== undefined) lost += this.#dispenser.heldBy(index) - source.fired;
      else lost += this.#accounting.share(index, source.last === null ? 0 : (source.last + 1) * 1_000, settledMs);
    });
    return lost;
  }

  #merge(parts: readonly EncodedInterval[]): EncodedMeasurements {
    // With a single interval there is nothing to merge, so its measurements are passed on unchanged.
    if (parts.length === 1) return parts[0]!.measurements;
    const merged = createMeasurements(this.#plan);
    for (const interval of parts) addMeasurements(merged, decodeMeasurements(interval.measurements));
    return encodeMeasurements(merged);
  }
}
