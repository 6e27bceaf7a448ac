import type { Backoff } from '../../../lib/async/backoff.ts';
import type { Clock } from '../../../lib/clock.ts';
import type { TuttiError } from '../../../lib/errors.ts';
import { startPolling } from '../../../lib/async/polling.ts';
import { readAttribute } from './attribute.ts';

/** How long the server may hold back an answer, and so how late the client notices that the server is gone. */
const waitSecs = 20;
/** Time for the answer to arrive. */
const slackMs = 5_000;
/** The least time between the starts of two requests, whatever the server answers. */
const minGapMs = 250;
/** The pause while the attribute does not exist, because the server cannot wait for it to appear. */
const missingGapMs = 2_000;
/** Short, because the server runs on this machine and serves only this machine. */
const backoff: Backoff = { firstMs: 500, maxMs: 5_000 };

/** A value is fresh for this long. After that the server has missed two answers, and the value may have changed. */
export const attributeLastsMs = 2 * (waitSecs * 1000 + slackMs);

export interface WatchAttributeOptions {
  readonly host: string;
  readonly name: string;
  /** Called after every answer, even with an unchanged value. Null: there is no such attribute. */
  readonly onValue: (text: string | null) => void;
  /** Called after each failure, before the retry. The last known value may still be right. */
  readonly onFailure: (error: TuttiError) => void;
  readonly clock: Clock;
  /** In [0, 1). */
  readonly random: () => number;
}

/** Reads the attribute, and then waits for one change after the other. Returns the function that stops it. */
export function watchAttribute({ host, name, onValue, onFailure, clock, random }: WatchAttributeOptions): () => void {
  let known: string | null = null;
  return startPolling({
    request: (signal) => {
      const wait = known === null ? null : { etag: known, seconds: waitSecs };
      return readAttribute(host, { name, wait, timeoutMs: (wait?.seconds ?? 0) * 1000 + slackMs, signal });
    },
    onAnswer: ({ text, etag }) => {
      known = etag;
      onValue(text);
      return etag === null ? missingGapMs : minGapMs;
    },
    onFailure: (error) => {
      // The next request reads the value at once instead of waiting for a change.
      known = null;
      onFailure(error);
    },
    backoff,
    clock,
    random,
  });
}
