import { TuttiError } from '../../lib/errors.ts';
import { LastMessage } from '../../lib/log-throttle.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { ClusterClient } from '../cluster/client.ts';
import { describeLoadEnd, type StopAnswer, stopCurrentRun, stopRun } from '../cluster/stop-run.ts';
import { currentRun, outputProblems, showRun } from '../cluster/follow-run.ts';
import type { ProgressLine } from '../terminal/progress-line.ts';
import type { CommandHost, RemoteRun } from './cluster.ts';

const reopenAfterMs = 2_000;
/** The nodes cost money while the command waits. */
const lastPushMs = 60_000;
/** How many nodes a stop tries. Any node that gets it tells the others. */
const maxStopAttempts = 3;

type StopIfInterrupted = (client: ClusterClient) => Promise<void>;

const stoppedText = (answer: StopAnswer): string => `stopped ${answer.run_id}: ${describeLoadEnd(answer)}`;
const firstLineOf = (thrown: unknown): string => (thrown as Error).message.split(/:?\n/)[0]!;

/**
 * Shows the progress of the run, and returns its result. An interrupt stops the run, which then has `stoppingMs` to
 * deliver its result. Rejects if there is no result, or if the user interrupts again.
 */
export async function followToResult(
  host: CommandHost,
  run: RemoteRun,
  line: ProgressLine,
  stoppingMs: number,
): Promise<RunReport> {
  const { first, second } = host.interrupts;
  const stop = { isDone: false };
  const announceStop = (): void => {
    const text = 'stopping the run; to skip its result: Ctrl-C again';
    if (line.drawsCharts) line.say(text);
    else host.say(text);
  };
  // This listener comes first, so the user sees the message before the cluster answers.
  if (first.aborted) announceStop();
  else first.addEventListener('abort', announceStop);
  let runId: string | null = null;
  try {
    runId = (await run.awaitStart()).run!.runId;
    return await follow(host, run, runId, line, () => (stop.isDone = true));
  } catch (interruption) {
    if (!first.aborted) throw interruption;
    try {
      if (stop.isDone || (await stopThroughAnyNode(host, run, runId)))
        return await run.awaitResult(second, host.say, stoppingMs);
      host.say('the run has not started yet; it will if the cluster stays up');
    } catch (thrown) {
      if (!second.aborted) host.say(`no result of the stopped run: ${(thrown as Error).message}`);
    }
    throw interruption;
  } finally {
    first.removeEventListener('abort', announceStop);
  }
}

/** An interrupt stops the run through the tunnel that shows it, because a new tunnel takes seconds. */
async function follow(
  host: CommandHost,
  run: RemoteRun,
  runId: string,
  line: ProgressLine,
  onStopped: () => void,
): Promise<RunReport> {
  const { first } = host.interrupts;
  const ended = new AbortController();
  const stop: StopIfInterrupted = async (client) => {
    if (!first.aborted) return;
    try {
      line.say(stoppedText(await stopRun(client, runId)));
      onStopped();
    } catch (thrown) {
      line.say(`cannot stop the run through the open tunnel: ${firstLineOf(thrown)}`);
    }
  };
  const drawn = draw(host, run, runId, line, AbortSignal.any([first, ended.signal]), stop);
  try {
    return await run.awaitResult(first, (text) => line.say(text));
  } finally {
    ended.abort();
    await drawn;
    line.end();
  }
}

/** Waits for the leader's last push of metrics, and returns what it could not deliver. Never rejects. */
export function awaitLastPush({ interrupts }: CommandHost, run: RemoteRun, runId: string): Promise<readonly string[]> {
  const signal = AbortSignal.any([interrupts.second, AbortSignal.timeout(lastPushMs)]);
  return run
    .withClient(0, signal, (client) => outputProblems(client, runId, signal))
    .catch((thrown: unknown) => [`cannot tell whether the last metrics were delivered: ${(thrown as Error).message}`]);
}

/** Draws the run until `signal` aborts, and takes a new tunnel after each failure. Never rejects. */
async function draw(
  { pause }: CommandHost,
  run: RemoteRun,
  runId: string,
  line: ProgressLine,
  signal: AbortSignal,
  stop: StopIfInterrupted,
): Promise<void> {
  const isOver = (): boolean => signal.aborted;
  const lastProblem = new LastMessage();
  for (let attempt = 0; !isOver(); attempt += 1) {
    try {
      return await run.withClient(attempt, signal, async (client) => {
        let stopping: Promise<void> | undefined;
        const onAbort = (): void => void (stopping = stop(client));
        signal.addEventListener('abort', onAbort);
        await showRun(client, runId, { line }, signal).finally(() => {
          signal.removeEventListener('abort', onAbort);
          return stopping;
        });
      });
    } catch (thrown) {
      const problem = firstLineOf(thrown);
      if (lastProblem.changesTo(problem) && !isOver())
        line.say(`the run continues, but its progress is unavailable; retrying: ${problem}`);
      await pause(reopenAfterMs, signal).catch(() => undefined);
    }
  }
}

/**
 * Stops the run or, before its id is known, the current one. Resolves with false if none has started yet. Rejects if the
 * cluster cannot be reached.
 */
async function stopThroughAnyNode(
  { interrupts: { second }, say }: CommandHost,
  run: RemoteRun,
  runId: string | null,
): Promise<boolean> {
  const stop = async (client: ClusterClient): Promise<boolean> => {
    try {
      say(stoppedText(await (runId === null ? stopCurrentRun(client) : stopRun(client, runId))));
      return true;
    } catch (thrown) {
      if (TuttiError.from(thrown).code !== 'RUN_NOT_FOUND') throw thrown;
      return (await currentRun(client)) !== null;
    }
  };
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await run.withClient(attempt, second, stop);
    } catch (thrown) {
      if (second.aborted || attempt + 1 >= Math.min(maxStopAttempts, run.nodeCount)) throw thrown;
    }
  }
}
