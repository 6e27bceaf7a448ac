import { mayHaveLoad } from '../../cluster/brake.ts';
import type { LeaderContext } from '../../cluster/coordinator/context.ts';
import { stopAsLeader } from '../../cluster/coordinator/leader-runs.ts';
import { backoffMs } from '../../lib/async/backoff.ts';
import { taskQueue } from '../../lib/async/task-queue.ts';
import { TuttiError } from '../../lib/errors.ts';
import { orNull } from '../../lib/or-null.ts';
import { decodeText } from '../../lib/text/decode-text.ts';
import type { LeaderJournal } from '../status/leader-journal.ts';
import type { NewRecord } from '../status/records.ts';
import type { StopRequests, StoredRequest } from './source.ts';

/** The longest interval between two checks while load is sent. */
const busyPollMs = 2_000;
const afterFailure = { firstMs: 2_000, maxMs: 15_000 };
/** After this many failed checks in a row, the nodes probably may not read requests, and plans start without a check. */
const maxFailures = 3;

export interface StopWatcherOptions {
  readonly requests: StopRequests;
  readonly context: LeaderContext;
  readonly journal: LeaderJournal;
  /** Keeps later clusters from starting this version. Resolves with false if an earlier one has answered it. */
  readonly take: (version: string) => Promise<boolean>;
  readonly random: () => number;
}

/**
 * Answers the stop requests beside a shared plan, during one term of a leader. A request stops a run only if it names
 * the run, or was not there yet at a check during that run. No clocks are compared for this (ADR 135).
 */
export class StopWatcher {
  readonly #options: StopWatcherOptions;
  readonly #closed = new AbortController();
  readonly #inTurn = taskQueue();
  #cancelPoll: () => void = () => undefined;
  #polledRun: string | null | undefined;
  #failures = 0;

  constructor(options: StopWatcherOptions) {
    this.#options = options;
  }

