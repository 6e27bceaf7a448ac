import { createHash } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';
import type { Progress } from '../../../node/src/lib/progress.ts';
import { GoogleFailure } from '../../../node/src/for-infra/google.ts';
import { baseFormat, metadataOf, type StackTest } from '../../../node/src/for-infra/nodes.ts';
import { filesDigest } from '../../../node/src/load/running.ts';
import { CloudFailure } from '../failure.ts';
import { mayRetry } from '../google/requests.ts';
import type { Storage } from '../google/storage.ts';
import { storeBaseline } from '../operations/store-baseline.ts';
import { baselineOf, labelOf, triggersOf } from '../config/gate.ts';
import type { StackConfig } from '../config/schema.ts';
import type { DeployedPlan } from '../plan-file.ts';
import { identityMetadata, planObject, revisionObject, type TestIdentity } from '../plan/test-request.ts';
import { stackBaseline } from '../gate/baseline.ts';
import { fingerprintOf } from '../../../node/src/load/baselines.ts';
import {
  currentRequest,
  formatKey,
  hasTriggersOf,
  ownTests,
  providerUpload,
  readVersions,
  type StackVersions,
  type TestVersion,
  versionFor,
} from '../gate/stack-tests.ts';

const maxAttempts = 3;
/** Cloud Storage allows one write a second to an object. */
const retryAfterMs = 2_000;

export interface TestContext {
  readonly storage: Storage;
  readonly progress: Progress;
  readonly unixMs: () => number;
  readonly pause: (ms: number) => Promise<void>;
}

/** The test that an update asks for. */
export interface WantedTest {
  readonly config: StackConfig;
  readonly deployed: DeployedPlan;
  readonly configBucket: string;
  readonly resultsBucket: string;
  /** The object that Pulumi manages for it. */
  readonly object: string;
  /** What the bucket held before this update, if it could be read. */
  readonly before: StackVersions | null;
}

export const identityOf = ({ text, files }: DeployedPlan, config: StackConfig): TestIdentity => ({
  text,
  files,
  triggers: triggersOf(config),
});

/** Returns whether an earlier update has uploaded this version. */
export const isEarlierTest = ({ before }: WantedTest, version: TestVersion): boolean =>
  before?.tests.some(({ submission }) => submission === version.submission) === true;

interface FoundTest {
  readonly versions: StackVersions;
  /** The generation of the request, if the update has made one. */
  readonly request?: string;
  /** Absent until the plan is uploaded. */
  readonly version?: TestVersion | undefined;
}

/** Finds out how far a test has come, and changes nothing. Rejects as Storage does. */
export async function findTest(
  storage: Storage,
  { config, configBucket, deployed, object }: WantedTest,
): Promise<FoundTest> {
  const identity = identityOf(deployed, config);
  const versions = await readVersions(storage, configBucket);
  if (object === planObject) return { versions, version: providerUpload(versions, identity) };
  const request = await currentRequest(storage, configBucket, versions, identity);
  if (request === undefined) return { versions };
  return { versions, request: request.generation, version: versionFor(versions, request, identity) };
}

/**
 * Uploads the plan for the stack's request, unless an update has done so before, and returns that version. Resolves with
 * null if this command has written no request, as with `--target` or `destroy --run-program`. Rejects as Storage does, or
 * if the request or the baseline cannot be read.
 */
