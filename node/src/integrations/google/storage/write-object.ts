import { GoogleFailure } from '../failure.ts';
import { allowOn, type StorageClient, type StorageRequest } from './client.ts';

const requestTimeoutMs = 30_000;
/** The library does not show how much has arrived, so an upload gets the time that it takes at 100 kbit/s. */
const slowestBytesPerSecond = 12_500;

export interface NewObject {
  readonly bucket: string;
  readonly object: string;
  readonly content: string | Buffer;
  readonly contentType: string;
  /** The generation that this object may replace, or `any`. That requires the permission to delete objects. */
  readonly replaces?: string;
}

/**
 * Writes the object unless it already exists (in a generation other than `replaces`). So writers never overwrite each
 * other, and an attempt with an unknown outcome is safe to retry. Returns false if the object exists. Rejects with a
 * GoogleFailure.
 */
export async function writeNewObject(
  client: StorageClient,
  { bucket, object, content, contentType, replaces }: NewObject,
  signal: AbortSignal,
): Promise<boolean> {
  const about = `gs://${bucket}/${object}`;
  const request: StorageRequest = {
    about,
    timeoutMs: requestTimeoutMs + 1_000 * Math.floor(Buffer.byteLength(content) / slowestBytesPerSecond),
    signal,
    missingCode: 'SOURCE_FAILED',
    missing: `there is no bucket gs://${bucket}; create it with: gcloud storage buckets create gs://${bucket}`,
    denied: allowOn(bucket, replaces === undefined ? 'roles/storage.objectCreator' : 'roles/storage.objectUser'),
  };
  const options = {
    contentType,
    resumable: false,
    // With validation, the library would try to delete the object after a checksum mismatch, which the role does not
    // allow.
    validation: false,
    preconditionOpts: replaces === 'any' ? {} : { ifGenerationMatch: replaces ?? 0 },
  };
  try {
    const { generation } = await client.request(request, async (storage) => {
      const file = storage.bucket(bucket).file(object);
      await file.save(content, options);
      return file.metadata;
    });
    if (generation !== undefined) return true;
  } catch (thrown) {
    if (thrown instanceof GoogleFailure && isConflict(thrown, replaces === undefined)) return false;
    throw thrown;
  }
  throw new GoogleFailure('permanent', 'the response has no generation; is this Cloud Storage?', { about });
}

/**
 * Whether the write failed because the object exists. A caller that may only create objects gets a 403 for the missing
 * permission to delete, instead of a 412.
 */
function isConflict({ status, message }: GoogleFailure, isCreation: boolean): boolean {
  return status === 412 || (isCreation && status === 403 && message.includes('storage.objects.delete'));
}
