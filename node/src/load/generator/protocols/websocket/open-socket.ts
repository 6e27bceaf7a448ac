import type { Socket } from 'node:net';
import { countExtra } from '../../../measure/extras.ts';
import type { ErrorCategory, StepMeasurements } from '../../../measure/measurements.ts';
import { WorkQueue, type EventLoop } from '../../event-loop.ts';
import type { HttpRequest } from '../../http/request.ts';
import { Queue } from '../../queue.ts';
import type { Scope } from '../../scenario/step-protocol.ts';
import {
  closeCodes,
  closeFrame,
  createFrameReader,
  frameOf,
  frameProblem,
  isFailure,
  opcodes,
  type FrameReader,
} from './frames.ts';
import { Inbox, type Cause, type InboxTotals, type ReceivedMessage } from '../conversation/inbox.ts';

/** A socket parses this much in one turn, which takes about a millisecond if it is full of tiny messages. */
const turnBytes = 8 * 1024;
/** How long a target has to answer a close frame and end the connection. */
const closingMs = 5_000;

/** Why a socket carries no more messages. */
export interface SocketEnd {
  readonly category: ErrorCategory;
  readonly reason: string;
}

/** A step that waits on a socket. */
export interface Waiter {
  /** Returns false to leave the message in the inbox. */
  onMessage(message: ReceivedMessage): boolean;
  onDrain(nowMs: number): void;
  onEnd(end: SocketEnd, nowMs: number): void;
}

/** The WebSockets of a generator, and what they share. */
export class SocketSet {
  readonly loop: EventLoop;
  readonly all = new Set<OpenSocket>();
  readonly inboxTotals: InboxTotals = { bytes: 0, inboxes: 0 };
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

export interface SocketParts {
  readonly connection: Socket;
  readonly handshake: HttpRequest;
  /** The measurements of the step that opened the socket. */
  readonly measured: StepMeasurements;
  /** Whether any step reads messages. */
  readonly keepsMessages: boolean;
}

/**
 * A WebSocket after its handshake. Bytes are timestamped when they are read, and are parsed later, in turns. Reading stops
 * while much is unparsed, so a target that floods is slowed down by TCP.
 */
export class OpenSocket implements Scope {
  readonly handshake: HttpRequest;
  /** Null if no step reads messages, or none will any more. */
  inbox: Inbox | null;
  cause: Cause;
  /** The arrival time of the last message that a step took. */
  lastTakenMs = 0;
  waiter: Waiter | null = null;
  /** Null while it is open. */
  end: SocketEnd | null = null;
  /** A step that fails because of `end` clears it. */
  unreportedFailure: SocketEnd | null = null;
  readonly #set: SocketSet;
  readonly #connection: Socket;
  readonly #measured: StepMeasurements;
  readonly #unparsed = new Queue<Unparsed>();
  #unparsedBytes = 0;
  #isQueued = false;
  #parsing: Unparsed | null = null;
  /** Null until the target sends something. */
  #reader: FrameReader | null = null;
  /** Whether its close code has been counted. Nothing is parsed after that. */
  #isConcluded = false;
  #cancelTimer: (() => void) | null = null;

