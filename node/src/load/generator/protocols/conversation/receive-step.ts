import { maxBlockedMs } from '../../../../lib/work-limit.ts';
import { noStatus } from '../../../measure/statuses.ts';
import { formatMs } from '../../../../lib/text/format-number.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import type { Response } from '../../response.ts';
import { compileCondition, Message, type Condition } from '../../scenario/values/expressions.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import type { Cause, ReceivedMessage } from './inbox.ts';
import { entryOf, textOf } from './message-text.ts';
import type { OpenSocket } from '../websocket/open-socket.ts';
import type { StartOnSocket } from './send-step.ts';
import { SocketWait, type WaitOptions } from './message-wait.ts';
import type { ReceiveStep } from '../../../plan/kinds/websocket/step.ts';

interface CompiledReceive extends WaitOptions {
  readonly until: Condition | null;
  readonly transcript: ProtocolParts['transcript'];
}

/** Compiles a `receive` step. It takes messages in the order of their arrival, until one meets its condition. */
export function compileReceive(
  { until }: ReceiveStep,
  { transcript }: ProtocolParts,
  options: WaitOptions,
): StartOnSocket {
  const step = { ...options, transcript, until: until === undefined ? null : compileCondition(until, 'message') };
  return (context, socket, nowMs) => new Receive(context, socket, step, nowMs).start();
}

/** A step that reads a feed in a loop is timed from the previous message, because no `send` has caused the next one. */
function causeFor(step: CompiledReceive, socket: OpenSocket, cause: Cause): Cause {
  return cause.readers.includes(step)
    ? { plannedMs: socket.lastTakenMs, sentAtMs: socket.lastTakenMs, readers: [] }
    : cause;
}

class Receive extends SocketWait {
  readonly #step: CompiledReceive;
  #skipped = 0;
  /** Why the condition could not be evaluated for the latest message, or null. */
  #problem: string | null = null;
  /** The time that the condition has taken for the messages that became available together, at `sinceMs`. */
  #burst = { sinceMs: -Infinity, workMs: 0 };

  constructor(context: StepContext, socket: OpenSocket, step: CompiledReceive, nowMs: number) {
    super(context, socket, causeFor(step, socket, socket.cause), step, nowMs);
    this.#step = step;
  }

  protected override get fedAtMs(): number | null {
    return this.socket.cause.readers.includes(this.#step) ? this.socket.lastTakenMs : null;
  }

  /** Looks first at the messages that have already arrived. */
  override start(): void {
    super.start();
    const { socket } = this;
    while (socket.waiter === this) {
      const message = socket.inbox?.shift();
      if (message === undefined) return socket.end === null ? undefined : this.onEnd(socket.end, this.startedMs);
      this.onMessage(message);
    }
  }

  override onMessage(message: ReceivedMessage): boolean {
    const { context } = this;
    const { until, transcript } = this.#step;
    transcript?.(context, entryOf('received', message));
    const beganMs = performance.now();
    const isMet = until === null || until.test(context.variables, new Message(textOf(message)));
    // Messages of other kinds lack the fields that the condition reads, so an error only skips the message.
    if (isMet === true) this.#take(message);
    else this.#skip(message, isMet === null ? context.variables.problem : null, performance.now() - beganMs);
    return true;
  }

  override timeOut(nowMs: number): void {
    const why = this.#problem === null ? '' : ` (${this.#problem})`;
    this.fail(
      'timeout_error',
      this.#skipped === 0 ? 'no message arrived' : `messages arrived, but none met "until"${why}`,
      nowMs,
    );
  }

  /** Thousands of messages may be tested without a break, which a slow condition must not turn into minutes. */
  #skip({ atMs }: ReceivedMessage, problem: string | null, workMs: number): void {
    this.#skipped++;
    this.#problem = problem;
    const sinceMs = Math.max(atMs, this.startedMs);
    if (this.#burst.sinceMs !== sinceMs) this.#burst = { sinceMs, workMs: 0 };
    if ((this.#burst.workMs += workMs) > maxBlockedMs / 2)
      this.fail('assertion_failed', '"until" takes too much work on so many messages', sinceMs);
  }

  #take(message: ReceivedMessage): void {
    const { socket, context } = this;
    const { atMs, cause } = message;
    this.retime(causeFor(this.#step, socket, cause));
    if (!cause.readers.includes(this.#step)) cause.readers.push(this.#step);
    socket.lastTakenMs = atMs;
    this.#step.transcript?.(context, { direction: 'received', title: `after ${formatMs(atMs - this.plannedMs)}` });
    const response = responseOf(message);
    const failure = context.judge(response, atMs - this.plannedMs, null, atMs);
    this.recordResponse(response, failure, atMs);
    this.finish(failure, '', atMs);
  }
}

const responseOf = (message: ReceivedMessage): Response => ({
  status: noStatus,
  headers: () => [],
  bodyText: () => textOf(message),
  isBodyCut: false,
  bodyProblem: null,
});
