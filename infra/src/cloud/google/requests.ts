import { setTimeout as delay } from 'node:timers/promises';
import { isOverQuota, isRateLimit, quotaRemedy } from '../../../../node/src/integrations/google/failure.ts';
import { backoffMs } from '../../../../node/src/lib/async/backoff.ts';
import { CloudFailure } from '../failure.ts';

/** Google answers most requests within seconds, and a wait for an operation within two minutes. */
export const requestTimeoutMs = 150_000;
/** Far more than the result of the longest run, which has some megabytes. */
export const maxAnswerBytes = 64 * 1024 * 1024;
/** For requests that change nothing. */
const attempts = 4;
const pauses = { firstMs: 300, maxMs: 4_000 };

/** Returns the headers that authenticate the user. */
export type Authorize = () => Promise<Headers>;

/** An error response of Google. */
export class GoogleFailure extends CloudFailure {
  readonly status: number;
  /** Google's code for it, such as SERVICE_DISABLED; may be empty. */
  readonly reason: string;
  /** Whether the same request may succeed a moment later. */
  readonly isTemporary: boolean;

  /** Adds to the message what the user can do about it. */
  constructor(status: number, reason: string, message: string) {
    const said = `${reason} ${message}`;
    const isTooFast = status === 429 || (status === 403 && isRateLimit(said));
    super(
      `${message}${isTooFast ? '; Google limits the rate of requests, so try again in a minute' : remedyOf(status, said)}`,
    );
    this.status = status;
    this.reason = reason;
    this.isTemporary = isTooFast || status >= 500;
  }
}

function remedyOf(status: number, said: string): string {
  if (status === 401) return '; to log in: gcloud auth application-default login';
  if (status !== 403) return '';
  return isOverQuota(said) ? `; ${quotaRemedy}` : '; to see what is missing: tutti cloud doctor';
}

/** Whether a request that failed so may succeed later. That includes every request without an answer. */
export const mayPass = (thrown: unknown): boolean => !(thrown instanceof GoogleFailure) || thrown.isTemporary;

/** Sends a request that changes nothing, and repeats it after temporary errors. Rejects with the last error. */
export async function withRetries<Answer>(signal: AbortSignal, send: () => Promise<Answer>): Promise<Answer> {
  for (let failures = 1; ; failures += 1) {
    try {
      return await send();
    } catch (thrown) {
      signal.throwIfAborted();
      if (!mayPass(thrown) || failures === attempts) throw thrown;
      await delay(backoffMs(failures, Math.random, pauses), undefined, { signal });
    }
  }
}
