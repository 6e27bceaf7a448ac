import type { Clock } from '../clock.ts';
import { neverAborted, type RetryPolicy, withRetries } from './backoff.ts';

/** Google takes minutes to apply a new role, so a machine that has just started waits for it. */
export interface RoleWait {
  readonly clock: Clock;
  /** Until this time of the clock, a refusal may pass. */
  readonly roleDueMs: number;
  /** Gets the warning with which a wait begins. `ended` resolves at its end. */
  readonly onWaiting: (warning: string, ended: Promise<unknown>) => void;
}

const retryEveryMs = 10_000;

/** Asks until Google stops refusing the role, the role is due, or `signal` is aborted. Settles like the last attempt. */
export function waitForRole<Result>(
  ask: () => Promise<Result>,
  lacksRole: (thrown: unknown) => boolean,
  { clock, roleDueMs, onWaiting }: RoleWait,
  signal = neverAborted,
): Promise<Result> {
  const untilDue: RetryPolicy = (thrown, failures) => {
    const leftMs = roleDueMs - clock.nowMs();
    if (!lacksRole(thrown) || leftMs <= 0) return null;
    if (failures === 1)
      onWaiting(`waiting for a new role to take effect: ${(thrown as Error).message}`, Promise.allSettled([answer]));
    return Math.min(leftMs, retryEveryMs);
  };
  const answer = withRetries(ask, untilDue, { clock, signal });
  return answer;
}
