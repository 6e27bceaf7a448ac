import type { Clock } from '../../../lib/clock.ts';
import type { Plan } from '../../plan/plan.ts';
import type { RunNumbers } from '../../schedule/iteration-number.ts';
import type { RowSources } from '../../schedule/row-sources.ts';
import type { GeneratorShare, ScheduleTable } from '../../schedule/types.ts';
import type { Runner } from '../scenario/runner-interface.ts';
import type { RowStock } from './stock/row-stock.ts';
import type { UserMoves } from './user-moves.ts';

/** The limits of the load, in run time. */
export interface TimeLimits {
  /** Nothing starts at or beyond the horizon. */
  readonly horizonMs: number;
  /** Nothing is planned at or beyond the end of the plan, or an earlier stop. */
  readonly endMs: number;
  /** Arrivals that have not started by this time are dropped. */
  readonly lastStartMs: number;
}

/** The time of the engine's current round of decisions, on the monotonic clock and as run time. */
export interface RoundTime {
  nowMs: number;
  runMs: number;
}

/** What the loads of a generator share. */
export interface EngineContext {
  readonly clock: Clock;
  readonly plan: Plan;
  readonly seed: number;
  readonly share: GeneratorShare;
  readonly round: Readonly<RoundTime>;
  readonly runner: Runner;
  readonly numbers: RunNumbers;
  readonly rowSources: RowSources;
  /** By the number of the pool. */
  readonly rowStocks: ReadonlyMap<number, RowStock>;
  /** Null if users that move start at once. */
  readonly moves: UserMoves | null;
}

/** What a load asks of this generator within the next seconds. */
export interface Outlook {
  /** How many more iterations start in the busiest of these seconds than in the last second. */
  readonly rise: number;
  readonly maxInFlight: number;
}

/** Decides when iterations start. All times are run times. */
export interface LoadModel {
  /** Replaces the list of tables. */
  setTables(tables: readonly ScheduleTable[]): void;
  /** Decides everything that is due. Returns the run time up to which everything is decided. */
  pump(runMs: number, limits: TimeLimits): number;
  /** Returns when `pump` is next due, or Infinity if that depends on a message or the end of an iteration. */
  nextDueMs(limits: TimeLimits): number;
  /** Whether the last `pump` returned before it had started all iterations that were due. */
  readonly isBehind: boolean;
  /** The virtual users that are due, but that the generator has not been able to start. */
  readonly usersNotStarted: number;
  /** Under a rate: this generator's limit of iterations in flight, as of the latest arrival. */
  readonly maxInFlight?: number;
  /** Handles the end of an iteration of this user. Returns whether its next one is due now. */
  iterationEnded(user: number, runMs: number, pauseMs: number, pacingMs: number): boolean;
  /** Only a load with a rate knows when its iterations will start. */
  outlook?(runMs: number, seconds: number, limits: TimeLimits): Outlook;
  /** Looks again at the users that wait for their iterations, or for the end of a visit on another node. */
  retryWaiting?(runMs: number): void;
  /** Returns whether the user has moved to another generator during its current iteration. */
  hasMoved?(user: number): boolean;
  /** Lets other nodes have the users, because this one stops before the run does. */
  handOver?(): void;
  /** Accounts for all undecided work that was planned before `endMs`, without starting it. */
  settleRest(endMs: number): void;
}
