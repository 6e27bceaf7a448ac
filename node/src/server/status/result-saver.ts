import { isOver } from '../../cluster/state/reducer/transitions.ts';
import type { ClusterState, Run } from '../../cluster/state/state.ts';
import { reportInput } from '../../cluster/state/views.ts';
import type { RetryTiming } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import { buildReportInSlices } from '../../load/aggregate/build-report.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { type History, jsonInSlices } from '../../load/saved-results.ts';
import { contentTypes, derivedFormats, type ShownPlan } from '../../report/formats.ts';
import { ReportRenderer } from '../../report/thread/report-renderer.ts';
import { type JournalOptions, type LeaderJournal, unlessDeposed } from './leader-journal.ts';
import { endRecord, type NewRecord, versionThatStarted } from './records.ts';
import { untilWritten, type WriteResult } from './writers.ts';

export interface SavingOptions extends RetryTiming, JournalOptions {
  /** Null if results stay in the cluster. */
  readonly writeResult: WriteResult | null;
  readonly history: Pick<History, 'list' | 'open'>;
  readonly state: () => ClusterState;
  /** Lets other work run between the slices of a report. */
  readonly nextTurn: () => Promise<void>;
  /** By default, each result gets a thread of its own. */
  readonly renderer?: Pick<ReportRenderer, 'render' | 'maskPlan' | 'close'>;
  readonly log: Log;
}

/** Saves the result of each run that has ended, in the order of the runs, during one term of a leader. */
export class ResultSaver {
  readonly #journal: LeaderJournal;
  readonly #options: SavingOptions;
  readonly #closed = new AbortController();
  #saving: Promise<void> | null = null;
  #failure: string | null = null;

  constructor(journal: LeaderJournal, options: SavingOptions) {
    this.#journal = journal;
    this.#options = { ...options, writeResult: options.writeResult && this.#watched(options.writeResult) };
    const { journal: replicated, run } = options.state();
    // Without a replicated journal, nothing says whether the last leader has written every report.
    if (replicated === undefined && run !== null && isOver(run.phase))
      this.#work(saveResult(this.#options, run, this.#closed.signal));
  }

  /** The work in progress, which never rejects. */
  get saving(): Promise<void> | null {
    return this.#saving;
  }

  /** Why the last attempt to write a result has failed, or null. */
  get failure(): string | null {
    return this.#failure;
  }

  poke(): void {
    if (this.#saving !== null || this.#closed.signal.aborted) return;
    const state = this.#options.state();
    const [next] = unsavedRuns(state, this.#journal.current.marks.savedRun);
    if (next === undefined || (typeof next !== 'string' && !isOver(next.phase))) return;
    this.#work(this.#save(next));
  }

  close(): void {
    this.#closed.abort();
  }

  #watched(write: WriteResult): WriteResult {
    return async (result, signal) => {
      try {
        const written = await write(result, signal);
        this.#failure = null;
        return written;
      } catch (thrown) {
        this.#failure = TuttiError.from(thrown).message;
        throw thrown;
      }
    };
  }

  #work(work: Promise<unknown>): void {
    this.#saving = work.catch(unlessDeposed).then(() => {
      this.#saving = null;
      this.poke();
    });
  }

  async #save(run: Run | string): Promise<void> {
    const { signal } = this.#closed;
    // Without a journal in the log, the next leader would take this run for saved.
    this.#journal.replicate().catch(unlessDeposed);
    const records = await saveResult(this.#options, run, signal);
    if (!signal.aborted) await this.#journal.record(records, { savedRun: idOf(run) });
  }
}

const idOf = (run: Run | string): string => (typeof run === 'string' ? run : run.id);

/** Lists the runs after `savedRun`. Of all but the last, the state has only the ids. */
export function unsavedRuns({ run, submissions }: ClusterState, savedRun: string | null): readonly (Run | string)[] {
  const later = submissions.slice(submissions.findLastIndex(({ runId }) => runId === savedRun) + 1);
  return [...new Set(later.map(({ runId }) => runId))].map((id) => (id === run?.id ? run : id));
}

