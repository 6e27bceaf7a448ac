import { type Backoff, backoffMs, type RetryPolicy, withRetries } from '../../../lib/async/backoff.ts';
import { waitUntil } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { LastMessage } from '../../../lib/log-throttle.ts';
import type { Log } from '../../../lib/log.ts';
import { GoogleFailure, isTransient } from '../failure.ts';
import type { Synced } from './sync.ts';
import type { RetryContext } from '../request.ts';

/** A transient failure is usually over after the first pause. */
const pauses: Backoff = { firstMs: 500, maxMs: 2_000 };
const retryForMs = 8_000;
/** The pauses of `keepSynced` are longer, because a person has to fix the cause or Google is unavailable. */
const longPauses: Backoff = { firstMs: 5_000, maxMs: 60_000 };

export interface SyncLoop extends RetryContext {
  /** Makes one attempt. */
  readonly sync: (signal: AbortSignal) => Promise<Synced>;
}

/** Syncs once, and retries for a few seconds after transient failures. Rejects with CREDENTIALS_FAILED. */
export function syncOnce(loop: SyncLoop): Promise<Synced> {
  const { sync, clock, random, signal } = loop;
  const deadlineMs = clock.nowMs() + retryForMs;
  const policy: RetryPolicy = (thrown, failures) => {
    const pauseMs = backoffMs(failures, random, pauses);
    return isTransient(thrown) && clock.nowMs() + pauseMs <= deadlineMs ? pauseMs : null;
  };
  return withRetries(() => sync(signal), policy, loop).catch((thrown: unknown) => Promise.reject(asError(thrown)));
}

/**
 * Syncs every `everyMs`, minus up to a random tenth, so that the nodes of a cluster do not send their requests at the
 * same time. After a failure the old files stay, the reason is logged once, and the next attempt comes sooner. Resolves
 * when the signal aborts.
 */
export async function keepSynced(loop: SyncLoop & { readonly everyMs: number; readonly log: Log }): Promise<void> {
  const { clock, random, signal, everyMs, log } = loop;
  let failures = 0;
  const lastFailure = new LastMessage();
  const isOver = (): boolean => signal.aborted;
  while (!isOver()) {
    let pauseMs = everyMs * (1 - random() / 10);
    try {
      const { isChanged, lines } = await loop.sync(signal);
      if (isChanged) log.info({}, `wrote new credentials: ${lines.join('; ')}`);
      else if (failures > 0) log.info({}, 'the credentials are up to date again');
      failures = 0;
      lastFailure.clear();
    } catch (thrown) {
      if (isOver()) return;
      const { code, message } = asError(thrown);
      failures += 1;
      pauseMs = Math.min(pauseMs, backoffMs(failures, random, longPauses));
      if (lastFailure.changesTo(message)) log.error({ code }, message);
    }
    await waitUntil(clock, clock.nowMs() + pauseMs, signal);
  }
}

function asError(thrown: unknown): TuttiError {
  return thrown instanceof GoogleFailure ? thrown.asError('CREDENTIALS_FAILED') : TuttiError.from(thrown);
}
