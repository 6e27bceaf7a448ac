import type { EncodedInterval } from '../../load/measure/measurements.ts';

/**
 * How many bytes of uncounted intervals a node keeps: about twenty minutes at the 50 KB a second that a busy plan with
 * ten steps produces. At this limit the node must pause its load, or it would run out of memory.
 */
export const maxUnsentBytes = 64 * 1024 * 1024;
/** Leaves room for the empty intervals that still arrive every second after the load is paused. */
export const maxUnsentBytesAfterStop = maxUnsentBytes + 16 * 1024 * 1024;
/** Large enough to catch up quickly after an election, and small compared with the transport's frame limit. */
const maxIntervalsPerMessage = 8;
const maxBytesPerMessage = 1024 * 1024;
/** How many uncounted intervals the leader gets. More would only fill its memory. */
const maxIntervalsAhead = 16;

interface StoredInterval {
  readonly number: number;
  readonly text: string;
}

/**
 * The intervals of a run that the replicated state does not show as counted yet. Sending an interval does not remove
 * it, because the leader may die before it is committed.
 */
export class Outbox {
  #kept: StoredInterval[] = [];
  #bytes = 0;

  add(interval: EncodedInterval): void {
    const text = JSON.stringify(interval);
    this.#kept.push({ number: interval.number, text });
    this.#bytes += text.length;
  }

  /** Removes all intervals up to and including `lastInterval`, which have been counted. */
  counted(lastInterval: number): void {
    let covered = 0;
    while (covered < this.#kept.length && this.#kept[covered]!.number <= lastInterval) {
      this.#bytes -= this.#kept[covered]!.text.length;
      covered++;
    }
    if (covered > 0) this.#kept.splice(0, covered);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The number of the first uncounted interval, or -1. */
  get oldest(): number {
    return this.#kept[0]?.number ?? -1;
  }

  get size(): number {
    return this.#kept.length;
  }

  /**
   * Returns the oldest intervals after the number `after`, as JSON texts for one message. Skip only intervals that the
   * leader has, because a leader that does not know this agent yet takes the first one that it gets for the agent's first.
   */
  head(after = -1): { readonly texts: readonly string[]; readonly last: number } | null {
    const texts: string[] = [];
    let bytes = 0;
    let last = -1;
    for (const { number, text } of this.#kept.slice(0, maxIntervalsAhead)) {
      if (number <= after) continue;
      if (texts.length > 0 && (texts.length >= maxIntervalsPerMessage || bytes + text.length > maxBytesPerMessage))
        break;
      texts.push(text);
      bytes += text.length;
      last = number;
    }
    return texts.length === 0 ? null : { texts, last };
  }

  /** Returns all intervals, to save them if the cluster never recovers. */
  all(): readonly string[] {
    return this.#kept.map(({ text }) => text);
  }
}
