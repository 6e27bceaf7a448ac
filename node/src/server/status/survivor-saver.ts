import { type FullReplica, incompleteReason } from '../../cluster/replica-result.ts';
import { incompleteInput } from '../../cluster/state/incomplete-run.ts';
import { isOver } from '../../cluster/state/reducer/transitions.ts';
import type { Consensus } from '../../consensus/index.ts';
import { taskQueue } from '../../lib/async/task-queue.ts';
import { TuttiError } from '../../lib/errors.ts';
import { buildReportInSlices } from '../../load/aggregate/build-report.ts';
import { incompleteNameOf } from './format.ts';
import { firstJournal } from './leader-journal.ts';
import { interruptionRecord, stamped } from './records.ts';
import { resultNameOf, type SavingOptions, writeReports } from './result-saver.ts';
import { untilWritten } from './writers.ts';

const checkEveryMs = 1_000;
/** A node saves once it has had no leader for this long, and for this many election timeouts. */
const patience = { ms: 10_000, elections: 3 } as const;

export interface SurvivorOptions extends SavingOptions {
  readonly consensus: Pick<Consensus<unknown>, 'status'>;
  readonly replica: Pick<FullReplica, 'state'>;
}

/**
 * Saves the incomplete result of a run when this node has lost its leader. The run may go on elsewhere or later, so the
 * reports and the record never take the place of the final ones (ADR 142).
 */
export class SurvivorSaver {
  readonly #options: SurvivorOptions;
  readonly #closed = new AbortController();
  readonly #inTurn = taskQueue();
  /** When this node last had a leader. Infinity once it has begun to save for the current outage. */
  #leaderSeenAtMs: number;
  #savedName = '';
  #cancel: () => void = () => undefined;

  constructor(options: SurvivorOptions) {
    this.#options = options;
    this.#leaderSeenAtMs = options.clock.nowMs();
    this.#check();
  }

  /** Saves now, unless there is nothing new. Retries until `close`, and never rejects. */
  save(): Promise<void> {
    return this.#inTurn(() => this.#save()).catch((thrown: unknown) => {
      const message = `could not save the incomplete result: ${TuttiError.from(thrown).message}`;
      this.#options.log[this.#closed.signal.aborted ? 'info' : 'error']({}, message);
    });
  }

  close(): void {
    this.#cancel();
    this.#closed.abort();
  }

  #check(): void {
    const { clock, consensus } = this.#options;
    const { leaderId, timings } = consensus.status();
    const nowMs = clock.nowMs();
    if (leaderId !== null) this.#leaderSeenAtMs = nowMs;
    if (nowMs - this.#leaderSeenAtMs >= Math.max(patience.ms, patience.elections * timings.electionTimeoutMaxMs)) {
      this.#leaderSeenAtMs = Infinity;
      void this.save();
    }
    this.#cancel = clock.at(nowMs + checkEveryMs, () => this.#check());
  }

  async #save(): Promise<void> {
    const options = this.#options;
    const { signal } = this.#closed;
    const state = await options.replica.state();
    const { run } = state;
    if (run === null || signal.aborted) return;
    if (state.journal === undefined ? isOver(run.phase) : state.journal.marks.savedRun === run.id) return;
    const input = incompleteInput(run, incompleteReason(options.consensus.status().nodeId));
    if (input === null) return;
    const name = incompleteNameOf(resultNameOf(run), input.run.durationMs);
    if (name === this.#savedName) return;
    const report = await buildReportInSlices(input, options.nextTurn);
    const reports: string[] = [];
    for await (const url of writeReports(options, { report, name, planText: run.planText }, signal)) reports.push(url);
    this.#savedName = name;
    if (options.source === null) return;
    const { records, marks } = state.journal ?? firstJournal(state);
    // All survivors write the same record. It sorts before the end that they would record at their shutdown.
    const unixMs = (run.startedAtUnixMs ?? run.submittedAtUnixMs) + run.horizonMovedAtMs - 1;
    const journal = {
      marks,
      records: [...records, ...stamped([interruptionRecord(report, reports)], records, unixMs)],
    };
    await untilWritten('the status', () => options.writeStatus(journal, signal), { ...options, signal });
  }
}
