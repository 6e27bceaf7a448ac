import type { Address } from '../connect/addresses.ts';
import type { Dial } from '../connect/dial.ts';
import type { Connection } from '../connection.ts';
import type { Exchange } from '../exchange.ts';
import type { Linked } from '../linked-list.ts';
import type { Origin } from '../origin.ts';

/** A pending need for a connection, either for a request or to open the connection in advance. */
export class Demand implements Linked<Demand> {
  readonly origin: Origin;
  readonly address: Address;
  /** Null once the exchange has a connection or was cancelled. */
  exchange: Exchange | null = null;
  /** Gets the connection that is opened in advance, or null if that fails. */
  settle: ((connection: Connection | null) => void) | null = null;
  /** When the demand began to wait for its turn to connect. Null while its connection is being opened. */
  queuedAtMs: number | null = null;
  /** Whether any connection to the address will do. */
  takesAny = false;
  /** Whether it waits for a freed connection without having asked for a new one. */
  isPatient = false;
  /** Whether it is for the reserve, which keeps its own pace. */
  isSpare = false;
  /** Demands with the same group may share an HTTP/2 connection. */
  group: object | null = null;
  attempt: Attempt | null = null;
  previous: Demand | null = null;
  next: Demand | null = null;

  constructor(origin: Origin, address: Address) {
    this.origin = origin;
    this.address = address;
  }
}

/** A connection that is being opened for the first of its demands. The others expect to share it. */
export interface Attempt {
  readonly demands: Demand[];
  readonly dial: Dial;
  readonly startedMs: number;
  /** Whether its requests have been counted as waiting to connect. */
  isOverdue: boolean;
  /** After this time, no demand joins the attempt, and it is aborted as soon as no request waits for it. */
  readonly endsMs: number;
}
