import type { Baseline } from '../../../node/src/load/plan/plan.ts';
import type { Storage } from '../google/storage.ts';
import { baselineFolder, digestOf } from '../plan/test-request.ts';

/** Writes a plan's baseline into the config bucket, and returns the note by which the nodes find it. Rejects as Storage does. */
export async function storeBaseline(
  storage: Pick<Storage, 'write'>,
  bucket: string,
  baseline: Baseline | undefined,
): Promise<{ readonly baselineObject?: string }> {
  if (baseline === undefined) return {};
  const json = JSON.stringify(baseline);
  const baselineObject = `${baselineFolder}${digestOf(json).slice(0, 32)}.json`;
  await storage.write(bucket, baselineObject, json, 'application/json');
  return { baselineObject };
}
