import { createReadStream, statSync } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import type { FileMetadata, Storage as Library } from '@google-cloud/storage';
import {
  GoogleFailure,
  loadStorageClient,
  type StorageClient,
  unlessMissing,
} from '../../../node/src/for-infra/google.ts';
import { readUpTo } from '../../../node/src/lib/read-up-to.ts';
import { type ApiOptions, type Attempts, bodyText, credentialsFor, maxResponseBytes, send } from './requests.ts';

export interface StoredObject {
  readonly name: string;
  readonly generation: string;
  /** When this generation was written (RFC 3339). A change of its metadata does not count. */
  readonly updated: string;
  readonly bytes: number;
}

/** One generation of an object, which a bucket with versions keeps after it was replaced or deleted. */
export interface StoredVersion extends StoredObject {
  readonly isLive: boolean;
  /** In Base64. */
  readonly md5: string | null;
  readonly cacheControl: string | null;
  readonly metadata: Readonly<Record<string, unknown>>;
}

/** The parts of Cloud Storage that tutti cloud uses. */
export interface Storage {
  /** Returns the metadata of an object, or null if it does not exist. */
  stat(bucket: string, object: string): Promise<StoredObject | null>;
  /** Lists all objects, or those whose names have a prefix, sorted by name. */
  list(bucket: string, prefix?: string): Promise<readonly StoredObject[]>;
  /** Lists all generations of the objects whose names have a prefix, oldest first. */
  versions(bucket: string, prefix: string): Promise<readonly StoredVersion[]>;
  read(bucket: string, object: string): Promise<string>;
  /** Creates or overwrites an object and returns its new metadata. Fails with 412 unless it has `ifGeneration`, if given. */
  write(
    bucket: string,
    object: string,
    text: string,
    type: string,
    ifGeneration?: string,
    metadata?: Readonly<Record<string, string>>,
  ): Promise<StoredObject>;
  /** Creates or overwrites an object with the content of a file of any size. */
  writeFile(bucket: string, object: string, path: string): Promise<void>;
  /** Lists the names of a project's buckets that have a prefix, oldest first. */
  buckets(project: string, prefix: string): Promise<readonly string[]>;
  /** Deletes the objects whose names have a prefix. */
  removeAll(bucket: string, prefix: string): Promise<void>;
  /** Deletes a bucket without versions, and its objects. */
  removeBucket(bucket: string): Promise<void>;
}

/** The time limit of an upload allows for a connection of 1 Mbit/s. */
const slowestBytesPerMs = 125;

