import { createHash } from 'node:crypto';
import { type Answer, answer, refuse } from './fake-compute.ts';

/** What an upload says about its object. */
export interface ObjectAttributes {
  readonly contentType?: string;
  readonly cacheControl?: string;
  readonly metadata?: Readonly<Record<string, string>>;
}

/** A version of an object, as Cloud Storage describes it. */
export interface ObjectVersion extends ObjectAttributes {
  readonly name: string;
  readonly generation: string;
  readonly md5Hash: string;
}

interface Stored {
  readonly key: string;
  readonly text: string;
  readonly generation: number;
  readonly type: string;
  readonly resource: ObjectVersion;
}

const time = '2026-11-22T00:00:00.000Z';

/** The objects of FakeGoogleCloud. Every bucket keeps earlier versions. */
export class FakeObjects {
  /** The current versions. Keys are "bucket/object". */
  readonly live = new Map<string, Stored>();
  /** Called after each upload, so that a test can answer it as a leader would. */
  onUpload: (bucket: string, version: ObjectVersion) => void = () => undefined;
  #versions: Stored[] = [];
  #generation = 1000;

  /** Returns the new generation. */
  upload(bucket: string, name: string, content: Buffer | string, attributes: ObjectAttributes = {}): number {
    const generation = (this.#generation += 1);
    const resource = {
      contentType: 'text/plain',
      ...attributes,
      name,
      generation: String(generation),
      md5Hash: createHash('md5').update(content).digest('base64'),
      size: String(Buffer.byteLength(content)),
      timeCreated: time,
      updated: time,
    };
    const stored = {
      key: `${bucket}/${name}`,
      text: String(content),
      generation,
      type: resource.contentType,
      resource,
    };
    this.#versions.push(stored);
    this.live.set(stored.key, stored);
    this.onUpload(bucket, resource);
    return generation;
  }

  describe(bucket: string, name: string): ObjectVersion | null {
    return this.live.get(`${bucket}/${name}`)?.resource ?? null;
  }

  deleteObject(bucket: string, name: string): void {
    this.live.delete(`${bucket}/${name}`);
  }

  /** Deletes all versions of all objects in a bucket. */
  empty(bucket: string): void {
    this.#versions = this.#versions.filter(({ key }) => !key.startsWith(`${bucket}/`));
    for (const key of this.live.keys()) if (key.startsWith(`${bucket}/`)) this.live.delete(key);
  }

  /** Answers a multipart upload, whose parts are the attributes and the content, each with its own headers. */
  answerUpload(bucket: string, query: URLSearchParams, body: string, bodyType: string): Answer {
    const [, boundary = ''] = /boundary="(.+)"/.exec(bodyType) ?? [];
    const [, first, second] = body
      .split(`--${boundary}`)
      .map((part) => /Content-Type: (.+)\r\n\r\n([^]*)\r\n$/.exec(part));
    const name = query.get('name') ?? '';
    const expected = query.get('ifGenerationMatch');
    if (expected !== null && expected !== (this.describe(bucket, name)?.generation ?? '0'))
      return refuse(412, 'Precondition Failed', 'conditionNotMet');
    this.upload(bucket, name, second![2]!, { contentType: second![1]!, ...(JSON.parse(first![2]!) as object) });
    return answer(this.describe(bucket, name)!);
  }

  answerList(bucket: string, query: URLSearchParams): Answer {
    const found = (query.get('versions') === 'true' ? this.#versions : [...this.live.values()])
      .filter(({ key }) => key.startsWith(`${bucket}/${query.get('prefix') ?? ''}`))
      .sort((a, b) => Number(a.key > b.key) - Number(a.key < b.key));
    // One item on each page, to test that the client reads all pages.
    const at = Number(query.get('pageToken') ?? 0);
    const next = at + 1 < found.length && { nextPageToken: String(at + 1) };
    return answer({ items: found.slice(at, at + 1).map((one) => this.#resourceOf(one)), ...next });
  }

  answerGet(bucket: string, name: string, query: URLSearchParams): Answer {
    const key = `${bucket}/${name}`;
    const found = query.has('generation')
      ? this.#versions.find((one) => one.key === key && one.resource.generation === query.get('generation'))
      : this.live.get(key);
    if (found === undefined) return refuse(404, `No such object: ${key}`, 'notFound');
    return answer(query.get('alt') === 'media' ? found.text : this.#resourceOf(found));
  }

  #resourceOf(stored: Stored): object {
    return { ...stored.resource, ...(this.live.get(stored.key) !== stored && { timeDeleted: time }) };
  }
}
