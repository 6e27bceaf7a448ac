import { unlessAborted } from '../../lib/async/deferred.ts';
import { sleep, waitUntil } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { formatDurationMs } from '../../lib/text/units.ts';
import type { LiveRun, LiveView, RunProgress } from '../../load/result/progress.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { ProgressLine } from '../terminal/progress-line.ts';
import { hasEnded } from '../terminal/progress-text.ts';
import type { RunClient } from './client.ts';
import { announceLeaderChanges } from './leader-changes.ts';
import { type StopAnswer, stopRun } from './stop-run.ts';
import { withSurvivorResult } from './survivors.ts';

export const pollIntervalMs = 500;
/** The charts gain a column each second. A node reads its own replica, so it times out only if it hangs. */
const livePollTimes = { intervalMs: 1_000, timeoutMs: 2_000 };
/** A follower writes its history later than the leader, and a deposed leader may name an earlier run for a while. */
const maxHistoryAttempts = 20;
/** Leaves time to ask other nodes if one hangs. */
const stopTimeoutMs = 3_000;

/** The time limits of a command that is killed soon after its cancellation. */
export interface Deadlines {
  /** Resolves when there is no more time to wait for the end of the run. */
  readonly overdue: Promise<void>;
  /** Settles like `request`, but rejects with TIMEOUT when the time for this kind of request is over. */
  readonly limit: <Result>(request: Promise<Result>, kind: 'change' | 'result') => Promise<Result>;
}

export interface FollowOptions {
  /** Shows the progress and any change of leader. The caller ends it. */
  readonly line?: Pick<ProgressLine, 'usesLive' | 'show' | 'say'>;
  /** Called after each poll that finds the run in progress. */
  readonly onProgress?: (progress: RunProgress) => void;
  readonly cancelled?: AbortSignal;
  /** With `leave`, the default, a cancellation rejects and the run continues. With `stop`, it stops the run. */
  readonly onCancel?: 'leave' | 'stop';
  readonly onStopped?: (answer: StopAnswer) => void;
  /** With deadlines, a stop that fails rejects, and a stopped run that ends too late gives its result so far. */
  readonly deadlines?: Deadlines;
  /** Wraps each request to the leader, for a caller that can repair its connections. */
  readonly retrying?: <Answer>(request: () => Promise<Answer>) => Promise<Answer>;
}

/**
 * Follows the run with this id to its end, whatever runs after it, and returns its result from the leader or else from
 * the history of any node. Without either, rejects with a `NoLeaderError`, which has the result of a survivor, or with
 * RUN_NOT_FOUND if the leader no longer has the run.
 */
export async function followRun(client: RunClient, runId: string, options: FollowOptions = {}): Promise<RunReport> {
  const { cancelled = new AbortController().signal, onCancel = 'leave' } = options;
  const done = new AbortController();
  const result = finalResult(client, runId, options, done.signal);
  try {
    return await unlessAborted(result, cancelled, () => new Error('interrupted'));
  } catch (thrown) {
    if (!cancelled.aborted || onCancel === 'leave') throw thrown;
    return await stopAndAwait(client, runId, options, result);
  } finally {
    done.abort();
  }
}

async function finalResult(
  client: RunClient,
  runId: string,
  options: FollowOptions,
  signal: AbortSignal,
): Promise<RunReport> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      const current = await showRun(client, runId, options, signal);
      if (current?.runId !== runId) throw replaced(runId, current?.runId);
      return await leadersResult(client, runId, options);
    } catch (thrown) {
      const { code } = TuttiError.from(thrown);
      if (signal.aborted || (code !== 'RUN_NOT_FOUND' && code !== 'NO_LEADER')) throw thrown;
      const kept = await keptResult(client, runId);
      if (kept !== null) return kept;
      if (code === 'NO_LEADER') throw await withSurvivorResult(client, runId, thrown);
      if (attempt === maxHistoryAttempts) throw thrown;
      await pause(client, signal);
    }
  }
}

async function stopAndAwait(
  client: RunClient,
  runId: string,
  options: FollowOptions,
  result: Promise<RunReport>,
): Promise<RunReport> {
  const { deadlines, line, onStopped } = options;
  try {
    const stopping = stopRun(client, runId, null, { timeoutMs: stopTimeoutMs });
    const answer = await (deadlines?.limit(stopping, 'change') ?? stopping);
    onStopped?.(answer);
  } catch (thrown) {
    const { code, message } = TuttiError.from(thrown);
    // A run that is not found has ended by itself, and still has a result.
    if (code !== 'RUN_NOT_FOUND') {
      if (deadlines !== undefined) throw thrown;
      line?.say(`could not stop ${runId}, so it runs to its end: ${message}`);
    }
  }
  if (deadlines === undefined) return result;
  const inTime = await Promise.race([result, deadlines.overdue.then(() => null)]);
  if (inTime !== null) return inTime;
  const soFar = leadersResult(client, runId, options).catch(() => result);
  return deadlines.limit(Promise.race([result, soFar]), 'result');
}

