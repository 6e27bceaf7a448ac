import { sharedServiceBackoff } from '../../../lib/async/backoff.ts';
import type { TuttiError } from '../../../lib/errors.ts';
import { startPolling } from '../../../lib/async/polling.ts';
import type { ObjectAddress, StoredText } from './read-object.ts';
import { readText } from './read-text.ts';
import type { RetryTiming } from '../../../lib/clock.ts';

export interface PollOptions extends RetryTiming {
  readonly address: ObjectAddress;
  /** The time between the starts of two requests. */
  readonly everyMs: number;
  /** The generation that the caller knows, or null. */
  readonly known: string | null;
  /** Called with every new generation, and after a failure also with an unchanged generation. */
  readonly onText: (stored: StoredText) => void;
  /** Called after each failure, before the retry. */
  readonly onFailure: (error: TuttiError) => void;
}

/** Polls the object for new generations. Returns a function that stops the polling. */
export function pollObject({
  address,
  everyMs,
  onText,
  onFailure,
  clock,
  random,
  ...options
}: PollOptions): () => void {
  let { known } = options;
  return startPolling({
    request: (signal) => readText(address, known, { clock, random, signal }),
    onAnswer: (stored) => {
      if (stored === null) return everyMs;
      known = stored.generation;
      onText(stored);
      return everyMs;
    },
    onFailure: (error) => {
      // After a failure the text is reported again even if it is unchanged, so that the caller knows that the failure
      // is over.
      known = null;
      onFailure(error);
    },
    backoff: sharedServiceBackoff,
    // A missing or unusable object is no outage, and a user is about to replace it.
    isOutage: ({ code }) => code !== 'SOURCE_FAILED',
    minPauseMs: everyMs,
    clock,
    random,
  });
}
