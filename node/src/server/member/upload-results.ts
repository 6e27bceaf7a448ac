import { setImmediate as nextTurn } from 'node:timers/promises';
import { type NewObject, writeNewObject } from '../../integrations/google/storage/write-object.ts';
import type { Settings } from '../../settings/schema.ts';
import { gcsClient } from '../clients/gcs-access.ts';
import type { ClusterState, Run } from '../../cluster/state/state.ts';
import { isOver } from '../../cluster/state/reducer/transitions.ts';
import { reportInput } from '../../cluster/state/views.ts';
import type { CommandResult } from '../../cluster/state/commands.ts';
import type { Consensus } from '../../consensus/index.ts';
import { backoffMs, sharedServiceBackoff } from '../../lib/async/backoff.ts';
import type { RetryTiming } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import type { NodeRuntime } from '../../cluster/node-runtime.ts';
import { ReportRenderer } from '../../report/thread/report-renderer.ts';
import { jsonInSlices } from '../../load/saved-results.ts';
import { buildReportInSlices } from '../../load/accounting.ts';
import { contentTypes, derivedFormats } from '../../report/formats.ts';
import { type RetryPolicy, withRetries } from '../../integrations/google/request.ts';

type ResultObject = Pick<NewObject, 'object' | 'content' | 'contentType'>;

/** Writes a result in one report format. If its name already exists, nothing is written and `isNew` is false. */
export type WriteResult = (
  result: ResultObject,
  signal: AbortSignal,
) => Promise<{ readonly isNew: boolean; readonly where: string }>;

/** Returns the function that writes results to GCS_RESULTS_BUCKET, or null if they stay in the cluster. */
export async function openResults(settings: Settings): Promise<WriteResult | null> {
  const { gcsResultsBucket: bucket } = settings;
  if (bucket === null) return null;
  const client = await gcsClient(settings, 'write');
  return async (result, signal) => ({
    isNew: await writeNewObject(client, { bucket, ...result }, signal),
    where: `gs://${bucket}/${result.object}`,
  });
}

export interface UploadResultsOptions extends RetryTiming {
  readonly write: WriteResult;
  readonly consensus: Pick<Consensus<CommandResult>, 'subscribe'>;
  readonly runtime: Pick<NodeRuntime, 'leading'>;
  readonly state: () => ClusterState;
  readonly log: Log;
}

/**
 * While this node leads, writes the result of each finished run in every report format to a place outside the cluster,
 * and retries until it succeeds. A new leader does the same for the last run. The names depend on the run alone, so a
 * new leader finds what an earlier one has written. Returns a function that stops the writing.
 */
export function uploadResults(options: UploadResultsOptions): () => void {
  const uploader = new ResultUploader(options);
  const unsubscribe = options.consensus.subscribe(() => uploader.look());
  uploader.look();
  return () => {
    unsubscribe();
    uploader.close();
  };
}

class ResultUploader {
  readonly #options: UploadResultsOptions;
  /** The last run whose result this leader started to write. */
  #runId: string | null = null;
  #pending: AbortController | null = null;

  constructor(options: UploadResultsOptions) {
    this.#options = options;
  }

  look(): void {
    const { log, runtime, state } = this.#options;
    if (runtime.leading() === null) {
      this.close();
      this.#runId = null;
      return;
    }
    const { run } = state();
    if (run === null || !isOver(run.phase) || run.id === this.#runId) return;
    if (this.#pending !== null)
      log.error({ run: this.#runId }, 'gave up writing the result of this run: the next run has ended');
    this.close();
    this.#runId = run.id;
    this.#pending = new AbortController();
    void this.#upload(run, this.#pending.signal);
  }

  close(): void {
    this.#pending?.abort();
    this.#pending = null;
  }

  /** Never rejects. JSON comes first, because programs wait for it and the other report formats can be made from it. */
  async #upload(run: Run, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#options;
    const renderer = new ReportRenderer({ clock });
    try {
      const report = await buildReportInSlices(reportInput(run), nextTurn);
      for (const format of ['json', ...derivedFormats] as const) {
        const plan = format === 'html' ? { masked: await renderer.maskPlan(run.planText) } : undefined;
        const content = await (format === 'json' ? jsonInSlices(report) : renderer.render(format, report, plan));
        const result = { object: `${nameOf(run)}.${format}`, content, contentType: contentTypes[format] };
        if (!(await this.#write(result, run.id, signal))) return;
      }
    } catch (thrown) {
      log.error({ run: run.id }, `could not write the result in every format: ${TuttiError.from(thrown).message}`);
    } finally {
      if (!signal.aborted) this.#pending = null;
      await renderer.close();
    }
  }

  /** Retries until the object exists. Returns false if the signal is aborted first. */
  async #write(result: ResultObject, runId: string, signal: AbortSignal): Promise<boolean> {
    const { clock, log, random, write } = this.#options;
    let lastFailure = '';
    const policy: RetryPolicy = (thrown, failures) => {
      const { message } = TuttiError.from(thrown);
      if (message !== lastFailure) log.error({ run: runId }, `could not write the result yet; retrying: ${message}`);
      lastFailure = message;
      return backoffMs(failures, random, sharedServiceBackoff);
    };
    if (signal.aborted) return false;
    // The policy never gives up, so only the signal makes this reject.
    const written = await withRetries(() => write(result, signal), policy, { clock, signal }).catch(() => null);
    if (written === null) return false;
    if (written.isNew) log.info({ run: runId, where: written.where }, 'wrote the result');
    else log.debug({ run: runId, where: written.where }, 'the result already exists');
    return true;
  }
}

/** Returns the same name on every node, because the time of the submission is in the replicated state. */
function nameOf({ id, submittedAtUnixMs }: Run): string {
  const submitted = new Date(submittedAtUnixMs)
    .toISOString()
    .replace(/\.\d+Z$/, 'Z')
    .replaceAll(':', '');
  return `${submitted}-${id}`;
}
