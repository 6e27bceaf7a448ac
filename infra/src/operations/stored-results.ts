import { incompleteFolder } from '../../../node/src/for-infra/nodes.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { CloudFailure } from '../failure.ts';
import type { Storage, StoredObject } from '../google/storage.ts';

/** A result in the results bucket. */
export interface StoredResult {
  readonly name: string;
  readonly report: RunReport;
}

/** The leader names a result by the time of submission, so that names sort by time, and by the id of the run. */
const resultName = /^\d{4}-\d\d-\d\dT\d{6}Z-.+\.json$/;

/** Returns the names of the results among these objects, oldest first. */
export const resultNames = (objects: readonly StoredObject[]): readonly string[] =>
  objects.map(({ name }) => name).filter((name) => resultName.test(name));

/** Returns the name of a run's result, or null if it is not among these objects. */
export const resultNameOf = (objects: readonly StoredObject[], run: string): string | null =>
  resultNames(objects).findLast((name) => name.endsWith(`-${run}.json`)) ?? null;

/** Returns the gs:// URLs of all reports of a result, JSON first. */
export function reportsOf(bucket: string, objects: readonly StoredObject[], result: string): readonly string[] {
  const stem = result.replace(/json$/, '');
  const names = new Set([result, ...objects.map(({ name }) => name).filter((name) => name.startsWith(stem))]);
  return [...names].map((name) => `gs://${bucket}/${name}`);
}

/** What a node without a leader has saved of a run. */
export interface IncompleteResult extends StoredResult {
  readonly reports: readonly string[];
}

/** Reads the longest incomplete result of a run, or returns null. Rejects as Storage and `readResult` do. */
export async function readIncomplete(
  storage: Pick<Storage, 'list' | 'read'>,
  bucket: string,
  run: string,
): Promise<IncompleteResult | null> {
  const objects = await storage.list(bucket, incompleteFolder);
  const longest = objects.findLast(({ name }) => name.includes(`Z-${run}/`) && name.endsWith('.json'));
  if (longest === undefined) return null;
  return { ...(await readResult(storage, bucket, longest.name)), reports: reportsOf(bucket, objects, longest.name) };
}

/** Reads a result. Rejects with a CloudFailure if the object is not a result that this version can read. */
export async function readResult(storage: Pick<Storage, 'read'>, bucket: string, name: string): Promise<StoredResult> {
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
