import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { unlessMissing } from '../../../node/src/for-infra/google.ts';
import { notesIn, type StackTest } from '../../../node/src/for-infra/nodes.ts';
import type { Storage, StoredVersion } from '../google/storage.ts';
import {
  acceptedFolder,
  endedFolder,
  identityMetadata,
  planObject,
  requestObject,
  type RequestPlace,
  requestPlaces,
  revisionObject,
  strictObject,
  type TestIdentity,
  upgradeObject,
} from '../plan/test-request.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';

/** The metadata of a note in `endedFolder`. `result` is a gs:// URL. */
const endedNote = z.object({ run: z.string(), result: z.string(), exitCode: z.coerce.number() });
type EndedNote = Readonly<z.output<typeof endedNote>>;

/** A version of the plan that the stack has uploaded. */
export interface TestVersion {
  /** gs://bucket/object#generation */
  readonly submission: string;
  readonly uploadedAt: string;
  /** Absent if Pulumi's provider has uploaded the plan, as it did up to 0.6.0. */
  readonly test?: StackTest | undefined;
  /** When an update began to deploy another revision, if one has. */
  readonly outdatedAt?: string | undefined;
  readonly ended?: EndedNote | undefined;
  /** When each run of the stack was accepted, by its id. Anybody may have written these, so `judgeTest` checks them. */
  readonly acceptedRuns?: ReadonlyMap<string, string>;
  /** Whether the stack had a strict baseline before this test. */
  readonly followsStrictUpdate?: boolean;
  /** Whether 0.10.0 or later has asked for it, so that a run on older nodes is no answer. */
  readonly needsNewNodes?: boolean;
}

/** The key in the metadata of a test that holds the log format which its nodes must read. */
export const formatKey = 'format';

/** What the config bucket remembers of a stack's tests. All lists begin with the oldest. */
export interface StackVersions {
  /** Whether no earlier update has come as far as the bucket. */
  readonly isNew: boolean;
  readonly requests: readonly StoredVersion[];
  readonly tests: readonly (TestVersion & StoredVersion)[];
  /** Whether the bucket has a plan now, from any uploader. */
  readonly hasPlan: boolean;
  /** Whether a clean-up of old versions has deleted a test that had passed. */
  readonly hasForgottenPass: boolean;
}

/** Reads the versions in a config bucket, which need not exist yet. Rejects as Storage does. */
export async function readVersions(storage: Pick<Storage, 'versions'>, bucket: string): Promise<StackVersions> {
  const all = (await unlessMissing(storage.versions(bucket, planObject))) ?? [];
  const plans = all.filter(({ name }) => name === planObject);
  const requests = all.filter(({ name }) => name === requestObject);
  const inFolder = (folder: string): readonly (readonly [string, StoredVersion])[] =>
    all
      .filter(({ name, isLive }) => isLive && name.startsWith(folder))
      .map((one) => [one.name.slice(folder.length), one]);
  const notes = new Map(inFolder(endedFolder));
  const acceptedRuns = new Map(inFolder(acceptedFolder).map(([run, { updated }]) => [run, updated]));
  const firstStrict = all.findIndex(
    ({ name, metadata }) =>
      name === strictObject || (name === planObject && notesIn(metadata).test?.comparison?.isStrict),
  );
  const lastUpgrade = all.findLastIndex(({ name }) => name === upgradeObject);
  const seen = new Set<string>();
  const tests = plans.flatMap((version) => {
    const { test } = notesIn(version.metadata);
    // Unlike a stack, neither gcloud nor `tutti cloud upload` turns caching off.
    if (test === undefined && version.cacheControl !== 'no-store') return [];
    // A copy of an earlier version has its metadata too, but is somebody's upload.
    if (test !== undefined && seen.has(JSON.stringify(test))) return [];
    seen.add(JSON.stringify(test));
    return {
      ...version,
      submission: `gs://${bucket}/${planObject}#${version.generation}`,
      uploadedAt: version.updated,
      outdatedAt: all.slice(all.indexOf(version)).find(({ name }) => name === revisionObject)?.updated,
      test,
      ended: endedNote.safeParse(notes.get(version.generation)?.metadata).data,
      acceptedRuns,
      followsStrictUpdate: firstStrict >= 0 && all.indexOf(version) > firstStrict,
      // An upload by Pulumi's provider lacks the key.
      needsNewNodes: formatKey in version.metadata || (lastUpgrade >= 0 && all.indexOf(version) > lastUpgrade),
    };
  });
  const hasForgottenPass = [...notes].some(
    ([generation, { metadata }]) =>
      endedNote.safeParse(metadata).data?.exitCode === exitCodes.ok &&
      plans.every((one) => one.generation !== generation),
  );
  return {
    isNew: all.length === 0,
    requests,
    tests,
    hasForgottenPass,
    hasPlan: plans.some(({ isLive }) => isLive),
  };
}

