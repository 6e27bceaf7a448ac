import { connectWaitMs } from '../../../measure/connect-waits.ts';
import { lateAboveMs } from '../../../measure/usage.ts';
import type { Attempt } from './demand.ts';
import { connectLimitMs } from './spare-rule.ts';

/** A target that accepts no connection for this long may be full. A full one delays requests by as much. */
const fullAfterMs = 200;
const checkEveryMs = 25;

/** Notices the connections that a target leaves waiting. */
export class ConnectWatch {
  #checkedAtMs = -Infinity;
  #awakeSinceMs = -Infinity;

  /** Call it every few milliseconds: a long gap is taken for a pause of the generator, which is not the target's time. */
  check(attempts: Iterable<Attempt>, nowMs: number): void {
    if (nowMs - this.#checkedAtMs < checkEveryMs) return;
    if (nowMs - this.#checkedAtMs > lateAboveMs) this.#awakeSinceMs = nowMs;
    this.#checkedAtMs = nowMs;
    for (const attempt of attempts) {
      const { origin, address } = attempt.demands[0]!;
      const waitedMs = nowMs - Math.max(attempt.startedMs, this.#awakeSinceMs);
      if (Math.min(waitedMs, nowMs - address.acceptedAtMs) > connectLimitMs(origin, fullAfterMs))
        address.use.rejected++;
      if (attempt.isOverdue || waitedMs <= connectLimitMs(origin, connectWaitMs)) continue;
      attempt.isOverdue = true;
      origin.waitedToConnect += attempt.demands.filter(({ exchange }) => exchange !== null).length;
    }
  }
}
