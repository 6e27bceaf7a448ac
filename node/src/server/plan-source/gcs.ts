import type { StorageClient } from '../../integrations/google/storage/client.ts';
import { statObject } from '../../integrations/google/storage/download.ts';
import { type ObjectAddress, type StoredText, UnusableObject } from '../../integrations/google/storage/read-object.ts';
import type { RetryContext } from '../../integrations/google/request.ts';
import { pollObject } from '../../integrations/google/storage/poll.ts';
import { readFile, readText } from '../../integrations/google/storage/read-text.ts';
import { writeNewObject } from '../../integrations/google/storage/write-object.ts';
import type { RetryTiming } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { parseJson } from '../../lib/text/parse-json.ts';
import { normalized } from '../../load/plan/plan-files.ts';
import { planLimits } from '../../load/plan/limits.ts';
import { progressObject } from '../status/format.ts';
import type { WriteProgress } from '../status/progress.ts';
import { stackMarkerOf, stackSettingsOf, stopNameOf } from './names.ts';
import { type PlanSource, type SourcedPlan, type StopRequests, type StoredRequest, VersionError } from './source.ts';
import { notesIn, type StackSettings, stackSettings, type UploadNotes } from './stack.ts';
import type { FilesOptions } from './with-files.ts';

/** A larger object is no stop request, so its download is cut short. */
const maxRequestBytes = 256;

export interface GcsOptions extends RetryTiming {
  readonly address: ObjectAddress;
  /** The polling interval (GCS_POLL_SECS), or null if the object is read only on request. */
  readonly pollMs: number | null;
  /** GCS_STACK_OBJECTS. */
  readonly isInStack?: boolean;
}

/**
 * Reads the plan from an object in Cloud Storage. The object's generation identifies the submission: every upload
 * changes it, even with the same text, and nothing else does.
 */
export function gcsSource(options: GcsOptions): PlanSource {
  const { address, pollMs, clock, random } = options;
  const name = `gs://${address.bucket}/${address.object}`;
  const planOf = ({ generation, text }: StoredText): SourcedPlan => ({ text, submissionId: `${name}#${generation}` });
  const withVersion = (error: TuttiError): TuttiError =>
    error.cause instanceof UnusableObject ? new VersionError(`${name}#${error.cause.generation}`, error, true) : error;
  return {
    kind: 'gcs',
    sharedBy: 'cluster',
    name,
    async fetch(signal) {
      const stored = await readText(address, null, { clock, random, signal }).catch((thrown: unknown) => {
        throw withVersion(TuttiError.from(thrown));
      });
      return planOf(stored!);
    },
    watch:
      pollMs === null
        ? null
        : (since, { onPlan, onFailure }) =>
            pollObject({
              address,
              everyMs: pollMs,
              clock,
              random,
              onFailure: (error) => onFailure(withVersion(error)),
              known: generationOf(since, name),
              onText: (stored) => onPlan(planOf(stored)),
            }),
    ...(pollMs !== null && { stopRequests: stopObject(options, pollMs) }),
    ...(options.isInStack === true && {
      idleMinutes: async (signal) => (await readStackSettings(address, { clock, random, signal })).idleMinutes,
    }),
  };
}

function stopObject({ address, clock, isInStack, random }: GcsOptions, pollMs: number): StopRequests {
  const object = stopNameOf(address.object);
  const urlOf = (name: string): string => `gs://${address.bucket}/${name}`;
  const find = async (name: string, signal: AbortSignal): ReturnType<StopRequests['storedPlan']> => {
    const found = await statObject({ ...address, object: name }, { clock, random, signal });
    // Google does not promise any order between the generations of different objects.
    return found && { version: `${urlOf(name)}#${found.generation}`, order: found.createdAtUnixMs };
  };
  let last: StoredRequest | null = null;
  return {
    name: urlOf(object),
    pollMs,
    async read(signal) {
      const found = await find(object, signal);
      if (found === null) return null;
      if (found.version === last?.version) return last;
      const content = await readFile({ ...address, object, maxBytes: maxRequestBytes }, { clock, random, signal });
      return (last = content === null ? null : { ...found, content: content === 'tooLarge' ? Buffer.of() : content });
    },
    storedPlan: (signal) => find(address.object, signal),
    ...(isInStack === true && {
      isDeployed: async (signal) => (await find(stackMarkerOf(address.object), signal)) !== null,
    }),
  };
}

/** Reads the settings of the stack. Rejects with GCS_FAILED if they are missing too, since they may choose the target. */
async function readStackSettings(address: ObjectAddress, timing: RetryContext): Promise<StackSettings> {
  const object = stackSettingsOf(address.object);
  const settings = parseJson(stackSettings, String(await readFile({ ...address, object }, timing)));
  if (settings !== null) return settings;
  const remedy = 'restore it with: pulumi up --refresh';
  throw new TuttiError('GCS_FAILED', `the stack's gs://${address.bucket}/${object} is missing or damaged; ${remedy}`);
}

/** Reads what the stack and the uploader say about a version of the plan. Rejects with GCS_FAILED. */
export async function readStack(
  address: ObjectAddress,
  version: string,
  timing: RetryContext,
): Promise<StackSettings & UploadNotes> {
  const [settings, stored] = await Promise.all([
    readStackSettings(address, timing),
    statObject(address, timing, version.split('#').at(-1)),
  ]);
  if (stored === null) throw new TuttiError('GCS_FAILED', `${version} was deleted while it was read`);
  return { ...settings, ...notesIn(stored.metadata) };
}

/** Returns a function that writes to the stack's live bucket with this client. It writes nothing without such a bucket. */
export function progressWriter(address: ObjectAddress, client: StorageClient, timing: RetryTiming): WriteProgress {
  let bucket: string | undefined;
  return async (content, signal) => {
    bucket ??= (await readStackSettings(address, { ...timing, signal })).liveBucket;
    if (bucket === undefined) return;
    await writeNewObject(
      client,
      { bucket, object: progressObject, content, contentType: 'application/json', replaces: 'any' },
      signal,
    );
  };
}

/** Returns the generation of an earlier submission from this object, so that a new leader skips that plan. */
function generationOf(submissionId: string | null, name: string): string | null {
  const prefix = `${name}#`;
  if (submissionId === null || !submissionId.startsWith(prefix)) return null;
  return /^\d+/.exec(submissionId.slice(prefix.length))?.[0] ?? null;
}

/** Returns a function that reads objects by their paths relative to the object with the plan. */
export function objectsBeside(address: ObjectAddress, timing: RetryTiming): FilesOptions['readFile'] {
  return (path, signal) => {
    const object = normalized(`${address.object}/../${path}`);
    return readFile({ ...address, object, maxBytes: planLimits.filesBytes }, { ...timing, signal });
  };
}
