import type { Reloaded } from '../../cluster/coordinator/run-service.ts';
import { backoffMs, sharedServiceBackoff } from '../../lib/async/backoff.ts';
import { deferred } from '../../lib/async/deferred.ts';
import { waitUntil } from '../../lib/clock.ts';
import { type ErrorCode, TuttiError } from '../../lib/errors.ts';
import { versionOf } from './names.ts';
import { type SourcedPlan, type SourceListener, VersionError } from './source.ts';
import { PlanVersions } from './plan-versions.ts';
import { StopWatcher } from './stop-watcher.ts';
import { PlanSubmitter, type PlanSubmitterOptions } from './plan-submitter.ts';
import { taskQueue } from '../../lib/async/task-queue.ts';

/** The pause after a transient failure, such as a file that has not arrived yet. */
const retryAfterMs = 1_000;

export interface PlanSourceControllerOptions extends Omit<
  PlanSubmitterOptions,
  'versions' | 'stops' | 'isRefusalFinal'
> {
  /** Resolves once no member is missing, or the wait for them has timed out. */
  readonly untilComplete: () => Promise<void>;
  /** In [0, 1). */
  readonly random: () => number;
  /** Ends the process, with CLUSTER_ON_CONFIG_ERROR=exit. If null, the source is read again. */
  readonly onConfigError: ((error: TuttiError) => void) | null;
}

/** Problems of the source or its plan, not of the cluster. */
const configErrors: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'SOURCE_FAILED',
  'CONSUL_FAILED',
  'GCS_FAILED',
  'PLAN_INVALID',
  'NOT_SET_UP',
]);

/**
 * Reads the source that all nodes share, submits its plan and watches for changes, during one term of a leader (ADR
 * 90). A new leader needs nothing from the old one's controller: the replicated state says which plan became which run,
 * and what is wrong with the source.
 */
export class PlanSourceController {
  readonly #options: PlanSourceControllerOptions;
  readonly #versions: PlanVersions;
  readonly #submitter: PlanSubmitter;
  readonly #stops: StopWatcher | null;
  readonly #closed = new AbortController();
  /** Attempts run one at a time, whether started by a timer, a change of the source or a person. */
  readonly #inTurn = taskQueue();
  /** Resolves when a person asks for the plan, which ends the wait for missing members. */
  #asked = deferred<undefined>();
  /** Aborts an automatic read, so that a reload need not wait for it. */
  #unasked = new AbortController();
  #failures = 0;
  #cancelRetry: () => void = () => undefined;
  #endWatch: () => void = () => undefined;

  /** A new leader does not read the source again if its plan has had its answer. */
  constructor(options: PlanSourceControllerOptions) {
    this.#options = options;
    const { context, journal, onConfigError, source } = options;
    const { stopRequests: requests } = source;
    // A node that exits on an error, or waits for its only plan, is meant to run that plan once the error is mended.
    const isRefusalFinal = source.watch !== null && onConfigError === null;
    const versions = (this.#versions = new PlanVersions({ ...options, isRefusalFinal }));
    const take = (version: string): Promise<boolean> => versions.take(version);
    this.#stops = requests === undefined ? null : new StopWatcher({ ...options, requests, take });
    this.#submitter = new PlanSubmitter({ ...options, versions, stops: this.#stops, isRefusalFinal });
    if (source.watch !== null) {
      const readsAgain = !isRefusalFinal && journal.answerTo()?.state === 'refused';
      this.#endWatch = source.watch(
        readsAgain ? (journal.decision()?.submissionId ?? null) : journal.lastVersion(),
        this.#listener(),
      );
    } else if (journal.decision() === undefined || context.state().sourceProblem?.isWaiting === true) this.#fetch();
  }

  /** Call this when the replicated state has changed. */
  poke(): void {
    this.#stops?.poke();
    const plan = this.#submitter.takeWaiting();
    if (plan !== null) this.#offer(plan);
  }

  close(): void {
    this.#closed.abort();
    this.#stops?.close();
    this.#cancelRetry();
    this.#endWatch();
  }

  /**
   * Reads the source now. Rejects with NOT_LEADER if this node loses the leadership in the meantime, or like
   * `PlanDelivery.reload`.
   */
  reload(): Promise<Reloaded> {
    this.#asked.resolve(undefined);
    // Abort any automatic read. If the source hangs, the client would give up before that read and its own have both
    // failed.
    this.#unasked.abort();
    this.#unasked = new AbortController();
    return this.#inTurn(async () => {
      this.#asked = deferred();
      try {
        const plan = await this.#recording(this.#read(this.#closed.signal));
        if (this.#options.source.watch === null) this.#cancelRetry();
        return await this.#submitter.submit(plan, true, () => Promise.resolve());
      } catch (thrown) {
        const error = this.#closed.signal.aborted ? noLongerLeads() : TuttiError.from(thrown);
        // The caller gets the error. An automatic retry follows only while the cluster has no plan.
        if (this.#options.journal.decision() === undefined) await this.#failed(error, () => this.#fetch());
        else if (configErrors.has(error.code)) await this.#versions.note(error.message);
        throw error;
      }
    });
  }

