import { type Clock, waitUntil } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { collectPlanFiles, type PlanChecker } from '../../load/parsing.ts';
import {
  baselineFile,
  type FileSummary,
  isOutside,
  type NamedFile,
  type PlanFiles,
} from '../../load/plan/plan-files.ts';
import { filesDigest } from '../../load/running.ts';
import { versionOf } from './names.ts';
import { type PlanSource, type SourcedPlan, type SourceListener, VersionError } from './source.ts';
import { type StackSettings, type UploadNotes, variablesProblem } from './stack.ts';

export interface FilesOptions {
  readonly filesNamedIn: (planText: string, files: PlanFiles) => Promise<readonly NamedFile[]>;
  /** Finds the profile and the variables with which a version runs, and writes them into its text. */
  readonly stack?: Pick<PlanChecker, 'withProfile' | 'withVariables'> & {
    readonly read: (version: string, signal: AbortSignal) => Promise<StackSettings & UploadNotes>;
    /** When this node's machine has started. */
    readonly bootedAtUnixMs?: number | undefined;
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

/** Adds the stack's settings and the files to a plan. Rejects with a VersionError. */
async function complete(plan: SourcedPlan, options: FilesOptions, signal: AbortSignal): Promise<SourcedPlan> {
  const { stack } = options;
  try {
    const settings: Partial<StackSettings> & UploadNotes = (await stack?.read(plan.submissionId, signal)) ?? {};
    const { profile = null, uploadProfile = null, test } = settings;
    const profiled = uploadProfile === null ? plan.text : await stack!.withProfile(plan.text, uploadProfile);
    const { text, files, missing } = await readWithVariables(profiled, settings, options, signal);
    const baseline = await readBaseline(settings, options, signal);
    const id = plan.submissionId + (uploadProfile === null ? '' : `+profile:${encodeURIComponent(uploadProfile)}`);
    const readAgain = (later: AbortSignal): Promise<SourcedPlan> => complete(plan, options, later);
    const stackRegions = test === undefined ? settings.regions : Object.keys(test.nodes);
    const { maxRunSecs = Infinity, stopsAtUnixMs = (stack?.bootedAtUnixMs ?? Infinity) + maxRunSecs * 1000 } = settings;
    return {
      text,
      submissionId: id,
      ...(Object.keys(files).length > 0 && { files, submissionId: `${id}+files:${filesDigest(files)}` }),
      ...(baseline !== null && { files: { ...files, [baselineFile]: baseline } }),
      ...(missing.length > 0 && { missing: { paths: missing, readAgain } }),
      ...(profile !== null && uploadProfile === null && { stackProfile: profile }),
      ...(stopsAtUnixMs < Infinity && { stopsAtUnixMs }),
      ...(stackRegions && { stackRegions }),
      ...((settings.startsMachines === true || settings.idleMinutes !== undefined) && { startsMachines: true }),
      ...(test && {
        test,
        isWithdrawn: async (later) => (await stack!.read(plan.submissionId, later)).hasPlan === false,
      }),
    };
  } catch (thrown) {
    const error = TuttiError.from(thrown);
    throw new VersionError(plan.submissionId, error, error.code === 'PLAN_INVALID');
  }
}

/** The object is named after its content, so the version of the plan stands for it too. */
async function readBaseline(
  { baselineObject }: UploadNotes,
  { readFile }: FilesOptions,
  signal: AbortSignal,
): Promise<string | null> {
  if (baselineObject === undefined) return null;
  const content = isOutside(baselineObject) ? null : await readFile(baselineObject, signal);
  if (Buffer.isBuffer(content)) return content.toString('base64');
  throw new TuttiError('PLAN_INVALID', `the baseline of the plan is gone (${baselineObject}); start the test again`);
}

interface PlanContent {
  readonly text: string;
  readonly files: PlanFiles;
  readonly missing: readonly string[];
}

async function readWithVariables(
  text: string,
  { variables = {}, uploadVariables, explicitVariables = [], test }: Partial<StackSettings> & UploadNotes,
  options: FilesOptions,
  signal: AbortSignal,
): Promise<PlanContent> {
  const entries = Object.entries(variables).filter(([name]) => !explicitVariables.includes(name));
  // A test has its values in its text, and the stack's may already be those of the next revision.
  if (test !== undefined || entries.length === 0 || uploadVariables === false) return readFiles(text, options, signal);
  const set = (files?: PlanFiles): ReturnType<PlanChecker['withVariables']> =>
    options.stack!.withVariables(text, Object.fromEntries(entries), files);
  const first = await set();
  if (uploadVariables === undefined) {
    if (first.declared.length > 0) throw new TuttiError('PLAN_INVALID', variablesProblem(first.declared));
    return readFiles(text, options, signal);
  }
  // Variables may choose the included files, which may read further variables.
  const content = await readFiles(first.text, options, signal);
  const second = await set(content.files);
  if (second.problems.length > 0) throw new TuttiError('PLAN_INVALID', second.problems.join('\n'));
  return second.text === first.text ? content : readFiles(second.text, options, signal);
}

async function readFiles(
  text: string,
  { filesNamedIn, readFile, summarize }: FilesOptions,
  signal: AbortSignal,
): Promise<PlanContent> {
  const missing = new Set<string>();
  const read = async (path: string): ReturnType<typeof readFile> => {
    const content = await readFile(path, signal);
    if (content === null) missing.add(path);
    return content;
  };
  const files = await collectPlanFiles(
    async (known) => (await filesNamedIn(text, known)).filter(({ path }) => !isOutside(path)),
    { read, summarize: (file) => summarize(file, signal) },
  );
  return { text, files, missing: [...missing] };
}
