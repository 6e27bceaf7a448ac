import type { FrameWriter } from './frame-writer.ts';
import {
  ConnectionError,
  defaultWindowBytes,
  errorCode,
  flag,
  frameType,
  maxPayloadBytes,
  maxWindowBytes,
} from './frames.ts';
import type { Stream } from './stream.ts';

/** Bodies wait while this much is unwritten, so that they take little memory and do not hold up other requests. */
const maxUnwrittenBytes = 256 * 1024;

interface Unsent {
  readonly pieces: Buffer[];
  isLast: boolean;
}

/** Turns request bodies into DATA frames as fast as the server's windows and the transport allow. Streams take turns. */
export class BodySender {
  /** How many frames it has sent. */
  frames = 0;
  readonly #writer: FrameWriter;
  #window = defaultWindowBytes;
  #initialStreamWindow = defaultWindowBytes;
  /** In the order of their turns. */
  readonly #waiting = new Map<Stream, Unsent>();
  /** The streams that had to wait, each with the position in the output at which its last frame ends. */
  readonly #draining = new Map<Stream, number>();

  constructor(writer: FrameWriter) {
    this.#writer = writer;
  }

  get isBusy(): boolean {
    return this.#waiting.size > 0 || this.#draining.size > 0;
  }

  /** See `Session.write`. */
  write(stream: Stream, bytes: Buffer, isLast: boolean): boolean {
    const unsent = this.#waiting.get(stream);
    if (unsent === undefined && bytes.length <= this.#roomFor(stream)) {
      this.#send(stream, bytes, isLast);
      return true;
    }
    this.#draining.delete(stream);
    if (unsent === undefined) this.#waiting.set(stream, { pieces: [bytes], isLast });
    else {
      if (bytes.length > 0) unsent.pieces.push(bytes);
      unsent.isLast = isLast;
    }
    return false;
  }

  /** Sends as much of the waiting bodies as there is room for. */
  sendWaiting(): void {
    // A stream that is put back comes up again in this loop, after all the others.
    for (const [stream, unsent] of this.#waiting) {
      if (this.#room <= 0) return;
      const room = this.#roomFor(stream);
      if (room === 0) continue;
      const { pieces } = unsent;
      const piece = pieces[0]!;
      if (piece.length > room) pieces[0] = piece.subarray(room);
      else pieces.shift();
      this.#send(stream, piece.subarray(0, room), unsent.isLast && pieces.length === 0);
      this.#waiting.delete(stream);
      if (pieces.length > 0) this.#waiting.set(stream, unsent);
      else this.#draining.set(stream, this.#writer.addedBytes);
    }
  }

  /** Calls `onDrain` for the streams whose frames the transport has written. */
  reportDrained(): void {
    for (const [stream, end] of this.#draining) {
      if (end > this.#writer.writtenBytes) return;
      this.#draining.delete(stream);
      stream.listener.onDrain();
    }
  }

  forget(stream: Stream): void {
    this.#waiting.delete(stream);
    this.#draining.delete(stream);
  }

  /** Applies a WINDOW_UPDATE for a stream, or for the connection. @throws ConnectionError */
  widen(stream: Stream | null, bytes: number): void {
    if (bytes === 0) throw new ConnectionError('a WINDOW_UPDATE frame adds nothing');
    checkWindow(stream === null ? (this.#window += bytes) : this.#initialStreamWindow + (stream.sendCredit += bytes));
  }

  /** Applies SETTINGS_INITIAL_WINDOW_SIZE, also to the open streams. @throws ConnectionError */
  setInitialWindow(bytes: number): void {
    checkWindow(bytes);
    this.#initialStreamWindow = bytes;
  }

  get #room(): number {
    const { addedBytes, writtenBytes } = this.#writer;
    return addedBytes - writtenBytes < maxUnwrittenBytes ? Math.min(this.#window, maxPayloadBytes) : 0;
  }

  #roomFor(stream: Stream): number {
    return Math.max(0, Math.min(this.#room, this.#initialStreamWindow + stream.sendCredit));
  }

  #send(stream: Stream, bytes: Buffer, isLast: boolean): void {
    this.frames++;
    this.#window -= bytes.length;
    stream.sendCredit -= bytes.length;
    stream.isSent = isLast;
    stream.traffic.bytesSent += this.#writer.frame(frameType.data, isLast ? flag.endStream : 0, stream.id, bytes);
  }
}

function checkWindow(bytes: number): void {
  if (bytes > maxWindowBytes)
    throw new ConnectionError('a flow-control window is too large', errorCode.FLOW_CONTROL_ERROR);
}
