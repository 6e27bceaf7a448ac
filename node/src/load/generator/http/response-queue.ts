import { sliceMs, type EventLoop } from '../event-loop.ts';
import { Queue } from '../queue.ts';
import type { Exchange } from './exchange.ts';
import { ResponseParser } from './parser.ts';

/** Enough for the responses of one turn of the event loop. */
const maxSpareParsers = 256;

/**
 * Holds complete responses until all sockets have been read, and then passes them to their handlers in slices of time.
 * Decoding and checking one response therefore never counts as the service time of another.
 */
export class ResponseQueue {
  readonly #loop: EventLoop;
  readonly #exchanges = new Queue<Exchange>();
  readonly #spareParsers: ResponseParser[] = [];
  #isScheduled = false;

  constructor(loop: EventLoop) {
    this.#loop = loop;
  }

  /** When the oldest response was read. Infinity if there is none. */
  get waitingSinceMs(): number {
    return this.#exchanges.first?.answeredAtMs ?? Infinity;
  }

  /** Keeps the parser with the response. Returns another one for the connection, which can serve the next request. */
  add(exchange: Exchange, response: ResponseParser): ResponseParser {
    exchange.response = response;
    this.#exchanges.push(exchange);
    this.#schedule();
    return this.#spareParsers.pop() ?? new ResponseParser();
  }

  clear(): void {
    while (this.#exchanges.shift() !== undefined);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#loop.at(-Infinity, this.#handleSlice);
  }

  readonly #handleSlice = (): void => {
    const endMs = this.#loop.nowMs() + sliceMs;
    while (this.#handleNext() && this.#loop.nowMs() < endMs);
    this.#isScheduled = false;
    if (this.#exchanges.first !== undefined) this.#schedule();
  };

  #handleNext(): boolean {
    const exchange = this.#exchanges.shift();
    if (exchange === undefined) return false;
    const response = exchange.response!;
    exchange.response = null;
    exchange.handler.onResponse(exchange, response, exchange.answeredAtMs);
    response.clearBody();
    if (this.#spareParsers.length < maxSpareParsers) this.#spareParsers.push(response);
    return true;
  }
}
