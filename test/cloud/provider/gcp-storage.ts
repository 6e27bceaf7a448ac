import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { ObjectAttributes, ObjectVersion } from '../../support/cloud/fake-objects.ts';
import type { Resource } from './fake-project.ts';
import { replacedBy } from './gcp-network.ts';
import type { ResourceKind } from './resource-kind.ts';
import { textOf, valuesAt, type Values } from './values.ts';

const registry = 'https://registry.terraform.io/providers/hashicorp/google/latest/docs/resources';

/** Returns the content of an object: its text, or the file at a path relative to the folder of the Pulumi program. */
export function contentOf(inputs: Values): Buffer {
  if (typeof inputs.content === 'string') return Buffer.from(inputs.content);
  const [path] = valuesAt(inputs, 'source.path');
  const [text] = valuesAt(inputs, 'source.text');
  if (typeof text === 'string') return Buffer.from(text);
  if (typeof path !== 'string') throw new Error('the source of an object is neither a file nor a text');
  return readFileSync(new URL(path, new URL('../../../infra/', import.meta.url)));
}

const digest = (algorithm: string, inputs: Values): string =>
  createHash(algorithm).update(contentOf(inputs)).digest('base64');

const attributeNames = new Set(['contentType', 'cacheControl', 'metadata']);

/** Picks the attributes of an object from its inputs, or from its description by Cloud Storage. */
export const attributesOf = (values: object): ObjectAttributes & Values =>
  Object.fromEntries(Object.entries(values).filter(([name]) => attributeNames.has(name)));

/**
 * Returns an object after a refresh. Google's provider takes the generation and the attributes of the current version,
 * even if somebody else has uploaded it. It reads no content, and notices a change by `detectMd5hash`.
 */
export function refreshedObject({ inputs, outputs, ...resource }: Resource, live: ObjectVersion): Resource {
  const kept = (values: Values): Values =>
    Object.fromEntries(Object.entries(values).filter(([name]) => !attributeNames.has(name)));
  const { contentType = '', ...attributes } = attributesOf(live);
  const read = {
    ...attributes,
    // If the program sets no type, the provider accepts any.
    ...('contentType' in inputs && { contentType }),
    ...(live.md5Hash !== outputs.md5hash && { detectMd5hash: live.md5Hash }),
  };
  return {
    ...resource,
    inputs: { ...kept(inputs), ...read },
    outputs: { ...kept(outputs), ...read, md5hash: live.md5Hash, generation: Number(live.generation) },
  };
}

export const gcpStorage: Readonly<Record<string, ResourceKind>> = {
  'gcp:storage/bucket:Bucket': {
    module: 'storage/bucket',
    docs: `${registry}/storage_bucket`,
    api: 'storage.googleapis.com',
    locations: (inputs) => [textOf(inputs, 'location')],
    autonamed: 'name',
    rules: [
      {
        at: 'name',
        matches: /^[a-z0-9][-_.a-z0-9]{1,61}[a-z0-9]$/,
        docs: 'https://cloud.google.com/storage/docs/buckets#naming',
      },
      {
        at: 'publicAccessPrevention',
        matches: /^(inherited|enforced)$/,
        docs: `${registry}/storage_bucket#public_access_prevention-1`,
      },
      ...replacedBy(
        `${registry}/storage_bucket#argument-reference`,
        'name',
        'project',
        'location',
        'enableObjectRetention',
      ),
    ],
    id: ({ inputs }) => textOf(inputs, 'name'),
    computed: {
      project: ({ project }) => project,
      url: ({ id }) => `gs://${id}`,
      selfLink: ({ id }) => `https://www.googleapis.com/storage/v1/b/${id}`,
    },
  },
  'gcp:storage/bucketIAMMember:BucketIAMMember': {
    module: 'storage/bucketIAMMember',
    docs: `${registry}/storage_bucket_iam`,
    uses: ({ inputs }) => [textOf(inputs, 'bucket')],
    rules: replacedBy(
      `${registry}/storage_bucket_iam#google_storage_bucket_iam_member`,
      'bucket',
      'role',
      'member',
      'condition',
    ),
    id: ({ inputs }) => `b/${textOf(inputs, 'bucket')}/${textOf(inputs, 'role')}/${textOf(inputs, 'member')}`,
    computed: { etag: ({ serial }) => `CAE${serial}` },
  },
  'gcp:storage/bucketObject:BucketObject': {
    module: 'storage/bucketObject',
    docs: `${registry}/storage_bucket_object`,
    autonamed: 'name',
    uses: ({ inputs }) => [textOf(inputs, 'bucket')],
    rules: [
      { oneOf: ['content', 'source'], docs: `${registry}/storage_bucket_object#argument-reference` },
      {
        excludes: ['customerEncryption', 'kmsKeyName'],
        docs: `${registry}/storage_bucket_object#customer_encryption-1`,
      },
      // During a replacement, readers find no object. A change of `content` or of a hash only uploads a new version.
      ...replacedBy(
        `${registry}/storage_bucket_object#argument-reference`,
        'bucket',
        'name',
        'source',
        'cacheControl',
        'contentDisposition',
        'contentEncoding',
        'contentLanguage',
        'contentType',
        'metadata',
        'storageClass',
        'kmsKeyName',
      ),
    ],
    id: ({ inputs }) => `${textOf(inputs, 'bucket')}-${textOf(inputs, 'name')}`,
    unknownInUpdate: ['generation', 'md5hash'],
    recomputed: ({ inputs }) => ({ md5hash: digest('md5', inputs) }),
    computed: {
      outputName: ({ inputs }) => textOf(inputs, 'name'),
      md5hash: ({ inputs }) => digest('md5', inputs),
      generation: ({ serial }) => 1_700_000_000_000_000 + serial,
      selfLink: ({ inputs }) =>
        `https://www.googleapis.com/storage/v1/b/${textOf(inputs, 'bucket')}/o/${encodeURIComponent(textOf(inputs, 'name'))}`,
      mediaLink: ({ inputs }) =>
        `https://storage.googleapis.com/download/storage/v1/b/${textOf(inputs, 'bucket')}/o/${encodeURIComponent(textOf(inputs, 'name'))}`,
    },
  },
};
