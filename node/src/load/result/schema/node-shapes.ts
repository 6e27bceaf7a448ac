import * as z from 'zod';
import { amount, each, list, object, openEnum, optional, runMs, span, text, type TypeOf } from './values.ts';

/** `IterationCounts` explains these fields. */
const iterationCounts = object(
  each(amount, 'fired', 'dropped', 'notFired', 'lost', 'answered', 'failed', 'heldUserMs'),
);
export const iterations = iterationCounts.extend({
  /** The arrivals planned up to the end or the stop, or all if the run never started. Null for closed load models. */
  planned: amount.nullable(),
  /** The number of users times the duration. `heldUserMs` is a part of this time. Null for open load models. */
  plannedUserMs: amount.nullable(),
  /** The iterations that were in flight at the last measurement of their node. */
  unanswered: amount,
  /**
   * The `unanswered` iterations for which the target is not to blame: the graceful stop ran out while the user was
   * thinking, was holding a socket or a stream, or had only just sent a request. Present if `run.rules` is 3 or more.
   */
  cutShort: optional(amount),
  /** Whether the counts add up. If not, the run has not ended, or tutti has a bug. */
  balanced: z.boolean(),
});
export type IterationReport = TypeOf<typeof iterations>;

export const connections = object({
  opened: amount,
  /** The most connections that were open in the same second. It adds up the generators' peaks, so it may be high. */
  mostOpen: amount,
});
export type Connections = TypeOf<typeof connections>;

const usage = object({
  ...each(amount, 'generators', 'elapsedMs'),
  /** Processor time. A generator can use about one core, so `cpuMs / elapsedMs` tells how busy the generators were. */
  cpuMs: amount,
  /** The time in which a generator had more work than it could do. */
  saturatedMs: amount,
  /** Present if the node's container reached its CPU limit: that limit, and the time in which it was reached. */
  throttling: optional(object(each(amount, 'limitCores', 'throttledMs'))),
  /** The cores that the planned load would have kept fully busy in its most demanding second. */
  peakDemandCores: amount,
  /** How long work that was due waited for the event loop of a generator. */
  loopDelay: object(each(amount, 'mean', 'max')),
  /** Responses that may have waited more than 100 ms to be read. */
  readLate: amount,
  /** The part of `books.dropped` that a generator was too far behind to send. */
  shed: amount,
  /** The virtual users that were still waiting for a busy generator to start them when the run ended. */
  usersNotStarted: amount,
  /** Requests that waited for a connection, because the machine had run out of file descriptors or ports. */
  waitedForSocket: amount,
  connections,
});
/** The resources that a node's generators used. `elapsedMs`, `cpuMs` and `saturatedMs` are sums over the generators. */
export type UsageReport = TypeOf<typeof usage>;

export const node = object({
  ...each(text, 'node', 'session', 'region'),
  /** The number of intervals counted. Intervals continue after the end of the load while iterations are in flight. */
  intervals: amount,
  /** How much of the run the measurements of this node cover, at most `run.durationMs`. */
  countedMs: runMs,
  /** `aborted` means that the run ended before this node's last interval. The field `lost` shows what is missing. */
  state: openEnum<'finished' | 'running' | 'lost' | 'aborted'>(),
  lost: object({ ...span, arrivals: amount.nullable() }).nullable(),
  /**
   * For a lost node, the data files with the strategy `unique`. No other node takes over the rows of a lost node.
   * `atMost` is the number of these rows, or null if the number is unknown, as it is for virtual users.
   */
  lostRows: optional(list(object({ file: text, atMost: amount.nullable() }))),
  ...each(z.number().nullable(), 'clockErrorMs', 'startedLateMs'),
  /** The iteration counts of this node. They do not include `lost.arrivals`, which were lost with the node itself. */
  books: iterationCounts,
  usage: optional(usage),
  /** The usage in the node's last second. Present while the node is running and its measurements arrive. */
  recentUsage: optional(usage),
});
export type NodeReport = TypeOf<typeof node>;

export const withoutMajority = object({
  /** The last time at which the cluster is known to have had a majority. */
  agreedMs: z.number(),
  /** The time from which iterations could no longer start. */
  fromMs: z.number(),
  toMs: z.number(),
  /** The arrivals of all nodes that were planned between `fromMs` and `toMs`. Null for closed load models. */
  arrivals: amount.nullable(),
});
/** A span of run time in which no iterations could start, because the cluster had no leader with a majority. */
