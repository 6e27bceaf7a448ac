import { headTooLong } from '../../header-rules.ts';
import { httpLimits } from '../../limits.ts';
import { HpackDecoder, HpackError } from '../hpack/decoder.ts';
import type { Field } from '../hpack/tables.ts';
import { BodySender } from './body-sender.ts';
import { FloodGuard } from './flood-guard.ts';
import { FrameReader, type Frame, type FrameListener } from './frame-reader.ts';
import { FrameWriter, noBytes } from './frame-writer.ts';
import {
  clientPreface,
  ConnectionError,
  defaultWindowBytes,
  errorCode,
  flag,
  frameType,
  read31Bits,
} from './frames.ts';
import { clientSettings, connectionWindowBytes, readSettings, streamWindowBytes, windowStepBytes } from './settings.ts';
import { Stream, type StreamListener, type Traffic } from './stream.ts';

export interface SessionListener {
  /** Called for each SETTINGS frame. `maxStreams` is Infinity if the server has stated no limit. */
  onSettings(maxStreams: number): void;
  onGoAway(code: number, lastStreamId: number): void;
  /** The session has closed because the server broke the protocol. Its streams get no further event. */
  onViolation(problem: string): void;
}

/**
 * The client's side of an HTTP/2 connection (RFC 9113), without I/O: `receive` turns bytes into events, and
 * `takeOutput` returns the bytes to send. Listeners may call any method but `receive`.
 */
export class Session<Listener extends StreamListener = StreamListener> implements FrameListener {
  /** The open streams by their ids. */
  readonly streams = new Map<number, Stream<Listener>>();
  /** Counts the frames that belong to no open stream. */
  readonly traffic: Traffic = { bytesSent: 0, bytesReceived: 0 };
  /** Grows whenever a response advances. */
  reads = 0;
  readonly #listener: SessionListener;
  readonly #floodGuard: FloodGuard;
  readonly #reader = new FrameReader(this);
  readonly #decoder = new HpackDecoder(httpLimits.headBytes);
  readonly #writer = new FrameWriter();
  readonly #bodies = new BodySender(this.#writer);
  #nextId = 1;
  #maxStreams = Infinity;
  #usedWindow = 0;
  /** The DATA that may still be on its way for the streams that the client has reset. */
  #lateBytes = 0;
  #pingAckBytes = 0;
  #isClosed = false;

  constructor(listener: SessionListener, nowMs: () => number) {
    this.#listener = listener;
    this.#floodGuard = new FloodGuard(nowMs);
    this.traffic.bytesSent =
      this.#writer.raw(clientPreface) +
      this.#writer.frame(frameType.settings, 0, 0, clientSettings) +
      this.#writer.numbers(frameType.windowUpdate, 0, connectionWindowBytes - defaultWindowBytes);
  }

  /** Whether a body waits for a window or for the transport. */
  get isUploading(): boolean {
    return this.#bodies.isBusy;
  }

  /** Whether `takeOutput` may return more than acknowledgements of pings. */
  get hasUrgentOutput(): boolean {
    return this.#writer.length > this.#pingAckBytes || this.#bodies.isBusy;
  }

  get hasPingAck(): boolean {
    return this.#pingAckBytes > 0;
  }