  /** Checks at once if a run has begun or ended. */
  poke(): void {
    if (this.#polledRun !== this.#runWithLoad()) void this.#poll();
  }

  close(): void {
    this.#closed.abort();
    this.#cancelPoll();
  }

  /** Answers the request, if there is a new one. Never rejects. */
  check(): Promise<void> {
    return this.#inTurn(() => this.#check(null));
  }

  /**
   * Answers any request that is older than the run, and then calls `submit`, with no other check in between. `isChecked`
   * is false if the check has failed and is worth another try.
   */
  beforeRun<Result>(runId: string, submit: (isChecked: boolean) => Promise<Result>): Promise<Result> {
    return this.#inTurn(async () => {
      const standby = this.#runWithLoad();
      await this.#check(runId);
      if (this.#closed.signal.aborted) throw new TuttiError('NOT_LEADER', 'this node is not the leader');
      const hasFailed = this.#failures > 0;
      try {
        return await submit(!hasFailed || this.#failures >= maxFailures);
      } finally {
        // If no run has taken its place, the standby load must remain stoppable.
        if (!hasFailed && standby !== null && this.#runWithLoad() === standby)
          await this.#options.journal.record([], { stoppableRun: standby });
      }
    });
  }

  async #poll(): Promise<void> {
    const { context, random, requests } = this.#options;
    this.#polledRun = this.#runWithLoad();
    await this.check();
    const usualMs = this.#runWithLoad() === null ? requests.pollMs : Math.min(requests.pollMs, busyPollMs);
    const pauseMs = Math.max(usualMs, this.#failures === 0 ? 0 : backoffMs(this.#failures, random, afterFailure));
    this.#cancelPoll();
    if (!this.#closed.signal.aborted)
      this.#cancelPoll = context.clock.at(context.clock.nowMs() + pauseMs, () => void this.#poll());
  }

  /** Never rejects, because plans must run even if the nodes may not read stop requests. */
  async #check(nextRun: string | null): Promise<void> {
    const { context, journal, requests } = this.#options;
    const { signal } = this.#closed;
    try {
      const stoppableRun = nextRun ?? this.#runWithLoad();
      const [request, hasMarker] = await Promise.all([requests.read(signal), requests.isDeployed?.(signal)]);
      signal.throwIfAborted();
      const { marks } = journal.current;
      if (marks.isDeployed && hasMarker === false)
        await journal.record(await this.#endWithStack(), { isDeployed: false });
      const isNew = request !== null && request.version !== marks.stopRequest;
      const answers = isNew ? (await this.#answer(request)).map((each) => ({ ...each, request: request.version })) : [];
      // An idle cluster commits nothing here.
      const isDeployed = hasMarker === true && (marks.isDeployed || stoppableRun !== null);
      await journal.record(answers, { stopRequest: request?.version ?? null, stoppableRun, isDeployed });
      if (request !== null && subjectOf(request) !== null) await requests.remove?.(request);
      this.#failures = 0;
    } catch (thrown) {
      if (this.#failures++ === 0 && !signal.aborted)
        context.log.warn({}, `cannot check ${requests.name} for a stop; retrying: ${TuttiError.from(thrown).message}`);
    }
  }

  async #endWithStack(): Promise<readonly NewRecord[]> {
    const why = 'the stack is being deleted';
    const run = this.#runWithLoad();
    return [...(run === null ? [] : [await this.#stop(run, why)]), ...(await this.#dropPlans(Infinity, true, why))];
  }

  async #answer(request: StoredRequest): Promise<readonly NewRecord[]> {
    const { context, journal, requests } = this.#options;
    const subject = subjectOf(request);
    const ignored = (message: string): NewRecord[] => [{ state: 'ignored', message }];
    if (subject === null) return ignored(`${requests.name} is not a stop request; to stop a run, write "stop" into it`);
    const why = 'a stop was requested';
    const run = this.#runWithLoad();
    if (subject.startsWith('run-'))
      return subject === run ? [await this.#stop(run, why)] : ignored(`${subject} is not in progress`);
    const { stoppableRun } = journal.current.marks;
    if (run !== null && run !== stoppableRun)
      return ignored(`this request may be older than ${run}; to stop that run, send the request again`);
    // If a run has ended since the last check, the request was meant for that run, and not for the next plan.
    const wasIdle = !context.state().submissions.some(({ runId }) => runId === stoppableRun);
    const answers = [
      ...(run === null ? [] : [await this.#stop(run, why)]),
      ...(await this.#dropPlans(request.order, subject === 'all' || wasIdle, why)),
    ];
    return answers.length > 0 ? answers : ignored('no run is in progress');
  }

  async #stop(runId: string, why: string): Promise<NewRecord> {
    const { context } = this.#options;
    context.log.info({ run: runId }, `stopping the run, because ${why}`);
    await stopAsLeader(context, { tenant: null, runId });
    return { state: 'stopping', run: runId, message: why };
  }

  /**
   * Returns the records that keep older uploads from starting. One without an answer is always dropped: it may have been
   * meant to change the load of the stopped run, and would now start another.
   */
  async #dropPlans(upToOrder: number, dropsQueued: boolean, why: string): Promise<readonly NewRecord[]> {
    const { journal, requests, take } = this.#options;
    const stored = await requests.storedPlan(this.#closed.signal, journal.queuedVersion() ?? journal.lastVersion());
    const queued = journal.queuedVersion();
    const versions = queued === undefined || queued === stored?.version ? [] : [queued];
    const isDropped = stored !== null && stored.order <= upToOrder && (dropsQueued || stored.version !== queued);
    if (isDropped && journal.isOpen(stored.version) && (await take(stored.version))) versions.push(stored.version);
    return versions.map((plan) => ({ state: 'superseded', plan, message: `the plan will not run, because ${why}` }));
  }

  #runWithLoad(): string | null {
    const { run } = this.#options.context.state();
    return run !== null && mayHaveLoad(run) ? run.id : null;
  }
}

/**
 * Returns what follows the word "stop": nothing, "all" or the id of a run. Returns null for any other content, which may
 * be a file of a plan. Quotes are allowed, because `echo` writes them on Windows.
 */
function subjectOf({ content }: StoredRequest): string | null {
  const text = orNull(() => decodeText(content)) ?? '';
  const match = /^["']?stop(?:\s+(all|run-[\w.]{1,40}))?["']?$/.exec(text.trim().toLowerCase());
  return match === null ? null : (match[1] ?? '');
}
