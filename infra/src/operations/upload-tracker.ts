import type { ProgressLine } from '../../../node/src/lib/progress.ts';
import { type StatusRecord, versionOf } from '../../../node/src/for-infra/nodes.ts';
import { type ExitCode, exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { exitCodeOf } from '../../../node/src/load/judgement.ts';
import { objectOf } from '../outputs.ts';
import type { Storage, StoredObject } from '../google/storage.ts';
import { isDecisionOn, progressOf, runOf, stateOf, StatusLog, writtenSince } from './status-log.ts';
import {
  type IncompleteResult,
  readResult,
  reportsOf,
  resultNameOf,
  resultNames,
  type StoredResult,
} from './stored-results.ts';

/** How long a record may arrive after a later record, or after its result. */
const lateRecordMs = 15_000;
/** How long a result may arrive after the next run has started. */
const lateResultMs = 60_000;

export type ReadableStorage = Pick<Storage, 'list' | 'read' | 'stat'>;

export interface Upload {
  /** The results bucket. */
  readonly bucket: string;
  /** The version of the plan: gs://bucket/object#generation. */
  readonly submission: string;
  /** Google's time of the upload. Without it, the time is read from the plan, unless that has been overwritten. */
  readonly uploadedAt?: string;
  /** `tutti reload` can run a version again. Its uploader follows the first run, and others may want the newest. */
  readonly wantsNewestRun?: true;
}

export interface UploadResult extends StoredResult {
  readonly kind: 'result';
  readonly exitCode: ExitCode;
  /** The gs:// URLs of the reports, JSON first. */
  readonly reports: readonly string[];
}

export interface UploadFailure {
  /** `overwritten` means that the version never ran, and `lost` that its run left no result. */
  readonly kind: 'refused' | 'superseded' | 'overwritten' | 'lost' | 'timeout';
  readonly exitCode: ExitCode;
  readonly message: string;
  readonly incomplete?: IncompleteResult;
}

export type UploadOutcome = UploadResult | UploadFailure;

interface Conclusion {
  readonly outcome: UploadOutcome;
  /** How long the outcome must stay the same before it is certain, because an object may be late. */
  readonly graceMs: number;
}

export interface UploadState {
  /** The record that says where the upload stands. */
  readonly record: StatusRecord | null;
  /** Everything that the user should have been told so far. */
  readonly lines: readonly ProgressLine[];
  readonly conclusion: Conclusion | null;
}

/** Works out from the buckets where one upload stands. Reads nothing that is older than the upload. */
export class UploadTracker {
  readonly #storage: ReadableStorage;
  readonly #upload: Upload;
  readonly #log: StatusLog;
  /** The versions that have replaced the upload. Google does not promise that generations increase. */
  readonly #laterVersions = new Set<string>();
  readonly #results = new Map<string, StoredResult>();
  #uploadedAt: string | null;
  #isDeleted = false;

  constructor(storage: ReadableStorage, upload: Upload) {
    this.#storage = storage;
    this.#upload = upload;
    this.#log = new StatusLog(storage, upload.bucket);
    this.#uploadedAt = upload.uploadedAt ?? null;
  }

  /** Rejects as Storage and `readResult` do. */
  async check(): Promise<UploadState> {
    const { bucket, submission } = this.#upload;
    await this.#checkPlan();
    const objects = writtenSince(await this.#storage.list(bucket), this.#uploadedAt);
    const followsFirst = this.#uploadedAt !== null && !this.#upload.wantsNewestRun;
    const records = await this.#log.read(objects, (one) => !followsFirst && isDecisionOn(one, submission));
    const first = followsFirst ? records.find((one) => one.plan === submission && runOf(one) !== null) : undefined;
    const record = stateOf(first === undefined ? records : records.filter(({ run }) => run === first.run), submission);
    if (record === null) return { record, ...(await this.#withoutRecord(objects, records)) };
    const run = runOf(record);
    const lines = records
      .filter((one) => (['stopping', 'interrupted'].includes(one.state) ? one.run === run : one.plan === submission))
      .filter(({ state }) => ['queued', 'started', 'applied', 'stopping', 'interrupted'].includes(state))
      .flatMap(progressOf);
    return { record, lines, conclusion: await this.#conclude(record, objects, records) };
  }

  /** Resolves with whether the upload is still in the bucket, and has yet to start. Rejects as `check` does. */
  async isPending(): Promise<boolean> {
    const { conclusion, record } = await this.check();
    return conclusion === null && runOf(record) === null && !this.#isDeleted && this.#laterVersions.size === 0;
  }

  async #checkPlan(): Promise<void> {
    const [url = '', generation] = this.#upload.submission.split('#');
    const { bucket, object } = objectOf(url);
    const plan = await this.#storage.stat(bucket, object);
    this.#isDeleted = plan === null;
    if (plan === null) return;
    if (plan.generation === generation) this.#uploadedAt ??= plan.updated;
    else this.#laterVersions.add(`${url}#${plan.generation}`);
  }

  async #conclude(
    record: StatusRecord,
    objects: readonly StoredObject[],
    records: readonly StatusRecord[],
  ): Promise<Conclusion | null> {
    const { submission } = this.#upload;
    const { message, state } = record;
    if (state === 'refused' || state === 'superseded') return failure(state, `${submission} was ${state}: ${message}`);
    const run = runOf(record);
    const next = records.slice(records.indexOf(record)).find((one) => one.state === 'started' && one.run !== run);
    // A new cluster on Cloud Run writes nothing about the plans and runs of an earlier cluster.
    if (run === null)
      return this.#laterVersions.has(next?.plan ?? '') ? this.#overwritten('while it was queued', lateRecordMs) : null;
    const name = resultNameOf(objects, run);
    if (name !== null) return this.#found(await this.#result(name), objects, state === 'ended' ? 0 : lateRecordMs);
    const lost = `${run} has left no result in gs://${this.#upload.bucket}`;
    if (state === 'ended') return failure('lost', `${lost}: ${message}`, record.reports?.length ? lateRecordMs : 0);
    return next === undefined ? null : failure('lost', `${lost}, and another run has started`, lateResultMs);
  }

  /** The leader has not read the upload, or its record is late, or it dates from a release that wrote none. */
  async #withoutRecord(
    objects: readonly StoredObject[],
    records: readonly StatusRecord[],
  ): Promise<Omit<UploadState, 'record'>> {
    const { submission } = this.#upload;
    const lines = [...this.#laterVersions].map((later) => ({ text: `another upload has replaced the plan: ${later}` }));
    let hasLaterResult = false;
    // Newest first, since that is most likely the awaited result.
    for (const name of resultNames(objects).toReversed()) {
      if (records.some(({ run, state }) => state === 'started' && name.endsWith(`-${run ?? ''}.json`))) continue;
      const result = await this.#result(name);
      const version = versionOf(result.report.run.submission ?? '');
      if (version === submission) return { lines, conclusion: this.#found(result, objects) };
      hasLaterResult ||= this.#laterVersions.has(version);
    }
    if (records.some(({ plan = '' }) => this.#laterVersions.has(plan)))
      return { lines, conclusion: this.#overwritten('before the leader read it', lateRecordMs) };
    if (this.#isDeleted)
      return { lines, conclusion: this.#overwritten('or deleted before the leader read it', lateResultMs) };
    return {
      lines,
      conclusion: hasLaterResult ? this.#overwritten('and has no result of its own', lateResultMs) : null,
    };
  }

  #overwritten(detail: string, graceMs: number): Conclusion {
    const message = `${this.#upload.submission} was overwritten ${detail}`;
    return failure('overwritten', message, graceMs);
  }

  #found(result: StoredResult, objects: readonly StoredObject[], graceMs = 0): Conclusion {
    const reports = reportsOf(this.#upload.bucket, objects, result.name);
    return { outcome: { kind: 'result', ...result, exitCode: exitCodeOf(result.report), reports }, graceMs };
  }

  async #result(name: string): Promise<StoredResult> {
    const result = this.#results.get(name) ?? (await readResult(this.#storage, this.#upload.bucket, name));
    this.#results.set(name, result);
    return result;
  }
}

const failureCodes = {
  refused: exitCodes.invalidInput,
  superseded: exitCodes.unexpected,
  overwritten: exitCodes.unexpected,
  lost: exitCodes.noCluster,
} as const;

const failure = (kind: keyof typeof failureCodes, message: string, graceMs = 0): Conclusion => ({
  outcome: { kind, exitCode: failureCodes[kind], message },
  graceMs,
});
