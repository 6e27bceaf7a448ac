import type { Socket } from 'node:net';
import { countExtra } from '../../../measure/extras.ts';
import type { ErrorCategory } from '../../../measure/measurements.ts';
import { WorkQueue, type EventLoop } from '../../event-loop.ts';
import { Queue } from '../../queue.ts';
import {
  closeCodes,
  closeFrame,
  createFrameReader,
  frameOf,
  frameProblem,
  opcodes,
  type FrameReader,
} from './frames.ts';
import { endByClose, reportsErrorsByClose } from './close-meaning.ts';
import type { Cause } from '../conversation/inbox.ts';
import { Conversation, type ConversationEnd, type ConversationParts } from '../conversation/conversation.ts';
import type { Payload } from '../conversation/message-text.ts';
import type { KeepAlive } from './keep-alive.ts';

/** A socket parses this much in one turn, which takes about a millisecond if it is full of tiny messages. */
const turnBytes = 8 * 1024;
/** How long a target has to answer a close frame and end the connection. */
const closingMs = 5_000;
const closedByUser: ConversationEnd = { category: 'reset_error', reason: 'the WebSocket has been closed' };

/** The WebSockets of a generator, and what they share. */
export class SocketSet {
  readonly loop: EventLoop;
  /** Sockets with a little to parse. They do not wait behind the sockets in `busy`, which may be flooded. */
  readonly ready: WorkQueue<OpenSocket>;
  readonly busy: WorkQueue<OpenSocket>;

  constructor(loop: EventLoop) {
    this.loop = loop;
    this.ready = new WorkQueue(loop, (socket) => socket.takeTurn());
    this.busy = new WorkQueue(loop, (socket) => socket.takeTurn());
  }
}

/** Bytes that have been read but not parsed. Null stands for the end of the connection. */
interface Unparsed {
  bytes: Buffer | null;
  readonly atMs: number;
  readonly cause: Cause;
}

export interface SocketParts extends Omit<ConversationParts, 'isTwoWay'> {
  readonly connection: Socket;
  /** Empty if the handshake agreed on none. */
  readonly subprotocol: string;
  /** Null if the step has neither replies nor a heartbeat. */
  readonly keepAlive: KeepAlive | null;
}

/**
 * A WebSocket after its handshake. Bytes are timestamped when they are read, and are parsed later, in turns. Reading stops
 * while much is unparsed, so a target that floods is slowed down by TCP.
 */
export class OpenSocket extends Conversation {
  readonly #set: SocketSet;
  readonly #connection: Socket;
  readonly #subprotocol: string;
  /** Whether the user waits for the target's close frame after a last `send`. Other users do not spend that round trip. */
  readonly #awaitsClose: boolean;
  #resumeUser: ((nowMs: number) => void) | null = null;
  readonly #keepAlive: KeepAlive | null;
  readonly #open: Set<{ abandon(): void }>;
  readonly #unparsed = new Queue<Unparsed>();
  #unparsedBytes = 0;
  #isQueued = false;
  #parsing: Unparsed | null = null;
  /** Null until the target sends something. */
  #reader: FrameReader | null = null;
  /** Whether its close code has been counted. Nothing is parsed after that. */
  #isConcluded = false;
  /** Cancels the next heartbeat, or after the end the wait for the target's close frame. */
  #cancelTimer: (() => void) | null = null;

