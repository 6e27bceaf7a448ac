import { constants, deflateRawSync, inflateRawSync } from 'node:zlib';
import type { Clock } from '../../../lib/clock.ts';
import { sumBy } from '../../../lib/sum.ts';
import { InvalidFrameError } from '../codec/codec.ts';
import type { Part, WireFrame } from '../codec/frames.ts';
import { SendWindow } from './send-window.ts';
import { maxFrameBytes } from './wire.ts';

/** The size of a part before compression. It takes 26 ms at 10 Mbit/s, and less than a millisecond to compress. */
export const partBytes = 32 * 1024;
/** Fills 100 Mbit/s for a third of a second. */
const maxWindowBytes = 4 * 1024 * 1024;
/** After this long without parts, the window says nothing about the path any more. */
const windowLastsMs = 2_000;

/** Lanes take turns, so that neither the log nor a response waits for the end of a large request. */
export const lanes = { log: 0, request: 1, response: 2 } as const;
export type Lane = (typeof lanes)[keyof typeof lanes];

/** Returns the lane of a kind of frame that can be large, and null for other frames. */
export function laneOf(frame: WireFrame): Lane | null {
  if (frame.kind === 'raft') return frame.message.kind === 'appendRequest' ? lanes.log : null;
  return frame.kind === 'request' || frame.kind === 'response' ? lanes[frame.kind] : null;
}

interface QueuedFrame {
  readonly bytes: Uint8Array;
  readonly onProgress: (() => void) | undefined;
  sentParts: number;
}

/** A leader sends the same bytes to every follower, and compresses them only once. */
const compressedParts = new WeakMap<Uint8Array, Uint8Array[]>();

function compressedPart(bytes: Uint8Array, index: number): Uint8Array {
  const parts = compressedParts.get(bytes) ?? [];
  compressedParts.set(bytes, parts);
  const piece = bytes.subarray(index * partBytes, (index + 1) * partBytes);
  return (parts[index] ??= deflateRawSync(piece, { level: constants.Z_BEST_SPEED }));
}

/**
 * Sends large frames in compressed parts. It keeps only as many in flight as the path carries without a queue, so all
 * other frames overtake the rest.
 */
export class PartSender {
  readonly #clock: Clock;
  readonly #write: (part: Part) => void;
  readonly #queues: readonly QueuedFrame[][] = Object.values(lanes).map(() => []);
  readonly #inFlight: { readonly end: number; readonly frame: QueuedFrame }[] = [];
  #window = new SendWindow(partBytes, maxWindowBytes);
  #sentBytes = 0;
  #acknowledgedBytes = 0;
  #acknowledgedAtMs = -Infinity;
  #turn = 0;

  constructor(clock: Clock, write: (part: Part) => void) {
    this.#clock = clock;
    this.#write = write;
  }

  /** Returns the size of the lane's frames whose last part has not been sent. */
  queuedBytes(lane: Lane): number {
    return sumBy(this.#queues[lane]!, ({ bytes }) => bytes.length);
  }

  /** Queues an encoded frame. `onProgress` is called whenever the peer confirms a part, until it has this frame. */
  send(lane: Lane, bytes: Uint8Array, onProgress?: () => void): void {
    if (this.#inFlight.length === 0 && this.#clock.nowMs() - this.#acknowledgedAtMs > windowLastsMs)
      this.#window = new SendWindow(partBytes, maxWindowBytes);
    this.#queues[lane]!.push({ bytes, onProgress, sentParts: 0 });
    this.#fillWindow();
  }

  /** Call this when the peer confirms the oldest part in flight. */
  acknowledged(): void {
    for (const { onProgress } of [...this.#inFlight.map(({ frame }) => frame), ...this.#queues.flat()]) onProgress?.();
    const oldest = this.#inFlight.shift();
    if (oldest === undefined) return;
    this.#acknowledgedAtMs = this.#clock.nowMs();
    this.#acknowledgedBytes = oldest.end;
    this.#window.acknowledged(oldest.end, this.#acknowledgedAtMs, this.#hasQueued());
    this.#fillWindow();
  }

  #hasQueued(): boolean {
    return this.#queues.some((queue) => queue.length > 0);
  }

  #fillWindow(): void {
    while (this.#hasQueued() && this.#sentBytes - this.#acknowledgedBytes < this.#window.bytes) {
      const lane = (this.#turn = (this.#turn + 1) % this.#queues.length);
      const frame = this.#queues[lane]![0];
      if (frame === undefined) continue;
      const data = compressedPart(frame.bytes, frame.sentParts++);
      const isLast = frame.sentParts * partBytes >= frame.bytes.length;
      if (isLast) this.#queues[lane]!.shift();
      this.#sentBytes += data.length;
      this.#inFlight.push({ end: this.#sentBytes, frame });
      this.#window.sent(this.#sentBytes, this.#clock.nowMs());
      this.#write({ kind: 'part', lane, data, isLast });
    }
  }
}

/** Joins the parts of each lane. */
export class PartReceiver {
  readonly #pieces: readonly Buffer[][] = Object.values(lanes).map(() => []);

  /** Returns the encoded frame if this part completes it, and otherwise null. Throws an InvalidFrameError. */
  add({ lane, data, isLast }: Part): Uint8Array | null {
    const pieces = this.#pieces[lane];
    if (pieces === undefined) throw new InvalidFrameError(`a part in the unknown lane ${lane}`);
    if (pieces.length * partBytes >= maxFrameBytes) throw new InvalidFrameError('too many parts of one frame');
    try {
      pieces.push(inflateRawSync(data, { maxOutputLength: partBytes }));
    } catch (error) {
      throw new InvalidFrameError(`a part that cannot be decompressed (${(error as Error).message})`);
    }
    return isLast ? Buffer.concat(pieces.splice(0)) : null;
  }
}
