import { sharedServiceBackoff } from '../../../lib/async/backoff.ts';
import type { TuttiError } from '../../../lib/errors.ts';
import { startPolling } from '../../../lib/async/polling.ts';
import type { ObjectAddress, StoredText } from './read-object.ts';
import { type Patience, readText } from './read-text.ts';

export interface PollOptions extends Omit<Patience, 'signal'> {
  readonly address: ObjectAddress;
  /** The time between the starts of two requests. */
  readonly everyMs: number;
  /** The generation that the caller knows, or null. */
  readonly known: string | null;
  /** Called with every new generation, and again with an unchanged one once a failure has passed. */
  readonly onText: (stored: StoredText) => void;
  /** Called after each failure, before the retry. */
  readonly onFailure: (error: TuttiError) => void;
}

/** Asks repeatedly whether the object has a new generation. Returns the function that stops it. */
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
      // has passed.
      known = null;
      onFailure(error);
    },
    backoff: sharedServiceBackoff,
    minPauseMs: everyMs,
    clock,
    random,
  });
}
