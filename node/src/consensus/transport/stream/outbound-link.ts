import type { Clock } from '../../../lib/clock.ts';
import type { WireFrame, Pong } from '../codec/frames.ts';
import type { ProvenPeer } from '../handshake/handshake.ts';
import type { PeerIdentity, ClockOffset } from '../transport.ts';
import { watchLiveness } from './liveness.ts';
import type { PeerStream } from './peer-stream.ts';
import type { PeerLink } from './stream-pairs.ts';

/**
 * A new stream begins with this many pings, one after the other, so that the clock offset is known before the first
 * heartbeat.
 */
const firstExchanges = 4;

export interface OutboundHandlers {
  /** Called when the peer or the network has ended the stream. */
  onEnd(reason: string): void;
  onRefused(reason: string): void;
  /** Called when this node has closed the stream. */
  onClosedHere(reason: string, refused: boolean): void;
}

/** An admitted stream that this node has dialled. It sends our frames, and receives the pongs. */
export class OutboundLink implements PeerLink {
  readonly identity: PeerIdentity;
  readonly notice: string | null;
  readonly clockOffset = new ClockOffsetEstimator();
  readonly #stream: PeerStream;
  readonly #clock: Clock;
  readonly #handlers: OutboundHandlers;
  readonly #stopWatching: () => void;
  /** Callbacks by the sequence number of the ping that they wait for. */
  readonly #pongWaiters = new Map<number, (isAlive: boolean) => void>();
  #sequence = 0;
  #pongs = 0;

  constructor(stream: PeerStream, { peer, notice }: ProvenPeer, clock: Clock, handlers: OutboundHandlers) {
    this.identity = peer;
    this.notice = notice;
    this.#stream = stream;
    this.#clock = clock;
    this.#handlers = handlers;
    const ping = (): void => void this.#ping();
    this.#stopWatching = watchLiveness(clock, stream, ping, (reason) => this.#ended(reason));
    stream.handlers = { onFrame: (frame) => this.#receive(frame), onEnd: (reason) => this.#ended(reason) };
    this.#ping();
  }

  get lastHeardMs(): number {
    return this.#stream.lastHeardMs;
  }

  get queuedBytes(): number {
    return this.#stream.queuedBytes;
  }

  send(frame: WireFrame): boolean {
    return this.#stream.send(frame);
  }

  close(reason: string): void {
    this.#stop(null, reason, false);
  }

  /** Ends the stream and sends the reason to the peer. The peer is dialled again only after a pause. */
  refuse(reason: string): void {
    this.#stop({ kind: 'refused', reason }, `refused: ${reason}`, true);
  }

  /**
   * Sends a ping, and returns whether the peer answers within `withinMs`. Any other data from the peer also counts,
   * because the pong may be waiting behind it.
   */
  isAlive(withinMs: number): Promise<boolean> {
    if (!this.#stream.isOpen) return Promise.resolve(false);
    const askedMs = this.#clock.nowMs();
    this.#ping();
    const sequence = this.#sequence;
    return new Promise((resolve) => {
      const finish = (isAlive: boolean): void => {
        cancel();
        this.#pongWaiters.delete(sequence);
        resolve(isAlive);
      };
      const cancel = this.#clock.at(askedMs + withinMs, () => finish(this.lastHeardMs > askedMs));
      this.#pongWaiters.set(sequence, finish);
    });
  }

  #stop(last: WireFrame | null, reason: string, refused: boolean): void {
    this.#unwatch();
    if (!this.#stream.isOpen) return;
    this.#stream.close(last);
    this.#handlers.onClosedHere(reason, refused);
  }

  /** Stops the watch, and resolves every pending `isAlive` to false. */
  #unwatch(): void {
    this.#stopWatching();
    for (const finish of this.#pongWaiters.values()) finish(false);
  }

  #ping(): boolean {
    this.#sequence += 1;
    return this.#stream.send({ kind: 'ping', sequence: this.#sequence, sentMs: this.#clock.nowMs() });
  }

  #receive(frame: WireFrame): void {
    if (frame.kind === 'refused') {
      this.#unwatch();
      this.#stream.close();
      this.#handlers.onRefused(frame.reason);
    } else if (frame.kind === 'pong') {
      this.#pongs += 1;
      this.clockOffset.add(frame, this.#clock.nowMs());
      if (this.#pongs < firstExchanges) this.#ping();
      this.#pongWaiters.get(frame.sequence)?.(true);
    } else {
      this.#ended(`reset: the peer sent a ${frame.kind} frame on a stream that this node has dialled`);
    }
  }

  #ended(reason: string): void {
    this.#unwatch();
    this.#stream.close();
    this.#handlers.onEnd(reason);
  }
}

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
