import type { Clock } from '../../../lib/clock.ts';
import type { NodeId } from '../../raft/types.ts';
import type { Ping, Pong, WireFrame } from '../codec/frames.ts';
import type { ProvenPeer } from '../handshake/handshake.ts';
import type { PeerFrame, PeerIdentity } from '../transport.ts';
import { maxPauseMs, pingIntervalMs, watchLiveness } from './liveness.ts';
import type { PeerStream } from './peer-stream.ts';
import type { PeerLink } from './stream-pairs.ts';

export interface InboundHandlers {
  onFrame(link: InboundLink, frame: PeerFrame): void;
  onArriving(link: InboundLink): void;
  /** Called when the peer or the network has ended the stream. */
  onClosed(link: InboundLink, reason: string): void;
  onRefused(link: InboundLink, reason: string): void;
  /** Called twice a second for as long as the stream is open, or at each ping if the pings pause. */
  onTick(link: InboundLink): void;
  /** Called with the nodes that the peer has lost. */
  onLostByPeer?(ids: readonly NodeId[]): void;
}

export interface LinkOrigin {
  /** The remote address of the connection. */
  readonly remote: string;
  /** host:port at which the peer says it can be reached. */
  readonly address: string | null;
}

/** An admitted stream that the peer has dialled. It receives the peer's frames, and answers its pings. */
export class InboundLink implements PeerLink {
  readonly identity: PeerIdentity;
  readonly notice: string | null;
  readonly remote: string;
  readonly address: string | null;
  readonly #stream: PeerStream;
  readonly #clock: Clock;
  readonly #handlers: InboundHandlers;
  #stopWatching: () => void;
  #lastPongMs: number;
  #peerSkipsPings = false;
  /** The last ping, and when it arrived. */
  #lastPing: Omit<Pong, 'kind' | 'repliedMs'> | null = null;

  constructor(
    stream: PeerStream,
    { peer, notice }: ProvenPeer,
    { remote, address }: LinkOrigin,
    clock: Clock,
    handlers: InboundHandlers,
  ) {
    this.identity = peer;
    this.notice = notice;
    this.remote = remote;
    this.address = address;
    this.#stream = stream;
    this.#clock = clock;
    this.#handlers = handlers;
    this.#stopWatching = this.#watchFrom(clock.nowMs());
    this.#lastPongMs = clock.nowMs();
    stream.handlers = {
      onFrame: (frame) => this.#receive(frame),
      onArriving: () => {
        this.#keepAlive();
        handlers.onArriving(this);
      },
      onEnd: (reason) => this.#ended(reason),
    };
  }

  get lastHeardMs(): number {
    return this.#stream.lastHeardMs;
  }

  close(): void {
    this.#stopWatching();
    this.#stream.close();
  }

  /** Ends the stream and sends the reason to the peer. */
  refuse(reason: string): void {
    this.#stopWatching();
    this.#stream.close({ kind: 'refused', reason });
  }

  #receive(frame: WireFrame): void {
    switch (frame.kind) {
      case 'ping':
        return this.#answer(frame);
      case 'raft':
      case 'request':
      case 'response':
      case 'failure':
      case 'snapshotChunk':
      case 'snapshotAck':
        if (!this.#peerSkipsPings) this.#keepAlive();
        this.#handlers.onFrame(this, frame);
        return;
      case 'refused':
        this.close();
        this.#handlers.onRefused(this, frame.reason);
        return;
      case 'hello':
      case 'welcome':
      case 'confirm':
      case 'admitted':
      case 'part':
      case 'partAck':
      case 'pong':
        this.#ended(`reset: the peer sent a ${frame.kind} frame out of order`);
    }
  }

  #answer({ sequence, sentMs, lost, pauseMs: proposedMs, skipsWhenBusy }: Ping): void {
    this.#peerSkipsPings = skipsWhenBusy;
    const receivedMs = this.#stream.lastHeardMs;
    const pauseMs = proposedMs == null ? null : Math.min(proposedMs, maxPauseMs);
    const wasPaused = this.#lastPing?.pauseMs != null;
    this.#lastPing = { sequence, sentMs, receivedMs, pauseMs };
    this.#sendPong();
    if (lost != null) this.#handlers.onLostByPeer?.(lost.ids);
    if (pauseMs === null && !wasPaused) return;
    this.#stopWatching();
    this.#stopWatching = this.#watchFrom(receivedMs + (pauseMs ?? 0));
    this.#handlers.onTick(this);
  }

  #watchFrom(fromMs: number): () => void {
    const onSilent = (reason: string): void => this.#ended(reason);
    return watchLiveness(this.#clock, this.#stream, () => this.#handlers.onTick(this), onSilent, fromMs);
  }

  /**
   * Repeats the last pong while the next ping waits behind bulk data. Otherwise the sender would take this node for
   * silent (liveness.ts): the kernels buffer megabytes, so the sender cannot see that this node is still reading.
   */
  #keepAlive(): void {
    if (this.#clock.nowMs() - this.#lastPongMs >= pingIntervalMs) this.#sendPong();
  }

  /** A pong may be repeated, because it says when the ping arrived and when the pong was sent. */
  #sendPong(): void {
    this.#lastPongMs = this.#clock.nowMs();
    if (this.#lastPing === null) return;
    this.#stream.send({ kind: 'pong', ...this.#lastPing, repliedMs: this.#clock.nowMs() });
  }

  #ended(reason: string): void {
    this.#stopWatching();
    this.#stream.close();
    this.#handlers.onClosed(this, reason);
  }
}
