import { deferred } from '../../lib/async/deferred.ts';
import { TuttiError } from '../../lib/errors.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import { onStopRequest } from '../../lib/process/stop-requests.ts';
import type { RunReport } from '../../load/results.ts';
import { printNote } from '../output.ts';
import type { ProgressLine } from '../terminal/progress-line.ts';
import type { ClusterClient } from './client.ts';
import { type ClusterOptions, nodesOf } from './connect.ts';
import { describeLoadEnd, stopRun } from './stop-run.ts';
import { resultOf, showRun } from './watch.ts';

/** CI systems kill a cancelled job ten seconds after their first signal, and the reports need the rest of that time. */
const waitForEndMs = 7_000;
/** The result so far is fetched only after that wait. */
const waitForResultMs = 9_000;
/** Leaves time to ask other nodes if one hangs. */
const stopTimeoutMs = 3_000;

export interface Cancellation {
  /** Resolves at the first signal. */
  readonly requested: Promise<void>;
  /** Resolves when there is no more time to wait for the end of the run. */
  readonly overdue: Promise<void>;
  /** Settles like `request`, but rejects with TIMEOUT once `limitMs` have passed since the first signal. */
  readonly limit: <Result>(request: Promise<Result>, limitMs?: number) => Promise<Result>;
}

/** Takes over the signals that would end the process. Call it before submitting, so that no signal leaves a run behind. */
export function listenForCancellation(
  listen: (...handlers: Parameters<typeof onStopRequest>) => unknown = onStopRequest,
): Cancellation {
  const [requested, overdue] = [deferred<undefined>(), deferred<undefined>()];
  let repeats = 0;
  const requestedAtMs = requested.promise.then(() => performance.now());
  listen({
    stop: () => {
      requested.resolve(undefined);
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
    requested: requested.promise,
    overdue: overdue.promise,
    limit: (request, limitMs = waitForEndMs) => Promise.race([request, expire(limitMs)]),
  };
}

/** Waits for a submission, but only briefly after a cancellation. If its outcome is unknown, says so before it rejects. */
export async function awaitSubmission<Result>(
  submission: Promise<Result>,
  options: ClusterOptions,
  { limit }: Cancellation,
): Promise<Result> {
  try {
    return await limit(submission);
  } catch (thrown) {
    if (['TIMEOUT', 'OUTCOME_UNKNOWN'].includes(TuttiError.from(thrown).code))
      printNote(`the cluster may have started the run; to stop it: tutti stop --node ${nodesOf(options)}`);
    throw thrown;
  }
}

/**
 * Like `followRun`, but a cancellation stops the run. If the run does not end in time, returns its result so far. Also
 * rejects if the cluster does not confirm the stop in time.
 */
export async function followOrStopRun(
  client: ClusterClient,
  runId: string,
  line: ProgressLine,
  options: ClusterOptions,
  { requested, overdue, limit }: Cancellation,
): Promise<RunReport> {
  const done = new AbortController();
  // Even with progress turned off, users need to know whether the target is still under load.
  const say = (sentence: string): void => (options.quiet ? printNote(sentence) : line.say(sentence));
  const toWatch = `for the final result: tutti watch --node ${nodesOf(options)}`;
  let isStopped = false;
  try {
    const ended = showRun(client, runId, line, done.signal);
    const isCancelled = await Promise.race([ended.then(() => false), requested.then(() => true)]);
    if (isCancelled) {
      const stopped = await limit(stopRun(client, runId, null, { timeoutMs: stopTimeoutMs }));
      isStopped = true;
      say(`stopped ${runId}: ${describeLoadEnd(stopped)}; the reports cover only a part of the plan`);
      line.say('waiting for the run to end (repeat to get the result so far)');
      await Promise.race([ended, overdue]);
    }
    const report = await limit(resultOf(client, runId), waitForResultMs);
    if (report.run.ended === null)
      say(`${runId} is still ending, so the summary and the reports are partial; ${toWatch}`);
    return report;
  } catch (thrown) {
    if (TuttiError.from(thrown).code !== 'RUN_NOT_FOUND')
      say(
        isStopped
          ? `${runId} was stopped, but no reports were written; ${toWatch}`
          : `${runId} may still be running; to stop it: tutti stop --node ${nodesOf(options)}`,
      );
    throw thrown;
  } finally {
    done.abort();
    line.end();
  }
}
