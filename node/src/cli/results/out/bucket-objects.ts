import { isTransient } from '../../../integrations/google/failure.ts';
import { neverAborted, withRetries } from '../../../lib/async/backoff.ts';

/** Shared by the commands that read and write results in Cloud Storage. */

const attempts = 3;
const retryPauseMs = 500;
export const readTimeoutMs = 30_000;
/** Ctrl-C ends the whole command, so nothing cancels a request. */
export const signal: AbortSignal = neverAborted;

/** Splits `gs://bucket/object`. Returns null if a part is missing. */
export function objectOf(name: string): { readonly bucket: string; readonly object: string } | null {
  const [, bucket, object] = /^gs:\/\/([a-z\d][a-z\d._-]*)\/(.*[^/])$/.exec(name) ?? [];
  return bucket === undefined || object === undefined ? null : { bucket, object };
}

/** Retries a request after transient failures. Rejects with the last failure. */
export function retrying<Result>(send: () => Promise<Result>): Promise<Result> {
  return withRetries(send, (thrown, failures) =>
    isTransient(thrown) && failures < attempts ? failures * retryPauseMs : null,
  );
}