  constructor(set: SocketSet, { connection, handshake, measured, keepsMessages }: SocketParts, nowMs: number) {
    this.handshake = handshake;
    this.inbox = keepsMessages ? new Inbox(set.inboxTotals) : null;
    this.cause = { plannedMs: nowMs, sentAtMs: nowMs, readers: [] };
    this.#set = set;
    this.#connection = connection;
    this.#measured = measured;
    set.all.add(this);
    countExtra(measured, 'openWebSockets');
    connection.on('data', (bytes: Buffer) => this.#read(bytes));
    connection.on('drain', () => this.waiter?.onDrain(set.loop.nowMs()));
    if (connection.closed) this.#read(null);
    else connection.on('close', () => this.#read(null)).resume();
  }

  /** When the oldest unparsed bytes were read. Infinity if there are none. */
  get unparsedSinceMs(): number {
    return this.#unparsed.first?.atMs ?? Infinity;
  }

  /** Sends a message on an open socket. Returns false if the target has to read some of it before more is sent. */
  send(data: Buffer, isBinary: boolean, plannedMs: number): boolean {
    const frame = frameOf(isBinary ? opcodes.binary : opcodes.text, data);
    this.cause = { plannedMs, sentAtMs: this.#set.loop.nowMs(), readers: [] };
    countExtra(this.#measured, 'messagesSent');
    return this.#write(frame);
  }

  /** Starts the closing handshake, because the inner steps have ended. */
  close(nowMs: number): void {
    this.inbox?.clear();
    this.inbox = null;
    this.#shut(closeCodes.normal, 'reset_error', 'the WebSocket has been closed', nowMs);
  }

  /** Closes it without waiting for the target's close code, because the run has ended. */
  abandon(): void {
    const code = this.end === null ? closeCodes.goingAway : closeCodes.normal;
    this.waiter = null;
    this.#conclude(code, 'reset_error', 'the run has ended', this.#set.loop.nowMs());
  }

  /** Ends the connection without a close frame, and fails the step that waits. */
  cut(category: ErrorCategory, reason: string, nowMs: number): void {
    this.#connection.destroy();
    this.#conclude(closeCodes.abnormal, category, reason, nowMs);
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
    this.#measured.bytesReceived += bytes.length;
    this.#parsing = from;
    const reader = (this.#reader ??= this.#createReader());
    reader.write(bytes);
    this.#parsing = null;
    if (reader.errored === null) return;
    const { code, reason } = frameProblem(reader.errored);
    this.#conclude(code, 'protocol_error', reason, from.atMs);
  }

  #createReader(): FrameReader {
    return createFrameReader()
      .on('message', (data: Buffer, isBinary: boolean) => this.#deliver(data, isBinary))
      .on('ping', (data: Buffer) => {
        // Pongs to a target that pings but does not read would fill the memory.
        if (this.end === null && !this.#connection.writableNeedDrain) this.#write(frameOf(opcodes.pong, data));
      })
      .on('conclude', (code: number) => {
        const reason = `the target closed the WebSocket with code ${code}`;
        this.#conclude(code, 'reset_error', reason, this.#parsing!.atMs);
      });
  }

  #deliver(data: Buffer, isBinary: boolean): void {
    if (this.#isConcluded) return;
    countExtra(this.#measured, 'messagesReceived');
    const { atMs, cause } = this.#parsing!;
    const message = { data, isBinary, atMs, cause };
    if (this.waiter?.onMessage(message) === true) return;
    const dropped = this.inbox?.push(message) ?? 0;
    if (dropped > 0) countExtra(this.#measured, 'messagesDropped', dropped);
  }

  #ended(nowMs: number): void {
    this.cut('reset_error', 'the connection ended without a close frame (1006)', nowMs);
    this.#cancelTimer?.();
    this.#set.all.delete(this);
  }

  /** Counts the close code, and closes the connection gracefully. */
  #conclude(code: number, category: ErrorCategory, reason: string, nowMs: number): void {
    if (this.#isConcluded) return;
    this.#isConcluded = true;
    countExtra(this.#measured, 'closeCodes', 1, code);
    this.#shut(code, category, reason, nowMs);
    this.#connection.end();
  }

  /** Sends the close frame, unless it has been sent, and fails the step that waits. */
  #shut(code: number, category: ErrorCategory, reason: string, nowMs: number): void {
    if (this.end !== null) return;
    this.end = { category, reason };
    if (isFailure(code)) this.unreportedFailure = this.end;
    countExtra(this.#measured, 'openWebSockets', -1);
    if (this.#connection.writable) this.#write(closeFrame(code));
    this.#cancelTimer = this.#set.loop.at(nowMs + closingMs, () => this.#connection.destroy());
    this.waiter?.onEnd(this.end, nowMs);
  }

  #write(frame: Buffer): boolean {
    this.#measured.bytesSent += frame.length;
    return this.#connection.write(frame);
  }
}
