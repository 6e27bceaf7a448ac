import type { RequestExample } from '../../../result/schema/report.ts';

/** Masking takes up to a millisecond, and hundreds of steps may begin to fail at once. */
const maxFailuresPerSecond = 50;
/** Likewise, all steps have new slowest requests in their first second. */
const maxSlowPerInterval = 100;

/** What the examples of all steps of a generator have in common. */
export class ExampleSource {
  readonly node: string;
  readonly hasBodies: boolean;
  /** Convert an instant on the monotonic clock to run time, and to Unix time. */
  readonly runMs: (atMs: number) => number;
  readonly unixMs: (atMs: number) => number;
  /**
   * The slow examples that still lack their masked texts. While a queue grows, each request is the slowest so far, so
   * only those are masked that remain at the end of the interval.
   */
  readonly unfinished = new Map<RequestExample, () => Partial<RequestExample>>();
  #second = 0;
  #failures = 0;

  constructor(node: string, hasBodies: boolean, clocks: Pick<ExampleSource, 'runMs' | 'unixMs'>) {
    this.node = node;
    this.hasBodies = hasBodies;
    this.runMs = clocks.runMs;
    this.unixMs = clocks.unixMs;
  }

  mayTakeFailure(nowMs: number): boolean {
    const second = Math.floor(nowMs / 1_000);
    if (second > this.#second) [this.#second, this.#failures] = [second, 0];
    return this.#failures++ < maxFailuresPerSecond;
  }

  /** Completes the slow examples. Call it before an interval is emitted. */
  finish(): void {
    const slowestFirst = [...this.unfinished].sort(([one], [other]) => other.ms - one.ms);
    for (const [example, textsOf] of slowestFirst.slice(0, maxSlowPerInterval)) Object.assign(example, textsOf());
    this.unfinished.clear();
  }
}
