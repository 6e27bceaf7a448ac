import { isDeepStrictEqual } from 'node:util';
import type { LeaderContext } from '../../cluster/coordinator/context.ts';
import { type Journal, type JournalMarks, latestAnswer, unwrittenRecords } from '../../cluster/state/journal.ts';
import { isOver } from '../../cluster/state/reducer/transitions.ts';
import type { ClusterState, SourceDecision } from '../../cluster/state/state.ts';
import type { StatusRecord } from '../../cluster/state/status-record.ts';
import { labelOf } from '../../cluster/state/views.ts';
import { taskQueue } from '../../lib/async/task-queue.ts';
import { waitUntil } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { versionOf } from '../plan-source/names.ts';
import type { PlanSource } from '../plan-source/source.ts';
import { decisionRecord, type NewRecord, shortMessage, stamped } from './records.ts';
import { untilWritten, type WriteStatus } from './writers.ts';

const retryAfterMs = 250;

export interface JournalOptions {
  /** Null if the nodes share no source. The journal then only tracks which results are saved. */
  readonly source: Pick<PlanSource, 'kind' | 'name'> | null;
  readonly writeStatus: WriteStatus;
  /** In [0, 1). */
  readonly random: () => number;
}

/**
 * Changes the journal during one term of a leader, and writes its records outside the cluster once they are committed
 * (ADR 135). All changes reject with NOT_LEADER after the term, and with nothing else.
 */
export class LeaderJournal {
  readonly #context: LeaderContext;
  readonly #options: JournalOptions;
  readonly #closed = new AbortController();
  readonly #inTurn = taskQueue();
  /** Stands in for the replicated journal until its first change. */
  readonly #first: Journal;
  #isWriting = false;
  /** The label of the version that this leader has read last. */
  #labelled: Pick<StatusRecord, 'plan' | 'label'> = {};

  constructor(context: LeaderContext, options: JournalOptions) {
    this.#context = context;
    this.#options = options;
    this.#first = firstJournal(context.state(), this.decision());
    // The last leader may have died between a decision and its record.
    this.recordDecision().catch(unlessDeposed);
    void this.#write();
  }

  get current(): Journal {
    return this.#context.state().journal ?? this.#first;
  }

  /** Returns the cluster's decision on the last plan that was submitted from the source. */
  decision(): SourceDecision | undefined {
    return this.#context.state().sources.find(({ source }) => source === this.#options.source?.kind);
  }

  /** Returns the last answer to this version of the plan or, without a version, to any. */
  answerTo(version?: string): StatusRecord | undefined {
    return latestAnswer(this.current.records, version);
  }

  /** Returns the version that is waiting, if one is. */
  queuedVersion(): string | undefined {
    const answer = this.answerTo();
    return answer?.state === 'queued' && this.isOpen(answer.plan!) ? answer.plan : undefined;
  }

  /** Returns whether a version is waiting or has no answer yet. */
  isOpen(version: string): boolean {
    const decision = this.decision();
    const isDecided = version === versionOf(decision?.submissionId ?? '');
    const answer = this.answerTo(version);
    if (answer === undefined) return !isDecided;
    // A reload may queue a version again after its decision.
    return answer.state === 'queued' && (!isDecided || keyOf(decision) === this.current.marks.decision);
  }

  /** Returns the last version that needs no further reading, or null if the source must be read whatever it holds. */
  lastVersion(): string | null {
    const decision = this.decision();
    const answer = keyOf(decision) === this.current.marks.decision ? this.answerTo() : undefined;
    if (answer === undefined) return decision?.submissionId ?? null;
    return answer.state === 'queued' ? null : answer.plan!;
  }

  /** Gives the records of this version a label, also before it has a run. */
  label(plan: string, label: string | undefined): void {
    this.#labelled = label === undefined ? {} : { plan, label };
  }

  /** Adds records and moves marks in one step. */
  record(records: readonly NewRecord[], marks: Partial<JournalMarks> = {}): Promise<void> {
    return this.#inTurn(() => this.#change(records, marks));
  }

