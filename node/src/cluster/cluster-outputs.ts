import type { RunProgress } from '../load/result/progress.ts';
import { openOutputs, type Output, type RunOutput } from '../load/running.ts';
import { isOver } from './state/reducer/transitions.ts';
import type { ClusterState, Run } from './state/state.ts';
import { countedSeconds, regionsFromStart, reportInput } from './state/views.ts';

/** A new leader reports a run again if it ended this recently, because the old leader may have died before it could. */
const reportAgainWithinMs = 5 * 60_000;

export interface ClusterOutputsOptions {
  readonly outputs: readonly Output[];
  readonly state: () => ClusterState;
  readonly isLeader: () => boolean;
  readonly unixMs: () => number;
}

/** Keeps a node's outputs open for as long as its replica shows a run in progress. */
export class ClusterOutputs {
  readonly #options: ClusterOutputsOptions;
  /** `run` is the latest state of the run, which the replica forgets when the next run begins. */
  #current: { run: Run; readonly output: RunOutput } | null = null;
  #closing: Promise<unknown> = Promise.resolve();
  #ended: { readonly runId: string; delivery: RunProgress['outputs'] } | null = null;
  #wasLeader = false;
  #isClosed = false;

  constructor(options: ClusterOutputsOptions) {
    this.#options = options;
  }

  /** Call this whenever the state or the leader may have changed. */
  reconcile(): void {
    const { isLeader, outputs, state } = this.#options;
    if (this.#isClosed || outputs.length === 0) return;
    const { run } = state();
    const isNewLeader = isLeader() && !this.#wasLeader;
    this.#wasLeader = isLeader();
    if (this.#current !== null && run?.submissionId !== this.#current.run.submissionId) this.#closeCurrent();
    if (run === null) return;
    if (this.#current !== null) this.#current.run = run;
    else if (!isOver(run.phase) || (isNewLeader && this.#isRecent(run))) this.#open(run);
    if (isOver(run.phase)) this.#closeCurrent();
  }

  /** Returns the function that takes the samples of the run in progress, if an output wants them. */
  onSamples(): RunOutput['onSamples'] {
    this.reconcile();
    return this.#current?.output.onSamples;
  }

  /** Returns how far the outputs have delivered the run, if it has ended. */
  deliveryOf(runId: string): RunProgress['outputs'] {
    this.reconcile();
    return this.#current === null && this.#ended?.runId === runId ? this.#ended.delivery : undefined;
  }

  /** Resolves when all outputs have delivered what they can. */
  async close(): Promise<void> {
    this.reconcile();
    this.#isClosed = true;
    this.#closeCurrent();
    await this.#closing;
  }

  #open(run: Run): void {
    const { isLeader, outputs } = this.#options;
    const current: { run: Run; readonly output: RunOutput } = {
      run,
      output: openOutputs(outputs, {
        id: run.id,
        splits: run.plan.splits ?? [],
        input: () => ({ ...reportInput(current.run), regions: regionsFromStart(current.run) }),
        isReporter: isLeader,
      }),
    };
    this.#current = current;
  }

  #closeCurrent(): void {
    if (this.#current === null) return;
    const { run, output } = this.#current;
    const ended = { runId: run.id, delivery: { done: false, problems: [] as readonly string[] } };
    const closed = output.close().then(() => (ended.delivery = { done: true, problems: output.problems?.() ?? [] }));
    this.#ended = ended;
    this.#closing = Promise.all([this.#closing, closed]).then(() => undefined);
    this.#current = null;
  }

  #isRecent(run: Run): boolean {
    const endUnixMs = (run.startedAtUnixMs ?? -Infinity) + countedSeconds(run) * 1_000;
    return this.#options.unixMs() - endUnixMs < reportAgainWithinMs;
  }
}
