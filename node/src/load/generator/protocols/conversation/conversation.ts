import type { Server } from '../request/timed-step.ts';
import { countExtra } from '../../../measure/extras.ts';
import type { ErrorCategory, StepMeasurements } from '../../../measure/measurements.ts';
import type { HttpRequest } from '../../http/request.ts';
import type { Scope, StepContext, StepStart } from '../../scenario/step-protocol.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import { Inbox, type Cause, type ReceivedMessage } from './inbox.ts';
import { subjectOf, type Payload } from './message-text.ts';
import { owesFirstEvent } from '../stream/first-events.ts';

/** Why a conversation carries no more messages. */
export interface ConversationEnd {
  /** How a step fails that still needs the conversation. */
  readonly category: ErrorCategory;
  readonly reason: string;
  /**
   * Present if the target ended the conversation. A `normal` end is no failure by itself, an `abnormal` end always is, and
   * an `unexplained` end is one if the user was meant to stay longer. Only the application knows what a `custom` end
   * means, so it is no failure either. A message that `onMessage` has `rejected` is one even with `onClose: allow`.
   */
  readonly byTarget?: 'normal' | 'custom' | 'unexplained' | 'abnormal' | 'rejected';
}

/** A step that waits in a conversation. */
export interface Waiter {
  /** Returns false to leave the message in the inbox. */
  onMessage(message: ReceivedMessage): boolean;
  onDrain(nowMs: number): void;
  onEnd(end: ConversationEnd, nowMs: number): void;
}

export interface ConversationParts {
  readonly parts: ProtocolParts;
  /** The step that opens it, and its request. */
  readonly context: StepContext;
  readonly request: HttpRequest;
  readonly server: Server;
  /** Whether the client can send messages. */
  readonly isTwoWay: boolean;
  /** Overrides the meaning of an end by the target. */
  readonly onClose?: 'fail' | 'allow' | undefined;
}

/**
 * A socket, a stream or a call that stays open while the inner steps of its step run. This class keeps its unread
 * messages, decides what they are timed from, and judges an early end. Each protocol adds the reading and the writing.
 */
export abstract class Conversation implements Scope {
  readonly request: HttpRequest;
  readonly server: Server;
  /** Null if no step reads messages, or none will any more. */
  inbox: Inbox | null;
  /** What a message that arrives now is timed from. */
  cause: Cause;
  /** The arrival time of the last message that a step took. */
  lastTakenMs = 0;
  /** Whether the inbox has dropped a message. */
  hasDropped = false;
  waiter: Waiter | null = null;
  /** Null while it is open. */
  end: ConversationEnd | null = null;
  protected readonly measured: StepMeasurements;
  /** Whether a step has sent a message since a step last took one. */
  protected hasUnansweredSend = false;
  protected readonly watcher: ReturnType<StepContext['messageWatcher']>;
  readonly #opening: Cause;
  readonly #outer: Scope | null;
  /** Tells `tutti try` of an early end. */
  readonly #show: ((title: string) => void) | null;
  readonly #onClose: ConversationParts['onClose'];
  /** Whether the next request becomes the cause, because the user has thought since the last one, or cannot send. */
  #awaitsRequest: boolean;
  /** The end of the latest think time, unless a step has used the conversation since. */
  #staysUntilMs = -Infinity;
  #endedAtMs = Infinity;
  /** Whether an inner request began after the end. */
  #isOutlived = false;
  #isReported = false;
  #isLeft = false;

  constructor({ parts, context, request, server, isTwoWay, onClose }: ConversationParts, nowMs: number) {
    const { conversations, transcript } = parts;
    this.request = request;
    this.server = server;
    this.inbox = conversations.keepsMessages ? new Inbox(conversations.inboxTotals) : null;
    this.cause = this.#opening = { plannedMs: nowMs, sentAtMs: nowMs, readers: [] };
    this.measured = context.measured;
    this.watcher = context.messageWatcher();
    this.#outer = context.scope;
    this.#show = transcript && ((title) => transcript(context, { direction: 'received', title, isAutomatic: true }));
    this.#onClose = onClose;
    this.#awaitsRequest = !isTwoWay;
  }

  /** When the oldest unparsed bytes were read. Infinity if there are none. */
  get unparsedSinceMs(): number {
    return Infinity;
  }

