import type { ErrorCategory } from '../../../measure/measurements.ts';
import { noStatus, statusName, countStatus } from '../../../measure/statuses.ts';
import { grpcStatuses } from '../../../plan/statuses.ts';
import { systemLoop, type EventLoop } from '../../event-loop.ts';
import type { BodyWriter, Exchange } from '../../http/exchange.ts';
import { type Response, reportedStatus } from '../../response.ts';
import type { StartStep, StepContext, StepStart } from '../../scenario/step-protocol.ts';
import type { ConversationEnd } from '../conversation/conversation.ts';
import { HttpConversation, type HeldExchange } from '../conversation/http-conversation.ts';
import type { Payload } from '../conversation/message-text.ts';
import { MessageWait, type WaitOptions } from '../conversation/message-wait.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import type { Call, Reading, ResponseReader } from '../request/call.ts';
import { CallReader, type CallStep } from './call-reader.ts';
import { statusMessageOf, statusOfError } from './call-status.ts';
import { tally, type Segment } from '../../../measure/during-load.ts';
import type { MessageJson } from './decode.ts';
import { ReplayBuffer, type ReplayTotals } from './replay-buffer.ts';
import type { HttpRequest } from '../../http/request.ts';

/** What the calls of one step with inner steps have in common. */
export interface OpenCallStep extends CallStep {
  /** Whether the client streams. Otherwise the request has the only message. */
  readonly takesStream: boolean;
  readonly replayTotals: ReplayTotals;
  /** Returns a message for the wire, or why the JSON does not fit its type. */
  encode(message: Payload, request: HttpRequest): Buffer | string;
}

const noResponse: Response = {
  status: noStatus,
  headers: () => [],
  bodyText: () => '',
  isBodyCut: false,
  bodyProblem: null,
};

/**
 * Returns the reader of a call that stays open for inner steps. The call is open once a connection carries it, because
 * servers send their headers only with their first message.
 */
export function openCallReader(step: OpenCallStep, parts: ProtocolParts, context: StepContext): ResponseReader {
  const loop = parts.platform.loop ?? systemLoop;
  let call: OpenCall;
  return {
    onWritable(exchange, body) {
      if (exchange.isHeld) {
        parts.client.hold(exchange, call, null);
        return call.resend(body);
      }
      const [opening, nowMs] = [exchange.handler as Call, loop.nowMs()];
      call = new OpenCall({ parts, context, exchange, head: null, isTwoWay: step.takesStream }, step, body, nowMs);
      // The pool is in the middle of handing out the connection, so the inner steps begin later.
      call.cancelOpening = loop.at(-Infinity, () => {
        context.open(call);
        if (step.takesStream) opening.endUnanswered(nowMs);
        else opening.onResponse(exchange, noResponse, nowMs);
      });
    },
    onResend: () => call.sent.detach(),
    onHead() {
      call.sent.commit();
      return true;
    },
    onData: (bytes, response, nowMs) => call.whileReading(() => call.read(bytes, response, nowMs)),
    finish: (response) => ({ response }),
    statusOfError,
  };
}

class OpenCall extends HttpConversation {
  cancelOpening = (): void => undefined;
  /** The status and the last message, once the target has ended the call, and when that was. */
  outcome: (Reading & { readonly atMs: number }) | null = null;
  /** The status that the call counts with, once it has ended or broken off. */
  status = noStatus;
  /** Whether the call has been counted as a request, or the last part of its step will count it. */
  isCounted: boolean;
  readonly segment: Segment;
  readonly step: OpenCallStep;
  /** The messages of the inner steps. */
  readonly sent: ReplayBuffer;
  readonly #loop: EventLoop;
  readonly #reader: CallReader;
  readonly #onDrain: () => void;
  readonly #writeSample: (status: number | undefined) => void;
  /** The messages of the current read. */
  readonly #messages: MessageJson[] = [];
  #hasEndedRequest = false;

  constructor(held: HeldExchange, step: OpenCallStep, body: BodyWriter, nowMs: number) {
    super(held, nowMs);
    const { measured, plannedMs, segment, variables } = held.context;
    const onMessage = (message: MessageJson): number => this.#messages.push(message);
    // The context moves on to the inner steps, so the reader gets a copy of what it needs.
    const opening = { measured, plannedMs, variables } as StepContext;
    this.#reader = new CallReader(
      { ...step, transcript: null, ...((this.inbox ?? this.watcher) && { onMessage }) },
      opening,
    );
    this.step = step;
    this.segment = segment;
    this.isCounted = !step.takesStream;
    this.#loop = held.parts.platform.loop ?? systemLoop;
    this.#writeSample = held.context.deferSample();
    this.#onDrain = () => this.waiter?.onDrain(this.#loop.nowMs());
    this.sent = new ReplayBuffer(step.replayTotals, this.#onDrain);
    this.#sendOn(body);
  }

