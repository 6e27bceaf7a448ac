import { mayHaveLoad } from '../../cluster/brake.ts';
import type { LeaderContext } from '../../cluster/coordinator/context.ts';
import { stopAsLeader } from '../../cluster/coordinator/leader-runs.ts';
import { backoffMs } from '../../lib/async/backoff.ts';
import { taskQueue } from '../../lib/async/task-queue.ts';
import { TuttiError } from '../../lib/errors.ts';
import { decodeUnicode } from '../../lib/text/decode-unicode.ts';
import type { LeaderJournal } from '../status/leader-journal.ts';
import type { NewRecord } from '../status/records.ts';
import type { StopRequests, StoredRequest } from './source.ts';

/** The longest interval between two checks while load is sent. */
const busyPollMs = 2_000;
const afterFailure = { firstMs: 2_000, maxMs: 15_000 };

export interface StopWatcherOptions {
  readonly requests: StopRequests;
  readonly context: LeaderContext;
  readonly journal: LeaderJournal;
  /** Resolves with whether an earlier cluster has answered this version of the plan. */
  readonly isTaken: (version: string) => Promise<boolean>;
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

  /** Answers any request that is older than the run, and then calls `submit`, with no other check in between. */
  beforeRun<Result>(runId: string, submit: () => Promise<Result>): Promise<Result> {
    return this.#inTurn(() => this.#check(runId).then(submit));
  }

  async #poll(): Promise<void> {
    const { context, random, requests } = this.#options;
    this.#polledRun = this.#runWithLoad();
    await this.#inTurn(() => this.#check(null));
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
      // An idle cluster commits nothing here, so that it can still be downgraded.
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
    return [...(run === null ? [] : [await this.#stop(run, why)]), ...(await this.#dropPlans(Infinity, why))];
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
      ...(subject === 'all' || wasIdle ? await this.#dropPlans(request.order, why) : []),
    ];
    return answers.length > 0 ? answers : ignored('no run is in progress');
  }

  async #stop(runId: string, why: string): Promise<NewRecord> {
    const { context } = this.#options;
    context.log.info({ run: runId }, `stopping the run, because ${why}`);
    await stopAsLeader(context, { tenant: null, runId });
    return { state: 'stopping', run: runId, message: why };
  }

  /** Returns the records that keep the waiting plan, and an unread one, from starting, unless they are newer. */
  async #dropPlans(upToOrder: number, why: string): Promise<readonly NewRecord[]> {
    const { isTaken, journal, requests } = this.#options;
    const stored = await requests.storedPlan(this.#closed.signal, journal.queuedVersion() ?? journal.lastVersion());
    const queued = journal.queuedVersion();
    const versions = queued === undefined || queued === stored?.version ? [] : [queued];
    if (
      stored !== null &&
      stored.order <= upToOrder &&
      journal.isOpen(stored.version) &&
      !(await isTaken(stored.version))
    )
      versions.push(stored.version);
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
  try {
    const match = /^["']?stop(?:\s+(all|run-[\w.]{1,40}))?["']?$/.exec(decodeUnicode(content).trim().toLowerCase());
    return match === null ? null : (match[1] ?? '');
  } catch {
    return null; // The content is not text.
  }
}
