import type { StripeTable } from '../../schedule/types.ts';
import type { IntervalRecorder } from './interval-recorder.ts';
import type { IterationStarter } from './iteration-starter.ts';

/** The limits of the load, in run time. */
export interface TimeLimits {
  /** Nothing starts at or beyond the horizon. */
  readonly horizonMs: number;
  /** Nothing is planned at or beyond the end of the plan, or an earlier stop. */
  readonly endMs: number;
}

/** Carries out and records the decisions of a load model. */
export interface LoadModelHost {
  readonly starter: IterationStarter;
  readonly recorder: IntervalRecorder;
}

/** Decides when iterations start. All times are run times. */
export interface LoadModel {
  /** Replaces the list of tables. */
  setTables(tables: readonly StripeTable[]): void;
  /** Decides everything that is due. Returns the run time up to which everything is decided. */
  pump(runMs: number, limits: TimeLimits): number;
  /** Returns when `pump` is next due, or Infinity if that depends on a message or the end of an iteration. */
  nextDueMs(limits: TimeLimits): number;
  /** Whether the last `pump` returned before it had started all iterations that were due. */
  readonly isBehind: boolean;
  /** The virtual users that are due, but that the generator has not been able to start. */
  readonly usersNotStarted: number;
  /** Handles the end of an iteration of this user. Returns whether its next one is due now. */
  iterationEnded(user: number, runMs: number): boolean;
  /** Accounts for all undecided work that was planned before `endMs`, without starting it. */
  settleRest(endMs: number): void;
}