/**
 * Writes a result to the bucket in every report format, and retries until the signal aborts. A run that is given by its
 * id comes from this node's history. Resolves with the record of its end, if the nodes keep records. Never rejects.
 */
export async function saveResult(
  options: SavingOptions,
  run: Run | string,
  signal: AbortSignal,
): Promise<readonly NewRecord[]> {
  const { log, source, state } = options;
  const runId = idOf(run);
  const reports: string[] = [];
  let report: RunReport | null = null;
  try {
    const result = await resultOf(options, run);
    report = result.report;
    for await (const url of writeReports(options, result, signal)) reports.push(url);
  } catch (thrown) {
    // An abort closes the renderer, whose error speaks of a shutdown even if the node has only lost its leadership.
    const why = signal.aborted ? 'this node no longer leads, or is shutting down' : TuttiError.from(thrown).message;
    log[signal.aborted ? 'info' : 'error']({ run: runId }, `could not write the result in every format: ${why}`);
  }
  if (source === null) return [];
  const plan = versionThatStarted(state(), runId, source.name);
  return [{ ...endRecord(runId, report, reports), ...(plan !== undefined && { plan }) }];
}

interface Result {
  readonly report: RunReport;
  /** The name of its objects, without the extension. */
  readonly name: string;
  readonly planText: string | null;
}

/** `key` begins with the time of the submission, in ISO 8601 without colons. */
const nameOf = (key: string, runId: string): string => `${key.slice(0, key.indexOf('.'))}Z-${runId}`;

/** Every node gets the same name, so a new leader finds what an earlier one has written. */
export const resultNameOf = ({ id, submittedAtUnixMs }: Run): string =>
  nameOf(new Date(submittedAtUnixMs).toISOString().replaceAll(':', ''), id);

async function resultOf({ history, nextTurn }: SavingOptions, run: Run | string): Promise<Result> {
  if (typeof run !== 'string') {
    const report = await buildReportInSlices(reportInput(run), nextTurn);
    return { report, name: resultNameOf(run), planText: run.planText };
  }
  const kept = (await history.list()).runs.find(({ id }) => id === run);
  if (kept === undefined) throw new TuttiError('RUN_NOT_FOUND', 'it is not in the history of this node');
  return { report: await history.open(kept.key), name: nameOf(kept.key, run), planText: null };
}

/** Yields the URL of each report. JSON comes first, because programs wait for it and the others can be made from it. */
export async function* writeReports(
  { clock, log, random, renderer: given, writeResult }: SavingOptions,
  { report, name, planText }: Result,
  signal: AbortSignal,
): AsyncGenerator<string> {
  if (writeResult === null) return;
  const { id: run } = report.run;
  const renderer = given ?? new ReportRenderer({ clock });
  const interrupt = (): void => void renderer.close();
  signal.addEventListener('abort', interrupt);
  const shownPlan = async (): Promise<ShownPlan> =>
    planText === null ? { missing: 'the history keeps no plans' } : { masked: await renderer.maskPlan(planText) };
  try {
    for (const format of ['json', ...derivedFormats] as const) {
      const plan = format === 'html' ? await shownPlan() : undefined;
      const content = await (format === 'json' ? jsonInSlices(report) : renderer.render(format, report, plan));
      const result = { object: `${name}.${format}`, content, contentType: contentTypes[format] };
      const retrying = { clock, log, random, signal };
      const written = await untilWritten(`the result of ${run}`, () => writeResult(result, signal), retrying);
      if (written === null) return;
      if (written.isNew) log.info({ run, where: written.where }, 'wrote the result');
      else log.debug({ run, where: written.where }, 'the result already exists');
      yield written.where;
    }
  } finally {
    signal.removeEventListener('abort', interrupt);
    await renderer.close();
  }
}