export async function startTest(
  context: TestContext,
  wanted: WantedTest,
  prepareNodes: () => Promise<StackTest['nodes']>,
): Promise<TestVersion | null> {
  let chosen: Awaited<ReturnType<typeof stackBaseline>> | undefined;
  for (let attempt = 1; ; attempt++) {
    const { versions, request, version } = await findTest(context.storage, wanted);
    if (version !== undefined) return version;
    const written = lastWritten(versions, wanted.object);
    if (written !== undefined && wanted.before !== null && written === lastWritten(wanted.before, wanted.object))
      return null;
    if (request === undefined)
      throw new CloudFailure(
        `gs://${wanted.configBucket}/${wanted.object} was changed or deleted; restore it with --refresh`,
      );
    // Another attempt would say each limit again.
    chosen ??= await stackBaseline(context, wanted, versions);
    const { baseline, comparison } = chosen;
    try {
      await restoreFiles(context, wanted);
      const ofBaseline = await storeBaseline(context.storage, wanted.configBucket, baseline);
      // This may stop the machines, so it comes after everything else that can fail.
      const nodes = await prepareNodes();
      return await upload(context, wanted, ofBaseline, {
        request,
        nodes,
        comparison,
        files: filesDigest(wanted.deployed.loaded.files),
        ...describeTest(wanted, versions),
      });
    } catch (thrown) {
      // The upload may have arrived all the same, so the next attempt looks for it first.
      if (attempt === maxAttempts || !(thrown instanceof GoogleFailure) || !mayRetry(thrown)) throw thrown;
      await context.pause(retryAfterMs);
    }
  }
}

const lastWritten = ({ requests, tests }: StackVersions, object: string): string | undefined =>
  (object === planObject ? tests : requests.filter(({ isLive }) => isLive)).at(-1)?.generation;

/** Notes in the bucket that the stack's last test no longer measures its revision, if the triggers have changed. */
export async function noteNewRevision(
  storage: Storage,
  bucket: string,
  versions: StackVersions,
  identity: TestIdentity,
): Promise<void> {
  const last = ownTests(versions).at(-1);
  if (last === undefined || last.outdatedAt !== undefined || hasTriggersOf(last, identity)) return;
  await storage.write(bucket, revisionObject, 'deploying\n', 'text/plain');
}

function describeTest(
  { config, deployed }: WantedTest,
  versions: StackVersions,
): Omit<StackTest, 'request' | 'nodes' | 'files'> {
  const identity = identityOf(deployed, config);
  const { triggers = '' } = identityMetadata(identity);
  const load = fingerprintOf(deployed.plan).load;
  const last = ownTests(versions).at(-1);
  const isNewLoad = last !== undefined && hasTriggersOf(last, identity) && last.test?.load !== load;
  return {
    label: labelOf(config),
    revision: config.revision,
    baseline: baselineOf(config, deployed.plan),
    triggers,
    load,
    ...(isNewLoad && { adjusts: last.submission }),
  };
}

/** Pulumi uploads a file only when it changes on this machine, and misses that someone has overwritten it. */
async function restoreFiles(
  { progress, storage }: TestContext,
  { configBucket: bucket, deployed }: WantedTest,
): Promise<void> {
  for (const { object, location } of deployed.files) {
    const stored = (await storage.versions(bucket, object)).findLast(({ name, isLive }) => isLive && name === object);
    if (stored?.md5 === md5Of(location)) continue;
    progress(`restoring ${object}, because the bucket no longer has the stack's copy`);
    await storage.writeFile(bucket, object, location);
  }
}

async function upload(
  { storage }: TestContext,
  { configBucket: bucket, deployed: { text } }: WantedTest,
  notes: Awaited<ReturnType<typeof storeBaseline>>,
  test: StackTest,
): Promise<TestVersion> {
  const { generation, updated } = await storage.write(bucket, planObject, text, 'application/yaml', undefined, {
    ...metadataOf({ ...notes, test }),
    [formatKey]: String(baseFormat),
  });
  return { submission: `gs://${bucket}/${planObject}#${generation}`, uploadedAt: updated, test, needsNewNodes: true };
}

function md5Of(path: string): string {
  const hash = createHash('md5');
  const piece = Buffer.allocUnsafe(1024 * 1024);
  const file = openSync(path, 'r');
  try {
    for (let bytes = readSync(file, piece); bytes > 0; bytes = readSync(file, piece))
      hash.update(piece.subarray(0, bytes));
  } finally {
    closeSync(file);
  }
  return hash.digest('base64');
}