/** Uses Google's library for Cloud Storage, which is loaded on first use. The methods reject as `send` does. */
export function storageOf(options: ApiOptions): Storage {
  let loaded: Promise<StorageClient> | null = null;
  const request = <Result>(
    path: string,
    attempts: Attempts,
    call: (library: Library) => Promise<Result>,
    extraMs = 0,
  ): Promise<Result> =>
    send(options, `gs://${path}`, attempts, async (asked) =>
      (await (loaded ??= loadClient(options))).request({ ...asked, timeoutMs: asked.timeoutMs + extraMs }, call),
    );
  return {
    stat: (bucket, object) =>
      unlessMissing(
        request(`${bucket}/${object}`, 'retry', async (library) => {
          const [metadata] = await library.bucket(bucket).file(object).getMetadata();
          return storedOf(metadata);
        }),
      ),
    async list(bucket, prefix) {
      const query = prefix === undefined ? {} : { prefix };
      const [files] = await request(bucket, 'retry', (library) => library.bucket(bucket).getFiles(query));
      return files.map(({ metadata }) => storedOf(metadata)).sort((a, b) => (a.name < b.name ? -1 : 1));
    },
    async versions(bucket, prefix) {
      const [files] = await request(bucket, 'retry', (library) =>
        library.bucket(bucket).getFiles({ prefix, versions: true }),
      );
      return files
        .map(({ metadata }) => versionOf(metadata))
        .sort((a, b) => Date.parse(a.updated) - Date.parse(b.updated) || Number(a.generation) - Number(b.generation));
    },
    read: (bucket, object) =>
      request(`${bucket}/${object}`, 'retry', async (library) => {
        const content = library.bucket(bucket).file(object).createReadStream({ validation: false });
        return bodyText(await readUpTo(content, maxResponseBytes));
      }),
    write: (bucket, object, text, type, ifGeneration, metadata) =>
      request(`${bucket}/${object}`, 'once', async (library) => {
        const file = library.bucket(bucket).file(object);
        const preconditionOpts = ifGeneration === undefined ? {} : { ifGenerationMatch: ifGeneration };
        // Validation is off, because the library would delete the object after a checksum mismatch.
        await file.save(text, {
          contentType: type,
          resumable: false,
          validation: false,
          preconditionOpts,
          ...(metadata && { metadata: { metadata } }),
        });
        return storedOf(file.metadata);
      }),
    writeFile(bucket, object, path) {
      const settings = { contentType: 'application/octet-stream', resumable: false, validation: false };
      const upload = (library: Library): Promise<void> =>
        pipeline(createReadStream(path), library.bucket(bucket).file(object).createWriteStream(settings));
      // No plan uses the object yet, so the upload can be retried.
      return request(`${bucket}/${object}`, 'retry', upload, Math.ceil(statSync(path).size / slowestBytesPerMs));
    },
    async buckets(project, prefix) {
      const client = await loadClient(options, project);
      const [buckets] = await send(options, `the buckets of ${project}`, 'retry', (asked) =>
        client.request(asked, (library) => library.getBuckets({ prefix })),
      );
      return buckets
        .filter(({ name }) => name.startsWith(prefix))
        .sort((a, b) => Date.parse(a.metadata.timeCreated ?? '') - Date.parse(b.metadata.timeCreated ?? ''))
        .map(({ name }) => name);
    },
    removeAll: (bucket, prefix) =>
      request(`${bucket}/${prefix}`, 'retry', async (library) => {
        // The library's `deleteFiles` would send the prefix with each deletion, which has no such parameter.
        const [files] = await library.bucket(bucket).getFiles({ prefix });
        await Promise.all(files.map((file) => file.delete()));
      }),
    removeBucket: (bucket) =>
      request(bucket, 'once', async (library) => {
        await library.bucket(bucket).deleteFiles();
        await library.bucket(bucket).delete();
      }),
  };
}

function loadClient(options: ApiOptions, project?: string): Promise<StorageClient> {
  const { endpoint } = options;
  return loadStorageClient({ endpoint, credentials: credentialsFor(options) }, ({ defaults, interceptors }) => {
    defaults.responseType = 'json';
    interceptors.request.add({
      resolved(request) {
        // The library replaces the project of a request with that of its client, which is a dummy.
        if (project !== undefined) request.url.searchParams.set('project', project);
        // The library has no option for the path of the API, which a private endpoint may change. It would also send the
        // user's token to the host in STORAGE_EMULATOR_HOST.
        const path = request.url.pathname.replace('/storage/v1/', () => endpoint.pathname);
        return Promise.resolve({ ...request, url: new URL(`${path}${request.url.search}`, endpoint.origin) });
      },
    });
    interceptors.response.add({
      resolved(response) {
        const { method, responseType } = response.config;
        const isJson = typeof response.data === 'object' && response.data !== null;
        if (isJson || responseType === 'stream' || method === 'DELETE') return Promise.resolve(response);
        // The library would treat such a response as an empty list.
        throw new GoogleFailure('transient', 'the response is not JSON', { about: endpoint.host });
      },
    });
  });
}

function storedOf({ name = '', generation = '', timeCreated, updated = '', size = 0 }: FileMetadata): StoredObject {
  return { name, generation: String(generation), updated: timeCreated ?? updated, bytes: Number(size) };
}

function versionOf(file: FileMetadata): StoredVersion {
  const { timeDeleted, md5Hash: md5 = null, cacheControl = null, metadata = {} } = file;
  return { ...storedOf(file), isLive: timeDeleted === undefined, md5, cacheControl, metadata };
}
