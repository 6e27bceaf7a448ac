import { type Clock, waitUntil } from '../../lib/clock.ts';
import type { TokenResult } from '../generator/auth/token-cache.ts';

/** Google takes minutes to apply a new role, so a machine that has just started waits for it. */
export interface RoleWait {
  readonly clock: Clock;
  /** Until this time of the clock, a refusal may pass (PLAN_GOOGLE_ROLE_WAIT_SECS). */
  readonly roleDueMs: number;
  /** Hears of the refusal with which a wait begins. `ended` resolves at its end. */
  readonly onWaiting: (reason: string, ended: Promise<unknown>) => void;
}

const retryEveryMs = 10_000;

/** Asks for a token until Google stops refusing the role, the role is due, or `signal` is aborted. Returns the last answer. */
export async function waitForRole(
  ask: () => Promise<TokenResult>,
  { clock, roleDueMs, onWaiting }: RoleWait,
  signal: AbortSignal,
): Promise<TokenResult> {
  const mayPass = (result: TokenResult): boolean =>
    !result.ok && result.lacksRole === true && clock.nowMs() < roleDueMs;
  const askAgain = async (result: TokenResult): Promise<TokenResult> =>
    mayPass(result) && (await waitUntil(clock, Math.min(roleDueMs, clock.nowMs() + retryEveryMs), signal))
      ? askAgain(await ask())
      : result;
  const first = await ask();
  if (first.ok || !mayPass(first)) return first;
  const last = askAgain(first);
  onWaiting(first.reason, last);
  return last;
}
