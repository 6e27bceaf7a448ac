import { getOrAdd } from '../../../lib/collections.ts';
import { sumBy } from '../../../lib/sum.ts';
import { decodeMeasurements, encodeMeasurements } from '../../measure/encoding/encoding.ts';
import {
  zeroCounts,
  type EncodedInterval,
  type EncodedMeasurements,
  type LoadCounts,
  type Measurements,
} from '../../measure/measurements.ts';
import {
  accountedIn,
  addMeasurements,
  createMeasurements,
  loadsAfter,
  loadsOf,
  sumOfLoads,
} from '../../measure/merge.ts';
import { usageOfSecond } from '../../measure/node-usage.ts';
import type { Plan } from '../../plan/plan.ts';
import { countsByLoad, schedulesOf, type Schedule } from '../../plan/schedules.ts';
import { dealsIterations } from '../../schedule/pools.ts';
import type { Dispenser } from './dispenser.ts';
import type { StripeAccounting } from './stripe-accounting.ts';

interface Source {
  readonly queue: EncodedInterval[];
  /** The number of its last interval, or null. */
  last: number | null;
  final: boolean;
  dead: boolean;
  /** The counts of each load in the intervals that have been merged. If the generator dies, `inFlight` stays. */
  merged?: readonly LoadCounts[];
  /** The same, including the queue. */
  received?: readonly LoadCounts[];
}

/**
 * Merges the intervals of the generators into one per second for the node, once all live generators have sent theirs.
 * The remaining arrivals of a dead generator count as `lost`, computed from the schedule. `fired` and `dropped` come
 * from the generators, and `notFired` is the remainder of the settled arrivals (StripeAccounting). The counts therefore
 * add up to the arrivals of the node, whatever tables its generators knew.
 */
export class IntervalMerger {
  #plan: Plan;
  readonly #accounting: StripeAccounting;
  readonly #sources: readonly Source[];
  readonly #dispensers: ReadonlyMap<number, Dispenser> | undefined;
  /** By the number of the interval. Each part is added when it arrives, so that no single call takes long. */
  readonly #sums = new Map<number, Measurements>();
  #next: number | null = null;
  #done = false;
  /** The counts of each load in the node's intervals so far. */
  #totals: readonly LoadCounts[] | undefined;

  constructor(
    plan: Plan,
    accounting: StripeAccounting,
    generators: number,
    dispensers?: ReadonlyMap<number, Dispenser>,
  ) {
    this.#dispensers = dispensers;
    this.#plan = plan;
    this.#accounting = accounting;
    this.#sources = Array.from({ length: generators }, () => ({
      queue: [],
      last: null,
      final: false,
      dead: false,
    }));
  }

  /** Takes the plan with the rows that the setup has found. Call it before the start. */
  setPlan(plan: Plan): void {
    this.#plan = plan;
  }

  /** Adds an interval of a generator. Returns the intervals of the node that are now complete. */
  add(index: number, interval: EncodedInterval): readonly EncodedInterval[] {
    const source = this.#sources[index]!;
    // Node.js may report the exit of a process before its last message. The merge has then gone ahead without it.
    if (source.dead) return [];
    if (this.#sources.length > 1)
      addMeasurements(this.#sumOf(interval.number), decodeMeasurements(interval.measurements));
    source.queue.push(interval);
    source.last = interval.number;
    source.received = loadsAfter(source.received, loadsOf(interval));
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
      source.merged = loadsAfter(source.merged, loadsOf(interval));
      parts.push(interval);
    }
    // The interval is final only if at least one generator has finished properly. If all have died, the cluster
    // accounts for the rest.
    const final =
      this.#sources.every((source) => source.queue.length === 0 && (source.final || source.dead)) &&
      this.#sources.some((source) => source.final);
    this.#done = final;
    const settledMs = this.#accounting.settledMs(final ? Infinity : (number + 1) * 1_000);
    const loads = schedulesOf(this.#plan).map((schedule) => this.#countsOf(schedule, parts, settledMs));
    this.#totals = loadsAfter(this.#totals, loads);
    const { books, inFlight, users } = sumOfLoads(loads);
    const usage = usageOfSecond(parts);
    return {
      number,
      final,
      books,
      inFlight,
      ...(countsByLoad(this.#plan) ? { loads } : users > 0 && { users }),
      measurements: this.#takeSum(number, parts),
      ...(usage && { usage }),
    };
  }

  #countsOf(schedule: Schedule, parts: readonly EncodedInterval[], settledMs: number): LoadCounts {
    const { index } = schedule;
    const sum = sumOfLoads(parts.map((interval) => loadsOf(interval)[index]!));
    const before = this.#totals?.[index]!.books ?? zeroCounts();
    const lost = Math.max(0, this.#countLost(schedule, settledMs) - before.lost);
    const accounted = accountedIn(before) + sum.books.fired + sum.books.dropped + lost;
    const notFired = Math.max(0, this.#accounting.owned(schedule, settledMs) - accounted);
    const inFlight = sumBy(this.#sources, ({ merged }) => merged?.[index]!.inFlight ?? 0);
    const isBusy = parts.some(({ loads }) => loads?.[index]!.isBusy);
    return { ...sum, books: { ...sum.books, notFired, lost }, inFlight, ...(isBusy && { isBusy }) };
  }

  #countLost(schedule: Schedule, settledMs: number): number {
    let lost = 0;
    this.#sources.forEach(({ dead, final, last, received }, generator) => {
      if (!dead || final) return;
      lost += dealsIterations(schedule)
        ? this.#dispensers!.get(schedule.index)!.heldBy(generator) - (received?.[schedule.index]!.books.fired ?? 0)
        : this.#accounting.share(schedule, generator, last === null ? 0 : (last + 1) * 1_000, settledMs);
    });
    return lost;
  }

  #sumOf(number: number): Measurements {
    return getOrAdd(this.#sums, number, () => createMeasurements(this.#plan));
  }

  #takeSum(number: number, parts: readonly EncodedInterval[]): EncodedMeasurements {
    // With a single interval there is nothing to merge, so its measurements are passed on unchanged.
    const sum = parts.length === 1 ? parts[0]!.measurements : encodeMeasurements(this.#sumOf(number));
    this.#sums.delete(number);
    return sum;
  }
}