  /** Records an answer, unless it repeats the last one, or the version is no longer open and nobody has asked again. */
  answer(record: NewRecord & { readonly plan: string }, isAsked = false): Promise<void> {
    return this.#inTurn(async () => {
      const last = this.answerTo(record.plan);
      const isRepeat = last?.state === record.state && last.message === shortMessage(record.message);
      if (!isRepeat && (isAsked || this.isOpen(record.plan))) await this.#change([record], {});
    });
  }

  /** Records the cluster's last decision on a plan, unless it has its record. */
  recordDecision(warnings: readonly string[] = []): Promise<void> {
    return this.#inTurn(async () => {
      const decision = this.decision();
      if (decision === undefined || keyOf(decision) === this.current.marks.decision) return;
      const record = decisionRecord(this.#context.state(), decision, this.#options.source!.name, warnings);
      await this.#change(record === null ? [] : [record], { decision: keyOf(decision) });
    });
  }

  /** Call this before a submission, so that the next leader does not take its decision for one from before the journal. */
  replicate(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#context.state().journal === undefined) await this.#commit({ records: [], marks: this.#first.marks });
    });
  }

  close(): void {
    this.#closed.abort();
  }

  async #change(records: readonly NewRecord[], moved: Partial<JournalMarks>): Promise<void> {
    const { current } = this;
    const marks = { ...current.marks, ...moved };
    if (records.length === 0 && isDeepStrictEqual(marks, current.marks)) return;
    const labelled = records.map((record) => this.#withLabel(record));
    await this.#commit({ records: stamped(labelled, current.records, this.#context.unixMs()), marks });
    void this.#write();
  }

  #withLabel(record: NewRecord): NewRecord {
    const { run } = this.#context.state();
    const ofVersion = [this.#labelled, ...this.current.records].find(
      ({ plan, label }) => plan !== undefined && plan === record.plan && label !== undefined,
    );
    const label =
      record.label ?? ofVersion?.label ?? (run !== null && run.id === record.run ? labelOf(run) : undefined);
    return label === undefined ? record : { ...record, label };
  }

  async #commit(change: Journal): Promise<void> {
    const { clock, log, propose } = this.#context;
    const { signal } = this.#closed;
    while (!signal.aborted) {
      try {
        await propose({ kind: 'changeJournal', ...change });
        return;
      } catch (thrown) {
        log.debug({ why: TuttiError.from(thrown).message }, 'could not commit a status record yet; retrying');
        await waitUntil(clock, clock.nowMs() + retryAfterMs, signal);
      }
    }
    throw new TuttiError('NOT_LEADER', 'this node is not the leader');
  }

  async #write(): Promise<void> {
    if (this.#isWriting) return;
    this.#isWriting = true;
    const { random, writeStatus } = this.#options;
    const { clock, log } = this.#context;
    const { signal } = this.#closed;
    const write = async (): Promise<void> => {
      const { current } = this;
      await writeStatus(current, signal);
      await this.record([], { writtenUntil: current.records.at(-1)!.time });
    };
    while (!signal.aborted && unwrittenRecords(this.current).length > 0)
      await untilWritten('the status', write, { clock, log, random, signal });
    this.#isWriting = false;
  }
}

/** Ignores the end of a term, because the next leader takes up the work. */
export function unlessDeposed(thrown: unknown): void {
  if (TuttiError.from(thrown).code !== 'NOT_LEADER') throw thrown;
}

/** A refused plan that runs after all keeps its submission id, so the run is part of the key. */
const keyOf = (decision: SourceDecision | undefined): string | null =>
  decision === undefined ? null : `${decision.submissionId} ${decision.runId ?? 'refused'}`;

/** Returns a journal that begins now, so that an upgrade reports nothing about earlier runs. */
export function firstJournal({ run, submissions }: ClusterState, decision?: SourceDecision): Journal {
  const inProgress = run === null || isOver(run.phase) ? null : run.id;
  const marks = {
    writtenUntil: '',
    decision: keyOf(decision),
    savedRun: submissions.findLast(({ runId }) => runId !== inProgress)?.runId ?? null,
    stopRequest: null,
    stoppableRun: null,
    isDeployed: false,
  };
  return { records: [], marks };
}
