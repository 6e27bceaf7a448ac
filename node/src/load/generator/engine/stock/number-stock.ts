import type { Schedule } from '../../../plan/schedules.ts';
import { totalAt } from '../../../schedule/curve.ts';
import { concurrencyOf, termsAt, usersUnder } from '../../../schedule/load-changes.ts';
import { numbersInPool } from '../../../schedule/pools.ts';
import { countBelow, residuesOf } from '../../../schedule/stripes.ts';
import type { GeneratorShare, ScheduleTable } from '../../../schedule/types.ts';
import { Stock, type StockReport } from './stock.ts';

/** The stock holds this many seconds of numbers and is refilled at half, so it lasts through an election. */
const stockSeconds = 10;
/** A generator asks for this part of what it expects to need until the end, and gives back what exceeds twice that. */
const safePart = 1 / 4;

/**
 * Keeps a generator's values of `${scenarioIteration}`, where users iterate for a duration. A number that is left over
 * would be a gap, so the stock shrinks to nothing before the end, and each of the last iterations asks for its own.
 */
export class NumberStock extends Stock {
  readonly #schedule: Schedule;
  readonly #share: GeneratorShare;
  /** The scenario's part of the iterations of the load. */
  readonly #part: number;
  #taken = 0;
  #firstTakenMs = Infinity;

  constructor(schedule: Schedule, share: GeneratorShare, part: number, report: (report: StockReport) => void) {
    super(numbersInPool, report);
    this.#schedule = schedule;
    this.#share = share;
    this.#part = part;
  }

  /** The stock must not be empty. */
  take(runMs: number): number {
    if (this.#taken++ === 0) this.#firstTakenMs = runMs;
    return this.takeFirst();
  }

  /** Asks for numbers or gives some back, as needed. `waiting` iterations have begun and have no number yet. */
  review(tables: readonly ScheduleTable[], runMs: number, endMs: number, waiting: number): void {
    const target = runMs > this.#firstTakenMs && runMs < endMs ? this.#target(tables, runMs, endMs) : 0;
    const returned = this.size > waiting + 2 * target ? this.keepAtMost(waiting + target) : [];
    const wanted = this.size < waiting + target / 2 ? waiting + target - this.size : 0;
    this.request({ wanted, returned, isIdle: false, lastEndMs: 0 });
  }

  close(): void {
    this.request({ wanted: 0, returned: this.keepAtMost(0), isIdle: true, lastEndMs: 0 });
  }

  #target(tables: readonly ScheduleTable[], runMs: number, endMs: number): number {
    const position = tables.findLastIndex(({ fromMs }) => fromMs <= runMs);
    const terms = termsAt(this.#schedule, tables, position);
    const own = residuesOf(tables[position]!, this.#share, concurrencyOf(terms));
    const users = Math.ceil(countBelow(own, usersUnder(terms, runMs)) * this.#part);
    const userTimeAt = (ms: number): number => (terms.curve === undefined ? ms : totalAt(terms.curve, ms));
    const spent = userTimeAt(runMs) - userTimeAt(this.#firstTakenMs);
    if (users === 0 || spent <= 0) return 0;
    // Users may iterate in step. So their first iterations show no pace, and they may all be in their last one.
    const byAverage = ((this.#taken - users) * (userTimeAt(endMs) - userTimeAt(runMs))) / spent - users;
    const byRecentPace = users + this.pace(runMs) * Math.min(stockSeconds, (safePart * (endMs - runMs)) / 1_000);
    return Math.max(0, Math.floor(Math.min(safePart * byAverage, byRecentPace)));
  }
}
