import { withDetail } from '../../../../lib/text/with-detail.ts';
import { maxBlockedMs } from '../../../../lib/work-limit.ts';
import { noStatus } from '../../../measure/statuses.ts';
import { formatMs } from '../../../../lib/text/format-number.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import type { Response } from '../../response.ts';
import { compileCondition, type Condition } from '../../scenario/values/expressions.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import { type Cause, inboxLimits, type ReceivedMessage } from './inbox.ts';
import { entryOf, textOf, subjectOf } from './message-text.ts';
import type { Conversation } from './conversation.ts';
import type { StartInConversation } from './send-step.ts';
import { MessageWait, type WaitOptions } from './message-wait.ts';
import { bindingOf, type ReceiveStep } from '../../../plan/steps.ts';

interface CompiledReceive extends WaitOptions {
  readonly until: Condition | null;
  readonly since: number | undefined;
  /** `message` or `event`, for failures and transcripts. */
  readonly noun: string;
  readonly transcript: ProtocolParts['transcript'];
}

/** Compiles a `receive` step. It takes messages in the order of their arrival, until one meets its condition. */
export function compileReceive(
  step: ReceiveStep,
  { transcript }: ProtocolParts,
  options: WaitOptions,
): StartInConversation {
  const noun = bindingOf(step);
  const until = step.until === undefined ? null : compileCondition(step.until, noun);
  const compiled = { ...options, transcript, until, noun, since: step.since };
  return (context, conversation, nowMs) => new Receive(context, conversation, compiled, nowMs).start();
}

/** Returns what a step times a message from that arrives at `atMs`, after `cause`. */
function causeFor(step: CompiledReceive, context: StepContext, lastTakenMs: number, cause: Cause, atMs: number): Cause {
  const since = step.since === undefined ? undefined : context.startOf(step.since);
  // A step cannot have caused a message that arrived before it began.
  if (since !== undefined && since.sentAtMs <= atMs) return { ...since, readers: [] };
  // A step that reads a feed in a loop is timed from the previous message, because nothing has caused the next one.
  return cause.readers.includes(step) ? { plannedMs: lastTakenMs, sentAtMs: lastTakenMs, readers: [] } : cause;
}

class Receive extends MessageWait {
  readonly #step: CompiledReceive;
  #skipped = 0;
  /** Why the condition could not be evaluated for the latest message, or null. */
  #problem: string | null = null;
  /** The time that the condition has taken for the messages that became available together, at `sinceMs`. */
  #burst = { sinceMs: -Infinity, workMs: 0 };

  constructor(context: StepContext, conversation: Conversation, step: CompiledReceive, nowMs: number) {
    super(
      context,
      conversation,
      causeFor(step, context, conversation.lastTakenMs, conversation.cause, Infinity),
      step,
      nowMs,
    );
    this.#step = step;
  }

  protected override get fedAtMs(): number | null {
    return this.conversation.cause.readers.includes(this.#step) ? this.conversation.lastTakenMs : null;
  }

  /** With `since`, the plan says that a message is due, even after an acknowledgement. */
  protected override get isListening(): boolean {
    if (this.#step.since === undefined) return !this.conversation.awaitsReply;
    return (this.fedAtMs ?? -Infinity) > this.plannedMs;
  }

  /** Looks first at the messages that have already arrived. */
  override start(): void {
    super.start();
    const { conversation } = this;
    while (conversation.waiter === this) {
      const message = conversation.inbox?.shift();
      if (message === undefined)
        return conversation.end === null ? undefined : this.onEnd(conversation.end, this.startedMs);
      this.onMessage(message);
    }
  }

  override onMessage(message: ReceivedMessage): boolean {
    const { context } = this;
    const { until, noun, transcript } = this.#step;
    transcript?.(context, entryOf('received', message, noun));
    // A condition such as `message.text != "error"` must not hold for a message that was not read.
    if (until !== null && message.problem) {
      this.#skip(message, `it skipped ${message.problem}`, 0);
      return true;
    }
    const beganMs = performance.now();
    const isMet = until === null || until.test(context.variables, subjectOf(message));
    // Messages of other kinds lack the fields that the condition reads, so an error only skips the message.
    if (isMet === true) this.#take(message);
    else this.#skip(message, isMet === null ? context.variables.problem : null, performance.now() - beganMs);
    return true;
  }

  override timeOut(nowMs: number): void {
    const { noun } = this.#step;
    const unmet = withDetail(`${noun}s arrived, but none met "until"`, this.#problem ?? '');
    const reason = this.#skipped === 0 ? `no ${noun} arrived` : unmet;
    const dropped = this.conversation.hasDropped
      ? `; earlier ${noun}s were dropped unread, because a conversation keeps at most ${inboxLimits.conversationBytes / 2 ** 20} MiB; receive them sooner`
      : '';
    this.fail('timeout_error', reason + dropped, nowMs);
  }

  /** Thousands of messages may be tested without a break, which a slow condition must not turn into minutes. */
  #skip({ atMs }: ReceivedMessage, problem: string | null, workMs: number): void {
    this.#skipped++;
    this.#problem = problem;
    const sinceMs = Math.max(atMs, this.startedMs);
    if (this.#burst.sinceMs !== sinceMs) this.#burst = { sinceMs, workMs: 0 };
    if ((this.#burst.workMs += workMs) > maxBlockedMs / 2)
      this.fail(
        'assertion_failed',
        `"until" takes more than ${maxBlockedMs / 2_000} s on so many messages; simplify it`,
        sinceMs,
      );
  }

  #take(message: ReceivedMessage): void {
    const { conversation, context } = this;
    const { atMs, cause } = message;
    this.retime(causeFor(this.#step, context, conversation.lastTakenMs, cause, atMs));
    if (!cause.readers.includes(this.#step)) cause.readers.push(this.#step);
    conversation.noteTaken(message);
    this.#step.transcript?.(context, { direction: 'received', title: `after ${formatMs(atMs - this.plannedMs)}` });
    const response = responseOf(message);
    const failure = context.judge(response, atMs - this.plannedMs, null, atMs);
    this.recordResponse(response, failure, atMs);
    this.finish(failure, '', atMs);
  }
}

const responseOf = (message: ReceivedMessage): Response => ({
  status: noStatus,
  message,
  headers: () => [],
  bodyText: () => textOf(message),
  isBodyCut: false,
  bodyProblem: message.problem ?? null,
});
