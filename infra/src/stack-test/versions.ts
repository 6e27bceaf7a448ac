import { createHash } from 'node:crypto';
import { unlessMissing } from '../../../node/src/for-infra/google.ts';
import { notesIn, type StackTest } from '../../../node/src/for-infra/nodes.ts';
import type { Storage, StoredVersion } from '../cloud/google/storage.ts';
import {
  identityMetadata,
  planObject,
  requestObject,
  type RequestPlace,
  requestPlaces,
  type TestIdentity,
} from '../plan/test-request.ts';

/** A version of the plan that the stack has uploaded. */
export interface TestVersion {
  /** gs://bucket/object#generation */
  readonly submission: string;
  readonly uploadedAt: string;
  /** Absent if Pulumi's provider has uploaded the plan, as it did up to 0.6.0. */
  readonly test?: StackTest | undefined;
}

/** What the config bucket remembers of a stack's tests. All lists begin with the oldest. */
export interface StackVersions {
  /** Whether no earlier update has come as far as the bucket. */
  readonly isNew: boolean;
  readonly requests: readonly StoredVersion[];
  readonly tests: readonly (TestVersion & StoredVersion)[];
  /** Whether the bucket has a plan now, from any uploader. */
  readonly hasPlan: boolean;
}

/** Reads the versions in a config bucket, which need not exist yet. Rejects as Storage does. */
export async function readVersions(storage: Pick<Storage, 'versions'>, bucket: string): Promise<StackVersions> {
  const all = (await unlessMissing(storage.versions(bucket, planObject))) ?? [];
  const plans = all.filter(({ name }) => name === planObject);
  const tests = plans.flatMap((version) => {
    const { test } = notesIn(version.metadata);
    // Unlike a stack, neither gcloud nor `tutti cloud upload` turns caching off.
    if (test === undefined && version.cacheControl !== 'no-store') return [];
    return {
      ...version,
      submission: `gs://${bucket}/${planObject}#${version.generation}`,
      uploadedAt: version.updated,
      test,
    };
  });
  const requests = all.filter(({ name }) => name === requestObject);
  return { isNew: all.length === 0, requests, tests, hasPlan: plans.some(({ isLive }) => isLive) };
}

/** Chooses the object that Pulumi manages, so that upgrading a stack neither repeats its test nor deletes an upload. */
export function placeFor(versions: StackVersions, identity: TestIdentity): RequestPlace {
  // After a refresh, Pulumi would upload a deleted plan again.
  const isManaged = versions.hasPlan && !versions.requests.some(({ isLive }) => isLive);
  return isManaged && providerUpload(versions, identity) !== undefined ? requestPlaces.inherited : requestPlaces.usual;
}

/** Returns the stack's last version if the provider has uploaded it for this very test. */
export function providerUpload({ tests }: StackVersions, identity: TestIdentity): TestVersion | undefined {
  const last = tests.at(-1);
  if (last === undefined || last.test !== undefined || !hasMetadataOf(last, identity)) return undefined;
  // The provider may have normalized the Unicode of the text.
  const texts = [identity.text, identity.text.normalize()];
  return texts.some((text) => createHash('md5').update(text).digest('base64') === last.md5) ? last : undefined;
}

/** Returns the version that was uploaded for a request. The first request after the provider's upload only takes it over. */
export function versionFor(
  versions: StackVersions,
  request: StoredVersion,
  identity: TestIdentity,
): TestVersion | undefined {
  const own = versions.tests.findLast(({ test }) => test?.request === request.generation);
  const inherited = providerUpload(versions, identity);
  if (own !== undefined || inherited === undefined) return own;
  const first = versions.requests.find(({ updated }) => Date.parse(updated) >= Date.parse(inherited.uploadedAt));
  return first === request ? inherited : undefined;
}

/** Returns the request in the bucket if it asks for this test. An update with `--target` may have left an earlier one. */
export async function currentRequest(
  storage: Pick<Storage, 'read'>,
  bucket: string,
  { requests }: StackVersions,
  identity: TestIdentity,
): Promise<StoredVersion | undefined> {
  const request = requests.findLast(({ isLive }) => isLive);
  if (request === undefined || !hasMetadataOf(request, identity)) return undefined;
  return (await storage.read(bucket, requestObject)).normalize() === identity.text.normalize() ? request : undefined;
}

function hasMetadataOf({ metadata }: StoredVersion, identity: TestIdentity): boolean {
  const { files, triggers } = identityMetadata(identity);
  return metadata.files === files && metadata.triggers === triggers;
}
