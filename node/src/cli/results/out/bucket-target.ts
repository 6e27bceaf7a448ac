import { GoogleFailure } from '../../../integrations/google/failure.ts';
import { allowOn } from '../../../integrations/google/storage/client.ts';
import { readObjectBytes, type ObjectAddress } from '../../../integrations/google/storage/read-object.ts';
import { writeNewObject } from '../../../integrations/google/storage/write-object.ts';
import { contentTypes, formatOfName } from '../../../report/formats.ts';
import { maxResultBytes } from '../../../load/saved-results.ts';
import { isReport } from '../../../report/render.ts';
import { gcsClient } from '../../../server/clients/gcs-access.ts';
import { readSettings } from '../../../settings/read.ts';
import { objectOf, readTimeoutMs, retrying, signal } from './bucket-objects.ts';
import { type Target, TargetProblem } from './target.ts';

interface Place extends Omit<ObjectAddress, 'maxBytes'> {
  readonly name: string;
}

/** Returns the target for `gs://bucket/object`. Rejects with SETTINGS_INVALID if a Cloud Storage setting is invalid. */
export async function bucketTarget(name: string): Promise<Target> {
  const found = objectOf(name);
  if (found === null)
    throw TargetProblem.cannotWrite(name, 'name a bucket and an object, as in gs://my-results/report.html');
  const { bucket, object } = found;
  const place = { name, bucket, object, client: await gcsClient(readSettings(process.env), 'write') };
  const format = formatOfName(object);
  return {
    format,
    check: () => writing(name, () => earlierResult(place)),
    write: (content) =>
      writing(name, async () => {
        const replaces = await earlierResult(place);
        const what = { bucket, object, content, contentType: contentTypes[format] };
        if (await writeNewObject(place.client, { ...what, ...(replaces !== null && { replaces }) }, signal)) return;
        const remedy = `choose another name or, ${allowOn(bucket, 'roles/storage.objectUser')}`;
        throw TargetProblem.cannotWrite(name, `it exists, and could not be read and replaced; ${remedy}`);
      }),
  };
}

/**
 * Returns the generation of the earlier result under this name, or null if there is none that this account can read. An
 * account that may only create objects can then still write a new result. Rejects if the object is not a result.
 */
async function earlierResult({ name, ...address }: Place): Promise<string | null> {
  try {
    const found = (await readObjectBytes({ ...address, maxBytes: maxResultBytes }, null, signal, readTimeoutMs))!;
    if (found.bytes.length > 0 && !isReport(found.bytes.toString())) throw TargetProblem.notAResult(name);
    return found.generation;
  } catch (thrown) {
    if (!(thrown instanceof GoogleFailure)) throw thrown;
    if (thrown.isBucketMissing)
      throw TargetProblem.cannotWrite(name, `there is no bucket gs://${address.bucket}`, thrown);
    if (thrown.status === 404 || thrown.status === 403) return null;
    // The object is too large to be a result.
    throw thrown.code === 'SOURCE_FAILED' ? TargetProblem.notAResult(name) : thrown;
  }
}

async function writing(name: string, attempt: () => Promise<unknown>): Promise<void> {
  await retrying(attempt).catch((thrown: unknown) => {
    throw thrown instanceof GoogleFailure ? TargetProblem.cannotWrite(name, thrown.problem, thrown) : thrown;
  });
}
