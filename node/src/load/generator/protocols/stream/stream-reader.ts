import { checkWork, spendWork, whyEvaluationFailed, withWorkLimit } from '../../../../lib/work-limit.ts';
import { KeptBody } from '../../http/body/kept-body.ts';
import type { Reading, ResponseReader } from '../request/call.ts';
import { keptBodyBytes, type Response } from '../../response.ts';
import { compileCondition, Message, type Condition } from '../../scenario/values/expressions.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import { maxEventLength, parserFor, type CreateParser, type EventListener, type EventParser } from './event-parsers.ts';
import { TextStream } from './text-stream.ts';
import type { RequestStep } from '../../../plan/steps.ts';
import { EventTimes } from './event-times.ts';
import { formatCounted } from '../../../../lib/text/format-number.ts';
import { phase } from '../../http/phase-clock.ts';

/** Takes the events of a stream for `tutti try`. */
export type StreamTranscript = (
  context: StepContext,
  entry: { readonly direction: 'received'; readonly title: string; readonly body: string },
) => void;

/** What all streams of a step have in common. */
export interface StreamOptions {
  readonly createParser: CreateParser;
  /** Whether the format is server-sent events. */
  readonly isSse: boolean;
  readonly until: Condition | null;
  readonly where: Condition | null;
  /** How much of the events' data the step needs. */
  readonly keptBytes: number;
  readonly transcript: StreamTranscript | null;
}

/** The headers that a reader needs. */
export const streamHeaders = ['content-encoding', 'content-type'];

/** Returns what creates the reader for each request of a step, or null if the step has no `stream`. */
export function compileStream(
  { stream, until, where }: RequestStep,
  keptBytes: number,
  transcript: StreamTranscript | null,
): ((context: StepContext) => ResponseReader) | null {
  if (stream === undefined) return null;
  const options = {
    createParser: parserFor(stream),
    isSse: stream === 'sse',
    until: until === undefined ? null : compileCondition(until, 'event'),
    where: where === undefined ? null : compileCondition(where, 'event'),
    keptBytes: transcript === null ? keptBytes : keptBodyBytes,
    transcript,
  };
  return (context) => new StreamReader(options, context);
}

export const subject = 'reading the stream';
export const eventUnits = 20;
const lineFeed = Buffer.from('\n');

/** Reads one streamed response: times its events as they arrive, and closes it at the first event that meets `until`. */
class StreamReader implements ResponseReader, EventListener {
  readonly openFromPhase = phase.download;
  readonly #options: StreamOptions;
  readonly #context: StepContext;
  readonly #parser: EventParser;
  readonly #times: EventTimes;
  readonly #kept = new KeptBody();
  #text: TextStream | null = null;
  #events = 0;
  /** When the bytes that are being parsed were read, and the same for the latest event. */
  #nowMs = 0;
  #latestMs = 0;
  #latestObject = '';
  #isMet = false;
  /** Why the stream cannot be read any further. */
  #problem: string | null = null;
  /** Why `until` could not be evaluated for an event. Such events do not count as a match, since they vary in shape. */
  #untilProblem = '';

  constructor(options: StreamOptions, context: StepContext) {
    this.#options = options;
    this.#context = context;
    this.#times = new EventTimes(context);
    this.#parser = options.createParser(this);
  }

  get fedAtMs(): number | null {
    return this.#events === 0 ? null : this.#latestMs;
  }

