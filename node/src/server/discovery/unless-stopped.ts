import { deferred } from '../../lib/async/deferred.ts';
import { TuttiError } from '../../lib/errors.ts';

/** Settles like the promise, but rejects with SHUTTING_DOWN as soon as the node is stopped. */
export function unlessStopped<Value>(promise: Promise<Value>, signal: AbortSignal): Promise<Value> {
  const stopped = deferred<never>();
  const onAbort = (): void =>
    stopped.reject(new TuttiError('SHUTTING_DOWN', 'this node was stopped before it belonged to a cluster'));
  if (signal.aborted) onAbort();
  signal.addEventListener('abort', onAbort);
  return Promise.race([promise, stopped.promise]).finally(() => signal.removeEventListener('abort', onAbort));
}
