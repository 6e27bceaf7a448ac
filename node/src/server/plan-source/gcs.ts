import type { ObjectAddress, StoredText } from '../../integrations/google/storage/read-object.ts';
import { pollObject } from '../../integrations/google/storage/poll.ts';
import { readFile, readText } from '../../integrations/google/storage/read-text.ts';
import type { RetryTiming } from '../../lib/clock.ts';
import { normalized, planLimits } from '../../load/plans.ts';
import type { PlanSource, SourcedPlan } from './source.ts';
import type { FilesOptions } from './with-files.ts';

export interface GcsOptions extends RetryTiming {
  readonly address: ObjectAddress;
  /** The polling interval (GCS_POLL_SECS), or null if the object is read only on request. */
  readonly pollMs: number | null;
}

/**
 * Reads the plan from an object in Cloud Storage. The object's generation identifies the submission: every upload
 * changes it, even with the same text, and nothing else does.
 */
export function gcsSource({ address, pollMs, clock, random }: GcsOptions): PlanSource {
  const name = `gs://${address.bucket}/${address.object}`;
  const planOf = ({ generation, text }: StoredText): SourcedPlan => ({ text, submissionId: `${name}#${generation}` });
  return {
    kind: 'gcs',
    sharedBy: 'cluster',
    name,
    async fetch(signal) {
      const stored = await readText(address, null, { clock, random, signal });
      return planOf(stored!);
    },
    watch:
      pollMs === null
        ? null
        : (since, { onPlan, onFailure }) =>
            pollObject({
              address,
              everyMs: pollMs,
              clock,
              random,
              onFailure,
              known: generationOf(since, name),
              onText: (stored) => onPlan(planOf(stored)),
            }),
  };
}

/** Returns the generation of an earlier submission from this object, so that a new leader skips that plan. */
function generationOf(submissionId: string | null, name: string): string | null {
  const prefix = `${name}#`;
  if (submissionId === null || !submissionId.startsWith(prefix)) return null;
  return /^\d+/.exec(submissionId.slice(prefix.length))?.[0] ?? null;
}

/** Returns a function that reads objects by their paths relative to the object with the plan. */
export function objectsBeside(address: ObjectAddress, timing: RetryTiming): FilesOptions['readFile'] {
  return (path, signal) => {
    const object = normalized(`${address.object}/../${path}`);
    return readFile({ ...address, object, maxBytes: planLimits.filesBytes }, { ...timing, signal });
  };
}
