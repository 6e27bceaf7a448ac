import { messageOf } from '../../../../lib/errors.ts';
import type { ErrorCategory } from '../../../measure/measurements.ts';
import { ContinueWait } from '../client-headers.ts';
import type { ConnectionParts, Unanswered } from '../connection.ts';
import type { BodyWriter, Exchange, UserConnections } from '../exchange.ts';
import { KeptResponse } from '../kept-response.ts';
import { httpLimits } from '../limits.ts';
import { phase } from '../phase-clock.ts';
import { writeStreamed, type StreamedBody } from '../request.ts';
import { noBytes } from './framing/frame-writer.ts';
import { errorCode, errorName } from './framing/frames.ts';
import type { Session } from './framing/session.ts';
import type { Stream, StreamListener } from './framing/stream.ts';
import type { Field } from './hpack/tables.ts';
import { PacedBody } from './paced-body.ts';
import { fieldsOf } from './request-fields.ts';

/** What a stream needs from its connection. */
export interface StreamOwner {
  readonly parts: Pick<ConnectionParts, 'clock' | 'observer'>;
  readonly session: Session<Http2Stream>;
  /** Has the output of the session written, if there is any. */
  flushSoon(): void;
  /** Makes the connection take no more requests. */
  retire(): void;
  onStreamEnded(user: UserConnections | null, nowMs: number): void;
}

/** One exchange on an HTTP/2 connection. */
export class Http2Stream implements StreamListener {
  readonly #owner: StreamOwner;
  readonly #stream: Stream;
  readonly #readsBefore: number;
  /** Null once the exchange has been reported or cancelled. */
  #exchange: Exchange | null;
  #response: KeptResponse | null = null;
  /** Null unless the body goes to the exchange's reader. */
  #body: PacedBody | null = null;
  #onDrain: (() => void) | null = null;
  #cancelLinger: (() => void) | null = null;
  #continueWait: ContinueWait | null = null;
  #isReleased = false;

  /** Sends the request of the exchange. */
  constructor(owner: StreamOwner, exchange: Exchange, nowMs: number) {
    const request = exchange.request!;
    this.#owner = owner;
    this.#exchange = exchange;
    this.#readsBefore = owner.session.reads;
    this.#stream = owner.session.request(fieldsOf(request), (request.body?.length ?? 0) > 0, this, exchange);
    exchange.connection = this;
    exchange.phases.enter(phase.send, nowMs);
    if (request.expectsContinue === true) this.#awaitContinue(exchange);
    else this.#sendBody(exchange, nowMs);
  }

  get id(): number {
    return this.#stream.id;
  }

