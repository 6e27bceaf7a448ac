import type { ErrorCategory } from '../../../measure/measurements.ts';
import type { LinkedList, Linked } from '../../http/linked-list.ts';
import { PhaseClock } from '../../http/phase-clock.ts';
import type { HttpRequest } from '../../http/request.ts';
import type { ExamplePicker } from '../request/example-picker.ts';
import type { ThresholdWatch } from '../request/threshold-watch.ts';
import { type Server, TimedStep } from '../request/timed-step.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import type { Cause, ReceivedMessage } from './inbox.ts';
import type { Conversation, ConversationEnd, Waiter } from './conversation.ts';

/** Messages have no phases. */
const noPhases = new PhaseClock();

/** What the waits of one step have in common. */
export interface WaitOptions {
  readonly timeoutMs: number;
  readonly list: LinkedList<MessageWait>;
  readonly watch: ThresholdWatch | null;
  readonly picker: ExamplePicker | null;
}

/** A step in a conversation that may have to wait, from its start to its end. */
export abstract class MessageWait extends TimedStep implements Waiter, Linked<MessageWait> {
  readonly conversation: Conversation;
  readonly deadlineMs: number;
  previous: MessageWait | null = null;
  next: MessageWait | null = null;
  protected readonly startedMs: number;
  readonly #list: LinkedList<MessageWait>;
  #cause: Cause;

  /** Its times count from `cause`, and its timeout from `nowMs`. */
  constructor(context: StepContext, conversation: Conversation, cause: Cause, options: WaitOptions, nowMs: number) {
    super(options.watch);
    this.conversation = conversation;
    this.deadlineMs = nowMs + options.timeoutMs;
    this.#list = options.list;
    this.#cause = cause;
    this.startedMs = nowMs;
    this.begin(context, options.picker, cause.plannedMs);
  }

  start(): void {
    this.conversation.waiter = this;
    this.#list.append(this);
  }

  get sentAtMs(): number {
    return this.#cause.sentAtMs;
  }

  protected get phases(): PhaseClock {
    return noPhases;
  }

  protected get request(): HttpRequest {
    return this.conversation.request;
  }

  protected get fedAtMs(): number | null {
    return null;
  }

  protected override get server(): Server {
    return this.conversation.server;
  }

  /** A message has no headers, but comes from the server that has opened its conversation. */
  protected override headOf(): Server['head'] {
    return this.server.head;
  }

  onMessage(_message: ReceivedMessage): boolean {
    return false;
  }

  onDrain(_nowMs: number): void {}

  onEnd({ category, reason }: ConversationEnd, nowMs: number): void {
    this.conversation.noteReported();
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
    this.conversation.waiter = null;
    this.#list.remove(this);
    this.recordEnd();
    // A message may have arrived before the step started.
    this.context.end(failure, reason, Math.max(atMs, this.startedMs));
  }
}
