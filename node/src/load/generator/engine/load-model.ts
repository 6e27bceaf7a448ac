import type { StripeTable } from '../../schedule/types.ts';

/** The limits of the load, in run time. */
export interface TimeLimits {
  /** Nothing starts at or beyond the horizon. */
  readonly horizonMs: number;
  /** Nothing is planned at or beyond the end of the plan, or an earlier stop. */
  readonly endMs: number;
}

/** Carries out and records the decisions of a load model. The engine implements this. */
export interface LoadModelHost {
  /**
   * Starts an iteration that was planned for run time `plannedMs`. `iteration` is a number that no other iteration of the
   * run has. It selects the scenario.
   */
  fire(start: { readonly iteration: number; readonly user: number; readonly plannedMs: number }): void;
  /** Records an arrival that met the limit of iterations in flight. */
  drop(): void;
  /** Records arrivals that the generator is too far behind to start. */
  shed(count: number): void;
  skip(count: number): void;
  /** Records how long a user was ready but held back. */
  addHeldTime(ms: number): void;
  /** Reports that everything planned before run time `runMs` is decided. */
  decidedUntil(runMs: number): void;
  userLeft(user: number): void;
  readonly inFlight: number;
  /** Whether `pump` may start another iteration before responses are read again. */
  readonly hasTime: boolean;
  /** How long the oldest work of iterations in flight has waited for the generator. */
  readonly backlogMs: number;
  /** Whether another virtual user can start without having to wait for the processor. */
  readonly acceptsUsers: boolean;
}

/** Decides when iterations start. All times are run times. */
export interface LoadModel {
  /** Replaces the list of tables. */
  setTables(tables: readonly StripeTable[]): void;
  /** Decides everything that is due. Returns the run time up to which everything is decided. */
  pump(runMs: number, limits: TimeLimits): number;
  /**
   * Returns when `pump` next has something to do, or Infinity if that depends on a message or the end of an iteration.
   */
  nextDueMs(limits: TimeLimits): number;
  /** Whether the last `pump` left iterations that were due. */
  readonly isBehind: boolean;
  /** The virtual users that are due, but that the generator has not been able to start. */
  readonly usersNotStarted: number;
  /** Handles the end of an iteration of this user. Returns whether its next one is due now. */
  iterationEnded(user: number, runMs: number): boolean;
  /** Settles whatever was planned before `endMs` and is still undecided, without firing anything. */
  settleRest(endMs: number): void;
}