  /** Whether the user has asked the target for something, and no step has taken a message that arrived since. */
  get awaitsReply(): boolean {
    if (this.cause.readers.length > 0) return false;
    return this.cause !== this.#opening || owesFirstEvent(this.measured, this.request);
  }

  /** Writes a message. Returns false if the target has to read some of it first, or else why it cannot be sent. */
  abstract write(message: Payload): boolean | string;
  /** Ends the connection at once, and fails the step that waits. */
  abstract cut(category: ErrorCategory, reason: string, nowMs: number): void;
  /** Ends the conversation gracefully, because its inner steps have ended. */
  abstract close(nowMs: number): void;
  /** Ends the conversation without waiting for the target, because the run has ended. */
  abstract abandon(): void;

  noteSend(start: StepStart): void {
    this.hasUnansweredSend = true;
    this.cause = { ...start, readers: [] };
    this.#awaitsRequest = false;
    this.#staysUntilMs = -Infinity;
  }

  noteTaken({ atMs }: ReceivedMessage): void {
    this.lastTakenMs = atMs;
    this.hasUnansweredSend = false;
    this.#staysUntilMs = -Infinity;
  }

  noteThinkTime(untilMs: number): void {
    this.#awaitsRequest = true;
    this.#staysUntilMs = Math.max(this.#staysUntilMs, untilMs);
    this.#outer?.noteThinkTime(untilMs);
  }

  noteRequest(start: StepStart): void {
    if (this.#awaitsRequest) this.cause = { ...start, readers: [] };
    this.#awaitsRequest = false;
    this.#isOutlived = this.end !== null;
    this.#outer?.noteRequest(start);
  }

  /** Notes that an inner step fails because of the end, so that the opening step does not fail for it too. */
  noteReported(): void {
    this.#isReported = true;
  }

  takeFailure(): ConversationEnd | null {
    const { end } = this;
    if (end === null || this.#isReported) return null;
    if (end.byTarget === undefined) return end;
    const failsIfEarly = end.byTarget === 'unexplained' || this.#onClose === 'fail';
    const fails = this.#onClose !== 'allow' && (end.byTarget === 'abnormal' || (failsIfEarly && this.#isEarly));
    if (!fails && end.byTarget !== 'rejected') return null;
    countExtra(this.measured, 'failedByClose');
    if (end.byTarget === 'rejected') countExtra(this.measured, 'failedByMessage');
    this.#isReported = true;
    return end;
  }

  /** Shows a message to `onMessage`. Returns how the conversation must end because of it, or null. */
  protected watch(message: ReceivedMessage): ConversationEnd | null {
    if (this.watcher === null || this.#isLeft || this.end?.byTarget === 'rejected') return null;
    const reason = this.watcher(subjectOf(message));
    return reason === null ? null : { category: 'assertion_failed', reason, byTarget: 'rejected' };
  }

  /** Hands a message to the step that waits, or keeps it for a later step. Returns how many messages were dropped. */
  protected deliver(message: ReceivedMessage): number {
    const dropped = this.waiter?.onMessage(message) === true ? 0 : (this.inbox?.push(message) ?? 0);
    this.hasDropped ||= dropped > 0;
    return dropped;
  }

  /** Notes the first end, and fails the step that waits. */
  protected setEnd(end: ConversationEnd, nowMs: number): void {
    if (this.end !== null) return;
    this.end = end;
    this.#endedAtMs = nowMs;
    this.waiter?.onEnd(end, nowMs);
  }

  /** Frees the unread messages once the user has left, and counts the conversation if the target ended it early. */
  protected leave(): void {
    if (this.#isLeft) return;
    this.#isLeft = true;
    this.waiter = null;
    this.inbox?.clear();
    this.inbox = null;
    const byTarget = this.end?.byTarget;
    const isLost = byTarget === 'abnormal' || (byTarget !== 'normal' && this.#isOutlived);
    if (byTarget === undefined || byTarget === 'rejected' || !(isLost || this.#isReported || this.#isEarly)) return;
    countExtra(this.measured, 'endedEarly');
    if (!this.#isReported) this.#show?.(`ended early: ${this.end!.reason}`);
  }

  get #isEarly(): boolean {
    return this.#endedAtMs < this.#staysUntilMs;
  }
}