  constructor(set: SocketSet, opening: SocketParts, nowMs: number) {
    super({ ...opening, isTwoWay: true }, nowMs);
    const { connection, keepAlive, parts } = opening;
    this.#set = set;
    this.#connection = connection;
    this.#subprotocol = opening.subprotocol;
    this.#awaitsClose =
      opening.onClose === undefined ? reportsErrorsByClose(opening.subprotocol) : opening.onClose === 'fail';
    this.#keepAlive = keepAlive;
    this.#open = parts.conversations.open.add(this);
    countExtra(this.measured, 'openWebSockets');
    this.#scheduleHeartbeat(nowMs);
    connection.on('data', (bytes: Buffer) => this.#read(bytes));
    connection.on('drain', () => this.waiter?.onDrain(set.loop.nowMs()));
    if (connection.closed) this.#read(null);
    else connection.on('close', () => this.#read(null)).resume();
  }

  override get unparsedSinceMs(): number {
    return this.#unparsed.first?.atMs ?? Infinity;
  }

  write({ data, isBinary }: Payload): boolean {
    countExtra(this.measured, 'messagesSent');
    return this.#write(frameOf(isBinary ? opcodes.binary : opcodes.text, data));
  }

  /** A target may refuse the last message with a close frame, which then crosses that of the user. */
  settle(nowMs: number, resume: (nowMs: number) => void): boolean {
    if (this.end !== null || !this.#awaitsClose || !this.hasUnansweredSend) return false;
    this.#resumeUser = resume;
    this.#shut(closeCodes.normal, { ...closedByUser, byTarget: 'normal' }, nowMs);
    return true;
  }

  close(nowMs: number): void {
    this.leave();
    this.#shut(closeCodes.normal, closedByUser, nowMs);
  }

  abandon(): void {
    this.#resumeUser = null;
    const code = this.end === null ? closeCodes.goingAway : closeCodes.normal;
    this.leave();
    this.#conclude(code, { category: 'reset_error', reason: 'the run has ended' }, this.#set.loop.nowMs());
  }

  /** Sends no close frame. */
  cut(category: ErrorCategory, reason: string, nowMs: number): void {
    this.#connection.destroy();
    this.#conclude(closeCodes.abnormal, { category, reason }, nowMs);
  }

  /** Parses some of what has been read. */
  takeTurn(): void {
    const next = this.#unparsed.first!;
    if (next.bytes !== null && next.bytes.length > turnBytes) {
      this.#parse(next, next.bytes.subarray(0, turnBytes));
      next.bytes = next.bytes.subarray(turnBytes);
    } else {
      this.#unparsed.shift();
      if (next.bytes === null) this.#ended(next.atMs);
      else this.#parse(next, next.bytes);
    }
    this.#isQueued = false;
    if (this.#unparsed.length > 0) this.#enqueue();
    else if (this.#connection.isPaused()) this.#connection.resume();
  }

  #read(bytes: Buffer | null): void {
    this.#unparsed.push({ bytes, atMs: this.#set.loop.nowMs(), cause: this.cause });
    this.#unparsedBytes += bytes?.length ?? 0;
    if (this.#unparsedBytes > turnBytes) this.#connection.pause();
    if (!this.#isQueued) this.#enqueue();
  }

  #enqueue(): void {
    this.#isQueued = true;
    (this.#connection.isPaused() ? this.#set.busy : this.#set.ready).push(this);
  }

  #parse(from: Unparsed, bytes: Buffer): void {
    this.#unparsedBytes -= bytes.length;
    if (this.#isConcluded) return;
    this.measured.bytesReceived += bytes.length;
    this.#parsing = from;
    const reader = (this.#reader ??= this.#createReader());
    reader.write(bytes);
    this.#parsing = null;
    if (reader.errored === null) return;
    const { code, reason } = frameProblem(reader.errored);
    this.#conclude(code, { category: 'protocol_error', reason }, from.atMs);
  }

  #createReader(): FrameReader {
    return createFrameReader()
      .on('message', (data: Buffer, isBinary: boolean) => this.#deliver(data, isBinary))
      .on('ping', (data: Buffer) => {
        // Pongs to a target that pings but does not read would fill the memory.
        if (this.end === null && !this.#connection.writableNeedDrain) this.#write(frameOf(opcodes.pong, data));
      })
      .on('conclude', (code: number) => this.#conclude(code, endByClose(code, this.#subprotocol), this.#parsing!.atMs));
  }

  #deliver(data: Buffer, isBinary: boolean): void {
    if (this.#isConcluded) return;
    countExtra(this.measured, 'messagesReceived');
    const { atMs, cause } = this.#parsing!;
    const message = { data, isBinary, atMs, cause };
    const end = this.watch(message);
    if (end !== null) {
      // A user that has sent its close frame may still be waiting for the outcome.
      if (this.#resumeUser !== null) this.end = end;
      return this.#shut(closeCodes.normal, end, atMs);
    }
    const reply = this.end === null ? (this.#keepAlive?.replyTo(message) ?? null) : null;
    if (reply !== null) return this.#sendAutomatic(reply);
    const dropped = this.deliver(message);
    if (dropped > 0) countExtra(this.measured, 'messagesDropped', dropped);
  }

  #scheduleHeartbeat(afterMs: number): void {
    const everyMs = this.#keepAlive?.everyMs;
    if (everyMs === undefined) return;
    this.#cancelTimer = this.#set.loop.at(afterMs + everyMs, () => {
      // After a pause of the generator, the missed heartbeats are not made up for.
      this.#scheduleHeartbeat(Math.max(afterMs + everyMs, this.#set.loop.nowMs() - everyMs / 2));
      this.#sendAutomatic(this.#keepAlive!.heartbeat());
    });
  }

  /** Sends a reply or a heartbeat. If it could not be built, that fails the conversation. */
  #sendAutomatic(message: Payload | string): void {
    if (typeof message === 'string')
      this.#shut(closeCodes.normal, { category: 'template_error', reason: message }, this.#set.loop.nowMs());
    // Messages to a target that does not read would fill the memory.
    else if (!this.#connection.writableNeedDrain) this.write(message);
  }

  #ended(nowMs: number): void {
    const reason = 'the connection ended without a close frame (1006)';
    this.#conclude(closeCodes.abnormal, { category: 'reset_error', reason, byTarget: 'abnormal' }, nowMs);
    this.#cancelTimer?.();
    this.#open.delete(this);
  }

  /** Counts the close code, and closes the connection gracefully. */
  #conclude(code: number, end: ConversationEnd, nowMs: number): void {
    if (this.#isConcluded) return;
    this.#isConcluded = true;
    countExtra(this.measured, 'closeCodes', 1, code);
    this.#shut(code, end, nowMs);
    this.#connection.end();
    if (this.#resumeUser === null) return;
    // Some servers respond to every close frame with 1001, or just hang up.
    if (end.byTarget === 'abnormal' && code !== closeCodes.goingAway && code !== closeCodes.abnormal) this.end = end;
    this.#resumeUser(this.#set.loop.nowMs());
  }

  /** Sends the close frame, unless it has been sent, and fails the step that waits. */
  #shut(code: number, end: ConversationEnd, nowMs: number): void {
    if (this.end !== null) return;
    this.#cancelTimer?.();
    countExtra(this.measured, 'openWebSockets', -1);
    if (this.#connection.writable) this.#write(closeFrame(code));
    this.#cancelTimer = this.#set.loop.at(nowMs + closingMs, () => this.#connection.destroy());
    this.setEnd(end, nowMs);
  }

  #write(frame: Buffer): boolean {
    this.measured.bytesSent += frame.length;
    return this.#connection.write(frame);
  }
}
