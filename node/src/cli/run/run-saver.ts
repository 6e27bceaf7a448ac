import type { RunReport } from '../../load/result/schema/report.ts';
import type { History, HistoryLimits } from '../../load/saved-results.ts';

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

  /** Saves the final result. If there is none, or it cannot be saved, the last partial result stays. */
  async end(report: RunReport | null): Promise<void> {
    try {
      const history = await this.#opened();
      const kept = report === null ? Promise.resolve() : history.keep(report.run.id, Date.now(), () => report);
      await kept.finally(() => history.endPartial());
    } catch (error) {
      this.#warn(error);
    }
  }

  /** Loads the history's code only now, because it would delay the first request. */
  #opened(): Promise<History> {
    return (this.#history ??= import('../results/own-history.ts').then(({ ownHistory }) => ownHistory(this.#limits)));
  }

  #warn(error: unknown): void {
    this.#say(`warning: ${(error as Error).message}; --no-history keeps no results`);
  }
}
