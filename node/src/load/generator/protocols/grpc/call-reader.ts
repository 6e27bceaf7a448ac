import type { Type } from 'protobufjs';
import { checkWork, whyEvaluationFailed, withWorkLimit } from '../../../../lib/work-limit.ts';
import { noStatus, statusCode, statusName } from '../../../measure/statuses.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import type { Reading, ResponseReader } from '../request/call.ts';
import type { Response } from '../../response.ts';
import { pushbackHeader } from '../../scenario/flow/retry.ts';
import { Message, type Condition } from '../../scenario/values/expressions.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import { isGrpc, statusMessageOf, statusOf, statusOfError } from './call-status.ts';
import { decodeFrame, type DecodedMessage, type MessageJson } from './decode.ts';
import { FrameSplitter, type Frame } from './framing.ts';
import { EventTimes } from '../stream/event-times.ts';
import { phase } from '../../http/phase-clock.ts';

/** What the calls of one step have in common. */
export interface CallStep {
  readonly responseType: Type;
  readonly isStream: boolean;
  readonly until: Condition | null;
  readonly transcript: ProtocolParts['transcript'];
  /** Gets each message of a stream. */
  readonly onMessage?: (message: MessageJson) => unknown;
}

/** The headers and trailers that a reader needs. */
export const grpcHeaders = ['content-type', 'grpc-status', 'grpc-message', 'grpc-encoding', pushbackHeader] as const;

const ok = statusCode('OK');

/** Reads the messages and the status of one call. */
export class CallReader implements ResponseReader {
  readonly times: EventTimes;
  readonly statusOfError = statusOfError;
  readonly #step: CallStep;
  readonly #context: StepContext;
  readonly #frames = new FrameSplitter();
  #count = 0;
  #latestMs = 0;
  /** The message of a unary call. It is decoded at the end, so that decoding does not delay other responses. */
  #unaryMessage: Frame | null = null;
  #latest: DecodedMessage | null = null;
  /** Describes a message that `until` could not read. */
  #unread: string | null = null;
  /** How the response breaks the protocol. */
  #problem: string | null = null;
  #hasMetCondition = false;

  constructor(step: CallStep, context: StepContext) {
    this.#step = step;
    this.#context = context;
    this.times = new EventTimes(context);
  }

  /** Servers send their headers only with their first message, so a stream is open once its request has been sent. */
  get openFromPhase(): number | null {
    return this.#step.isStream ? phase.firstByte : null;
  }

  get fedAtMs(): number | null {
    return this.#step.isStream && this.#count > 0 ? this.#latestMs : null;
  }

  onData(bytes: Buffer, response: Response, nowMs: number): boolean {
    if (!isGrpc(response)) return false;
    this.#frames.push(bytes);
    try {
      return this.#takeFrames(response, nowMs);
    } catch (error) {
      this.#problem = whyEvaluationFailed(error);
      return false;
    }
  }

  #takeFrames(response: Response, nowMs: number): boolean {
    for (let frame = this.#frames.next(); frame !== null; frame = this.#frames.next()) {
      this.#take(frame, response, nowMs);
      if (this.#problem !== null || this.#hasMetCondition) return false;
    }
    this.#problem = this.#frames.problem;
    return this.#problem === null;
  }

