import type { Reading } from '../../../load/measure/metrics/readings.ts';
import { runEndMs } from '../../state/braked-run.ts';
import { isStopped } from '../../state/reducer/transitions.ts';
import type { Run } from '../../state/state.ts';
import type { Controller, LeaderContext } from '../context.ts';

/** Requests to the source of a plan's `monitoring`, for one run. */
interface Asked<Outcome> {
  readonly runId: string;
  readonly stop: AbortController;
  outcome?: Outcome;
}

/**
 * Asks the queries of a plan before its setup and after its teardown. Only the readings go into the log, with the end
 * of the run. A new leader simply asks again, because the source keeps the values.
 */
export class MonitoringController implements Controller {
  readonly #context: LeaderContext;
  readonly #onAnswer: () => void;
  #check: Asked<{ readonly refusal: string | null }> | undefined;
  #time: Asked<{ readonly offsetMs: number | undefined }> | undefined;
  #read: Asked<readonly Reading[]> | undefined;

  constructor(context: LeaderContext, onAnswer: () => void) {
    this.#context = context;
    this.#onAnswer = onAnswer;
  }

  /** Returns whether the setup and the load of a run may begin. An earlier leader has checked a run that has its setup. */
  allows(run: Run): boolean {
    if (run.plan.monitoring === undefined || run.setup !== undefined) return true;
    return this.#check?.runId === run.id && this.#check.outcome?.refusal === null;
  }

  async reconcile(run: Run): Promise<void> {
    if (run.phase.name !== 'ready' || this.allows(run)) return;
    const { log, monitor, propose } = this.#context;
    const warn = (text: string): void => log.warn({ run: run.id }, text);
    if (this.#check?.runId !== run.id)
      this.#check = this.#ask(run, async (signal) => ({ refusal: await monitor!.check(run, warn, signal) }));
    const reason = this.#check.outcome?.refusal;
    if (reason == null) return;
    log.error({ run: run.id, reason }, 'aborting the run');
    await propose({ kind: 'abortRun', runId: run.id, reason });
  }

  /** Returns what to add to this node's clock to get the time of the source, or null while that is awaited. */
  sourceClockOf(run: Run): { readonly offsetMs?: number | undefined } | null {
    if (run.plan.monitoring === undefined) return {};
    const { monitor } = this.#context;
    if (this.#time?.runId !== run.id)
      this.#time = this.#ask(run, async (signal) => ({ offsetMs: await monitor!.sourceOffsetMs(run, signal) }));
    return this.#time.outcome ?? null;
  }

  /** Returns the readings with which a run finishes, or null while they are awaited. The first call begins the wait. */
  readingsOf(run: Run): { readonly readings?: readonly Reading[] } | null {
    const { monitoring } = run.plan;
    if (monitoring === undefined) return {};
    const { brakeOf, clock, log, monitor } = this.#context;
    if (this.#read?.runId !== run.id) {
      const runMs = this.#context.runMs(run.id);
      log.info({ run: run.id, delayMs: monitoring.delayMs }, "waiting for the target's metrics");
      const time = {
        startUnixMs: run.startedAtUnixMs!,
        sourceStartUnixMs: run.sourceStartUnixMs,
        startMs: runMs === null ? undefined : clock.nowMs() - runMs,
        durationMs: runEndMs(run),
      };
      this.#read = this.#ask(run, (signal) => monitor!.read(run, time, signal));
    }
    if (isStopped(run.phase) || brakeOf(run.id) !== null) this.#read.stop.abort();
    return this.#read.outcome ? { readings: this.#read.outcome } : null;
  }

  /** Ends the requests that are under way. Call it when the run or the term is over. */
  close(): void {
    this.#check?.stop.abort();
    this.#time?.stop.abort();
    this.#read?.stop.abort();
  }

  #ask<Outcome>(run: Run, request: (signal: AbortSignal) => Promise<Outcome>): Asked<Outcome> {
    this.close();
    const asked: Asked<Outcome> = { runId: run.id, stop: new AbortController() };
    void request(asked.stop.signal).then((outcome) => {
      asked.outcome = outcome;
      this.#onAnswer();
    });
    return asked;
  }
}
