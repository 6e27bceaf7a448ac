import { addAbortSignal } from 'node:stream';
import { GoogleFailure, unlessMissing } from '../failure.ts';
import { allowOn, type StorageRequest } from './client.ts';
import type { ObjectAddress } from './read-object.ts';
import { retryBriefly } from './read-text.ts';
import type { RetryContext } from '../request.ts';

type Address = Omit<ObjectAddress, 'maxBytes'>;

/** A download may take any time, but fails after this long without data. */
const silenceMs = 20_000;

interface ObjectFacts {
  readonly bytes: number;
  readonly generation: string;
  readonly createdAtUnixMs: number;
  /** The custom metadata. */
  readonly metadata: Readonly<Record<string, unknown>>;
}

/** Describes an object, or one generation of it. Resolves with null if there is none. Rejects with GCS_FAILED. */
export function statObject(address: Address, timing: RetryContext, ofGeneration?: string): Promise<ObjectFacts | null> {
  const chosen = ofGeneration === undefined ? {} : { generation: ofGeneration };
  const { client, bucket, object } = address;
  return retryBriefly(async (timeoutMs) => {
    const request = requestFor(address, timeoutMs, timing.signal);
    const found = await unlessMissing(
      client.request(request, (storage) => storage.bucket(bucket).file(object, chosen).getMetadata()),
    );
    if (found === null) return null;
    const [{ size, generation, timeCreated = '', metadata = {} }] = found;
    return { bytes: Number(size), generation: String(generation), createdAtUnixMs: Date.parse(timeCreated), metadata };
  }, timing);
}

/** Makes one attempt to pass a generation of an object to `write`, piece by piece. Rejects with GCS_FAILED. */
export async function downloadObject(
  address: Address,
  generation: string,
  write: (piece: Buffer) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { client, bucket, object } = address;
  const ended = new AbortController();
  const silence = setTimeout(() => ended.abort(), silenceMs);
  const either = AbortSignal.any([signal, ended.signal]);
  try {
    await client.request(requestFor(address, Infinity, either), async (storage) => {
      const content = storage.bucket(bucket).file(object, { generation }).createReadStream({ validation: false });
      for await (const piece of addAbortSignal(either, content)) {
        await write(piece as Buffer);
        silence.refresh();
      }
    });
  } catch (thrown) {
    if (!(thrown instanceof GoogleFailure)) throw thrown;
    const stalled = `gs://${bucket}/${object}: no data for ${silenceMs / 1000} s; check the network of this node`;
    throw (ended.signal.aborted ? new GoogleFailure('transient', stalled) : thrown).asError('GCS_FAILED');
  } finally {
    clearTimeout(silence);
    ended.abort();
  }
}

function requestFor({ bucket, object }: Address, timeoutMs: number, signal: AbortSignal): StorageRequest {
  const about = `gs://${bucket}/${object}`;
  const missing = `${about} was deleted or replaced while it was read; submit the plan again`;
  return { about, missing, denied: allowOn(bucket, 'roles/storage.objectViewer'), timeoutMs, signal };
}
