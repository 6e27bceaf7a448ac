import type { Progress } from '../../../node/src/lib/progress.ts';
import type { StatusRecord } from '../../../node/src/for-infra/nodes.ts';
import { visibleText } from '../../../node/src/lib/escape/terminal.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { liveBucketOf, objectOf } from '../outputs.ts';
import type { StackContext } from './context.ts';
import { CloudFailure } from '../failure.ts';
import { mayRetry } from '../google/requests.ts';
import { type LiveRun, liveRunReader } from './live-progress.ts';
import { runOf } from './status-log.ts';
import { readIncomplete, type StoredResult } from './stored-results.ts';
import {
  type ReadableStorage,
  type Upload,
  type UploadOutcome,
  type UploadResult,
  type UploadState,
  UploadTracker,
} from './upload-tracker.ts';
import { explainEveryMs, patienceMs } from './wake/silent-nodes.ts';

export type { UploadOutcome } from './upload-tracker.ts';

const pollMs = 3_000;
const reportEveryMs = 30_000;
/** By default, the nodes stop after a day. */
const defaultMaxQueuedMs = 86_400_000;

export interface FollowContext extends Pick<StackContext, 'nowMs' | 'pause' | 'signal'> {
  readonly storage: ReadableStorage;
  readonly progress: Progress;
  /**
   * Gets the state of the wait every few seconds, in short pieces, and the lines of `explainSilence`. Without it, `progress`
   * gets a line now and then.
   */
  readonly onWait?: (figures: readonly string[], run: string | null, explanation: readonly string[]) => void;
}

/** Nodes that are `stopped` or `missing` cannot elect a leader. Missing nodes may just not be listed yet. */
export type NodesState = 'running' | 'starting' | 'stopped' | 'missing';

export interface FollowedUpload extends Upload {
  readonly timeoutMs: number;
  /** How much time in the queue does not count towards the timeout. */
  readonly maxQueuedMs?: number;
  /** Whether the queue may take longer still, for as long as the leader shows that another run is in progress. */
  readonly outwaitsRuns?: boolean;
  /** Called now and then until the plan starts. The plan counts as queued while the nodes start, but not while stopped. */
  readonly wake?: () => Promise<NodesState>;
  /** Says why the plan has not started. Called while no run has been seen for minutes, and if the time is up before a start. */
  readonly explainSilence?: (hasAnswered: boolean) => Promise<readonly string[]>;
  /** Reports only warnings and failures, for a caller that shows the run itself. */
  readonly isSilent?: true;
}

/**
 * Follows an upload until it has a result, can no longer get one, or the time is up, which does not stop the run. Rejects
 * if the signal aborts, if Google refuses a request for good, or if the result is unreadable.
 */