  /** Continues on a new stream, because the target has not processed the last one. */
  resend(body: BodyWriter): void {
    // A `send` may be waiting, but must not go on while the pool hands out the connection.
    if (this.#sendOn(body) && this.waiter !== null) this.#loop.at(-Infinity, this.#onDrain);
  }

  /** Returns whether the stream can take another message at once. */
  #sendOn(body: BodyWriter): boolean {
    if (this.step.takesStream) return this.sent.attach(body);
    body.write(this.request.body as Buffer, this.#onDrain);
    body.end();
    return false;
  }

  write(message: Payload): boolean | string {
    const frame = this.step.encode(message, this.request);
    return typeof frame === 'string' ? frame : this.sent.write(frame);
  }

  override noteSend(start: StepStart): void {
    super.noteSend(start);
    this.#reader.times.restart(start.plannedMs);
  }

  /** Tells the target that no more messages follow. */
  endRequest(): void {
    this.#hasEndedRequest = true;
    if (this.isInFlight) this.sent.end();
  }

  read(bytes: Buffer, response: Response, nowMs: number): void {
    const { cause } = this;
    const isReadable = this.#reader.onData(bytes, response, nowMs);
    for (const { text, problem } of this.#messages.splice(0))
      this.deliverEvent({ data: Buffer.from(text), problem, isBinary: false, atMs: nowMs, cause });
    if (isReadable || !this.isInFlight) return;
    this.cancel();
    this.finish(response, nowMs);
  }

  /** If the client streams, the last part of the step judges the end. */
  override takeFailure(): ConversationEnd | null {
    return this.step.takesStream ? null : super.takeFailure();
  }

  override abandon(): void {
    this.cancelOpening();
    super.abandon();
    this.sent.commit();
    if (this.isCounted) return;
    // The target has seen this call, although a failed inner step or the end of the run keeps it from being judged.
    this.isCounted = true;
    this.measured.requests++;
    this.#writeSample(this.status === noStatus ? undefined : this.status);
    for (const key of ['ended', 'succeeded'] as const) tally(this.measured, this.segment, key);
    this.#countStatus();
  }

  override onError(exchange: Exchange, category: ErrorCategory, nowMs: number): void {
    if (this.isInFlight) this.#setStatus(statusOfError(category, exchange.resetCode));
    super.onError(exchange, category, nowMs);
  }

  protected finish(http: Response, nowMs: number): void {
    const { response, failure, reason } = (this.outcome = { ...this.#reader.finish(http), atMs: nowMs });
    this.#setStatus(reportedStatus(response));
    if (failure !== undefined) return this.setEnd({ category: failure, reason: reason ?? '' }, nowMs);
    const category = grpcStatuses.failureOf(response.status);
    const message = category === null ? '' : statusMessageOf(http);
    const said = `${statusName(response.status)}${message && `: ${message}`}`;
    const end = { category: category ?? 'reset_error', reason: reason ?? `the target ended the call with ${said}` };
    this.setEnd(this.#hasEndedRequest ? end : { ...end, byTarget: category === null ? 'normal' : 'abnormal' }, nowMs);
  }

  #setStatus(status: number): void {
    this.status = status;
    if (!this.step.takesStream) this.#countStatus();
  }

  #countStatus(): void {
    if (this.status === noStatus) return;
    countStatus(this.measured, this.status);
    tally(this.measured, this.segment, this.status);
  }
}

/** How long a target that streams too has to end the call after the client. Some never do, which is no failure. */
export const closingMs = 5_000;

/**
 * Compiles the last part of a call in which the client streams: it ends the request, and judges the response. With
 * `needsEnd`, the step fails if the target does not end the call in time.
 */
export function compileCallEnd(options: WaitOptions, needsEnd: boolean, { transcript }: ProtocolParts): StartStep {
  return (context, nowMs) => {
    const call = context.scope as OpenCall;
    call.isCounted = true;
    // A target that has responded early is timed from the last message that it got.
    const cause = call.end === null ? { plannedMs: context.plannedMs, sentAtMs: nowMs, readers: [] } : call.cause;
    const wait = new CallEnd(context, call, cause, options, nowMs);
    wait.transcript = transcript;
    wait.needsEnd = needsEnd;
    wait.start();
    if (call.end === null) call.endRequest();
    else wait.onEnd(call.end, nowMs);
  };
}

class CallEnd extends MessageWait {
  transcript: ProtocolParts['transcript'] = null;
  needsEnd = true;

  protected override get isListening(): boolean {
    return !this.needsEnd;
  }

  override onEnd(end: ConversationEnd, nowMs: number): void {
    const { context } = this;
    const { outcome } = this.conversation as OpenCall;
    if (outcome === null) return super.onEnd(end, nowMs);
    const { response, reason = '' } = outcome;
    const atMs = Math.max(outcome.atMs, this.sentAtMs);
    this.transcript?.(context, {
      direction: 'received',
      title: String(statusName(response.status)),
      body: response.bodyText(),
    });
    const failure = outcome.failure ?? context.judge(response, atMs - this.plannedMs, null, atMs);
    this.recordResponse(response, failure, atMs);
    this.finish(failure, reason, atMs);
  }

  protected override statusOfError(category: ErrorCategory): number {
    return category === 'timeout_error' ? statusOfError(category, null) : (this.conversation as OpenCall).status;
  }

  override timeOut(nowMs: number): void {
    if (this.needsEnd) return this.fail('timeout_error', 'the target did not end the call', nowMs);
    this.transcript?.(this.context, { direction: 'received', title: 'no status: the target did not end the call' });
    this.finish(null, '', nowMs);
  }
}
