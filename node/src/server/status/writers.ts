import { type Journal, unwrittenRecords } from '../../cluster/state/journal.ts';
import type { RetryContext } from '../../integrations/google/request.ts';
import { type NewObject, writeNewObject } from '../../integrations/google/storage/write-object.ts';
import { backoffMs, type RetryPolicy, sharedServiceBackoff, withRetries } from '../../lib/async/backoff.ts';
import { TuttiError } from '../../lib/errors.ts';
import { LastMessage } from '../../lib/log-throttle.ts';
import type { Log } from '../../lib/log.ts';
import type { Settings } from '../../settings/schema.ts';
import { gcsClient } from '../clients/gcs-access.ts';
import { formatStatus, statusObjectOf } from './format.ts';

/** Writes an object to the results bucket. If its name already exists, nothing is written and `isNew` is false. */
export type WriteResult = (
  result: Pick<NewObject, 'object' | 'content' | 'contentType'>,
  signal: AbortSignal,
) => Promise<{ readonly isNew: boolean; readonly where: string }>;

/** Makes one attempt to publish the journal's unwritten records. It is safe to repeat, also on another node. */
export type WriteStatus = (journal: Journal, signal: AbortSignal) => Promise<void>;

/** Returns the function that writes to GCS_RESULTS_BUCKET, or null if results stay in the cluster. */
export async function openResults(settings: Settings): Promise<WriteResult | null> {
  const { gcsResultsBucket: bucket } = settings;
  if (bucket === null) return null;
  const client = await gcsClient(settings, 'write');
  return async (result, signal) => ({
    isNew: await writeNewObject(client, { bucket, ...result }, signal),
    where: `gs://${bucket}/${result.object}`,
  });
}

/** Writes the status beside the plan and into the results bucket, as far as the node has these places. */
export function statusWriter(besidePlan: WriteStatus | undefined, toBucket: WriteResult | null): WriteStatus {
  return async (journal, signal) => {
    await besidePlan?.(journal, signal);
    if (toBucket === null) return;
    for (const record of unwrittenRecords(journal)) {
      const content = formatStatus([record]);
      await toBucket({ object: statusObjectOf(record), content, contentType: 'text/plain; charset=utf-8' }, signal);
    }
  };
}

/** Retries a write until it succeeds, and logs each new reason. Resolves with null if the signal aborts first. */
export async function untilWritten<Result>(
  what: string,
  write: () => Promise<Result>,
  { clock, log, random, signal }: RetryContext & { readonly log: Log },
): Promise<Result | null> {
  const lastFailure = new LastMessage();
  const policy: RetryPolicy = (thrown, failures) => {
    const { message } = TuttiError.from(thrown);
    if (lastFailure.changesTo(message) && !signal.aborted)
      log.error({}, `could not write ${what} yet; retrying: ${message}`);
    return backoffMs(failures, random, sharedServiceBackoff);
  };
  // The policy never gives up, so only the signal makes this reject.
  return signal.aborted ? null : withRetries(write, policy, { clock, signal }).catch(() => null);
}
