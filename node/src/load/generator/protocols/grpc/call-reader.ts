import { gunzipSync } from 'node:zlib';
import type { Type } from 'protobufjs';
import { checkWork, LimitExceeded, whyEvaluationFailed, withWorkLimit } from '../../../../lib/work-limit.ts';
import { nameOf } from '../../../plan/grpc/protobuf.ts';
import { clip } from '../../../plan/values/units.ts';
import { countExtra, recordExtra } from '../../../measure/extras.ts';
import { statusCode, statusName } from '../../../measure/statuses.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import type { Reading, ResponseReader } from '../request/call.ts';
import { keptBodyBytes, type Response } from '../../response.ts';
import { Message, type Condition } from '../../scenario/values/expressions.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import { decodeMessage } from './decode.ts';
import { FrameSplitter, type Frame } from './framing.ts';

/** What the calls of one step have in common. */
export interface CallStep {
  readonly responseType: Type;
  readonly isStream: boolean;
  readonly until: Condition | null;
  readonly transcript: ProtocolParts['transcript'];
  /** Gets each message of a stream, as JSON. */
  readonly onMessage?: (json: string) => unknown;
}

/** The headers and trailers that a reader needs. */
export const grpcHeaders = ['content-type', 'grpc-status', 'grpc-message', 'grpc-encoding'] as const;

const [ok, unknown, internal] = [statusCode('OK'), statusCode('UNKNOWN'), statusCode('INTERNAL')];

/** The gRPC status that clients derive from a response with only an HTTP status, such as a proxy sends. */
const codesOfHttp: Readonly<Record<number, string>> = {
  400: 'INTERNAL',
  401: 'UNAUTHENTICATED',
  403: 'PERMISSION_DENIED',
  404: 'UNIMPLEMENTED',
  429: 'UNAVAILABLE',
  502: 'UNAVAILABLE',
  503: 'UNAVAILABLE',
  504: 'UNAVAILABLE',
};

interface MessageJson {
  readonly text: string;
  readonly problem: string | null;
}

/** Reads the messages and the status of one call. */
export class CallReader implements ResponseReader {
  readonly #step: CallStep;
  readonly #context: StepContext;
  readonly #frames = new FrameSplitter();
  #count = 0;
  #latestMs = 0;
  /** The message of a unary call. It is decoded at the end, so that decoding does not delay other responses. */
  #unaryMessage: Frame | null = null;
  /** Converts the latest message, and its JSON once that was needed. */
  #convert: (() => string) | null = null;
  #json: MessageJson | null = null;
  /** How the response breaks the protocol. */
  #problem: string | null = null;
  #hasMetCondition = false;

  constructor(step: CallStep, context: StepContext) {
    this.#step = step;
    this.#context = context;
  }

  get fedAtMs(): number | null {
    return this.#step.isStream && this.#count > 0 ? this.#latestMs : null;
  }

  onData(bytes: Buffer, response: Response, nowMs: number): boolean {
    if (!isGrpc(response)) return false;
    this.#frames.push(bytes);
    try {
      return withWorkLimit(() => this.#takeFrames(response, nowMs));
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
    const { status } = reading.response;
    this.#step.transcript?.(this.#context, {
      direction: 'received',
      title: String(statusName(status)),
      ...(status !== ok && { body: statusMessageOf(http) }),
    });
    return reading;
  }

