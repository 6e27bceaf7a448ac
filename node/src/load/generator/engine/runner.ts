import type { Segment } from '../../measure/during-load.ts';

/** Describes an iteration to start. */
export interface IterationStart {
  /** The index of the scenario in the plan. */
  readonly scenario: number;
  /** The planned start on the monotonic clock. Response times are measured from here. */
  readonly plannedMs: number;
  /** No other iteration of the run has this number, on any node. In open models, it is the number of the arrival. */
  readonly iteration: number;
  /** The number of the virtual user. In open models, the number of the arrival. */
  readonly user: number;
  /** The row of the scenario's data. Null if none is left; absent if the scenario has no data. */
  readonly row?: number | null;
}

/** Runs iterations. Tests replace the runner with a fake that uses virtual time. */
export interface Runner {
  /** Starts an iteration. It may end before this returns. */
  start(start: IterationStart): void;
  /** Resumes iterations whose think time has elapsed, and fails requests past their deadline. */
  wake(nowMs: number): void;
  /** When `wake` next has something to do, on the monotonic clock. Infinity if nothing is pending. */
  readonly nextWakeMs: number;
  /** When the oldest work became due that still waits for the generator. In the future, or Infinity, if none does. */
  readonly waitingSinceMs: number;
  /** Whether another virtual user can start without having to wait for the processor. */
  readonly acceptsUsers: boolean;
  /** Reports that a virtual user without an iteration is no longer needed here. */
  userLeft(user: number): void;
  /** Adds to the measurements how long requests have waited at this instant, which is the end of an interval. */
  noteLongWaits?(atMs: number): void;
  /**
   * Cancels all iterations without reporting their end. Requests that have waited since `loadEndMs` count as failed, and
   * iterations that the target has not left waiting count as cut short.
   */
  abandon(loadEndMs: number): void;
}

export interface RunnerHost {
  /** Reports the end of an iteration: either all steps succeeded, or one failed. Its user is ready after `pauseMs`. */
  iterationEnded(user: number, succeeded: boolean, nowMs: number, pauseMs?: number): void;
  /** Reports that `nextWakeMs` may have become earlier. */
  wakeSooner(atMs: number): void;
  /** Returns the segment of the load to which something belongs that begins now. Absent if there is no load, as in a setup. */
  segmentOf?(plannedMs: number, nowMs: number): Segment;
}
