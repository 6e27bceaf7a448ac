import type { ErrorCategory } from '../../../measure/measurements.ts';
import { LinkedList, type Linked } from '../../http/linked-list.ts';
import { PhaseClock } from '../../http/phase-clock.ts';
import type { HttpRequest } from '../../http/request.ts';
import type { ExamplePicker } from '../request/example-picker.ts';
import type { ThresholdWatch } from '../request/threshold-watch.ts';
import { longWaitMs, TimedStep } from '../request/timed-step.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import type { Cause, ReceivedMessage } from './inbox.ts';
import type { OpenSocket, SocketEnd, Waiter } from '../websocket/open-socket.ts';

/** Messages have no phases. */
const noPhases = new PhaseClock();

/** What the waits of one step have in common. */
export interface WaitOptions {
  readonly timeoutMs: number;
  readonly list: LinkedList<SocketWait>;
  readonly watch: ThresholdWatch | null;
  readonly picker: ExamplePicker | null;
}

/** A step inside a WebSocket that may have to wait, from its start to its end. */
export abstract class SocketWait extends TimedStep implements Waiter, Linked<SocketWait> {
  readonly socket: OpenSocket;
  readonly deadlineMs: number;
  previous: SocketWait | null = null;
  next: SocketWait | null = null;
  protected readonly startedMs: number;
  readonly #list: LinkedList<SocketWait>;
  #cause: Cause;

  /** Its times count from `cause`, and its timeout from `nowMs`. */
  constructor(context: StepContext, socket: OpenSocket, cause: Cause, options: WaitOptions, nowMs: number) {
    super(options.watch);
    this.socket = socket;
    this.deadlineMs = nowMs + options.timeoutMs;
    this.#list = options.list;
    this.#cause = cause;
    this.startedMs = nowMs;
    this.begin(context, options.picker, cause.plannedMs);
  }

  start(): void {
    this.socket.waiter = this;
    this.#list.append(this);
  }

  get sentAtMs(): number {
    return this.#cause.sentAtMs;
  }

  protected get phases(): PhaseClock {
    return noPhases;
  }

  protected get request(): HttpRequest {
    return this.socket.handshake;
  }

  protected get fedAtMs(): number | null {
    return null;
  }

  onMessage(_message: ReceivedMessage): boolean {
    return false;
  }

  onDrain(_nowMs: number): void {}

  onEnd({ category, reason }: SocketEnd, nowMs: number): void {
    this.socket.unreportedFailure = null;
    this.fail(category, reason, nowMs);
  }

  timeOut(nowMs: number): void {
    this.fail('timeout_error', '', nowMs);
  }

  protected fail(category: ErrorCategory, reason: string, nowMs: number): void {
    this.recordError(category, nowMs);
    this.finish(category, reason, nowMs);
  }

  /** Makes the times count from another cause. */
  protected retime(cause: Cause): void {
    this.#cause = cause;
    this.plannedMs = cause.plannedMs;
  }

  protected finish(failure: ErrorCategory | null, reason: string, atMs: number): void {
    this.socket.waiter = null;
    this.#list.remove(this);
    this.recordEnd();
    // A message may have arrived before the step started.
    this.context.end(failure, reason, Math.max(atMs, this.startedMs));
  }
}

/** The steps that wait on WebSockets. They need no timers, because steps with the same timeout expire oldest first. */
export class SocketWaits {
  readonly #lists = new Map<number, LinkedList<SocketWait>>();
  #checkedAtMs = -Infinity;

  listFor(timeoutMs: number): LinkedList<SocketWait> {
    if (!this.#lists.has(timeoutMs)) this.#lists.set(timeoutMs, new LinkedList());
    return this.#lists.get(timeoutMs)!;
  }

  get nextDeadlineMs(): number {
    let earliestMs = Infinity;
    for (const { first } of this.#lists.values()) earliestMs = Math.min(earliestMs, first?.deadlineMs ?? Infinity);
    return earliestMs;
  }

  /** Fails a step only on the second call after its deadline, so that a message that arrived in time is read first. */
  expire(nowMs: number): void {
    const dueMs = this.#checkedAtMs;
    this.#checkedAtMs = nowMs;
    for (const list of this.#lists.values()) {
      for (let wait = list.first; wait !== null && wait.deadlineMs <= dueMs; wait = list.first) {
        if (wait.socket.unparsedSinceMs <= wait.deadlineMs) break;
        wait.timeOut(nowMs);
      }
    }
  }

  noteLongWaits(atMs: number): void {
    for (const wait of this.#all()) if (wait.sentAtMs <= atMs - longWaitMs) wait.noteWait(atMs);
  }

  giveUp(loadEndMs: number, nowMs: number): void {
    for (const wait of this.#all()) wait.giveUp(loadEndMs, nowMs);
    this.#lists.clear();
  }

  *#all(): Iterable<SocketWait> {
    for (const { first } of this.#lists.values()) for (let wait = first; wait !== null; wait = wait.next) yield wait;
  }
}
