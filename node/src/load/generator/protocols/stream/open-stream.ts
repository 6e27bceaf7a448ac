import { checkWork, spendWork, whyEvaluationFailed, withWorkLimit } from '../../../../lib/work-limit.ts';
import type { RequestStep } from '../../../plan/steps.ts';
import type { KeptResponse } from '../../http/kept-response.ts';
import type { Extractor } from '../../scenario/response/extractor.ts';
import type { ResponseChecker } from '../../scenario/response/response-checker.ts';
import type { Protocol, StartStep, StepContext, StepNeeds } from '../../scenario/step-protocol.ts';
import { compileCondition, type Condition } from '../../scenario/values/expressions.ts';
import type { Variables } from '../../scenario/values/variables.ts';
import { ConversationProtocol } from '../conversation/conversation-protocol.ts';
import { HttpConversation, type HeldExchange } from '../conversation/http-conversation.ts';
import { subjectOf, type Payload } from '../conversation/message-text.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import type { ResponseReader } from '../request/call.ts';
import { RequestProtocol } from '../request/request-protocol.ts';
import { type EventListener, type EventParser, maxEventLength, parserFor } from './event-parsers.ts';
import { EventTimes } from './event-times.ts';
import { eventUnits, type StreamOptions, subject } from './stream-reader.ts';
import { TextStream } from './text-stream.ts';

export const createProtocol = (parts: ProtocolParts): Protocol => new OpenStreamProtocol(parts);

type OpenStreamOptions = Pick<StreamOptions, 'createParser' | 'isSse' | 'where'>;

/** Opens streams of events that stay open for inner steps. Such a step ends when the head of its response arrives. */
class OpenStreamProtocol extends ConversationProtocol {
  readonly #requests = new RequestProtocol(this.parts.plan, this.parts.client, this.parts.examples);

  compile(step: RequestStep, checker: ResponseChecker, extractor: Extractor, needs: StepNeeds): StartStep {
    const options = {
      createParser: parserFor(step.stream!),
      isSse: step.stream === 'sse',
      where: step.where === undefined ? null : compileCondition(step.where, 'event'),
    };
    return this.#requests.compile(step, checker, extractor, needs, (context) => this.#readerFor(context, options));
  }

  #readerFor(context: StepContext, options: OpenStreamOptions): ResponseReader {
    let stream: OpenStream;
    return {
      onHead: (exchange, head, nowMs) => {
        const call = exchange.handler;
        stream = new OpenStream({ parts: this.parts, context, exchange, head, isTwoWay: false }, options, nowMs);
        context.open(stream);
        return stream.whileReading(() => call.onResponse(exchange, head, nowMs));
      },
      onData: (bytes, _response, nowMs) => stream.whileReading(() => stream.read(bytes, nowMs)),
      finish: (response) => ({ response }),
    };
  }
}

class OpenStream extends HttpConversation implements EventListener {
  readonly #where: Condition | null;
  readonly #variables: Variables;
  readonly #parser: EventParser;
  readonly #text: TextStream;
  readonly #times: EventTimes;
  /** What to say about the end of a response that is probably no stream. Empty once an event has arrived. */
  #doubt: string;
  /** The events of the current read, and why the stream cannot be read beyond them. */
  readonly #events: Payload[] = [];
  #problem: string | null = null;
  #nowMs = 0;

  constructor(held: HeldExchange & { readonly head: KeptResponse }, options: OpenStreamOptions, nowMs: number) {
    super(held, nowMs);
    const [type = ''] = held.head.headers('content-type');
    const isDoubtful = options.isSse && !/^text\/event-stream\b/i.test(type);
    this.#doubt = isDoubtful ? `; its Content-Type is ${/^[\w/+.-]{1,80}/.exec(type)?.[0] ?? 'missing'}` : '';
    this.#where = options.where;
    this.#variables = held.context.variables;
    this.#parser = options.createParser(this);
    this.#text = new TextStream(held.head.headers('content-encoding'), (text) => {
      if (this.#problem === null) this.#parser.write(text);
    });
    this.#times = new EventTimes(held.context);
  }

  write(): string {
    return 'a stream of events takes no messages';
  }

  read(bytes: Buffer, nowMs: number): void {
    this.#parse(() => this.#text.write(bytes), nowMs);
  }

  onEvent(data: string, type?: string, id?: string): void {
    if (this.#problem !== null) return;
    spendWork(eventUnits, subject);
    const event = { data: Buffer.from(data), isBinary: false, type, id };
    if (this.#where !== null) checkWork(subject);
    this.#times.record(
      this.#nowMs,
      this.#where === null || this.#where.test(this.#variables, subjectOf(event)) === true,
    );
    this.#doubt = '';
    this.#events.push(event);
  }

  onTooLong(): void {
    this.#problem ??= `an event is longer than ${maxEventLength / 2 ** 20} MiB`;
  }

  override abandon(): void {
    super.abandon();
    this.#text.close();
  }

  protected finish(_response: unknown, nowMs: number): void {
    this.#parse(() => {
      this.#parser.end();
      return null;
    }, nowMs);
    const byTarget = this.#doubt === '' ? 'normal' : 'abnormal';
    this.setEnd({ category: 'reset_error', reason: `the target ended the stream${this.#doubt}`, byTarget }, nowMs);
  }

  /** Steps get the events only after the parsing, so that their work does not count against its limit. */
  #parse(parse: () => string | null, nowMs: number): void {
    const { cause } = this;
    this.#nowMs = nowMs;
    try {
      const problem = withWorkLimit(parse);
      this.#problem ??= problem;
    } catch (error) {
      this.#problem ??= whyEvaluationFailed(error);
    }
    for (const event of this.#events.splice(0)) this.deliverEvent({ ...event, atMs: nowMs, cause });
    if (this.#problem !== null) this.cut('protocol_error', this.#problem, nowMs);
  }
}
