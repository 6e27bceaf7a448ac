import { createHook, executionAsyncResource } from 'node:async_hooks';
import { performance } from 'node:perf_hooks';
import { monotonicMs } from '../../../../lib/clock.ts';
import { type CallRequest, slots } from '../thread-messages.ts';

export interface TrackedCall {
  readonly request: Pick<CallRequest, 'function' | 'timeoutMs'>;
  /** When its code last stopped running. */
  pausedAtMs: number;
  waitedMs: number;
}

/**
 * Knows whose code the thread is running, also after an `await` and in a callback: a promise, timer or socket belongs to
 * the call that created it. From that follow how long each function blocks the thread, and how long each call waits.
 */
export class CallTracker<Call extends TrackedCall> {
  current: Call | undefined;
  readonly #status: Float64Array;
  readonly #outer: (Call | undefined)[] = [];
  readonly #owners = new WeakMap<object, Call | undefined>();
  #idleMs = 0;
  #busySinceMs = 0;

  constructor(status: Float64Array) {
    this.#status = status;
    createHook({
      init: (_id, _type, _trigger, resource) => void this.#owners.set(resource, this.current),
      before: () => this.#enter(this.ownerOf(executionAsyncResource())),
      after: () => this.#switchTo(this.#outer.pop()),
    }).enable();
  }

  ownerOf(resource: object): Call | undefined {
    return this.#owners.get(resource);
  }

  /** Runs `work` as part of a call, or of none. */
  run<Result>(call: Call | undefined, work: () => Result): Result {
    this.#enter(call);
    try {
      return work();
    } finally {
      this.#switchTo(this.#outer.pop());
    }
  }

  #enter(call: Call | undefined): void {
    this.#outer.push(this.current);
    this.#switchTo(call);
  }

  #switchTo(next: Call | undefined): void {
    const [previous, status] = [this.current, this.#status];
    if (next === previous) return;
    const [nowMs, sinceMs] = [monotonicMs(), status[slots.runningSinceMs]!];
    this.current = next;
    status[slots.runningSinceMs] = next === undefined ? 0 : nowMs;
    if (previous !== undefined) {
      status[slots.busyMs + previous.request.function]! += nowMs - sinceMs;
      previous.pausedAtMs = nowMs;
    }
    if (next === undefined) return;
    status[slots.function] = next.request.function;
    status[slots.timeoutMs] = next.request.timeoutMs;
    const { idleTime } = performance.nodeTiming;
    if (idleTime !== this.#idleMs) [this.#idleMs, this.#busySinceMs] = [idleTime, nowMs];
    // The awaited event may have come at any time since the thread was last idle, so that time is not the target's.
    next.waitedMs += Math.max(0, this.#busySinceMs - next.pausedAtMs);
  }
}
