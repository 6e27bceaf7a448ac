import { GoogleFailure } from '../../integrations/google/failure.ts';
import { allowOn, type StorageClient } from '../../integrations/google/storage/client.ts';
import { readObjectBytes, tooLarge } from '../../integrations/google/storage/read-object.ts';
import { TuttiError } from '../../lib/errors.ts';
import { maxResultBytes, readResult, unreadableResult } from '../../load/saved-results.ts';
import { type KeptRun, newestFirst, type RunList, summarize } from '../../load/comparisons.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { gcsClient } from '../../server/clients/gcs-access.ts';
import { readSettings } from '../../settings/read.ts';
import { objectOf, readTimeoutMs, retrying, signal } from './out/bucket-objects.ts';

/** Limits a search, because each object has to be downloaded to see which run it holds. */
const maxObjectsRead = 200;
const objectsAtOnce = 4;

const readingClient = (): Promise<StorageClient> => gcsClient(readSettings(process.env), 'read');

/** Returns the content of `gs://bucket/object`. Rejects with RESULT_UNREADABLE, or with SETTINGS_INVALID. */
export async function downloadResult(name: string, client?: StorageClient): Promise<Uint8Array> {
  const place = objectOf(name);
  if (place === null) throw unreadableResult(name, 'name a bucket and an object, as in gs://my-results/main.json');
  const address = { ...place, client: client ?? (await readingClient()), maxBytes: maxResultBytes };
  return (await reading(name, () => readObjectBytes(address, null, signal, readTimeoutMs)))!.bytes;
}

interface ListedResults {
  /** The newest comes first. */
  readonly objects: readonly { readonly key: string; readonly at: string }[];
  readonly open: (key: string) => Promise<RunReport>;
}

/** Lists the JSON objects in `gs://bucket` or `gs://bucket/prefix`. Rejects like `downloadResult`, and so does `open`. */
export async function resultsAt(name: string): Promise<ListedResults> {
  const [, bucket, prefix = ''] = /^gs:\/\/([a-z\d][a-z\d._-]*)(?:\/(.*))?$/.exec(name) ?? [];
  if (bucket === undefined)
    throw unreadableResult(name, 'name a bucket, as in gs://my-results; tutti result shows one run');
  const client = await readingClient();
  const request = {
    about: name,
    timeoutMs: readTimeoutMs,
    signal,
    missingCode: 'SOURCE_FAILED',
    missing: `there is no bucket gs://${bucket}`,
    denied: allowOn(bucket, 'roles/storage.objectViewer'),
  } as const;
  const [files] = await reading(name, () =>
    client.request(request, (storage) => storage.bucket(bucket).getFiles({ prefix })),
  );
  const objects = files
    .filter((file) => /\.json(?:\.gz)?$/i.test(file.name))
    .map((file) => ({ key: `gs://${bucket}/${file.name}`, at: file.metadata.timeCreated ?? '' }))
    .sort((one, other) => Date.parse(other.at) - Date.parse(one.at));
  return { objects, open: async (key) => readResult(await downloadResult(key, client), key) };
}

/** Reads the results of `resultsAt` until `count` of them satisfy `isWanted`. Rejects if the bucket cannot be listed. */
export async function bucketRuns(name: string, count: number, isWanted: (run: KeptRun) => boolean): Promise<RunList> {
  const { objects, open } = await resultsAt(name);
  const [runs, problems]: [KeptRun[], string[]] = [[], []];
  for (let read = 0; read < objects.length && runs.filter(isWanted).length < count; read += objectsAtOnce) {
    if (read >= Math.max(maxObjectsRead, count)) {
      problems.push(`${name}: only the newest ${read} of ${objects.length} objects were read; name a prefix`);
      break;
    }
    const batch = objects.slice(read, read + objectsAtOnce).map(async ({ key, at }) => {
      try {
        runs.push(summarize(await open(key), key, at));
      } catch (thrown) {
        if (!(thrown instanceof TuttiError)) throw thrown;
        problems.push(thrown.message);
      }
    });
    await Promise.all(batch);
  }
  return { runs: newestFirst(runs), problems };
}

function reading<Result>(name: string, attempt: () => Promise<Result>): Promise<Result> {
  return retrying(attempt).catch((thrown: unknown) => {
    if (!(thrown instanceof GoogleFailure)) throw thrown;
    throw unreadableResult(name, `cannot be read: ${reasonOf(thrown)}`, thrown);
  });
}

/** Rewords the failures for a missing or too large object, whose messages are about plans. */
function reasonOf({ status, isBucketMissing, cause, problem }: GoogleFailure): string {
  if (status === 404) return `there is no such ${isBucketMissing ? 'bucket' : 'object'}`;
  return cause === tooLarge ? 'it is too large to be a result' : problem;
}
