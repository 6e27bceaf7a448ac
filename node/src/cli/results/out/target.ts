import type { ReportFormat } from '../../../report/formats.ts';

/** Where `--out` writes. Both functions reject with an error whose message is a whole sentence that names the place. */
export interface Target {
  readonly format: ReportFormat;
  /** Finds out before the run what would keep `write` from succeeding. Leaves nothing behind. */
  check(): Promise<void>;
  /** Writes the whole text, or leaves what was there. */
  write(text: string): Promise<void>;
}

/** What a target rejects with. Anything else is a bug. */
export class TargetProblem extends Error {
  static cannotWrite(name: string, why: string, cause?: unknown): TargetProblem {
    return new TargetProblem(`--out: cannot write ${name}: ${why}`, { cause });
  }

  static notAResult(name: string): TargetProblem {
    return new TargetProblem(
      `--out: ${name} holds something other than a result: choose another file, or delete this one`,
    );
  }
}
