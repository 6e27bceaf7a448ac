import { type Backoff, backoffMs } from '../../../lib/async/backoff.ts';

const reconnect: Backoff = {
  /** A restarted process is listening again within tens of milliseconds. */
  firstMs: 10,
  /**
   * The longest time for which a peer that has come back waits to be dialled. A refused connection costs only 50 µs.
   */
  maxMs: 500,
};

/**
 * The pause after a refusal. It keeps the logs of both sides readable, and a few seconds do not matter when an operator
 * has to act.
 */
export const refusedDelayMs = 2_000;

/** A connection that lasted this long counts as a good one, so its peer is dialled again at once. */
export const stableAfterMs = 1_000;

/**
 * Returns the pause before the next attempt, in milliseconds, after `failures` failures in a row: 0 for the first, then
 * 10, 20, 40, ... 500. Each pause is shortened at random by up to half, so that peers do not dial each other in step.
 */
export function reconnectDelayMs(failures: number, random: () => number): number {
  return failures === 0 ? 0 : backoffMs(failures, random, reconnect);
}
