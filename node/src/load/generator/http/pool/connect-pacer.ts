import type { EventLoop } from '../../event-loop.ts';

/** New connections get the processor time that other work leaves, up to this utilization of the event loop. */
const targetUse = 0.9;
/** The cost of a TLS connection until it has been measured. A plain one costs an eighth. */
const assumedCostMs = 1.5;
export const plainWeight = 1 / 8;
/** Even a generator without any time to spare opens 50 connections a second. */
const maxCostMs = 20;
/** The work that may start at once after a pause. */
const burstMs = 8;
/** The cost is measured over at least this many connections. */
const sampleSize = 8;
/** After this long without a new connection, the last measurement says nothing about the present load. */
const staleAfterMs = 100;

/**
 * Spaces new connections so that handshakes never crowd out the reading of responses. It bounds their processor time
 * instead of their number: a distant target has hundreds of handshakes under way, which cost nothing while they wait.
 * Much of a handshake's work comes a round trip after its start, so all of that time is reserved at the start,
 * estimated from recent handshakes. That cost includes all other work of the same period, which slows the pace as
 * requests need more of the processor.
 */
export class ConnectPacer {
  readonly #loop: Pick<EventLoop, 'nowMs' | 'busyMs'>;
  #costMs = assumedCostMs;
  /** The lowest cost so far, which is closest to the cost of a handshake alone. */
  #lowestCostMs = Infinity;
  /** The time up to which the processor is reserved for handshakes. */
  #reservedUntilMs = -Infinity;
  #lastStartMs = -Infinity;
  #sample = { busyMs: 0, started: 0, ended: 0, weight: 0 };

  constructor(loop: Pick<EventLoop, 'nowMs' | 'busyMs'>) {
    this.#loop = loop;
  }

  /** When the next connection may start. */
  get nextMs(): number {
    return this.#reservedUntilMs - burstMs;
  }

  /** A connection that is not paced counts for the measured cost, but reserves no time. */
  started(isSecure: boolean, isPaced: boolean): void {
    const nowMs = this.#loop.nowMs();
    if (nowMs - this.#lastStartMs > staleAfterMs) {
      this.#costMs = this.#lowestCostMs === Infinity ? assumedCostMs : Math.min(this.#lowestCostMs, 2 * assumedCostMs);
      this.#beginSample();
    }
    const weight = isSecure ? 1 : plainWeight;
    this.#lastStartMs = nowMs;
    if (isPaced) this.#reservedUntilMs = Math.max(this.#reservedUntilMs, nowMs) + (this.#costMs * weight) / targetUse;
    this.#count('started', weight);
  }

  /** Reports that a connection has opened or has failed to. */
  ended(isSecure: boolean): void {
    this.#count('ended', isSecure ? 1 : plainWeight);
  }

  /**
   * Counts the start or the end of a handshake. Each has half of the handshake's weight, so that handshakes that a
   * target leaves hanging do not seem expensive.
   */
  #count(event: 'started' | 'ended', weight: number): void {
    const sample = this.#sample;
    sample[event]++;
    sample.weight += weight / 2;
    const { busyMs, started, ended } = sample;
    if (started + ended < 2 * sampleSize) return;
    // Skip a sample without starts: timeouts end many attempts at once, at almost no cost.
    if (started > 0)
      this.#costMs = Math.min(maxCostMs, (this.#costMs + (this.#loop.busyMs() - busyMs) / sample.weight) / 2);
    if (Math.abs(started - ended) <= sampleSize) this.#lowestCostMs = Math.min(this.#lowestCostMs, this.#costMs);
    this.#beginSample();
  }

  #beginSample(): void {
    this.#sample = { busyMs: this.#loop.busyMs(), started: 0, ended: 0, weight: 0 };
  }
}
