import type { Segment } from '../../measure/during-load.ts';

/** Describes an iteration to start. */
export interface IterationStart {
  /** The index of the scenario in the plan. */
  readonly scenario: number;
  /** The planned start on the monotonic clock. Response times are measured from here. */
  readonly plannedMs: number;
  /** No other iteration of the run has this number, on any node. */
  readonly iteration: number;
  /** Counts the iterations of the scenario, if it reads that number. Outside a load, `iteration` stands for it. */
  readonly scenarioIteration?: number | undefined;
  /** No other user of the run has this number. Under a rate, only lasting users (plan/flow.ts) come a second time. */
  readonly user: number;
  /** The row of the scenario's data. Null if none is left; absent if the scenario has no data. */
  readonly row?: number | null | undefined;
  /** A row for each of the scenario's `sets`, or null for a set that has none left. */
  readonly rows?: readonly (number | null)[] | undefined;
  /** Only needed for a scenario with `nextRow`. */
  readonly nextRow?: NextRow | undefined;
}

/** Stands in `rows` for a set whose first row comes from a `nextRow`. */
export const noRowYet = -1;

/**
 * Takes a further row of the set at this position in the scenario's `sets`. Returns null if none is left. Returns
 * undefined if the generator has to wait for rows, and calls `onLate` with the answer unless the run ends first.
 */
export type NextRow = (set: number, onLate: (row: number | null) => void) => number | null | undefined;

/** The time that users have left once the load has ended, on the monotonic clock. */
export interface TimeLeft {
  /** No step of an iteration begins after this, so that the rest of the time is left for `finally` and `onStop`. */
  readonly stepsUntilMs: number;
  readonly deadlineMs: number;
}

/** Runs iterations. Tests replace the runner with a fake that uses virtual time. */
export interface Runner {
  /** Starts an iteration. It may end before this returns. */
  start(start: IterationStart): void;
  /** Resumes iterations whose think time has elapsed, and fails requests past their deadline. */
  wake(nowMs: number): void;
  /** When `wake` next has something to do, on the monotonic clock. Infinity if nothing is pending. */
  readonly nextWakeMs: number;
  /** When the oldest pending work became due. In the future, or Infinity, if no work is waiting for the generator. */
  readonly waitingSinceMs: number;
  /** Likewise for the responses of these scenarios that wait for a reading thread. Other scenarios need not wait. */
  unreadSinceMs?(scenarios: readonly number[]): number;
  /** Whether another virtual user can start without having to wait for the processor. */
  readonly acceptsUsers: boolean;
  /** Returns whether an iteration that started now would run `onStart`, or find no earlier user to continue. */
  isNewUser?(scenario: number, user: number): boolean;
  /** Reports that an idle virtual user is no longer needed here. */
  userLeft(user: number): void;
  /**
   * Runs `onStop` of each scenario that an idle lasting user has begun, and forgets the user. Calls `onStopped` when
   * that is done, which may be before this returns.
   */
  stopUser?(user: number, onStopped: () => void): void;
  /** From now on, cuts short the iterations that would leave their users no time to clean up. */
  windDown?(timeLeft: TimeLeft): void;
  /** Records how long the open requests have waited at `atMs`, the end of an interval. */
  noteLongWaits?(atMs: number): void;
  /**
   * Cancels all iterations without reporting their end. A request that has been waiting since `loadEndMs` counts as
   * failed. An iteration that the target did not keep waiting counts as cut short.
   */
  abandon(loadEndMs: number): void;
}

export interface RunnerHost {
  /**
   * Reports the end of an iteration. `succeeded` is null if it was cut short. Its user is ready after `pauseMs`, but
   * no sooner than `pacingMs` after the planned start of the iteration.
   */
  iterationEnded(user: number, succeeded: boolean | null, nowMs: number, pauseMs?: number, pacingMs?: number): void;
  /** Reports that `nextWakeMs` may have become earlier. */
  wakeSooner(atMs: number): void;
  /** Returns how many users a scenario with a rate may have on this generator. Absent outside the load. */
  maxUsers?(scenario: number): number;
  /** Returns the load segment of a request or an iteration that begins now. Absent outside the load, as in a setup. */
  segmentOf?(plannedMs: number, nowMs: number, scenario?: number): Segment;
}