  cancel(): void {
    const owner = this.#owner;
    // A connection that has been silent for a whole timeout may be dead, and would fail every later request too.
    if (owner.session.reads === this.#readsBefore) owner.retire();
    this.#release(owner.parts.clock.nowMs());
    this.detach();
  }

  /** Detaches the exchange without calling the observer. */
  detach(): void {
    if (this.#exchange !== null) this.#exchange.connection = null;
    this.#exchange = null;
    this.#stream.traffic = this.#owner.session.traffic;
    this.#cancelLinger?.();
    this.#continueWait?.cancel();
  }

  /** Closes the stream, and fails the exchange once its reader has got what has arrived. */
  fail(category: ErrorCategory, reason: string, unanswered: Unanswered | null): void {
    const { clock, observer } = this.#owner.parts;
    this.#release(clock.nowMs());
    if (this.#body?.isEmpty === false) return this.#body.whenEmpty(() => this.fail(category, reason, unanswered));
    const exchange = this.#exchange;
    this.detach();
    if (exchange !== null) observer.onFailed(exchange, category, reason, this.#response === null ? unanswered : null);
  }

  onHead(status: number, headers: readonly Field[]): void {
    if (status === 100 || status >= 200) this.#continueWait?.onStatus(status);
    const exchange = this.#exchange;
    if (status < 200 || exchange === null) return;
    const response = (this.#response = exchange.head = new KeptResponse(2, exchange.request!.parseOptions));
    response.status = status;
    response.addHeaders(headers);
    const { clock } = this.#owner.parts;
    const nowMs = clock.nowMs();
    exchange.phases.enter(phase.download, nowMs);
    if (status >= 300 || exchange.bodyReader === null) return;
    this.#body = new PacedBody(this, clock);
    if (exchange.bodyReader.onHead?.(exchange, response, nowMs) === false) this.#abandon();
  }

  onData(bytes: Buffer, start: number, end: number): void {
    if (this.#body !== null) return this.#body.push(bytes.subarray(start, end));
    this.#response!.addBody(bytes, start, end, Math.max(0, this.#stream.expectedBytes));
    this.#owner.session.consume(this.#stream, end - start);
  }

  /** Passes a piece of the body to the exchange's reader. */
  read(bytes: Buffer, nowMs: number): void {
    this.#owner.session.consume(this.#stream, bytes.length);
    this.#owner.flushSoon();
    if (this.#exchange?.bodyReader!.onData(bytes, this.#response!, nowMs) === false) this.#abandon();
  }

  onTrailers(trailers: readonly Field[]): void {
    // The trailers of a gRPC call are metadata, which may have any name.
    if (this.#exchange?.request!.origin.use === 'http2') this.#response!.addHeaders(trailers);
    else for (const { name, value } of trailers) this.#response!.addTrailer(name, value);
  }

  onEnd(): void {
    const exchange = this.#exchange;
    if (exchange === null) return this.cancel();
    if (this.#body?.isEmpty === false) {
      this.#body.whenEmpty(this.onEnd.bind(this));
      return this.#release(this.#owner.parts.clock.nowMs());
    }
    this.#owner.parts.observer.onCompleted(exchange, this.#response!);
    this.#release(exchange.answeredAtMs);
    this.detach();
  }

  onReset(code: number, problem: string | null): void {
    if (this.#exchange !== null) this.#exchange.resetCode = code;
    if (code === errorCode.REFUSED_STREAM)
      this.fail('reset_error', 'the target refused the stream (REFUSED_STREAM)', 'refused');
    else {
      const category = code === errorCode.PROTOCOL_ERROR ? 'protocol_error' : 'reset_error';
      this.fail(category, problem ?? `the target reset the stream (${errorName(code)})`, null);
    }
  }

  onDrain(): void {
    const onDrain = this.#onDrain;
    this.#onDrain = null;
    onDrain?.();
  }

  #awaitContinue(exchange: Exchange): void {
    const { clock } = this.#owner.parts;
    this.#continueWait = new ContinueWait(clock, () => {
      this.#sendBody(exchange, clock.nowMs());
      this.#owner.flushSoon();
    });
  }

  #sendBody(exchange: Exchange, nowMs: number): void {
    const { body } = exchange.request!;
    if (exchange.bodyReader?.onWritable !== undefined)
      return exchange.bodyReader.onWritable(exchange, this.#bodyWriter());
    if (body === null || body.length === 0) return exchange.phases.enter(phase.firstByte, nowMs);
    if (!Buffer.isBuffer(body)) return void this.#upload(body);
    if (this.#owner.session.write(this.#stream, body, true) || body.length <= httpLimits.smallRequestBytes)
      exchange.phases.enter(phase.firstByte, nowMs);
    else this.#onDrain = this.#sent.bind(this);
  }

  #bodyWriter(): BodyWriter {
    return {
      write: (bytes, onDrain) => this.#write(bytes, false, onDrain),
      end: () => void this.#write(noBytes, true, this.#onDrain),
    };
  }

  #write(bytes: Buffer, isLast: boolean, onDrain: (() => void) | null): boolean {
    const isAccepted = this.#owner.session.write(this.#stream, bytes, isLast);
    if (!isAccepted) this.#onDrain = onDrain;
    this.#owner.flushSoon();
    return isAccepted;
  }

  /** Never settles if the stream closes first. That leaks nothing, because a body holds no file of its own. */
  async #upload(body: StreamedBody): Promise<void> {
    try {
      await writeStreamed(
        body,
        (chunk, isLast) =>
          new Promise((resolve) => {
            if (this.#write(chunk, isLast, () => resolve(true))) resolve(true);
          }),
      );
      this.#sent();
    } catch (error) {
      this.fail('local_error', messageOf(error), null);
    }
  }

  #sent(): void {
    const phases = this.#exchange?.phases;
    if (phases?.current === phase.send) phases.enter(phase.firstByte, this.#owner.parts.clock.nowMs());
  }

  #abandon(): void {
    const exchange = this.#exchange;
    if (exchange === null) return;
    const { clock, observer } = this.#owner.parts;
    observer.onCompleted(exchange, this.#response!);
    // Do not wait for the rest on a user's own connection: the user may finish first, and no other user may reuse it.
    if (exchange.userConnections !== null) return this.cancel();
    this.#countOverhead(exchange);
    this.detach();
    if (!this.#isReleased)
      this.#cancelLinger = clock.at(exchange.answeredAtMs + httpLimits.lingerMs, () => this.cancel());
  }

  /** Frees the stream's place on the connection, and resets the stream if it is still open. */
  #release(nowMs: number): void {
    if (this.#isReleased) return;
    const exchange = this.#exchange;
    this.#isReleased = true;
    this.#owner.session.reset(this.#stream, errorCode.CANCEL);
    if (exchange !== null) this.#countOverhead(exchange);
    this.#owner.onStreamEnded(exchange?.userConnections ?? null, nowMs);
  }

  /** The frames that belong to no exchange count for the next one that ends. */
  #countOverhead(exchange: Exchange): void {
    const { traffic } = this.#owner.session;
    exchange.bytesSent += traffic.bytesSent;
    exchange.bytesReceived += traffic.bytesReceived;
    traffic.bytesSent = traffic.bytesReceived = 0;
  }
}
