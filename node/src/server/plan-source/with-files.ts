import { createHash } from 'node:crypto';
import { type Clock, waitUntil } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { collectPlanFiles } from '../../load/parsing.ts';
import { type FileSummary, identityOf, isOutside, type NamedFile, type PlanFiles } from '../../load/plans.ts';
import type { PlanSource, SourcedPlan } from './source.ts';

export interface FilesOptions {
  readonly filesNamedIn: (planText: string, files: PlanFiles) => Promise<readonly NamedFile[]>;
  /** The profile with which the source's plans run, and a function that writes it into a plan. */
  readonly profile?: { readonly name: string; readonly writeInto: (planText: string, name: string) => Promise<string> };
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
 * missing file is a problem of the plan. A changed file makes a new submission, but a watch does not see that change.
 * Only the next read of the source does. Another profile makes a new submission too.
 */
export function withFiles(source: PlanSource, options: FilesOptions): PlanSource {
  const { filesNamedIn, profile, readFile, summarize, clock } = options;
  const complete = async (plan: SourcedPlan, signal: AbortSignal): Promise<SourcedPlan> => {
    const text = profile === undefined ? plan.text : await profile.writeInto(plan.text, profile.name);
    const id = plan.submissionId + (profile === undefined ? '' : `+profile:${encodeURIComponent(profile.name)}`);
    const files = await collectPlanFiles(
      async (known) => (await filesNamedIn(text, known)).filter(({ path }) => !isOutside(path)),
      { read: (path) => readFile(path, signal), summarize: (file) => summarize(file, signal) },
    );
    if (Object.keys(files).length === 0) return { text, submissionId: id };
    return { text, files, submissionId: `${id}+files:${digestOf(files)}` };
  };
  const { watch } = source;
  return {
    ...source,
    fetch: async (signal, since) => complete(await source.fetch(signal, since && withoutFiles(since)), signal),
    watch:
      watch === null
        ? null
        : (since, { onPlan, onFailure }) => {
            let current = new AbortController();
            const deliver = async (plan: SourcedPlan, signal: AbortSignal): Promise<void> => {
              do {
                try {
                  const completed = await complete(plan, signal);
                  if (!signal.aborted) onPlan(completed);
                  return;
                } catch (thrown) {
                  if (!signal.aborted) onFailure(TuttiError.from(thrown));
                }
              } while (await waitUntil(clock, clock.nowMs() + retryAfterMs, signal));
            };
            const replace = (): AbortSignal => {
              current.abort();
              current = new AbortController();
              return current.signal;
            };
            const stop = watch(since && withoutFiles(since), {
              onPlan: (plan) => void deliver(plan, replace()),
              onFailure: (error) => {
                replace();
                onFailure(error);
              },
            });
            return () => {
              stop();
              current.abort();
            };
          },
  };
}

/** Returns the part of a submission id that identifies the text of the plan in its source. */
export const withoutFiles = (submissionId: string): string => submissionId.split(/\+(?:profile|files):/, 1)[0]!;

function digestOf(files: PlanFiles): string {
  const hash = createHash('sha256');
  for (const name of Object.keys(files).toSorted()) hash.update(`${name}\0${identityOf(files[name]!)}\0`);
  return hash.digest('hex').slice(0, 16);
}
