import type { Clock } from './clock.ts';

/** Remembers the last message of a loop, so that the loop logs only changes. */
export class LastMessage {
  #text: string | null = null;

  /** Null before the first message, and after `clear`. */
  get text(): string | null {
    return this.#text;
  }

  /** Remembers the message, and returns whether it differs from the previous one. */
  changesTo(text: string): boolean {
    const isNew = text !== this.#text;
    this.#text = text;
    return isNew;
  }

  /** Call this after a success, so that the next failure is logged even if its message is the same. */
  clear(): void {
    this.#text = null;
  }
}

/** Once a minute is enough to show in any part of the log that the problem persists. */
export const repeatAfterMs = 60_000;

/** How many lines to remember, which is more than any list has peers. A forgotten line is simply logged again. */
const maxLines = 64;

interface LineRecord {
  readonly loggedMs: number;
  readonly suppressed: number;
}

export interface RepeatedMessage {
  /** How often the event has occurred since the line was last logged, including this time. */
  readonly times: number;
  /** What to append to the line. */
  readonly ending: string;
}

/** Lets a repeated event be logged at once, and then at most once a minute, with the number of occurrences. */
export class LogThrottle {
  readonly #clock: Clock;
  /** The most recent line is last. */
  readonly #lines = new Map<string, LineRecord>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns null if the line must not be logged now. */
  record(line: string): RepeatedMessage | null {
    const nowMs = this.#clock.nowMs();
    const before = this.#lines.get(line);
    this.#lines.delete(line);
    if (before !== undefined && nowMs - before.loggedMs < repeatAfterMs) {
      this.#lines.set(line, { ...before, suppressed: before.suppressed + 1 });
      return null;
    }
    this.#lines.set(line, { loggedMs: nowMs, suppressed: 0 });
    if (this.#lines.size > maxLines) this.#forgetOldest();
    if (before === undefined) return { times: 1, ending: '' };
    const times = before.suppressed + 1;
    return { times, ending: ` (${times} more times in the last ${Math.round((nowMs - before.loggedMs) / 1000)} s)` };
  }

  #forgetOldest(): void {
    const [oldest] = this.#lines.keys();
    if (oldest !== undefined) this.#lines.delete(oldest);
  }
}