  /** Opens a stream, whose frames count in `traffic`. `:method` comes first. The caller keeps to the stream limit. */
  request(fields: readonly Field[], hasBody: boolean, listener: Listener, traffic: Traffic): Stream<Listener> {
    const stream = new Stream(this.#nextId, listener, traffic, fields[0]!.value === 'HEAD');
    this.#nextId += 2;
    this.streams.set(stream.id, stream);
    stream.isSent = !hasBody;
    traffic.bytesSent += this.#writer.headers(stream.id, fields, !hasBody);
    return stream;
  }

  /**
   * Adds to the body of a request. Returns false if the bytes have to wait; they must then stay unchanged until
   * `onDrain`, which a closed stream never gets.
   */
  write(stream: Stream, bytes: Buffer, isLast: boolean): boolean {
    return !stream.isClosed && !stream.isSent && this.#bodies.write(stream, bytes, isLast);
  }

  /** Lets the server send this much more on the stream. */
  consume(stream: Stream, length: number): void {
    stream.consumed += length;
    if (stream.consumed < windowStepBytes || stream.isClosed) return;
    stream.traffic.bytesSent += this.#writer.numbers(frameType.windowUpdate, stream.id, stream.consumed);
    stream.usedWindow -= stream.consumed;
    stream.consumed = 0;
  }

  /** Closes a stream without an event, and tells the server. Does nothing if the stream is closed. */
  reset(stream: Stream, code: number): void {
    if (stream.isClosed) return;
    this.forget(stream);
    this.#lateBytes += streamWindowBytes;
    stream.traffic.bytesSent += this.#writer.numbers(frameType.reset, stream.id, code);
  }

  /** Closes a stream that the server does not know, or has closed itself. */
  forget(stream: Stream): void {
    stream.isClosed = true;
    this.streams.delete(stream.id);
    if (this.#bodies.isBusy) this.#bodies.forget(stream);
  }

  /** Sends GOAWAY, and ignores all further input. */
  close(code: number): void {
    if (!this.#isClosed) this.traffic.bytesSent += this.#writer.numbers(frameType.goAway, 0, 0, code);
    this.#isClosed = true;
  }

  /** Returns the bytes to send, or null. They are valid until `onWritten` covers them. */
  takeOutput(): Buffer | null {
    if (this.#bodies.isBusy && !this.#isClosed) this.#bodies.sendWaiting();
    this.#pingAckBytes = 0;
    return this.#writer.length === 0 ? null : this.#writer.take();
  }

  /** Call this after each write of the transport. `queuedBytes` is how much of the output it has yet to write. */
  onWritten(queuedBytes: number): void {
    this.#writer.onWritten(queuedBytes);
    if (this.#bodies.isBusy && !this.#isClosed) this.#bodies.reportDrained();
  }

  /** Reads the first `length` of the bytes, which may be cut anywhere. Throws only what a listener throws. */
  receive(bytes: Buffer, length: number): void {
    try {
      if (!this.#isClosed) this.#reader.push(bytes, length);
    } catch (error) {
      if (error instanceof ConnectionError) this.#fail(error.code, error.message);
      else if (error instanceof HpackError)
        this.#fail(errorCode.COMPRESSION_ERROR, `its headers cannot be decoded, because ${error.message}`);
      else throw error;
    }
  }

  onFrame(frame: Readonly<Frame>, bytes: Buffer, start: number, end: number): void {
    if (this.#isClosed) return;
    const { type, streamId } = frame;
    const stream = this.streams.get(streamId);
    (stream ?? this).traffic.bytesReceived += frame.wireBytes;
    if (stream === undefined && type === frameType.data && end > start && this.#lateBytes > 0)
      this.#lateBytes -= frame.length;
    else this.#floodGuard.count(this.reads + this.#nextId + this.#bodies.frames, this.#writer.stalledFrames);
    if (type === frameType.priority || type > frameType.continuation) return;
    if (type === frameType.pushPromise) throw new ConnectionError('it pushes a response, although push is off');
    if (streamId === 0) return this.#onConnectionFrame(frame, bytes.subarray(start, end));
    if (streamId >= this.#nextId || streamId % 2 === 0)
      throw new ConnectionError('it sent a frame on a stream that was never opened');
    // The frames of a closed stream still change the connection's window and its table of headers.
    if (type === frameType.data) this.#returnToWindow(frame.length);
    const fields = type === frameType.headers ? this.#decoder.decode(bytes, start, end) : null;
    if (stream === undefined) return;
    if (type === frameType.data) this.#onData(stream, frame, bytes, start, end);
    else if (type === frameType.headers) this.#onFields(stream, fields, (frame.flags & flag.endStream) !== 0);
    else if (type === frameType.windowUpdate) this.#bodies.widen(stream, read31Bits(bytes, start));
    else {
      this.forget(stream);
      stream.listener.onReset(bytes.readUInt32BE(start), null);
    }
  }

  #onConnectionFrame({ type, flags }: Readonly<Frame>, payload: Buffer): void {
    if (type === frameType.windowUpdate) return this.#bodies.widen(null, read31Bits(payload, 0));
    if (type === frameType.goAway) return this.#listener.onGoAway(payload.readUInt32BE(4), read31Bits(payload, 0));
    if ((flags & flag.ack) !== 0) return;
    const ackBytes = this.#writer.frame(type, flag.ack, 0, type === frameType.ping ? payload : noBytes);
    this.traffic.bytesSent += ackBytes;
    if (type === frameType.ping) this.#pingAckBytes += ackBytes;
    else this.#onSettings(payload);
  }

  #onSettings(payload: Buffer): void {
    readSettings(payload, {
      headerTableSize: (bytes) => this.#writer.encoder.limitTable(bytes),
      initialWindowSize: (bytes) => this.#bodies.setInitialWindow(bytes),
      maxConcurrentStreams: (streams) => (this.#maxStreams = streams),
    });
    this.#listener.onSettings(this.#maxStreams);
  }

  /** The connection's window does not wait for listeners, so that a slow one holds up only its own stream. */
  #returnToWindow(length: number): void {
    this.#usedWindow += length;
    if (this.#usedWindow < windowStepBytes) return;
    this.traffic.bytesSent += this.#writer.numbers(frameType.windowUpdate, 0, this.#usedWindow);
    this.#usedWindow = 0;
  }

  #onFields(stream: Stream, fields: readonly Field[] | null, isLast: boolean): void {
    if (fields === null) return this.#reject(stream, headTooLong, errorCode.ENHANCE_YOUR_CALM);
    const hasHead = stream.status >= 200;
    const headers = stream.acceptFields(fields, isLast);
    if (typeof headers === 'string') return this.#reject(stream, headers);
    if (stream.status >= 200) this.reads++;
    if (hasHead) stream.listener.onTrailers(headers);
    else stream.listener.onHead(stream.status, headers);
    if (isLast) this.#onEnd(stream);
  }

  #onData(stream: Stream, { flags, length }: Readonly<Frame>, bytes: Buffer, start: number, end: number): void {
    stream.usedWindow += length;
    if (stream.usedWindow > streamWindowBytes)
      throw new ConnectionError('it sends more than flow control allows', errorCode.FLOW_CONTROL_ERROR);
    const problem = stream.acceptData(end - start);
    if (problem !== null) return this.#reject(stream, problem);
    const paddingBytes = length - (end - start);
    if (paddingBytes > 0) this.consume(stream, paddingBytes);
    if (end > start) {
      this.reads++;
      stream.listener.onData(bytes, start, end);
    }
    if ((flags & flag.endStream) !== 0) this.#onEnd(stream);
  }

  #onEnd(stream: Stream): void {
    if (stream.isClosed) return;
    if (stream.expectedBytes > 0) return this.#reject(stream, 'the body is shorter than its Content-Length');
    if (stream.isSent) this.forget(stream);
    else this.reset(stream, errorCode.CANCEL);
    stream.listener.onEnd();
  }

  #reject(stream: Stream, problem: string, code: number = errorCode.PROTOCOL_ERROR): void {
    this.reset(stream, code);
    stream.listener.onReset(code, problem);
  }

  #fail(code: number, problem: string): void {
    if (this.#isClosed) return;
    this.close(code);
    this.#listener.onViolation(problem);
  }
}