export async function followUpload(context: FollowContext, upload: FollowedUpload): Promise<UploadOutcome> {
  const { nowMs, pause, progress, signal, storage } = context;
  const { submission, timeoutMs, maxQueuedMs = defaultMaxQueuedMs, wake, explainSilence, isSilent = false } = upload;
  const tracker = new UploadTracker(storage, upload);
  const told = new Set<string>();
  const tell: Progress = (line, level) => {
    if (!told.has(line)) progress(line, level);
    told.add(line);
  };
  const readLiveRun = liveRunReader(storage, liveBucketOf(objectOf(submission).bucket), nowMs, tell);
  const startedMs = nowMs();
  let [checkedMs, reportedMs, concludedMs] = [startedMs, startedMs, startedMs];
  let [queuedMs, behindRunMs] = [0, 0];
  let nodes: NodesState | undefined;
  let explainAtMs = startedMs + patienceMs;
  let explanation: readonly string[] = [];
  let state: UploadState = { record: null, lines: [], conclusion: null };
  for (;;) {
    const before = state;
    try {
      state = await tracker.check();
    } catch (thrown) {
      // A test may take hours, and the user's network may fail in between.
      if (signal.aborted || thrown instanceof CloudFailure || !mayRetry(thrown)) throw thrown;
      tell(`cannot look for the result; retrying: ${(thrown as Error).message}`);
    }
    const { conclusion, lines, record } = state;
    for (const { text, level } of lines) if (!isSilent || level !== undefined) tell(text, level);
    const live = isSilent || timeoutMs === 0 || conclusion !== null ? null : await readLiveRun();
    if (
      before.record === null
        ? nodes === 'starting'
        : before.record.state === 'queued' && nodes !== 'stopped' && nodes !== 'missing'
    ) {
      if (upload.outwaitsRuns && live !== null) behindRunMs += nowMs() - checkedMs;
      else queuedMs += nowMs() - checkedMs;
    }
    checkedMs = nowMs();
    const isTimeUp = checkedMs - startedMs - behindRunMs - Math.min(queuedMs, maxQueuedMs) >= timeoutMs;
    if (conclusion?.outcome.kind !== before.conclusion?.outcome.kind) concludedMs = checkedMs;
    if (conclusion !== null && (isTimeUp || (state !== before && checkedMs - concludedMs >= conclusion.graceMs)))
      return withIncomplete(context, upload, state, conclusion.outcome);
    const passed = `${Math.round((checkedMs - startedMs) / 1000)} s${record === null ? '' : ` (${record.state})`}`;
    if (conclusion !== null || live !== null || runOf(record) !== null)
      [explanation, explainAtMs] = [[], checkedMs + patienceMs];
    else if (explainSilence !== undefined && timeoutMs > 0 && (isTimeUp || checkedMs >= explainAtMs)) {
      [explanation, explainAtMs] = [await explainSilence(record !== null), checkedMs + explainEveryMs];
      if (context.onWait === undefined && !isTimeUp && explanation.length > 0) tell(explanation.join('\n'), 'warning');
    }
    if (isTimeUp) {
      const message = [`no result of ${submission} within ${passed}`, ...explanation].join('\n');
      return withIncomplete(context, upload, state, { kind: 'timeout', exitCode: exitCodes.noCluster, message });
    }
    const figures = describeWait(record, live);
    context.onWait?.(figures, runOf(record), explanation);
    if (checkedMs - reportedMs >= reportEveryMs) {
      reportedMs = checkedMs;
      if (!isSilent && context.onWait === undefined)
        progress(
          `still waiting for the result of ${submission} after ${passed}${live === null ? '' : `: ${figures.join(', ')}`}`,
        );
      if (conclusion === null && runOf(record) === null) nodes = await wake?.();
    }
    await pause(pollMs);
  }
}

/** Only the upload's own run has its figures shown, so that nobody takes those of another run for them. */
function describeWait(record: StatusRecord | null, live: LiveRun | null): readonly string[] {
  const run = runOf(record);
  if (live !== null && live.id === run) return [live.stage, ...live.figures].map(visibleText);
  if (live !== null && record?.state === 'queued') return [`queued behind ${live.id}`, live.stage].map(visibleText);
  return [run === null ? (record?.state ?? 'waiting for the leader') : `waiting for ${visibleText(run)}`];
}

/** Adds to a failure what surviving nodes have saved of the run. */
async function withIncomplete(
  { progress, signal, storage }: FollowContext,
  { bucket }: Upload,
  { record }: UploadState,
  outcome: UploadOutcome,
): Promise<UploadOutcome> {
  const run = runOf(record);
  if (outcome.kind === 'result' || run === null) return outcome;
  try {
    const incomplete = await readIncomplete(storage, bucket, run);
    if (incomplete === null) return outcome;
    return {
      ...outcome,
      incomplete,
      message: `${outcome.message}; an incomplete result is in ${incomplete.reports[0]!}`,
    };
  } catch (thrown) {
    if (signal.aborted) throw thrown;
    progress(`cannot look for an incomplete result: ${(thrown as Error).message}`);
    return outcome;
  }
}

/**
 * Waits for the result of an upload. Rejects with a CloudFailure after any other outcome of `followUpload`, but first
 * calls `onIncomplete` if a part of the result exists.
 */
export async function awaitResult(
  context: StackContext & { readonly printer: { readonly progress: Progress } },
  upload: FollowedUpload,
  onIncomplete?: (result: StoredResult) => Promise<void>,
): Promise<UploadResult> {
  const outcome = await followUpload({ ...context, progress: context.printer.progress }, upload);
  if (outcome.kind === 'result') return outcome;
  if (outcome.incomplete) await onIncomplete?.(outcome.incomplete);
  const whileUp = 'to see what the cluster is doing: tutti cloud status, tutti cloud logs';
  throw new CloudFailure(
    outcome.kind === 'overwritten' ? `${outcome.message}; to run it, upload it again` : outcome.message,
    outcome.exitCode,
    outcome.exitCode === exitCodes.noCluster ? { whileUp } : {},
  );
}