/** Writes the note that a test has ended, unless it exists. Rejects as Storage does. */
export async function noteEnd(
  storage: Pick<Storage, 'write'>,
  bucket: string,
  { ended, submission }: TestVersion,
  note: EndedNote,
): Promise<void> {
  if (ended !== undefined) return;
  const metadata = { ...note, exitCode: String(note.exitCode) };
  await storage.write(
    bucket,
    endedFolder + submission.split('#')[1]!,
    `${note.result}\n`,
    'text/plain',
    undefined,
    metadata,
  );
}

/** Chooses the object that Pulumi manages, so that upgrading a stack neither repeats its test nor deletes an upload. */
export function placeFor(versions: StackVersions, identity: TestIdentity): RequestPlace {
  const request = versions.requests.findLast(({ isLive }) => isLive);
  // After a refresh, Pulumi would upload a deleted plan again.
  if (request === undefined)
    return versions.hasPlan && providerUpload(versions, identity) ? requestPlaces.inherited : requestPlaces.usual;
  // Only the update that writes a request may start it, so a request that an earlier update has left open is written anew.
  const isOpen = versionFor(versions, request, identity) === undefined;
  return isOpen === (request.cacheControl === 'no-cache')
    ? requestPlaces.usual
    : { ...requestPlaces.usual, cacheControl: 'no-cache' };
}

/** Returns the stack's last version if the provider has uploaded it for this very test. */
export function providerUpload({ tests }: StackVersions, identity: TestIdentity): TestVersion | undefined {
  const last = tests.at(-1);
  if (last === undefined || last.test !== undefined || !hasMetadataOf(last, identity)) return undefined;
  return hasTextOf(last, identity) ? last : undefined;
}

/** The provider may have normalized the Unicode of the text. */
export const hasTextOf = ({ md5 }: StoredVersion, { text }: TestIdentity): boolean =>
  [text, text.normalize()].some((one) => createHash('md5').update(one).digest('base64') === md5);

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

/** Returns the tests that are certainly the stack's. Once it makes requests, a version without one may be anybody's. */
export function ownTests({ requests: [first], tests }: StackVersions): StackVersions['tests'] {
  return tests.filter(
    ({ test, updated }) =>
      test !== undefined || first === undefined || Date.parse(updated) <= Date.parse(first.updated),
  );
}

/** Returns the test that the stack's last update has asked for, unless that update has not uploaded it. */
export function latestTest(versions: StackVersions): TestVersion | undefined {
  const request = versions.requests.findLast(({ isLive }) => isLive);
  if (request === undefined) return versions.tests.at(-1);
  const last = ownTests(versions).at(-1);
  const isTakenOver =
    last?.test === undefined && last?.md5 === request.md5 && isDeepStrictEqual(last.metadata, request.metadata);
  return last?.test?.request === request.generation || isTakenOver ? last : undefined;
}

/** Resolves with whether the stack has asked for a test that no update has uploaded. Rejects as Storage does. */
export async function hasOpenTest(storage: Pick<Storage, 'versions'>, bucket: string): Promise<boolean> {
  const versions = await readVersions(storage, bucket);
  return versions.requests.some(({ isLive }) => isLive) && latestTest(versions) === undefined;
}

/** Returns whether a version was uploaded with the triggers of this test. */
export const hasTriggersOf = ({ test, metadata }: StackVersions['tests'][number], identity: TestIdentity): boolean =>
  (test?.triggers ?? metadata.triggers ?? '') === (identityMetadata(identity).triggers ?? '');

function hasMetadataOf({ metadata }: StoredVersion, identity: TestIdentity): boolean {
  const { files, triggers } = identityMetadata(identity);
  return metadata.files === files && metadata.triggers === triggers;
}
