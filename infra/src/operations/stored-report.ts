import type { RunProgress } from '../../../node/src/for-infra/commands.ts';
import { unlessMissing } from '../../../node/src/for-infra/google.ts';
import type { ClusterHealth } from '../../../node/src/for-infra/nodes.ts';
import { objectOf } from '../outputs.ts';
import { CloudFailure } from '../failure.ts';
import type { Storage } from '../google/storage.ts';

/** The leader writes its report every five seconds. The limit is higher, because this machine's clock may be off. */
const maxAgeMs = 60_000;

/** What one node reports about the cluster. */
export interface ClusterReport {
  readonly health: ClusterHealth;
  /** Null before the first run, and without a leader. */
  readonly run: RunProgress | null;
}

/** Reads the report that the leader keeps in a bucket on Cloud Run. Rejects with a CloudFailure if none is recent. */
export async function storedReport(storage: Storage, url: string): Promise<ClusterReport> {
  const { bucket, object } = objectOf(url);
  const text = await unlessMissing(storage.read(bucket, object));
  if (text === null) throw new CloudFailure('no leader has reported yet');
  const { written_at: writtenAt, health, run } = JSON.parse(text) as ClusterReport & { readonly written_at: string };
  if (Date.now() - Date.parse(writtenAt) > maxAgeMs)
    throw new CloudFailure(`no leader has reported since ${writtenAt}`);
  return { health, run };
}

/** Whether a run has been submitted and has not ended. */
export const isActive = (run: RunProgress | null): boolean =>
  run !== null && run.state !== 'finished' && run.state !== 'aborted';
