import { setTimeout as delay } from 'node:timers/promises';
import { GoogleFailure } from '../../../integrations/google/failure.ts';

/** What the commands share that read and write results in Cloud Storage. */

const attempts = 3;
const retryPauseMs = 500;
export const readTimeoutMs = 30_000;
/** Ctrl-C ends the whole command, so nothing cancels a request. */
export const { signal } = new AbortController();

/** Splits `gs://bucket/object`. Returns null if a part is missing. */
export function objectOf(name: string): { readonly bucket: string; readonly object: string } | null {
  const [, bucket, object] = /^gs:\/\/([a-z\d][a-z\d._-]*)\/(.*[^/])$/.exec(name) ?? [];
  return bucket === undefined || object === undefined ? null : { bucket, object };
}

/** Repeats an attempt a few times if its failure may pass. Rejects with the last failure. */
export async function retrying<Result>(attempt: () => Promise<Result>): Promise<Result> {
  for (let made = 1; ; made += 1) {
    try {
      return await attempt();
    } catch (thrown) {
      if (!(thrown instanceof GoogleFailure) || thrown.kind !== 'passing' || made === attempts) throw thrown;
      await delay(made * retryPauseMs);
    }
  }
}
