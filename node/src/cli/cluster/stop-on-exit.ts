import { deferred } from '../../lib/async/deferred.ts';
import { TuttiError } from '../../lib/errors.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import { onStopRequest } from '../../lib/process/stop-requests.ts';
import { printNote } from '../output.ts';
import { type ClusterOptions, nodeFlagsOf } from './connect.ts';
import type { Deadlines } from './follow-run.ts';

/** CI systems kill a cancelled job ten seconds after their first signal, and the reports need the rest of that time. */
const waitForEndMs = 7_000;
/** The result so far is fetched only after that wait. */
const waitForResultMs = 9_000;

export interface Cancellation extends Deadlines {
  /** Aborted at the first signal, from which the deadlines count. */
  readonly signal: AbortSignal;
}

/** Takes over the signals that would end the process. Call it before submitting, so that no signal leaves a run behind. */
export function listenForCancellation(
  listen: (...handlers: Parameters<typeof onStopRequest>) => unknown = onStopRequest,
): Cancellation {
  const [requested, overdue] = [deferred<undefined>(), deferred<undefined>()];
  const cancelled = new AbortController();
  let repeats = 0;
  const requestedAtMs = requested.promise.then(() => performance.now());
  listen({
    stop: () => {
      requested.resolve(undefined);
      cancelled.abort();
      setTimeout(() => overdue.resolve(undefined), waitForEndMs).unref();
    },
    giveUp: () => {
      // GitHub follows up with a second signal, and the reports must still be written.
      if (++repeats === 1) return overdue.resolve(undefined);
      printNote('interrupted: reports may be missing, and the run may continue; check with tutti status');
      process.exit(exitCodes.interrupted);
    },
  });
  const expire = async (limitMs: number): Promise<never> => {
    const leftMs = (await requestedAtMs) + limitMs - performance.now();
    await new Promise((resolve) => setTimeout(resolve, Math.max(0, leftMs)).unref());
    throw new TuttiError('TIMEOUT', `no response from the cluster within ${limitMs / 1_000} s of the signal`);
  };
  return {
    signal: cancelled.signal,
    overdue: overdue.promise,
    limit: (request, kind) => Promise.race([request, expire(kind === 'result' ? waitForResultMs : waitForEndMs)]),
  };
}

/** Waits for a submission, but only briefly after a cancellation. If its outcome is unknown, says so before it rejects. */
export async function awaitSubmission<Result>(
  submission: Promise<Result>,
  options: ClusterOptions,
  { limit }: Cancellation,
): Promise<Result> {
  try {
    return await limit(submission, 'change');
  } catch (thrown) {
    if (['TIMEOUT', 'OUTCOME_UNKNOWN'].includes(TuttiError.from(thrown).code))
      printNote(`the cluster may have started the run; to stop it: tutti stop ${nodeFlagsOf(options)}`);
    throw thrown;
  }
}
