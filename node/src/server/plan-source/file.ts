import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';
import { messageOf, TuttiError } from '../../lib/errors.ts';
import { readBinaryFile, readTextFile } from '../../lib/text/read-text.ts';
import { planLimits } from '../../load/plan/limits.ts';
import type { PlanSource, SourcedPlan } from './source.ts';
import type { FilesOptions } from './with-files.ts';
import { unlessAborted } from '../../lib/async/deferred.ts';
import { taskQueue } from '../../lib/async/task-queue.ts';

type Read = typeof readTextFile;

/** Reads the plan from a file or a pipe on this machine. */
export function fileSource(path: string, read: Read = readTextFile): PlanSource {
  const inTurn = taskQueue();
  const fetch = (signal: AbortSignal): Promise<SourcedPlan> => {
    // Reads run one at a time. Concurrent readers of a pipe would each get a part of the plan, and each read from a
    // hanging file system occupies one of the few threads that also write the log.
    const reading = inTurn(() => {
      signal.throwIfAborted();
      return read(path, planLimits.textBytes, signal);
    });
    return unlessAborted(reading, signal, () => tooLate).then(sourcedPlan, (error: unknown) => {
      throw unreadable(path, signal.aborted ? tooLate : error);
    });
  };
  return { kind: 'file', sharedBy: 'node', name: path, fetch, watch: null };
}

/** Returns a function that reads files by their paths relative to the plan file. */
export function filesBeside(planFile: string): FilesOptions['readFile'] {
  return async (path, signal) => {
    try {
      return await readBinaryFile(join(dirname(planFile), path), planLimits.filesBytes, signal);
    } catch (error) {
      const { cause, message } = error as Error;
      if ((cause as NodeJS.ErrnoException | undefined)?.code === 'ENOENT') return null;
      throw new TuttiError(
        'SETTINGS_INVALID',
        `CLUSTER_CONFIG_FILE: cannot read ${path}, which the plan names: ${message}`,
        {
          cause: error,
        },
      );
    }
  };
}

/**
 * The content identifies the submission, so a restart or an election does not repeat the run, while a changed file
 * starts a new one.
 */
function sourcedPlan(text: string): SourcedPlan {
  return { text, submissionId: `file:${createHash('sha256').update(text).digest('hex')}` };
}

const tooLate = new Error(
  'it did not deliver a plan in time; check the program that writes to it if it is a pipe, and otherwise its file system',
);

function unreadable(path: string, error: unknown): TuttiError {
  const why = messageOf(error);
  return new TuttiError('SETTINGS_INVALID', `CLUSTER_CONFIG_FILE: cannot read ${path}: ${why}`, { cause: error });
}
