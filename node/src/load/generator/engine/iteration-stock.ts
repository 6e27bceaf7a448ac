import type { Plan } from '../../plan/plan.ts';
import {
  blocksToDeal,
  countOf,
  joinBlocks,
  lastArrivalMs,
  splitBlocks,
  type Block,
  type IterationRequest,
} from '../../schedule/fixed-iterations.ts';
import { concurrencyOf, loadWithChanges, termsAt, usersUnder } from '../../schedule/load-changes.ts';
import { countBelow, residuesOf } from '../../schedule/stripes.ts';
import type { GeneratorShare, StripeTable } from '../../schedule/types.ts';

/**
 * The stock holds this many seconds of iterations and is refilled at half, so it lasts through an election. If a node
 * is lost, only its stock is lost with it.
 */
const stockSeconds = 3;
/** The stock in the first second, while the pace of the users is not known. */
const firstStock = 1_000;
/** Once nothing is left to deal, a generator keeps only what it starts within this time. */
const lastStockSeconds = 0.1;
/** Shorter waits do not count as held back: they are the normal round trips of a refill after the pace changes. */
const minHeldMs = 1_000;

export interface StockReport extends IterationRequest {
  /** How many iterations the generator has been given so far, which shows whether the report is up to date. */
  readonly received: number;
}

/**
 * Keeps a generator's stock of a fixed number of iterations, and reports when it has finished its part. The stock
 * follows the pace of the users and shrinks towards the end, so that no user waits while another generator has
 * iterations to spare. In an open model the stock stays empty.
 */
export class IterationStock {
  readonly #plan: Plan;
  readonly #share: GeneratorShare;
  readonly #report: (report: StockReport) => void;
  #tables: readonly StripeTable[] = [];
  #lastArrivalMs: number;
  #blocks: Block[] = [];
  #size = 0;
  #received = 0;
  /** How many iterations of the whole run are not dealt to any node. */
  #undealt: number;
  #allUsers = 0;
  #firstSecondEndsMs: number | null = null;
  #secondEndsMs = 0;
  #takenThisSecond = 0;
  #takenLastSecond = 0;
  #lastEndMs = 0;
  #reported: StockReport | null = null;

  constructor(plan: Plan, share: GeneratorShare, report: (report: StockReport) => void) {
    this.#plan = plan;
    this.#share = share;
    this.#report = report;
    this.#undealt = countOf(blocksToDeal(plan.load));
    this.#lastArrivalMs = lastArrivalMs(plan.load);
  }

  get isEmpty(): boolean {
    return this.#size === 0;
  }

  /** Returns whether a user that waited this long was held back. Near the end, no work is left to wait for. */
  wasHeldBack(waitedMs: number): boolean {
    return waitedMs >= minHeldMs && this.#undealt > this.#allUsers;
  }

  setTables(tables: readonly StripeTable[]): void {
    this.#tables = tables;
    this.#lastArrivalMs = lastArrivalMs(loadWithChanges(this.#plan.load, tables));
  }

  receive(blocks: readonly Block[], undealt: number): void {
    this.#undealt = undealt;
    this.#received += countOf(blocks);
    this.#setBlocks(joinBlocks(this.#blocks, blocks));
  }

  /** Returns the number of the next iteration. The stock must not be empty. */
  take(): number {
    const [first, end] = this.#blocks[0]!;
    if (first + 1 === end) this.#blocks.shift();
    else this.#blocks[0] = [first + 1, end];
    this.#size--;
    this.#takenThisSecond++;
    return first;
  }

  ended(runMs: number): void {
    this.#lastEndMs = Math.max(this.#lastEndMs, runMs);
  }

  /** Asks for iterations or gives some back, as needed. Everything planned before `settledMs` has been decided. */
  review(runMs: number, settledMs: number, inFlight: number): void {
    if (this.#plan.load.model === 'rps')
      return this.#sendReport(0, [], inFlight === 0 && settledMs > this.#lastArrivalMs);
    const nowMs = Math.max(0, runMs);
    const perSecond = this.#pace(nowMs);
    const users = this.#countUsers(nowMs);
    const waiting = Math.max(0, users - inFlight);
    const guess = nowMs < this.#firstSecondEndsMs! ? firstStock : 0;
    const ample = users === 0 ? 0 : Math.max(users, stockSeconds * perSecond, guess);
    // Leave one undealt iteration per user of the cluster, so that the last ones go to users that are already waiting.
    const fair = Math.floor((Math.max(0, this.#undealt - this.#allUsers) * users) / Math.max(1, 2 * this.#allUsers));
    const target = Math.min(ample, fair);
    const most = this.#undealt === 0 ? Math.min(ample, Math.floor(lastStockSeconds * perSecond)) : 2 * ample;
    const returned = this.#keepAtMost(waiting + most);
    const wanted = this.#size < waiting + target / 2 ? waiting + target - this.#size : 0;
    this.#sendReport(wanted, returned, this.isEmpty && inFlight === 0);
  }

  /** Gives the whole stock back. Call it once the generator starts no more iterations. */
  close(inFlight: number): void {
    this.#sendReport(0, this.#keepAtMost(0), inFlight === 0);
  }

  /** Returns how many iterations the users start in a second. */
  #pace(runMs: number): number {
    this.#firstSecondEndsMs ??= this.#secondEndsMs = runMs + 1_000;
    if (runMs >= this.#secondEndsMs) {
      this.#secondEndsMs = runMs + 1_000;
      this.#takenLastSecond = this.#takenThisSecond;
      this.#takenThisSecond = 0;
    }
    return Math.max(this.#takenLastSecond, this.#takenThisSecond);
  }

  /** Returns the number of users of this generator, and updates `#allUsers`. */
  #countUsers(runMs: number): number {
    const position = this.#tables.findLastIndex(({ fromMs }) => fromMs <= runMs);
    if (position < 0) return 0;
    const terms = termsAt(this.#plan, this.#tables, position);
    this.#allUsers = usersUnder(terms, runMs);
    return countBelow(residuesOf(this.#tables[position]!, this.#share, concurrencyOf(terms)), this.#allUsers);
  }

  /** Shrinks the stock to `count` iterations, and returns the surplus. */
  #keepAtMost(count: number): readonly Block[] {
    if (this.#size <= count) return [];
    const { head, rest } = splitBlocks(this.#blocks, count);
    this.#setBlocks(head);
    return rest;
  }

  #setBlocks(blocks: readonly Block[]): void {
    this.#blocks = [...blocks];
    this.#size = countOf(blocks);
  }

  #sendReport(wanted: number, returned: readonly Block[], isIdle: boolean): void {
    const received = this.#received;
    const last = this.#reported;
    if (returned.length === 0 && last?.received === received && last.wanted === wanted && last.isIdle === isIdle)
      return;
    this.#reported = { received, wanted, returned, isIdle, lastEndMs: this.#lastEndMs };
    this.#report(this.#reported);
  }
}
