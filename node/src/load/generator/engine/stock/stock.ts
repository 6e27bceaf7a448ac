import { countOf, joinBlocks, splitBlocks, type Block, type BlockRequest } from '../../../schedule/blocks.ts';
import type { Supply } from '../../../schedule/pools.ts';

export interface StockReport extends BlockRequest {
  /** How many numbers the generator has been given so far, which shows whether the report is up to date. */
  readonly received: number;
}

/** The iterations, rows or numbers that a generator holds of one pool. Each subclass decides how many to hold. */
export abstract class Stock {
  protected supply: Supply;
  readonly #report: (report: StockReport) => void;
  #blocks: Block[] = [];
  #size = 0;
  #received = 0;
  #secondEndsMs = -Infinity;
  #takenThisSecond = 0;
  #takenLastSecond = 0;
  #reported: StockReport | null = null;

  constructor(undealt: number, report: (report: StockReport) => void) {
    this.supply = { undealt, isShort: false };
    this.#report = report;
  }

  get size(): number {
    return this.#size;
  }

  /** Whether any generator needs rows that idle users hold. */
  get isWanted(): boolean {
    return this.supply.isShort;
  }

  receive(blocks: readonly Block[], supply: Supply): void {
    this.supply = supply;
    this.#received += countOf(blocks);
    this.add(blocks);
  }

  /** Gives the whole stock back. Call it once the generator starts no more iterations. */
  abstract close(inFlight: number): void;

  protected add(blocks: readonly Block[]): void {
    this.#setBlocks(joinBlocks(this.#blocks, blocks));
  }

  /** Takes the lowest number. The stock must not be empty. */
  protected takeFirst(): number {
    const [first, end] = this.#blocks[0]!;
    if (first + 1 === end) this.#blocks.shift();
    else this.#blocks[0] = [first + 1, end];
    this.#size--;
    this.#takenThisSecond++;
    return first;
  }

  /** Returns how many numbers are taken in a second. */
  protected pace(runMs: number): number {
    if (runMs >= this.#secondEndsMs) {
      this.#secondEndsMs = runMs + 1_000;
      this.#takenLastSecond = this.#takenThisSecond;
      this.#takenThisSecond = 0;
    }
    return Math.max(this.#takenLastSecond, this.#takenThisSecond);
  }

  /** Shrinks the stock to `count` numbers, and returns the surplus. */
  protected keepAtMost(count: number): readonly Block[] {
    if (this.#size <= count) return [];
    const { head, rest } = splitBlocks(this.#blocks, count);
    this.#setBlocks(head);
    return rest;
  }

  /** Sends the request, unless it only repeats the last one. */
  protected request(request: BlockRequest): void {
    const report = { ...request, received: this.#received };
    const last = this.#reported;
    if (
      request.returned.length === 0 &&
      request.claimed === undefined &&
      compared.every((key) => last?.[key] === report[key])
    )
      return;
    this.#reported = report;
    this.#report(report);
  }

  #setBlocks(blocks: readonly Block[]): void {
    this.#blocks = [...blocks];
    this.#size = countOf(blocks);
  }
}

const compared = ['received', 'wanted', 'isIdle', 'isShort'] as const;