  onUnanswered(nowMs: number): void {
    const { measured, plannedMs } = this.#context;
    if (this.#step.isStream && this.#count === 0) recordExtra(measured, 'noFirstEvent', (nowMs - plannedMs) * 1000);
  }

  whyUnfinished(): string {
    if (!this.#step.isStream || this.#count === 0) return '';
    return this.#step.until === null
      ? 'the stream did not end in time; raise timeout, or leave the stream with until'
      : 'messages arrived, but none met "until"';
  }

  #read(http: Response): Reading {
    const broken = (reason: string, status = internal): Reading => ({
      response: this.#responseOf(http, status),
      failure: 'protocol_error',
      reason,
    });
    if (this.#problem !== null) return broken(this.#problem);
    if (this.#hasMetCondition) return { response: this.#responseOf(http, ok) };
    const [text] = http.headers('grpc-status');
    if (text === undefined && http.status !== 200) {
      const response = this.#responseOf(http, statusCode(codesOfHttp[http.status] ?? 'UNKNOWN'));
      return { response, reason: `the target responded with HTTP status ${http.status} and no gRPC status` };
    }
    if (text === undefined)
      return broken(
        isGrpc(http) ? 'the response has no gRPC status' : 'the response is not gRPC; check the URL',
        unknown,
      );
    const status = /^(?:\d|1[0-6])$/.test(text) ? Number(text) : unknown;
    const response = this.#responseOf(http, status);
    if (status !== ok) return { response };
    if (this.#frames.hasRest) return broken('the response ends in the middle of a message');
    if (!this.#step.isStream && this.#count === 0) return broken('the response has no message');
    if (this.#step.until === null) return { response };
    return { response, failure: 'assertion_failed', reason: 'the stream ended before a message met "until"' };
  }

  #take(frame: Frame, response: Response, nowMs: number): void {
    const { isStream, until } = this.#step;
    this.#count++;
    if (isStream) {
      checkWork('reading the stream');
      this.#decode(frame, response);
      if (this.#problem !== null) return;
      this.#recordEvent(nowMs);
      this.#step.onMessage?.(this.#toJson().text);
      this.#hasMetCondition = until?.test(this.#context.variables, new Message(this.#toJson().text)) === true;
    } else if (this.#count === 1) this.#unaryMessage = frame;
    else this.#problem = 'the response has more than one message';
  }

  #decode({ isCompressed, bytes }: Frame, response: Response): void {
    const { responseType, transcript } = this.#step;
    if (isCompressed && response.headers('grpc-encoding')[0] !== 'gzip') {
      this.#problem = 'the target compressed a message, but not with gzip';
      return;
    }
    try {
      const plain = isCompressed ? gunzipSync(bytes, { maxOutputLength: keptBodyBytes }) : bytes;
      this.#convert = withWorkLimit(() => decodeMessage(responseType, plain));
    } catch (error) {
      this.#problem =
        error instanceof LimitExceeded
          ? error.message
          : `the target sent a message that is not a ${nameOf(responseType)}; check the .proto file`;
      return;
    }
    this.#json = null;
    transcript?.(this.#context, { direction: 'received', title: 'message', body: this.#toJson().text });
  }

  #recordEvent(nowMs: number): void {
    const { measured, plannedMs } = this.#context;
    countExtra(measured, 'events');
    if (this.#count === 1) recordExtra(measured, 'firstEvent', (nowMs - plannedMs) * 1000);
    else recordExtra(measured, 'eventGap', (nowMs - this.#latestMs) * 1000);
    this.#latestMs = nowMs;
  }

  #toJson(): MessageJson {
    try {
      return (this.#json ??= {
        text: this.#convert === null ? '' : withWorkLimit(this.#convert),
        problem: null,
      });
    } catch (error) {
      return (this.#json = {
        text: '',
        problem: `cannot be converted to JSON: ${clip((error as Error).message, 200)}`,
      });
    }
  }

  /** The body is the last message, or the status if the call has failed. */
  #responseOf(http: Response, status: number): Response {
    if (status === ok) return new CallResponse(http, status, () => this.#toJson());
    const text = JSON.stringify({ code: statusName(status), message: statusMessageOf(http) });
    return new CallResponse(http, status, () => ({ text, problem: null }));
  }
}

/** Converts its body to JSON only if an assertion, an extraction or an example asks for it. */
class CallResponse implements Response {
  readonly status: number;
  readonly isBodyCut = false;
  readonly #http: Response;
  readonly #body: () => MessageJson;

  constructor(http: Response, status: number, body: () => MessageJson) {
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

const isGrpc = (response: Response): boolean =>
  /^application\/grpc(?:$|[+;])/i.test(response.headers('content-type')[0] ?? '');

/** The header is percent-encoded UTF-8. Invalid escapes are left unchanged. */
function statusMessageOf(response: Response): string {
  const [text = ''] = response.headers('grpc-message');
  return text.replace(/(?:%[\da-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('%', ''), 'hex').toString());
}
