import { deferred } from '../lib/async/deferred.ts';
import type { Clock } from '../lib/clock.ts';
import { TuttiError } from '../lib/errors.ts';

export const sleepUntil = (clock: Clock, atMs: number): Promise<void> =>
  new Promise((resolve) => void clock.at(atMs, resolve));

export const sleep = (clock: Clock, ms: number): Promise<void> => sleepUntil(clock, clock.nowMs() + ms);

/** Settles like the promise, but rejects with the error as soon as the signal aborts, even if the promise hangs. */
export function unlessAborted<Value>(promise: Promise<Value>, signal: AbortSignal, error: () => Error): Promise<Value> {
  const aborted = deferred<never>();
  const onAbort = (): void => aborted.reject(error());
  if (signal.aborted) onAbort();
  signal.addEventListener('abort', onAbort);
  return Promise.race([promise, aborted.promise]).finally(() => signal.removeEventListener('abort', onAbort));
}

/** Settles like the promise, but rejects with SHUTTING_DOWN as soon as the node is stopped. */
export function unlessStopped<Value>(promise: Promise<Value>, stopped: AbortSignal): Promise<Value> {
  const message = 'this node was stopped before it belonged to a cluster';
  return unlessAborted(promise, stopped, () => new TuttiError('SHUTTING_DOWN', message));
}
