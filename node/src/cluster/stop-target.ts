import { TuttiError } from '../lib/errors.ts';
import { isStoppable, type RunProgress } from '../load/result/progress.ts';
import type { ClusterState } from './state/state.ts';

/**
 * Throws RUN_NOT_FOUND if another run has followed this one. Confirming its stop would tell the user that the load has
 * ended. A run that the state does not know passes, because this node may be the one that is behind.
 */
export function refuseEarlierRun({ run, submissions }: ClusterState, runId: string): void {
  if (run !== null && run.id !== runId && submissions.some((each) => each.runId === runId))
    throw new TuttiError('RUN_NOT_FOUND', `${runId} is neither the current run nor the last one, which is ${run.id}`);
}

/** The run that a stop was first sent for, and how long ago the user asked for the stop. */
export interface MissedStop {
  readonly runId: string;
  readonly ageMs: number;
}

/**
 * Returns the id of the leader's run if a stop without an id is meant for it, and throws RUN_NOT_FOUND otherwise.
 *
 * A stop misses its first run if a node was behind, and the leader's run is then the right one. But it also misses if that
 * run has just ended, perhaps by this very stop, and a queued plan has started. Only the age of the run tells which it was.
 */
export function stopTarget(current: RunProgress, missed: MissedStop | null): string {
  const { runId, elapsedMs } = current;
  if (!isStoppable(current)) throw new TuttiError('RUN_NOT_FOUND', 'no run is in progress');
  if (missed === null || missed.runId === runId || elapsedMs > missed.ageMs) return runId;
  throw new TuttiError(
    'RUN_NOT_FOUND',
    `${missed.runId} has ended; ${runId} continues, because it may have started after this stop; to stop it too, repeat the stop`,
  );
}
