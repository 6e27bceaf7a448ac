import { randomUUID } from 'node:crypto';
import type { ObjectAttributes, ObjectVersion } from '../../../support/cloud/fake-objects.ts';

/**
 * The buckets of the rehearsal, accessed directly on the fake-gcs-server, without the permission checks of GoogleApis.
 */
export class BucketStore {
  readonly endpoint: string;

  constructor(endpoint: string) {
    this.endpoint = endpoint;
  }

  async make(bucket: string): Promise<void> {
    await this.#ask(
      'POST',
      '/storage/v1/b?project=rehearsal',
      JSON.stringify({ name: bucket, versioning: { enabled: true } }),
    );
  }

  async delete(bucket: string): Promise<void> {
    for (const name of await this.list(bucket)) await this.deleteObject(bucket, name);
    await this.#ask('DELETE', `/storage/v1/b/${bucket}`);
  }

  /** Uploads an object like `gcloud storage cp`, and returns its generation. */
  async upload(
    bucket: string,
    name: string,
    content: Buffer | string,
    attributes: ObjectAttributes = {},
  ): Promise<number> {
    const boundary = randomUUID();
    const head = (type = 'application/octet-stream'): string => `--${boundary}\r\nContent-Type: ${type}\r\n\r\n`;
    const before = `${head('application/json')}${JSON.stringify({ name, ...attributes })}\r\n${head(attributes.contentType)}`;
    const stored = await this.#ask(
      'POST',
      `/upload/storage/v1/b/${bucket}/o?uploadType=multipart`,
      Buffer.concat([before, content, `\r\n--${boundary}--`].map((part) => Buffer.from(part))),
      { 'content-type': `multipart/related; boundary=${boundary}` },
    );
    return Number((JSON.parse(stored) as ObjectVersion).generation);
  }

  async describe(bucket: string, name: string): Promise<ObjectVersion | null> {
    if (!(await this.list(bucket)).includes(name)) return null;
    return JSON.parse(await this.#ask('GET', `/storage/v1/b/${bucket}/o/${encodeURIComponent(name)}`)) as ObjectVersion;
  }

  async deleteObject(bucket: string, name: string): Promise<void> {
    await this.#ask('DELETE', `/storage/v1/b/${bucket}/o/${encodeURIComponent(name)}`);
  }

  buckets(): Promise<readonly string[]> {
    return this.#namesAt('/storage/v1/b?project=rehearsal');
  }

  list(bucket: string): Promise<readonly string[]> {
    return this.#namesAt(`/storage/v1/b/${bucket}/o`);
  }

  read(bucket: string, name: string): Promise<string> {
    return this.#ask('GET', `/storage/v1/b/${bucket}/o/${encodeURIComponent(name)}?alt=media`);
  }

  async #namesAt(path: string): Promise<readonly string[]> {
    const { items = [] } = JSON.parse(await this.#ask('GET', path)) as {
      readonly items?: readonly { readonly name: string }[];
    };
    return items.map(({ name }) => name).sort();
  }

  async #ask(method: string, path: string, body?: Buffer | string, headers = {}): Promise<string> {
    const answer = await fetch(`${this.endpoint}${path}`, {
      method,
      headers,
      ...(body !== undefined && { body: new Uint8Array(Buffer.from(body)) }),
    });
    const text = await answer.text();
    if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${text}`);
    return text;
  }
}
