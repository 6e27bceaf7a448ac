import { GoogleFailure } from '../failure.ts';
import { allowOn, type StorageClient, type StorageRequest } from './client.ts';

/** Enough for some megabytes over a slow connection. */
const requestTimeoutMs = 30_000;

export interface NewObject {
  readonly bucket: string;
  readonly object: string;
  readonly content: string | Buffer;
  readonly contentType: string;
  /** The generation that this object may replace, which takes the right to delete objects. */
  readonly replaces?: string;
}

/**
 * Writes the object unless another one of that name exists, so that no attempt overwrites another's, and an attempt with
 * an unknown outcome can be repeated. Returns false if the object exists. Rejects with a GoogleFailure.
 */
export async function writeNewObject(
  client: StorageClient,
  { bucket, object, content, contentType, replaces }: NewObject,
  signal: AbortSignal,
): Promise<boolean> {
  const about = `gs://${bucket}/${object}`;
  const request: StorageRequest = {
    about,
    timeoutMs: requestTimeoutMs,
    signal,
    missingCode: 'SOURCE_FAILED',
    missing: `there is no bucket gs://${bucket}; create it with: gcloud storage buckets create gs://${bucket}`,
    denied: allowOn(bucket, replaces === undefined ? 'roles/storage.objectCreator' : 'roles/storage.objectUser'),
  };
  const options = {
    contentType,
    resumable: false,
    // After an upload with another checksum, the library would try to delete the object, which the role does not allow.
    validation: false,
    preconditionOpts: { ifGenerationMatch: replaces ?? 0 },
  };
  try {
    const { generation } = await client.request(request, async (storage) => {
      const file = storage.bucket(bucket).file(object);
      await file.save(content, options);
      return file.metadata;
    });
    if (generation !== undefined) return true;
  } catch (thrown) {
    if (thrown instanceof GoogleFailure && isAboutExisting(thrown, replaces === undefined)) return false;
    throw thrown;
  }
  throw new GoogleFailure('permanent', 'the response has no generation; is this Cloud Storage?', { about });
}

/** If the caller may only create objects, Cloud Storage answers that replacing this one requires another permission. */
function isAboutExisting({ status, message }: GoogleFailure, isCreation: boolean): boolean {
  return status === 412 || (isCreation && status === 403 && message.includes('storage.objects.delete'));
}
