import { Queue } from '../../queue.ts';
import type { StepStart } from '../../scenario/step-protocol.ts';
import type { Payload } from './message-text.ts';

/** What messages are timed from: a `send`, a request, or the opening of the conversation. */
export interface Cause extends StepStart {
  /** The steps that have taken one of its messages. */
  readonly readers: object[];
}

export interface ReceivedMessage extends Payload {
  /** When its last byte was read. */
  readonly atMs: number;
  /** The latest cause before the message arrived. */
  readonly cause: Cause;
}

/** The memory that unread messages may take for one conversation, and for all conversations of a generator. */
export const inboxLimits = { conversationBytes: 1024 * 1024, generatorBytes: 64 * 1024 * 1024 } as const;
/** Counted for each message in addition to its data. This also bounds the messages that one step has to look through. */
const overheadBytes = 512;

/** What the inboxes of a generator hold together. */
export interface InboxTotals {
  bytes: number;
  /** The number of inboxes that are not empty. */
  inboxes: number;
}

/** The messages of one conversation that no step has read yet. When it is full, new ones push out the oldest. */
export class Inbox {
  readonly #messages = new Queue<ReceivedMessage>();
  readonly #totals: InboxTotals;
  #bytes = 0;

  constructor(totals: InboxTotals) {
    this.#totals = totals;
  }

  /** Returns how many messages were dropped to make room. The newest is always kept. */
  push(message: ReceivedMessage): number {
    if (this.#messages.length === 0) this.#totals.inboxes++;
    this.#messages.push(message);
    this.#add(message.data.length + overheadBytes);
    let dropped = 0;
    for (; this.#messages.length > 1 && this.#isOverfull; dropped++) this.shift();
    return dropped;
  }

  shift(): ReceivedMessage | undefined {
    const message = this.#messages.shift();
    if (message === undefined) return undefined;
    if (this.#messages.length === 0) this.#totals.inboxes--;
    this.#add(-message.data.length - overheadBytes);
    return message;
  }

  clear(): void {
    while (this.#messages.length > 0) this.shift();
  }

  /** If all inboxes together hold too much, only those above their fair share drop messages. */
  get #isOverfull(): boolean {
    const { conversationBytes, generatorBytes } = inboxLimits;
    const { bytes, inboxes } = this.#totals;
    return this.#bytes > conversationBytes || (bytes > generatorBytes && this.#bytes > generatorBytes / inboxes);
  }

  #add(bytes: number): void {
    this.#bytes += bytes;
    this.#totals.bytes += bytes;
  }
}
