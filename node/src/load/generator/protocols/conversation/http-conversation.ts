import { withDetail } from '../../../../lib/text/with-detail.ts';
import type { ErrorCategory } from '../../../measure/measurements.ts';
import type { HttpClient } from '../../http/client.ts';
import type { Exchange, ExchangeHandler } from '../../http/exchange.ts';
import type { KeptResponse } from '../../http/kept-response.ts';
import type { Response } from '../../response.ts';
import type { ProtocolParts } from '../protocol-parts.ts';
import type { StepContext } from '../../scenario/step-protocol.ts';
import { Conversation } from './conversation.ts';
import type { ReceivedMessage } from './inbox.ts';
import { countExtra } from '../../../measure/extras.ts';

export interface HeldExchange {
  readonly parts: ProtocolParts;
  readonly context: StepContext;
  readonly exchange: Exchange;
  /** Null if the response has not begun. */
  readonly head: KeptResponse | null;
  readonly isTwoWay: boolean;
}

/** A conversation in the body of an HTTP exchange, which it takes over from the step that opened it. */
export abstract class HttpConversation extends Conversation implements ExchangeHandler {
  readonly #client: HttpClient;
  readonly #open: Set<{ abandon(): void }>;
  readonly #exchange: Exchange;
  readonly #counted = { bytesSent: 0, bytesReceived: 0, resent: 0 };
  /** The client cannot cancel an exchange while it calls that exchange's reader. */
  #isReading = false;

  constructor({ parts, context, exchange, head, isTwoWay }: HeldExchange, nowMs: number) {
    const { client, conversations } = parts;
    super({ parts, context, request: exchange.request!, server: exchange, isTwoWay }, nowMs);
    this.#client = client;
    this.#open = conversations.open.add(this);
    this.#exchange = exchange;
    client.hold(exchange, this, head);
  }

  /** Whether the exchange is still in flight. */
  get isInFlight(): boolean {
    return this.#open.has(this);
  }

  /** Handles the end of the response. */
  protected abstract finish(response: Response, nowMs: number): void;

  /** Runs `work` on behalf of the exchange's reader. Returns whether the client should go on reading. */
  whileReading(work: () => void): boolean {
    this.#isReading = true;
    try {
      work();
    } finally {
      this.#isReading = false;
    }
    this.#countTransfer();
    return this.isInFlight;
  }

  onResponse(_exchange: Exchange, response: Response, nowMs: number): void {
    this.#countTransfer();
    if (this.#open.delete(this)) this.finish(response, nowMs);
  }

  onError({ failureReason }: Exchange, category: ErrorCategory, nowMs: number): void {
    this.#countTransfer();
    if (!this.#open.delete(this)) return;
    const reason = withDetail('the stream broke off', failureReason);
    this.setEnd({ category, reason, byTarget: 'abnormal' }, nowMs);
  }

  cut(category: ErrorCategory, reason: string, nowMs: number): void {
    this.cancel();
    this.setEnd({ category, reason }, nowMs);
  }

  close(_nowMs: number): void {
    this.abandon();
  }

  abandon(): void {
    this.leave();
    this.cancel();
  }

  protected deliverEvent(event: ReceivedMessage): void {
    const end = this.watch(event);
    if (end !== null) {
      this.cancel();
      return this.setEnd(end, event.atMs);
    }
    const dropped = this.deliver(event);
    if (dropped > 0) countExtra(this.measured, 'eventsDropped', dropped);
  }

  protected cancel(): void {
    if (this.#open.delete(this) && !this.#isReading) this.#client.cancel(this.#exchange);
    this.#countTransfer();
  }

  #countTransfer(): void {
    for (const key of ['bytesSent', 'bytesReceived', 'resent'] as const) {
      this.measured[key] += this.#exchange[key] - this.#counted[key];
      this.#counted[key] = this.#exchange[key];
    }
  }
}
