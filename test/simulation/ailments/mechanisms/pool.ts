import type { Random } from '../../world/random.ts';

export const orders = ['fifo', 'lifo', 'random'] as const;
export type Order = (typeof orders)[number];

/** Workers with a queue. A lock is a pool with one worker. */
export class Pool<Job> {
  /** The oldest first. */
  readonly holders = new Set<Job>();
  readonly queue: { readonly job: Job; readonly start: () => void }[] = [];
  readonly #workers: number;
  readonly #order: Order;
  readonly #random: Random;

  constructor(workers: number, order: Order, random: Random) {
    this.#workers = workers;
    this.#order = order;
    this.#random = random;
  }

  acquire(job: Job, start: () => void): void {
    if (this.holders.size >= this.#workers) return void this.queue.push({ job, start });
    this.holders.add(job);
    start();
  }

  release(job: Job): void {
    this.holders.delete(job);
    const { length } = this.queue;
    if (length === 0) return;
    const at = { fifo: 0, lifo: length - 1, random: Math.floor(this.#random.between(0, length)) }[this.#order];
    const next = this.queue.splice(at, 1)[0]!;
    this.acquire(next.job, next.start);
  }
}