  #listener(): SourceListener {
    let announced: string | null | undefined;
    // A version counts as found only once, because a reload may find a newer one while its files are being read.
    const onVersion = (version: string | null | undefined): void => {
      if (version !== undefined && version !== announced) this.#versions.found((announced = version));
    };
    return {
      onVersion,
      onPlan: (plan) => {
        onVersion(versionIn(plan));
        this.#offer(plan);
      },
      onFailure: (error) => {
        onVersion(versionIn(error));
        void this.#attempt(() => Promise.reject(error));
      },
    };
  }

  #fetch(): void {
    void this.#attempt(async () => {
      const { signal } = this.#unasked;
      try {
        return await this.#read(AbortSignal.any([this.#closed.signal, signal]));
      } catch (thrown) {
        if (signal.aborted) return null;
        throw thrown;
      }
    });
  }

  /** Submits a plan that has been read. Each retry looks for its missing files again. */
  #offer(plan: SourcedPlan): void {
    let attempts = 0;
    void this.#attempt(async () => {
      if (attempts++ === 0 || plan.missing === undefined) return plan;
      return plan.missing.readAgain(this.#closed.signal).catch((thrown: unknown) => {
        if (thrown instanceof VersionError && thrown.isPermanent) throw thrown;
        // A file that cannot be read now is still missing.
        return plan;
      });
    });
  }

  async #read(signal: AbortSignal): Promise<SourcedPlan> {
    const { journal, source } = this.#options;
    const before = this.#versions.stored;
    const since = journal.queuedVersion() ?? journal.lastVersion();
    const read = await source.fetch(signal, before ?? since).catch((thrown: unknown) => TuttiError.from(thrown));
    const version = versionIn(read);
    if (version !== undefined) {
      // If the watch has found another version in the meantime, only a new read can tell which is the newer one.
      if (![before, version].includes(this.#versions.stored)) return this.#read(signal);
      this.#versions.found(version);
    }
    if (read instanceof TuttiError) throw read;
    return read;
  }

  /** Passes on the outcome of a read, after recording a failure. */
  #recording<Read>(read: Promise<Read>): Promise<Read> {
    return read.catch(async (thrown: unknown) => {
      await this.#versions.recordFailedRead(TuttiError.from(thrown));
      throw thrown;
    });
  }

  /**
   * Never rejects. A failed attempt is repeated after a pause, unless a watched source reports the change itself.
   * `read` resolves with null if `reload` has aborted it; `reload` then reads the source itself.
   */
  #attempt(read: () => Promise<SourcedPlan | null>): Promise<void> {
    return this.#inTurn(async () => {
      try {
        const plan = await this.#recording(read());
        if (plan === null || this.#closed.signal.aborted) return;
        await this.#submitter.submit(plan, false, (isStackReady) => this.#untilComplete(isStackReady));
        this.#failures = 0;
      } catch (thrown) {
        await this.#failed(TuttiError.from(thrown), () => void this.#attempt(read));
      }
    });
  }

  async #untilComplete(isStackReady: () => boolean): Promise<void> {
    const { context, untilComplete } = this.#options;
    const { clock } = context;
    const signal = AbortSignal.any([this.#closed.signal, this.#unasked.signal]);
    const untilJoined = async (): Promise<void> => {
      while (!signal.aborted && !isStackReady()) await waitUntil(clock, clock.nowMs() + retryAfterMs, signal);
    };
    await Promise.race([untilComplete().then(untilJoined), this.#asked.promise]);
    if (this.#closed.signal.aborted) throw noLongerLeads();
  }

  async #failed(error: TuttiError, again: () => void): Promise<void> {
    if (this.#closed.signal.aborted) return;
    const { log, onConfigError, random, source } = this.#options;
    const { code, message } = error;
    if (code === 'RUN_IN_PROGRESS') {
      // Waiting would not change this decision, and every node reports it from the replicated state.
      log.error({ source: source.name }, `plan not run; it will not be retried automatically: ${message}`);
      return;
    }
    if (!configErrors.has(code)) {
      // An upgrade takes a while, so every node reports what the plan is waiting for.
      if (code === 'UPGRADE_NEEDED') await this.#versions.note(message);
      log.debug({ source: source.name, code, why: message }, 'could not submit the plan yet; retrying');
      this.#retryAfter(retryAfterMs, again);
      return;
    }
    await this.#versions.note(message);
    // Once the cluster has decided on a plan, it does no harm if the source is unavailable or empty for a moment.
    const isNeeded = code === 'PLAN_INVALID' || this.#options.journal.decision() === undefined;
    if (onConfigError !== null && this.#submitter.currentRunId() === null && isNeeded) return onConfigError(error);
    this.#failures += 1;
    if (source.watch === null) this.#retryAfter(backoffMs(this.#failures, random, sharedServiceBackoff), again);
  }

  #retryAfter(ms: number, again: () => void): void {
    const { clock } = this.#options.context;
    this.#cancelRetry();
    if (this.#closed.signal.aborted) return;
    this.#cancelRetry = clock.at(clock.nowMs() + ms, again);
  }
}

/** Returns the version that a read has found: null if the source is empty, and undefined if it could not be reached. */
function versionIn(read: SourcedPlan | TuttiError): string | null | undefined {
  if (!(read instanceof TuttiError)) return versionOf(read.submissionId);
  if (read instanceof VersionError) return read.version;
  return read.code === 'SOURCE_FAILED' ? null : undefined;
}

const noLongerLeads = (): TuttiError => new TuttiError('NOT_LEADER', 'this node is not the leader');
