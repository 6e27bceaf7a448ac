/**
 * A request is late if it was sent this long after its planned start. On an idle machine, timers are about 1 ms late
 * (p99), so only an overloaded generator is this late.
 */
export const lateAboveMs = 100;

/**
 * What generators used of their machine during an interval. All values are whole numbers. Times are added up over the
 * generators, so two busy generators use 2,000 ms of processor time a second.
 */
export interface Usage extends StallUsage {
  /** The time that passed. */
  readonly elapsedMs: number;
  /** Processor time, in user and kernel mode. */
  readonly cpuMs: number;
  /** The time in which a generator had more work than it could do, so that it delayed the load or held it down. */
  readonly saturatedMs: number;
  /**
   * The processor time that the whole planned load would have taken. Equal to `cpuMs` unless a generator was saturated.
   */
  readonly demandMs: number;
  /** How long due work waited for the event loop: the sum of the samples, their number, and the longest. */
  readonly loopDelayUs: number;
  readonly loopSamples: number;
  readonly maxLoopDelayUs: number;
  /** Responses that may have lain unread for more than `lateAboveMs`, which then counts as their service time. */
  readonly readLate: number;
  /** The dropped arrivals that a generator was too far behind to send. The others met the limit of iterations in flight. */
  readonly shed: number;
  /** In the last interval, the virtual users that a generator never got to start. */
  readonly usersNotStarted: number;
  /** Requests that had to wait for a connection, because the machine had no file descriptor or port for another. */
  readonly waitedForSocket: number;
  /** Connections that were established. The first interval includes those that were opened before the start. */
  readonly connectionsOpened: number;
  /** The most connections that were open at once. */
  readonly mostConnections: number;
}

/**
 * What a generator missed only because its target had stalled first, so that each arrival needed a new connection. A value
 * of 0 is omitted, and nodes of earlier releases have none.
 */
export interface StallUsage {
  /** Requests that were sent more than `lateAboveMs` late. */
  readonly lateAfterStall?: number;
  /** These are parts of `shed` and `saturatedMs`. */
  readonly shedAfterStall?: number;
  readonly saturatedAfterStallMs?: number;
}

export const noUsage: Usage = {
  elapsedMs: 0,
  cpuMs: 0,
  saturatedMs: 0,
  demandMs: 0,
  loopDelayUs: 0,
  loopSamples: 0,
  maxLoopDelayUs: 0,
  readLate: 0,
  shed: 0,
  usersNotStarted: 0,
  waitedForSocket: 0,
  connectionsOpened: 0,
  mostConnections: 0,
};
