import { GoogleFailure, unlessMissing } from '../../../node/src/for-infra/google.ts';
import { type ClusterProgress, clusterProgress, progressObject } from '../../../node/src/for-infra/nodes.ts';
import { parseJson } from '../../../node/src/lib/text/parse-json.ts';
import type { Storage } from '../google/storage.ts';

/** The leader writes every five seconds during a run, so older figures mean that there is no leader. */
const staleAfterMs = 20_000;

/** Reads what the leader has last written. Resolves with null if no leader has. Rejects as Storage does. */
export async function readProgress(storage: Pick<Storage, 'read'>, bucket: string): Promise<ClusterProgress | null> {
  return parseJson(clusterProgress, (await unlessMissing(storage.read(bucket, progressObject))) ?? '');
}

export type LiveRun = NonNullable<ClusterProgress['run']>;

/**
 * Returns a function that reads the run in progress. It resolves with null if there is none, or no recent word of it. A
 * failure of Google goes to `tell`, because the wait can go on without figures.
 */
export function liveRunReader(
  storage: Pick<Storage, 'read'>,
  bucket: string,
  nowMs: () => number,
  tell: (line: string) => void,
): () => Promise<LiveRun | null> {
  let last: LiveRun | null = null;
  let changedMs = 0;
  return async () => {
    try {
      const run = (await readProgress(storage, bucket))?.run ?? null;
      if (run?.unixMs !== last?.unixMs) changedMs = nowMs();
      last = run;
    } catch (thrown) {
      if (!(thrown instanceof GoogleFailure)) throw thrown;
      tell(`cannot show the progress: ${thrown.message}`);
    }
    return nowMs() - changedMs < staleAfterMs ? last : null;
  };
}
