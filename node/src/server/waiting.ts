import { unlessAborted } from '../lib/async/deferred.ts';
import { TuttiError } from '../lib/errors.ts';

/** Settles like the promise, but rejects with SHUTTING_DOWN as soon as the node is stopped. */
export function unlessStopped<Value>(promise: Promise<Value>, stopped: AbortSignal): Promise<Value> {
  const message = 'this node was stopped before it belonged to a cluster';
  return unlessAborted(promise, stopped, () => new TuttiError('SHUTTING_DOWN', message));
}
