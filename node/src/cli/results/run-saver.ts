import type { RunReport } from '../../load/result/schema/report.ts';
import type { History, HistoryLimits } from '../../load/saved-results.ts';
import { readHistoryLimits } from '../../settings/read.ts';

export const historyOption = ['--no-history', 'do not keep the result for tutti runs [HISTORY_MAX_RUNS=0]'] as const;

/** Returns the saver for one run, or null if the user wants no history. Throws SETTINGS_INVALID. */
export function runSaver(isWanted: boolean, say: (note: string) => void): RunSaver | null {
  const limits = readHistoryLimits(process.env);
  return isWanted && limits.historyMaxRuns > 0 ? new RunSaver(limits, say) : null;
}

/** Saves one run in the user's history. Never rejects: a failure is only a warning, and keeps the exit code. */
export class RunSaver {
  /** The id of the run, once the history has a part of it. */
  savedId: string | null = null;
  readonly #limits: HistoryLimits;
  readonly #say: (note: string) => void;
  #history: Promise<History> | undefined;
  #isFailing = false;

  constructor(limits: HistoryLimits, say: (note: string) => void) {
    this.#limits = limits;
    this.#say = say;
  }

  /** Saves the result so far. Warns only of the first failure in a row. */
  readonly savePartial = async (id: string, build: () => Promise<RunReport>): Promise<void> => {
    try {
      await (await this.#opened()).keepPartial(id, Date.now(), build);
      this.savedId = id;
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) this.#warn(error);
      this.#isFailing = true;
    }
  };

  /** Saves the final result, or resolves with false. If there is none, or that fails, the last partial result stays. */
  async end(report: RunReport | null): Promise<boolean> {
    try {
      const history = await this.#opened();
      const kept = report === null ? Promise.resolve() : history.keep(report.run.id, Date.now(), () => report);
      await kept.finally(() => history.endPartial());
      return true;
    } catch (error) {
      this.#warn(error);
      return false;
    }
  }

  /** Loads the history's code only now, because it would delay the first request. */
  #opened(): Promise<History> {
    return (this.#history ??= import('./own-history.ts').then(({ ownHistory }) => ownHistory(this.#limits)));
  }

  #warn(error: unknown): void {
    this.#say(`warning: ${(error as Error).message}; --no-history keeps no results`);
  }
}
