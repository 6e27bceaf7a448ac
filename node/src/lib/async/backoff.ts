import { type Clock, systemClock, waitUntil } from '../clock.ts';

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

/** The signal for a request that nothing cancels. */
export const neverAborted: AbortSignal = new AbortController().signal;

/** Returns the pause before the next attempt in milliseconds, or null to give up. `failures` counts from 1. */
export type RetryPolicy = (thrown: unknown, failures: number) => number | null;

/** Returns the policy for requests that no deadline limits: four attempts, with about two seconds of pauses in all. */
export const fourAttempts =
  (mayRetry: (thrown: unknown) => boolean): RetryPolicy =>
  (thrown, failures) =>
    mayRetry(thrown) && failures < 4 ? backoffMs(failures, Math.random, { firstMs: 300, maxMs: 4_000 }) : null;

/** Calls `send` until it succeeds. Rejects with the last error if the policy gives up or the signal aborts. */
export async function withRetries<Result>(
  send: () => Promise<Result>,
  policy: RetryPolicy,
  { clock = systemClock, signal = neverAborted }: { readonly clock?: Clock; readonly signal?: AbortSignal } = {},
): Promise<Result> {
  for (let failures = 1; ; failures += 1) {
    try {
      return await send();
    } catch (thrown) {
      const pauseMs = signal.aborted ? null : policy(thrown, failures);
      if (pauseMs === null || !(await waitUntil(clock, clock.nowMs() + pauseMs, signal))) throw thrown;
    }
  }
}
