import type { Pong } from '../codec/frames.ts';
import type { ClockOffset } from '../transport.ts';

/**
 * The number of exchanges that are kept. With a ping every 500 ms they cover eight seconds: long enough to contain one
 * without queueing delays, and short enough for clock drift (50 ppm) to add less than 0.4 ms.
 */
const sampleCount = 16;

/**
 * Estimates the offset of a peer's monotonic clock from four timestamps (RFC 5905 section 8). Of the last exchanges,
 * the one with the shortest round trip counts (the clock filter of section 10), because every delay on the way makes
 * the round trip longer.
 */
export class ClockOffsetEstimator {
  readonly #samples: ClockOffset[] = [];

  /** `arrivedMs` is when the pong was read, on this node's clock. */
  add(pong: Pong, arrivedMs: number): void {
    const peerMs = pong.repliedMs - pong.receivedMs;
    const roundTripMs = arrivedMs - pong.sentMs - peerMs;
    // A negative duration means that the peer's clock is broken or lying. Such a sample would always have the shortest
    // round trip.
    if (!Number.isFinite(roundTripMs) || roundTripMs < 0 || peerMs < 0) return;
    const offsetMs = (pong.receivedMs - pong.sentMs + (pong.repliedMs - arrivedMs)) / 2;
    this.#samples.push({ offsetMs, errorMs: roundTripMs / 2, roundTripMs });
    if (this.#samples.length > sampleCount) this.#samples.shift();
  }

  /** Returns null before the first exchange. */
  best(): ClockOffset | null {
    let best: ClockOffset | null = null;
    for (const sample of this.#samples) if (best === null || sample.roundTripMs < best.roundTripMs) best = sample;
    return best;
  }
}
