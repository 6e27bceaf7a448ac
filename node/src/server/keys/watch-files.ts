import { readFile } from 'node:fs/promises';
import type { Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';

/** Short, because the files are small and the person who renews them waits for the effect. */
const readEveryMs = 5_000;

export interface FilesToWatch {
  readonly files: readonly string[];
  /** The contents when the node started. */
  readonly initially: readonly Buffer[];
  readonly clock: Clock;
  /** Called with changed contents; throws a TuttiError if they are unusable. */
  readonly take: (contents: readonly Buffer[]) => void;
  /** Called once for each reason why the files cannot be used. */
  readonly onProblem: (error: TuttiError) => void;
}

/**
 * Reads the files every few seconds, because that detects every kind of change: a rename, a link with a new target, or
 * a remount. The files may change while they are read, so a problem is reported only if the next read has the same one.
 * Returns the function that stops this.
 */
export function watchFiles({ files, initially, clock, take, onProblem }: FilesToWatch): () => void {
  let taken = initially;
  let suspected = '';
  let reported = '';
  let isOver = false;
  let cancel = clock.at(clock.nowMs() + readEveryMs, read);

  function read(): void {
    void Promise.all(files.map((file) => readFile(file)))
      .then(judge, (error: unknown) => failed(unreadable(error)))
      .then(() => {
        if (!isOver) cancel = clock.at(clock.nowMs() + readEveryMs, read);
      });
  }

  function judge(contents: readonly Buffer[]): void {
    if (isOver) return;
    try {
      if (!contents.every((content, index) => content.equals(taken[index]!))) take(contents);
      taken = contents;
      suspected = '';
      reported = '';
    } catch (error) {
      failed(TuttiError.from(error));
    }
  }

  function failed(error: TuttiError): void {
    if (isOver) return;
    const isLasting = suspected === error.message;
    suspected = error.message;
    if (!isLasting || reported === error.message) return;
    reported = error.message;
    onProblem(error);
  }

  return () => {
    isOver = true;
    cancel();
  };
}

function unreadable(error: unknown): TuttiError {
  const { code, path, message } = error as NodeJS.ErrnoException;
  return new TuttiError('SETTINGS_INVALID', `cannot read ${path ?? 'the files'} (${code ?? message})`, {
    cause: error,
  });
}
