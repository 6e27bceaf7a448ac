import { type Backoff, backoffMs, type RetryPolicy, withRetries } from '../../../lib/async/backoff.ts';
import { GoogleFailure } from '../failure.ts';
import {
  type ObjectAddress,
  readObject,
  readObjectBytes,
  readTimeoutMs,
  type StoredText,
  tooLarge,
} from './read-object.ts';
import type { RetryContext } from '../request.ts';

/** The last attempt ends within this time, because `tutti reload` waits six seconds for a response. */
const totalTimeoutMs = 5_000;
/** No attempt begins if less than this time is left. */
const minAttemptMs = 1_000;
/** How long to retry a missing object. Some uploads delete the object and then create it again. */
const missingRetryMs = 3_000;
/** How long after the first attempt a retry may begin, by the kind of failure. */
const retryForMs = { missing: missingRetryMs, transient: totalTimeoutMs - minAttemptMs, permanent: 0 } as const;
/** The pauses are short, because a user may be waiting. */
const pauses: Backoff = { firstMs: 200, maxMs: 2_000 };

/**
 * Reads the object's text and generation, and retries for a few seconds if that may help. Resolves with null if the
 * object still has the generation `known`. Rejects with GCS_FAILED, or with SOURCE_FAILED if there is no such object or
 * it cannot be a plan.
 */
export function readText(
  address: ObjectAddress,
  known: string | null,
  timing: RetryContext,
): Promise<StoredText | null> {
  return retryBriefly((timeoutMs) => readObject(address, known, timing.signal, timeoutMs), timing);
}

/**
 * Reads an object that need not be text, with the same retries. Resolves with null if there is none. Rejects with
 * GCS_FAILED.
 */
export async function readFile(address: ObjectAddress, timing: RetryContext): Promise<Buffer | 'tooLarge' | null> {
  const read = (timeoutMs: number): ReturnType<typeof readObjectBytes> =>
    readObjectBytes(address, null, timing.signal, timeoutMs);
  try {
    return (await retryBriefly(read, timing))!.bytes;
  } catch (error) {
    const { cause } = error as Error;
    if (cause instanceof GoogleFailure && cause.kind === 'missing') return null;
    if (cause instanceof GoogleFailure && cause.cause === tooLarge) return 'tooLarge';
    throw error;
  }
}

/** Retries a short request for a few seconds if that may help. Rejects with GCS_FAILED, or the code of the failure. */
export function retryBriefly<Stored>(
  read: (timeoutMs: number) => Promise<Stored>,
  timing: RetryContext,
): Promise<Stored> {
  const { clock, random } = timing;
  const startedMs = clock.nowMs();
  const send = (): Promise<Stored> =>
    read(Math.min(readTimeoutMs, Math.round(startedMs + totalTimeoutMs - clock.nowMs())));
  const policy: RetryPolicy = (thrown, failures) => {
    if (!(thrown instanceof GoogleFailure)) return null;
    const pauseMs = backoffMs(failures, random, pauses);
    return clock.nowMs() + pauseMs > startedMs + retryForMs[thrown.kind] ? null : pauseMs;
  };
  return withRetries(send, policy, timing).catch((thrown: unknown) => {
    throw thrown instanceof GoogleFailure ? thrown.asError('GCS_FAILED') : thrown;
  });
}
