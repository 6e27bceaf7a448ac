import type { Clock } from '../../../lib/clock.ts';
import type { WireFrame } from '../codec/frames.ts';
import type { ProvenPeer } from '../handshake/handshake.ts';
import type { PeerIdentity } from '../transport.ts';
import { ClockOffsetEstimator } from './clock-offset.ts';
import { silentAfterMs, watchLiveness } from './liveness.ts';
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
    const onSilent = (): void => this.#ended(`silent: nothing received from the peer for ${silentAfterMs} ms`);
    this.#stopWatching = watchLiveness(clock, stream, ping, onSilent);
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