  onData(bytes: Buffer, response: Response, nowMs: number): boolean {
    this.#nowMs = nowMs;
    const stream = (this.#text ??= new TextStream(response.headers('content-encoding'), (text) => {
      if (this.#isReading) this.#parser.write(text);
    }));
    this.#read(() => stream.write(bytes));
    return this.#isReading;
  }

  onEvent(data: string, type?: string, id?: string): void {
    if (!this.#isReading) return;
    const { variables } = this.#context;
    const { until, where, keptBytes } = this.#options;
    spendWork(eventUnits, subject);
    this.#events++;
    this.#latestMs = this.#nowMs;
    if (keptBytes > 0) this.#keep(data);
    if (until === null && where === null) return this.#times.record(this.#nowMs);
    checkWork(subject);
    const event = new Message(data, type, id);
    this.#times.record(this.#nowMs, where === null || where.test(variables, event) === true);
    const isMet = until !== null && until.test(variables, event);
    if (isMet === null) this.#untilProblem = `; for an event, ${variables.problem}`;
    this.#isMet = isMet === true;
  }

  onTooLong(): void {
    if (this.#isReading) this.#problem = `an event is longer than ${maxEventLength / 2 ** 20} MiB`;
  }

  finish(head: Response, nowMs: number): Reading {
    if (head.status >= 300) return { response: head };
    this.#nowMs = nowMs;
    if (this.#isReading)
      this.#read(() => {
        this.#parser.end();
        return null;
      });
    this.#close();
    // Otherwise a stream without a single word would not count against a threshold on the first word.
    if (this.#options.where !== null) this.#times.recordMissing(nowMs);
    const response = {
      status: head.status,
      headers: (name: string) => head.headers(name),
      bodyText: () => this.#kept.bytes.toString(),
      jsonText: () => this.#latestObject,
      isBodyCut: this.#kept.isCut,
      bodyProblem: null,
    };
    const problem = this.#problem ?? this.#whyNoStream(head);
    if (problem !== null) return { response, failure: 'protocol_error', reason: problem };
    if (this.#options.until === null || this.#isMet) return { response };
    return {
      response,
      failure: 'assertion_failed',
      reason: `the stream ended, and no event met until${this.#untilProblem}`,
    };
  }

  onUnanswered(nowMs: number): void {
    this.#times.recordMissing(nowMs);
    this.#close();
  }

  whyUnfinished(): string {
    if (this.#events === 0) return 'no event arrived';
    return this.#options.until === null
      ? 'the stream did not end in time; raise timeout, or leave the stream with until'
      : `no event met until in time${this.#untilProblem}`;
  }

  get #isReading(): boolean {
    return !this.#isMet && this.#problem === null;
  }

  /** All events of one read share a work limit, because a few compressed bytes can hold millions of them. */
  #read(parse: () => string | null): void {
    let problem: string | null;
    try {
      problem = withWorkLimit(parse);
    } catch (error) {
      problem = whyEvaluationFailed(error);
    }
    if (this.#isReading) this.#problem = problem;
  }

  #keep(data: string): void {
    if (/^\s*\{/.test(data)) this.#latestObject = data;
    if (this.#kept.isCut) return;
    const bytes = Buffer.from(data);
    if (this.#events > 1) this.#kept.append(lineFeed, 0, 1, 0, this.#options.keptBytes);
    this.#kept.append(bytes, 0, bytes.length, 0, this.#options.keptBytes);
  }

  /** An API that is not asked to stream returns one document, which must not be mistaken for a stream without events. */
  #whyNoStream(head: Response): string | null {
    const [type = ''] = head.headers('content-type');
    if (!this.#options.isSse || this.#events > 0 || this.#text === null || /^text\/event-stream\b/i.test(type))
      return null;
    return `the response has no server-sent events; its Content-Type is ${/^[\w/+.-]{1,80}/.exec(type)?.[0] ?? 'missing'}`;
  }

  #close(): void {
    this.#text?.close();
    if (this.#options.transcript === null || this.#events === 0) return;
    const { firstEventMs } = this.#times;
    const which = this.#options.where === null ? '' : ' that meets "where"';
    const first = firstEventMs === null ? `none${which}` : `the first${which} after ${Math.round(firstEventMs)} ms`;
    const title = `${formatCounted(this.#events, 'event')}, ${first}`;
    this.#options.transcript(this.#context, { direction: 'received', title, body: this.#kept.bytes.toString() });
  }
}
