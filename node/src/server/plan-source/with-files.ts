import { createHash } from 'node:crypto';
import { type Clock, waitUntil } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { collectPlanFiles } from '../../load/parsing.ts';
import { type FileSummary, identityOf, isOutside, type NamedFile, type PlanFiles } from '../../load/plans.ts';
import { type StackProfiles, versionOf } from './names.ts';
import { type PlanSource, type SourcedPlan, type SourceListener, VersionError } from './source.ts';

export interface FilesOptions {
  readonly filesNamedIn: (planText: string, files: PlanFiles) => Promise<readonly NamedFile[]>;
  /** Finds the profile with which the source's plans run, and writes it into a plan. */
  readonly profiles?: {
    readonly read: (signal: AbortSignal) => Promise<StackProfiles>;
    readonly writeInto: (planText: string, name: string) => Promise<string>;
  };
  /** Reads a file by its path relative to the plan. Resolves with null if there is none. */
  readonly readFile: (path: string, signal: AbortSignal) => Promise<Buffer | 'tooLarge' | null>;
  /** Summarizes a file that does not fit into the plan. */
  readonly summarize: (file: NamedFile, signal: AbortSignal) => Promise<FileSummary>;
  readonly clock: Clock;
}

/** The pause after a file could not be read. */
const retryAfterMs = 5_000;

/**
 * Makes a source deliver the files that its plans name as well. They must be in the folder of the plan or below it. A
 * missing file is a problem of the plan. A changed file or another profile makes a new submission of the same version,
 * which runs only if a person asks for it.
 */
export function withFiles(source: PlanSource, options: FilesOptions): PlanSource {
  const { watch } = source;
  return {
    ...source,
    fetch: async (signal, since) => complete(await source.fetch(signal, since && versionOf(since)), options, signal),
    watch:
      watch === null
        ? null
        : (since, listener) => {
            let current = new AbortController();
            let version: string | null = null;
            const replace = (next: string | null): AbortSignal => {
              current.abort();
              [current, version] = [new AbortController(), next];
              return current.signal;
            };
            const stop = watch(since && versionOf(since), {
              onPlan: (plan) => {
                if (plan.submissionId !== version) void deliver(plan, listener, options, replace(plan.submissionId));
              },
              onFailure: (error) => {
                replace(null);
                listener.onFailure(error);
              },
            });
            return () => {
              stop();
              current.abort();
            };
          },
  };
}

/** Passes on the plan with its files, and retries while they cannot be read. */
async function deliver(
  plan: SourcedPlan,
  { onVersion, onPlan, onFailure }: SourceListener,
  options: FilesOptions,
  signal: AbortSignal,
): Promise<void> {
  onVersion?.(plan.submissionId);
  do {
    try {
      const completed = await complete(plan, options, signal);
      if (!signal.aborted) onPlan(completed);
      return;
    } catch (thrown) {
      if (!signal.aborted) onFailure(TuttiError.from(thrown));
      if (thrown instanceof VersionError && thrown.isPermanent) return;
    }
  } while (await waitUntil(options.clock, options.clock.nowMs() + retryAfterMs, signal));
}

/** Adds the profile and the files to a plan. Rejects with a VersionError. */
async function complete(plan: SourcedPlan, options: FilesOptions, signal: AbortSignal): Promise<SourcedPlan> {
  const { filesNamedIn, profiles, readFile, summarize } = options;
  const missing = new Set<string>();
  const read = async (path: string): ReturnType<typeof readFile> => {
    const content = await readFile(path, signal);
    if (content === null) missing.add(path);
    return content;
  };
  try {
    const { profile = null, uploadProfile = null } = (await profiles?.read(signal)) ?? {};
    const text = uploadProfile === null ? plan.text : await profiles!.writeInto(plan.text, uploadProfile);
    const id = plan.submissionId + (uploadProfile === null ? '' : `+profile:${encodeURIComponent(uploadProfile)}`);
    const files = await collectPlanFiles(
      async (known) => (await filesNamedIn(text, known)).filter(({ path }) => !isOutside(path)),
      { read, summarize: (file) => summarize(file, signal) },
    );
    const readAgain = (later: AbortSignal): Promise<SourcedPlan> => complete(plan, options, later);
    return {
      text,
      submissionId: id,
      ...(Object.keys(files).length > 0 && { files, submissionId: `${id}+files:${digestOf(files)}` }),
      ...(missing.size > 0 && { missing: { paths: [...missing], readAgain } }),
      ...(profile !== null && uploadProfile === null && { stackProfile: profile }),
    };
  } catch (thrown) {
    const error = TuttiError.from(thrown);
    throw new VersionError(plan.submissionId, error, error.code === 'PLAN_INVALID');
  }
}

function digestOf(files: PlanFiles): string {
  const hash = createHash('sha256');
  for (const name of Object.keys(files).toSorted()) hash.update(`${name}\0${identityOf(files[name]!)}\0`);
  return hash.digest('hex').slice(0, 16);
}
