import { messageOf } from '../../../lib/errors.ts';
import { decodePlan } from '../../../lib/text/decode-text.ts';
import { GoogleFailure } from '../failure.ts';
import { readUpTo } from '../../../lib/read-up-to.ts';
import { allowOn, type StorageClient, type StorageRequest } from './client.ts';

/** How long an attempt may go without data. Cloud Storage usually responds within a tenth of a second. */
export const readTimeoutMs = 4_000;

/** An object, and the client that reaches it. */
export interface ObjectAddress {
  readonly client: StorageClient;
  readonly bucket: string;
  readonly object: string;
  /** A larger object is refused. */
  readonly maxBytes: number;
}

/** The content of one generation of an object. */
export interface StoredText {
  readonly generation: string;
  readonly text: string;
}

/**
 * Makes one attempt to read the object. A single conditional request returns the content with its generation
 * (cloud.google.com/storage/docs/json_api/v1/objects/get). Resolves with null if the object still has the generation
 * `known`. Rejects with a GoogleFailure.
 */
export async function readObject(
  address: ObjectAddress,
  known: string | null,
  signal: AbortSignal,
  timeoutMs = readTimeoutMs,
): Promise<StoredText | null> {
  const stored = await readObjectBytes(address, known, signal, timeoutMs);
  if (stored === null) return null;
  try {
    return { generation: stored.generation, text: decodePlan(stored.bytes) };
  } catch (error) {
    throw new UnusableObject(`gs://${address.bucket}/${address.object}: ${messageOf(error)}`, stored.generation, error);
  }
}

/** The content of one generation of an object that need not be text. */
export interface StoredBytes {
  readonly generation: string;
  readonly bytes: Buffer;
}

/** Like `readObject`, for any content. */
export async function readObjectBytes(
  { client, bucket, object, maxBytes }: ObjectAddress,
  known: string | null,
  signal: AbortSignal,
  timeoutMs = readTimeoutMs,
): Promise<StoredBytes | null> {
  const about = `gs://${bucket}/${object}`;
  const request: StorageRequest = {
    about,
    timeoutMs,
    signal,
    missingCode: 'SOURCE_FAILED',
    missing: `${about} does not exist; upload a plan with: gcloud storage cp config.yaml ${about}`,
    denied: allowOn(bucket, 'roles/storage.objectViewer'),
    ...(known !== null && { query: { ifGenerationNotMatch: known } }),
  };
  let generation = '';
  let bytes: Buffer;
  try {
    bytes = await client.request(request, (storage, onProgress) => {
      const content = storage.bucket(bucket).file(object).createReadStream({ validation: false });
      content.on('response', ({ headers }: Response) => (generation = headers.get('x-goog-generation') ?? ''));
      return readUpTo(content, maxBytes, onProgress);
    });
  } catch (thrown) {
    if (known !== null && thrown instanceof GoogleFailure && thrown.status === 304) return null;
    throw thrown;
  }
  // An emulator may ignore the condition.
  if (generation === known) return null;
  if (!/^\d+$/.test(generation))
    throw new GoogleFailure('permanent', 'the response has no generation; is this Cloud Storage?', { about });
  if (bytes.length > maxBytes)
    throw new UnusableObject(`${about} is larger than ${maxBytes} bytes, the limit for a plan`, generation, tooLarge);
  return { generation, bytes };
}

/** The cause of the failure if an object has more than `maxBytes`. */
export const tooLarge = new Error('the object is too large');

/** A generation of an object is too large, or is not text. */
export class UnusableObject extends GoogleFailure {
  readonly generation: string;

  constructor(message: string, generation: string, cause: unknown) {
    super('permanent', message, { code: 'SOURCE_FAILED', cause });
    this.generation = generation;
  }
}
