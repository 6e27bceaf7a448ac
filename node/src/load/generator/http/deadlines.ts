import { sumBy } from '../../../lib/sum.ts';
import type { Exchange } from './exchange.ts';
import { LinkedList } from './linked-list.ts';

/**
 * The exchanges in flight. Exchanges with the same timeout share a list, which is in the order of their deadlines, so
 * requests need no timers of their own.
 */
export class Deadlines {
  readonly #defaultMs: number;
  /** A plan has only a few different timeouts. */
  readonly #lists: { readonly timeoutMs: number; readonly list: LinkedList<Exchange> }[] = [];

  constructor(defaultMs: number) {
    this.#defaultMs = defaultMs;
  }

  get length(): number {
    return sumBy(this.#lists, ({ list }) => list.length);
  }

  /** The exchange with the earliest deadline. */
  get first(): Exchange | null {
    let earliest: Exchange | null = null;
    for (const { list } of this.#lists)
      if (list.first !== null && (earliest === null || list.first.deadlineMs < earliest.deadlineMs))
        earliest = list.first;
    return earliest;
  }

  /** Starts or restarts the timeout of an exchange. */
  start(exchange: Exchange, nowMs: number): void {
    const timeoutMs = exchange.timeoutMs === 0 ? this.#defaultMs : exchange.timeoutMs;
    this.remove(exchange);
    exchange.deadlineMs = nowMs + timeoutMs;
    exchange.list = this.#listFor(timeoutMs);
    exchange.list.append(exchange);
  }

  remove(exchange: Exchange): void {
    exchange.list?.remove(exchange);
    exchange.list = null;
  }

  /** Lists the exchanges whose timeout started up to this time. */
  startedUntil(untilMs: number): Exchange[] {
    const started: Exchange[] = [];
    for (const { timeoutMs, list } of this.#lists)
      for (let each = list.first; each !== null && each.deadlineMs <= untilMs + timeoutMs; each = each.next)
        started.push(each);
    return started;
  }

  #listFor(timeoutMs: number): LinkedList<Exchange> {
    for (const each of this.#lists) if (each.timeoutMs === timeoutMs) return each.list;
    const list = new LinkedList<Exchange>();
    this.#lists.push({ timeoutMs, list });
    return list;
  }
}
