import type { Clock } from '../../../lib/clock.ts';
import { sumBy } from '../../../lib/sum.ts';
import type { AppendRequest } from '../../raft/messages.ts';
import { encodeFrame } from '../codec/codec.ts';
import type { Pong, WireFrame } from '../codec/frames.ts';
import type { LogTransfer, SnapshotChunk } from '../transport.ts';
import { type Lane, laneOf, lanes, PartSender } from './parts.ts';
import { type PeerStream, queueLimitBytes } from './peer-stream.ts';
import { maxFrameBytes } from './wire.ts';

/** A smaller frame fits into the first window of a TCP connection, so it delays nothing. */
const largeBytes = 12 * 1024;
/** Within a data centre, a frame is sent sooner than it is compressed. */
const distantMs = 10;

interface EncodedFrame {
  readonly lane: Lane;
  readonly bytes: Uint8Array;
  readonly onProgress: (() => void) | undefined;
}

/** Sends the frames of an outbound stream, and reports the progress of large ones. A distant peer gets those in parts. */
export class BulkSender {
  readonly #stream: PeerStream;
  readonly #clock: Clock;
  readonly parts: PartSender;
  /** Null until the round trip is known. */
  #usesParts: boolean | null = null;
  /** Frames that wait for that. Sent whole, they could block a slow path and break each new connection in turn. */
  readonly #held: EncodedFrame[] = [];
  /** Large frames that were sent whole, and may not have arrived yet. */
  #whole: { readonly sentMs: number; readonly onProgress: () => void }[] = [];
  #newestEntry = { term: 0, index: 0 };
  #newestChunk = { index: 0, offset: 0 };
  #logMovedAtMs = -Infinity;

  constructor(stream: PeerStream, clock: Clock) {
    this.#stream = stream;
    this.#clock = clock;
    this.parts = new PartSender(clock, (part) => stream.write(encodeFrame(part)));
  }

  get logTransfer(): LogTransfer {
    return { movedAtMs: this.#logMovedAtMs, isBacklogged: this.#queuedBytes(lanes.log) > 0 };
  }

  /** See `Transport.send`. */
  send(frame: WireFrame, onProgress?: () => void): boolean {
    if (frame.kind === 'snapshotChunk') this.#noteChunk(frame);
    const lane = laneOf(frame);
    if (lane === null) return this.#stream.send(frame);
    const append = frame.kind === 'raft' ? (frame.message as AppendRequest) : null;
    const queuedBytes = this.#queuedBytes(lane);
    // A follower refuses an append that has overtaken another.
    const mustQueue = append !== null && queuedBytes > 0;
    if (!mustQueue && payloadBytes(frame, append) < largeBytes) return this.#stream.send(frame);
    if (!this.#stream.isOpen || this.#stream.queuedBytes + queuedBytes >= queueLimitBytes) return false;
    const bytes = encodeFrame(frame);
    if (bytes.length > maxFrameBytes) return false;
    this.#dispatch({ lane, bytes, onProgress: append === null ? onProgress : this.#progressOf(append) });
    return true;
  }

  /** `roundTripMs` is the best recent measurement, or null while there are too few. */
  onPong({ sentMs }: Pong, roundTripMs: number | null): void {
    if (roundTripMs !== null && this.parts.queuedBytes(lanes.log) === 0) this.#usesParts = roundTripMs >= distantMs;
    // A peer repeats its last pong while it reads, and answers a later ping only when it has the frame.
    this.#whole = this.#whole.filter((frame) => frame.sentMs >= sentMs);
    for (const { onProgress } of [...this.#whole, ...this.#held]) onProgress?.();
    for (const frame of this.#held.splice(0)) this.#dispatch(frame);
  }

  #dispatch(frame: EncodedFrame): void {
    const { lane, bytes, onProgress } = frame;
    if (this.#usesParts === null) this.#held.push(frame);
    else if (this.#usesParts) this.parts.send(lane, bytes, onProgress);
    else {
      this.#stream.write(bytes);
      if (onProgress !== undefined) this.#whole.push({ sentMs: this.#clock.nowMs(), onProgress });
    }
  }

  #queuedBytes(lane: Lane): number {
    const heldBytes = sumBy(this.#held, (frame) => (frame.lane === lane ? frame.bytes.length : 0));
    return heldBytes + this.parts.queuedBytes(lane);
  }

  /** A snapshot stands for entries of the log. A new chunk is sent when the peer has confirmed an earlier one. */
  #noteChunk({ index, offset }: SnapshotChunk): void {
    if (index === this.#newestChunk.index && offset <= this.#newestChunk.offset) return;
    this.#newestChunk = { index, offset };
    this.#logMovedAtMs = this.#clock.nowMs();
  }

  /** Entries that are sent again are no progress: a follower that is stuck drops them every time. */
  #progressOf({ term, prevLogIndex, entries }: AppendRequest): (() => void) | undefined {
    const index = prevLogIndex + entries.length;
    if (entries.length === 0 || (term === this.#newestEntry.term && index <= this.#newestEntry.index)) return undefined;
    this.#newestEntry = { term, index };
    return () => void (this.#logMovedAtMs = this.#clock.nowMs());
  }
}

function payloadBytes(frame: WireFrame, append: AppendRequest | null): number {
  return 'body' in frame ? frame.body.length : sumBy(append!.entries, ({ data }) => data.length);
}
