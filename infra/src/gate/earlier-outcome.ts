import { progressObject } from '../../../node/src/for-infra/nodes.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { liveBucketOf, objectOf } from '../outputs.ts';
import type { StackContext } from '../operations/context.ts';
import { unlessRefused } from '../google/requests.ts';
import type { TestVersion } from './stack-tests.ts';
import { isRecord } from '../operations/status-log.ts';
import { type Upload, type UploadFailure, type UploadOutcome, UploadTracker } from '../operations/upload-tracker.ts';
import { dateOf } from './describe.ts';

/** A leader answers a plan within seconds. The rest allows for its wait for other nodes, and for this machine's clock. */
const answersWithinMs = 600_000;

type Context = Pick<StackContext, 'storage' | 'unixMs'>;

/** Resolves with whether an update has seen a result of this test that no longer exists. Rejects as Storage does. */
export async function isResultDeleted({ storage }: Context, { ended }: TestVersion): Promise<boolean> {
  if (ended === undefined) return false;
  const { bucket, object } = objectOf(ended.result);
  return (await storage.stat(bucket, object)) === null;
}

/** Returns the outcome of a test if there is nothing to wait for, and otherwise null. Rejects as UploadTracker does. */
export async function earlierOutcome(context: Context, test: TestVersion & Upload): Promise<UploadOutcome | null> {
  const message = `the result of the test of ${dateOf(test.uploadedAt)} is gone from gs://${test.bucket}`;
  const gone: UploadFailure = { kind: 'lost', exitCode: exitCodes.noCluster, message };
  if (await isResultDeleted(context, test)) return gone;
  const { conclusion, record } = await new UploadTracker(context.storage, test).check();
  if (conclusion === null) return record === null && (await wasCleanedUp(context, test)) ? gone : null;
  if (conclusion.outcome.kind === 'lost') return record?.reports?.length ? gone : null;
  return conclusion.graceMs === 0 ? conclusion.outcome : null;
}

/**
 * Recognizes the clean-up of a test for which no update has waited: a leader was at work after the upload, but no record
 * is that old. Rejects as Storage does.
 */
export async function wasCleanedUp(
  { storage, unixMs }: Context,
  test: TestVersion & Pick<Upload, 'bucket'>,
): Promise<boolean> {
  const progress = await unlessRefused(storage.stat(liveBucketOf(objectOf(test.submission).bucket), progressObject));
  if (progress === null) return false;
  const [uploadedMs, activeMs] = [Date.parse(test.uploadedAt), Date.parse(progress.updated)];
  if (activeMs <= uploadedMs || unixMs() - activeMs < answersWithinMs) return false;
  return (await storage.list(test.bucket)).filter(isRecord).every(({ updated }) => Date.parse(updated) > uploadedMs);
}
