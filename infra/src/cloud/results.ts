import type { RunReport } from '../../../node/src/load/results.ts';
import { exitCodes } from '../../../node/src/for-infra/helpers.ts';
import type { CloudContext } from './command.ts';
import { CloudFailure } from './failure.ts';
import { mayRetry } from './google/requests.ts';
import type { Storage } from './google/storage.ts';

const pollMs = 3_000;
const reportEveryMs = 30_000;

/** A result in the results bucket. */
export interface StoredResult {
  readonly name: string;
  readonly report: RunReport;
}

/** The leader names a result by the time of submission, so that names sort by time, and by the id of the run. */
const resultName = /^\d{4}-\d\d-\d\dT\d{6}Z-.+\.json$/;

/** Lists the names of the results, oldest first. */
export async function resultNames(storage: Storage, bucket: string): Promise<readonly string[]> {
  return (await storage.list(bucket)).map(({ name }) => name).filter((name) => resultName.test(name));
}

/** Reads a result. Rejects with a CloudFailure if the object is not a result that this version can read. */
export async function readResult(storage: Storage, bucket: string, name: string): Promise<StoredResult> {
  const text = await storage.read(bucket, name);
  try {
    const report = JSON.parse(text) as RunReport;
    // Another version may have written it, with another schema.
    if ((report.schema as string) === 'tutti.report/1') return { name, report };
  } catch (error) {
    throw new CloudFailure(`gs://${bucket}/${name} is not JSON`, exitCodes.unexpected, { cause: error });
  }
  throw new CloudFailure(`gs://${bucket}/${name} is not a result that this version can read (tutti.report/1)`);
}

export interface AwaitedResult {
  readonly bucket: string;
  /** The name under which the leader submits the plan: gs://bucket/object#generation. */
  readonly submission: string;
  readonly timeoutMs: number;
  /** Omits the "still waiting" lines, for a caller that shows progress itself. */
  readonly isSilent?: true;
}

/** Whether a result belongs to an uploaded plan. For a plan with files, the leader appends "+..." to `submission`. */
export const isResultOf = ({ run }: RunReport, submission: string): boolean =>
  run.submission?.split('+')[0] === submission;

/** Waits for the result of a submission. Rejects with a CloudFailure after the timeout, which does not stop the run. */
export async function awaitResult(context: CloudContext, awaited: AwaitedResult): Promise<StoredResult> {
  const { nowMs, pause, printer, signal, storage } = context;
  const { bucket, submission, timeoutMs, isSilent = false } = awaited;
  const startedMs = nowMs();
  const others = new Set<string>();
  let reportedMs = startedMs;
  let lastProblem = '';
  for (;;) {
    // A test may take hours, and the user's network may fail in between.
    const names = await resultNames(storage, bucket).catch((thrown: unknown) => {
      if (signal.aborted || !mayRetry(thrown)) throw thrown;
      const { message } = thrown as Error;
      if (message !== lastProblem) printer.progress(`cannot look for the result; retrying: ${message}`);
      lastProblem = message;
      return [];
    });
    // Newest first, since that is most likely the awaited result. No result is read twice.
    for (const name of names.toReversed()) {
      if (others.has(name)) continue;
      const result = await readResult(storage, bucket, name);
      if (isResultOf(result.report, submission)) return result;
      others.add(name);
    }
    const passedMs = nowMs() - startedMs;
    if (passedMs >= timeoutMs)
      throw new CloudFailure(
        `no result of ${submission} within ${Math.round(passedMs / 1000)} s`,
        exitCodes.noCluster,
        { whileUp: 'to see what the cluster is doing: tutti cloud status, tutti cloud logs' },
      );
    if (!isSilent && nowMs() - reportedMs >= reportEveryMs) {
      reportedMs = nowMs();
      printer.progress(`still waiting for the result of ${submission} after ${Math.round(passedMs / 1000)} s`);
    }
    await pause(pollMs);
  }
}