const askLeader = <Answer>({ retrying }: FollowOptions, request: () => Promise<Answer>): Promise<Answer> =>
  retrying?.(request) ?? request();

async function leadersResult(client: RunClient, runId: string, options: FollowOptions): Promise<RunReport> {
  const report = await askLeader(options, () => client.get<RunReport>('/result'));
  if (report.run.id !== runId) throw replaced(runId, report.run.id);
  return report;
}

/** Asks all nodes, because one that was down or joined later lacks the run. */
async function keptResult(client: RunClient, runId: string): Promise<RunReport | null> {
  const path = `/runs/${encodeURIComponent(runId)}`;
  const report = await client.anyNode<RunReport>({ method: 'GET', path, headers: {}, body: null });
  // The route also accepts the beginning of an id.
  return report?.run.id === runId ? report : null;
}

function replaced(runId: string, next: string | undefined): TuttiError {
  const what =
    next === undefined ? `the cluster has lost ${runId}` : `${runId} has ended, and ${next} has started since`;
  return new TuttiError('RUN_NOT_FOUND', `${what}; none of the given nodes has its result in its history`);
}

/** Returns the last run of the cluster, or null before the first one. */
export function currentRun(client: RunClient): Promise<RunProgress | null> {
  return client.get<RunProgress>('/run').catch((error: unknown) => {
    if (error instanceof TuttiError && error.code === 'RUN_NOT_FOUND') return null;
    throw error;
  });
}

/**
 * Shows the run for as long as it is in progress, and returns the leader's run after that, which may be another. Rejects
 * with NO_LEADER if the cluster stops responding, and when `signal` is aborted.
 */
export async function showRun(
  client: RunClient,
  runId: string,
  options: Pick<FollowOptions, 'line' | 'onProgress' | 'retrying'>,
  signal: AbortSignal,
): Promise<RunProgress | null> {
  const { line, onProgress } = options;
  const ended = new AbortController();
  const isOver = AbortSignal.any([signal, ended.signal]);
  let live: LiveRun | null = null;
  const background = Promise.all([
    line && announceLeaderChanges(client, (sentence) => line.say(sentence), isOver),
    line?.usesLive && pollLiveRun(client, runId, (newer) => (live = newer), isOver),
  ]);
  try {
    // Only `/run` decides whether the run has ended, because it comes from the leader.
    for (let progress: RunProgress | null = null; ; await pause(client, signal)) {
      progress = await nextProgress(client, progress, options, signal);
      signal.throwIfAborted();
      if (progress?.runId !== runId) return progress;
      line?.show(progress, () => live);
      if (hasEnded(progress)) return progress;
      onProgress?.(progress);
    }
  } finally {
    ended.abort();
    await background;
  }
}

async function pause({ clock }: RunClient, signal: AbortSignal): Promise<void> {
  await waitUntil(clock, clock.nowMs() + pollIntervalMs, signal);
  signal.throwIfAborted();
}

/** Asks the leader for the progress. Waits beyond the client's patience for as long as the run may resume. */
async function nextProgress(
  client: RunClient,
  last: RunProgress | null,
  options: FollowOptions,
  signal: AbortSignal,
): Promise<RunProgress | null> {
  const withinMs = last?.resumesWithinMs ?? 0;
  const deadlineMs = client.clock.nowMs() + withinMs;
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await askLeader(options, () => currentRun(client));
    } catch (thrown) {
      if (TuttiError.from(thrown).code !== 'NO_LEADER' || client.clock.nowMs() >= deadlineMs) throw thrown;
      signal.throwIfAborted();
      const note = `no leader responds; the run resumes if the nodes are back within ${formatDurationMs(withinMs)}`;
      if (attempt === 0) options.line?.say(note);
      await pause(client, signal);
    }
  }
}

/**
 * Calls `onLive` each second with the most advanced replica of the run, until `signal` is aborted. Nodes that are down
 * or cut off are ignored, and never delay the progress.
 */
async function pollLiveRun(
  client: RunClient,
  runId: string,
  onLive: (live: LiveRun) => void,
  signal: AbortSignal,
): Promise<void> {
  for await (const views of client.poll<LiveView>('/live', livePollTimes, signal)) {
    const [newest] = views
      .flatMap(({ run }) => (run?.progress.runId === runId ? [run] : []))
      .sort((one, other) => other.progress.requests - one.progress.requests);
    if (newest !== undefined) onLive(newest);
  }
}

/**
 * Waits until the leader's outputs have delivered the run that has ended, or until `signal` is aborted, and returns what
 * they could not deliver. Never rejects, because the result is already there.
 */
export async function outputProblems(
  client: RunClient,
  runId: string,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  let isPending = false;
  while (signal?.aborted !== true) {
    const progress = await client.get<RunProgress>('/run').catch(() => null);
    if (progress?.runId !== runId) break;
    if (progress.outputs?.done !== false) return progress.outputs?.problems ?? [];
    isPending = true;
    await sleep(client.clock, pollIntervalMs);
  }
  return isPending ? [`cannot tell whether the last metrics of ${runId} were delivered; see the leader's log`] : [];
}
