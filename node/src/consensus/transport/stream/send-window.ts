/**
 * How long a heartbeat may wait behind chunks of bulk data on a slow link: a third of the shortest election timeout of
 * `lan`. On a long path, where timings are never that short, it may wait for up to the 100 ms that LEDBAT allows itself
 * (RFC 6817, 2.5); otherwise a slow path would carry only a single chunk at a time.
 */
const targetWaitMs = { least: 50, most: 100 };

/**
 * How much bulk data may be in flight to a peer: enough to fill the link, but not so much that heartbeats have to
 * wait. Like LEDBAT, this measures delay: the time that a chunk takes beyond the fastest one was spent in a queue that
 * all traffic shares.
 */
export class SendWindow {
  readonly #chunkBytes: number;
  readonly #maxBytes: number;
  #bytes: number;
  #leastMs = Infinity;
  #highest = -1;
  #acknowledged = -Infinity;
  readonly #underWay: { readonly end: number; readonly atMs: number }[] = [];

  constructor(chunkBytes: number, maxBytes: number) {
    this.#bytes = this.#chunkBytes = chunkBytes;
    this.#maxBytes = maxBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Ignores repeated chunks, because their answers cannot be told apart (Karn's algorithm, RFC 6298, 3). */
  sent(end: number, nowMs: number): void {
    if (end <= this.#highest) return;
    this.#highest = end;
    this.#underWay.push({ end, atMs: nowMs });
  }

  /** The window grows only if it `isFull`, because nothing else shows that the path carries that much. */
  acknowledged(offset: number, nowMs: number, isFull = true): void {
    let sentMs: number | null = null;
    while (this.#underWay[0] !== undefined && this.#underWay[0].end <= offset) sentMs = this.#underWay.shift()!.atMs;
    if (sentMs === null) return;
    const tookMs = nowMs - sentMs;
    this.#leastMs = Math.min(this.#leastMs, tookMs);
    const waitedMs = tookMs - this.#leastMs;
    const targetMs = Math.min(targetWaitMs.most, Math.max(targetWaitMs.least, this.#leastMs));
    const step = Math.max(-1, (targetMs - waitedMs) / targetMs);
    const newBytes = Math.min(this.#chunkBytes, offset - this.#acknowledged);
    this.#acknowledged = offset;
    if (step > 0 && !isFull) return;
    this.#bytes = Math.min(this.#maxBytes, Math.max(this.#chunkBytes, this.#bytes + step * newBytes));
  }
}
