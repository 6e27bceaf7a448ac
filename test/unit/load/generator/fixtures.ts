import type { Clock } from '../../../../node/src/lib/clock.ts';
import { TimerHeap } from '../../../../node/src/load/generator/timer-heap.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import type { RequestStep } from '../../../../node/src/load/plan/kinds/request/request-step.ts';

export const aStep = (step: Partial<RequestStep> = {}): RequestStep => ({
  kind: 'request',
  name: 'step',
  method: 'GET',
  path: '/',
  queryParams: [],
  headers: [],
  body: null,
  bodyBytes: null,
  extract: [],
  assertions: [],
  thinkTime: null,
  ...step,
});

export const aPlan = (plan: Partial<Plan> = {}): Plan => ({
  version: '1.0',
  metadata: { name: null, description: null, author: null, tags: [], tenant: null, runId: null },
  baseUrl: 'http://127.0.0.1:1',
  timeoutMs: 1000,
  durationMs: 10_000,
  workers: null,
  skipTlsVerify: false,
  headers: [],
  resolve: null,
  pool: { maxIdlePerHost: 32, idleTimeoutMs: 30_000 },
  load: { model: 'rps', ratePerSecond: 100 },
  scenarios: [{ name: 'only', weight: 1, steps: [aStep()] }],
  ...plan,
});

interface Timer {
  readonly atMs: number;
  callback: () => void;
}

/** A clock whose time passes only by `advanceTo`, which runs the timers that have come due, in order. */
export class VirtualClock implements Clock {
  #nowMs = 0;
  readonly #timers = new TimerHeap<Timer>();

  nowMs(): number {
    return this.#nowMs;
  }

  at(atMs: number, callback: () => void): () => void {
    const timer: Timer = { atMs, callback };
    this.#timers.add(atMs, timer);
    return () => (timer.callback = () => undefined);
  }

  advanceTo(ms: number): void {
    for (let due = this.#timers.takeDue(ms); due !== null; due = this.#timers.takeDue(ms)) {
      this.#nowMs = Math.max(this.#nowMs, due.atMs);
      due.callback();
    }
    this.#nowMs = Math.max(this.#nowMs, ms);
  }

  /** Lets time pass without running any timer, as if the process was paused. */
  pauseUntil(ms: number): void {
    this.#nowMs = Math.max(this.#nowMs, ms);
  }
}
