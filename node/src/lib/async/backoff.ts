export interface Backoff {
  /** The pause after the first failure. */
  readonly firstMs: number;
  /** The longest pause, after any number of failures. */
  readonly maxMs: number;
}

/** For services that others use too, such as Consul or a plan source. */
export const sharedServiceBackoff: Backoff = { firstMs: 1_000, maxMs: 30_000 };
/** After this many doublings, every backoff has reached its longest pause. More would overflow. */
const mostDoublings = 20;

/**
 * Returns the pause after `failures` consecutive failures, counted from 1. The pause doubles each time up to `maxMs`. A
 * random part of up to half is taken off, so that clients that failed together do not retry together. `random` returns
 * a number in [0, 1).
 */
export function backoffMs(failures: number, random: () => number, { firstMs, maxMs }: Backoff): number {
  const fullMs = Math.min(maxMs, firstMs * 2 ** Math.min(failures - 1, mostDoublings));
  return fullMs * (1 - random() / 2);
}
