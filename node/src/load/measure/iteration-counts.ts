/**
 * The number of planned iterations by outcome: planned = fired + dropped + notFired + lost, and fired = answered +
 * failed + unanswered, where `unanswered` were in flight at the end of the last interval. Closed load models plan
 * nothing ahead, so only the second equation applies to them.
 */
export interface IterationCounts {
  fired: number;
  /** Not started, because too many iterations were in flight, or because a generator could not keep up. */
  dropped: number;
  /** Not started, because they came due beyond the horizon or before the node joined. */
  notFired: number;
  /**
   * Not started, because a generator died. In closed models, this counts one iteration for each of its users. The
   * iterations of a lost node are added at the end of the run.
   */
  lost: number;
  answered: number;
  failed: number;
  /**
   * The time, in whole milliseconds and added up over all users, for which users of a closed model were ready but held
   * back (beyond the horizon or before the node joined). It is in neither equation, because the number of iterations
   * that did not start in this time is unknown.
   */
  heldUserMs: number;
}

export const zeroCounts = (): IterationCounts => ({
  fired: 0,
  dropped: 0,
  notFired: 0,
  lost: 0,
  answered: 0,
  failed: 0,
  heldUserMs: 0,
});
