import { latestAnswer } from '../../cluster/state/journal.ts';
import type { ClusterState } from '../../cluster/state/state.ts';
import { sleep } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { hasEnded } from '../terminal/progress-text.ts';
import type { RunClient } from './client.ts';
import { currentRun } from './follow-run.ts';

// Finds the id of a run that the response to its submission could not name, or that the command has lost.

const pollIntervalMs = 1_000;
const maxReadAttempts = 5;
/** A leader waits up to five minutes for missing nodes before it starts a plan. */
const maxIdleMs = 600_000;

type Decisions = Pick<ClusterState, 'journal' | 'submissions'>;

/** Reads the replicated state, because repeating a submission could start a run. */
async function readDecisions(client: RunClient, attempt = 1): Promise<Decisions> {
  try {
    return (await client.post<{ readonly result: Decisions }>('/admin/read', {}, null)).result;
  } catch (thrown) {
    const error = TuttiError.from(thrown);
    // Unlike the routes of runs, the node does not repeat a read whose leader was lost.
    if ((error.code === 'PEER_LOST' || error.code === 'BUSY') && attempt < maxReadAttempts)
      return sleep(client.clock, pollIntervalMs).then(() => readDecisions(client, attempt + 1));
    // This POST changes nothing, so its outcome is not in doubt.
    throw error.code === 'OUTCOME_UNKNOWN' ? new TuttiError('NO_LEADER', error.message, { cause: error }) : error;
  }
}

/** Returns the run that was submitted with this Idempotency-Key, or null if the cluster remembers none. */
export async function runOfKey(client: RunClient, key: string): Promise<string | null> {
  const { submissions } = await readDecisions(client);
  return submissions.find(({ submissionId }) => submissionId === `key:${key}`)?.runId ?? null;
}

/**
 * Waits until a queued version has its run, however many other runs come first. Rejects with PLAN_INVALID if the version
 * is refused, with RUN_NOT_FOUND if it is superseded or does not start, and with NO_LEADER.
 */
export async function runOfVersion(client: RunClient, version: string): Promise<string> {
  const { clock } = client;
  for (let idleSinceMs = clock.nowMs(); ; await sleep(clock, pollIntervalMs)) {
    const answer = latestAnswer((await readDecisions(client)).journal?.records ?? [], version);
    if (answer === undefined)
      throw new TuttiError('RUN_NOT_FOUND', `the cluster no longer has a record of ${version}; see tutti runs`);
    const { state, run, message } = answer;
    if ((state === 'started' || state === 'applied') && run !== undefined) return run;
    if (state !== 'queued')
      throw new TuttiError(
        state === 'refused' ? 'PLAN_INVALID' : 'RUN_NOT_FOUND',
        `${version} was ${state}: ${message}`,
      );
    const current = await currentRun(client);
    if (current !== null && !hasEnded(current)) idleSinceMs = clock.nowMs();
    else if (clock.nowMs() - idleSinceMs > maxIdleMs)
      throw new TuttiError('RUN_NOT_FOUND', `${version} has not started, although no run is in progress: ${message}`);
  }
}
