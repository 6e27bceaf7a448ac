import type { IterationCounts } from '../../measure/iteration-counts.ts';

export interface IterationReport extends Readonly<IterationCounts> {
  /**
   * The number of arrivals planned up to the end of the run or its stop. If the run never started, this covers the
   * whole plan. Null for closed load models.
   */
  readonly planned: number | null;
  /** The total time of all users, of which `heldUserMs` is a part: users times duration. Null for open load models. */
  readonly plannedUserMs: number | null;
  /** The iterations that were in flight at the last measurement of their node. */
  readonly unanswered: number;
  /**
   * The part of `unanswered` that the target had not left waiting: the time to finish ran out while the user was
   * thinking, holding a socket or a stream, or had only just sent a request. Omitted before the third rules.
   */
  readonly cutShort?: number;
  /** Whether the counts add up. If not, the run has not ended, or tutti has a bug. */
  readonly balanced: boolean;
}

export interface NodeReport {
  readonly node: string;
  readonly session: string;
  readonly region: string;
  /** The number of intervals counted. They continue after the end of the load while iterations are in flight. */
  readonly intervals: number;
  /** How much of the run the measurements of this node cover, at most `run.durationMs`. */
  readonly countedMs: number;
  /** `aborted` means that the run ended before this node's last interval; `lost` shows what is missing. */
  readonly state: 'finished' | 'running' | 'lost' | 'aborted';
  readonly lost: { readonly fromMs: number; readonly toMs: number; readonly arrivals: number | null } | null;
  /**
   * The data files whose rows are used only once (strategy `unique`), if the node was lost. No other node uses the rows
   * that it had. `atMost` is their number, or null for virtual users, where it is unknown.
   */
  readonly lostRows?: readonly { readonly file: string; readonly atMost: number | null }[];
  readonly clockErrorMs: number | null;
  readonly startedLateMs: number | null;
  /** The counts of this node. They do not include `lost.arrivals`, which were lost with the node itself. */
  readonly books: Readonly<IterationCounts>;
  /** What its generators used. Omitted for older nodes. */
  readonly usage?: UsageReport;
  /** The same for its last second, while it is running and its measurements arrive. */
  readonly recentUsage?: UsageReport;
}

/** What the generators of a node used of their machine. The first three times are added up over the generators. */
export interface UsageReport {
  readonly generators: number;
  readonly elapsedMs: number;
  /** Processor time. A generator can use about one core, so `cpuMs / elapsedMs` tells how busy they were. */
  readonly cpuMs: number;
  /** The time in which a generator had more work than it could do. */
  readonly saturatedMs: number;
  /** The cores that the planned load would have kept fully busy in its hardest second. */
  readonly peakDemandCores: number;
  /** How long due work waited for the event loop of a generator. */
  readonly loopDelay: { readonly mean: number; readonly max: number };
  /** Responses that may have lain unread for more than 100 ms. */
  readonly readLate: number;
  /** The part of `books.dropped` that a generator was too far behind to send. */
  readonly shed: number;
  /** The virtual users that were still waiting for a busy generator to start them when the run ended. */
  readonly usersNotStarted: number;
  /** Requests that waited for a connection, because the machine had no file descriptor or port for another. */
  readonly waitedForSocket: number;
  readonly connections: Connections;
}

export interface Connections {
  readonly opened: number;
  /** The most that were open in the same second. */
  readonly mostOpen: number;
}