  finish(http: Response): Reading {
    if (this.#unaryMessage !== null) this.#decode(this.#unaryMessage, http);
    const reading = this.#read(http);
    const { transcript } = this.#step;
    if (transcript === null || this.#hasMetCondition) return reading;
    const { status } = statusOf(http);
    if (status !== noStatus)
      transcript(this.#context, {
        direction: 'received',
        title: String(statusName(status)),
        ...(status !== ok && { body: statusMessageOf(http) }),
      });
    return reading;
  }

  onUnanswered(nowMs: number): void {
    if (this.#step.isStream) this.times.recordMissing(nowMs);
  }

  whyUnfinished(): string {
    if (!this.#step.isStream || this.#count === 0) return '';
    return this.#step.until === null
      ? 'the stream did not end in time; raise timeout, or leave the stream with until'
      : `messages arrived, but none met "until"${this.#unreadNote()}`;
  }

  #unreadNote(): string {
    return this.#unread === null ? '' : `; it skipped ${this.#unread}`;
  }

  #read(http: Response): Reading {
    if (this.#hasMetCondition) return { response: new CallResponse(http, ok, () => this.#toJson(), true) };
    const { status, reason } = statusOf(http);
    const response = this.#responseOf(http, status);
    // No client reports OK for a response that it cannot read, but an error that the target has sent stands.
    const broken = (why: string, code = 'INTERNAL'): Reading => ({
      response:
        status === ok || status === noStatus
          ? new CallResponse(http, statusCode(code), () => this.#toJson())
          : response,
      failure: 'protocol_error',
      reason: why,
    });
    if (this.#problem !== null) return broken(this.#problem);
    if (status === noStatus) return broken(reason!, 'UNKNOWN');
    if (status !== ok) return { response, ...(reason !== undefined && { reason }) };
    if (this.#frames.hasRest) return broken('the response ends in the middle of a message');
    if (!this.#step.isStream && this.#count === 0) return broken('the response has no message');
    if (this.#step.until === null) return { response };
    const unmet = `the stream ended before a message met "until"${this.#unreadNote()}`;
    return { response, failure: 'assertion_failed', reason: unmet };
  }

  #take(frame: Frame, response: Response, nowMs: number): void {
    const { isStream, until } = this.#step;
    this.#count++;
    if (isStream) {
      // Each message has a budget of its own, so only this ends a series of messages that blocks the generator.
      withWorkLimit(() => checkWork('reading the stream'));
      this.#decode(frame, response);
      if (this.#problem !== null) return;
      this.#latestMs = nowMs;
      this.times.record(nowMs);
      this.#step.onMessage?.(this.#toJson());
      if (until !== null) this.#hasMetCondition = this.#meets(until);
    } else if (this.#count === 1) this.#unaryMessage = frame;
    else this.#problem = 'the response has more than one message';
  }

  #meets(until: Condition): boolean {
    const { text, value, problem } = this.#toJson();
    this.#unread ??= problem;
    return problem === null && until.test(this.#context.variables, Message.ofJson(text, value)) === true;
  }

  #decode(frame: Frame, response: Response): void {
    const { responseType, transcript } = this.#step;
    const message = decodeFrame(responseType, frame, response.headers('grpc-encoding')[0]);
    if (typeof message === 'string') {
      this.#problem = message;
      return;
    }
    this.#latest = message;
    if (transcript === null) return;
    const { text, problem } = message.toJson();
    transcript(this.#context, { direction: 'received', title: problem ?? 'message', body: text });
  }

  #toJson(): MessageJson {
    return this.#latest?.toJson() ?? { text: '', problem: null };
  }

  /** The body is the last message, or the status if the target has sent an error. */
  #responseOf(http: Response, status: number): Response {
    if (status === ok || status === noStatus) return new CallResponse(http, status, () => this.#toJson());
    const text = JSON.stringify({ code: statusName(status), message: statusMessageOf(http) });
    return new CallResponse(http, status, () => ({ text, problem: null }));
  }
}

/** Converts its body to JSON only if an assertion, an extraction or an example asks for it. */
class CallResponse implements Response {
  readonly status: number;
  readonly isStatusAssumed: boolean;
  readonly isBodyCut = false;
  readonly #http: Response;
  readonly #body: () => MessageJson;

  constructor(http: Response, status: number, body: () => MessageJson, isStatusAssumed = false) {
    this.isStatusAssumed = isStatusAssumed;
    this.status = status;
    this.#http = http;
    this.#body = body;
  }

  headers(name: string): readonly string[] {
    return this.#http.headers(name);
  }

  bodyText(): string {
    return this.#body().text;
  }

  get bodyProblem(): string | null {
    return this.#body().problem;
  }
}
