import { ClusterClient } from '../../../../node/src/cli/cluster/client.ts';
import type { ProgressLine } from '../../../../node/src/cli/terminal/progress-line.ts';
import { currentRun, outputProblems, showRun } from '../../../../node/src/cli/cluster/watch.ts';
import {
  describeLoadEnd,
  stopCurrentRun,
  stopRun as stopNamedRun,
  type StopAnswer,
} from '../../../../node/src/cli/cluster/stop-run.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import type { StackOutputs } from '../../outputs.ts';
import type { CloudContext } from '../command.ts';
import { apiOf } from '../deployed.ts';
import { type AwaitedResult, awaitResult } from '../results.ts';

/** How long the client waits for a leader. An election between continents takes less. */
const patienceMs = 10_000;
const reopenAfterMs = 2_000;
/** The nodes cost money while the command waits. */
const lastPushMs = 60_000;
/** How many nodes a stop tries. Any node that gets it tells the others. */
const maxStopAttempts = 3;

type StopIfInterrupted = (client: ClusterClient, runId: string) => Promise<void>;

const stoppedText = (answer: StopAnswer): string => `stopped ${answer.run_id}: ${describeLoadEnd(answer)}`;

/**
 * Shows the progress of the current run until its result is in the bucket, and returns the result. The progress comes
 * through a tunnel to a node; if the tunnel fails, the result still arrives. An interrupt stops the run through the same
 * tunnel, because a new one takes seconds, and then calls `onStopped`. Rejects as `awaitResult` does.
 */
export async function followRun(
  context: CloudContext,
  outputs: StackOutputs,
  awaited: AwaitedResult,
  line: ProgressLine,
  onStopped: () => void,
): Promise<RunReport> {
  const ended = new AbortController();
  const stop: StopIfInterrupted = async (client, runId) => {
    if (!context.signal.aborted) return;
    try {
      line.say(stoppedText(await stopNamedRun(client, runId)));
      onStopped();
    } catch (thrown) {
      line.say(`cannot stop the run through the open tunnel: ${(thrown as Error).message.split(/:?\n/)[0]}`);
    }
  };
  const drawn = draw(context.boundTo(AbortSignal.any([context.signal, ended.signal])), outputs, line, stop);
  try {
    const printer = { ...context.printer, progress: (text: string) => line.say(text) };
    return (await awaitResult({ ...context, printer }, { ...awaited, isSilent: true })).report;
  } finally {
    ended.abort();
    await drawn;
    line.end();
  }
}

/** Waits for the leader's last push of metrics, and returns what it could not deliver. Never rejects. */
export function awaitLastPush(context: CloudContext, outputs: StackOutputs, runId: string): Promise<readonly string[]> {
  const signal = AbortSignal.any([context.secondSignal, AbortSignal.timeout(lastPushMs)]);
  return withClient(context.boundTo(signal), outputs, 0, (client) => outputProblems(client, runId, signal)).catch(
    (thrown: unknown) => [`cannot tell whether the last metrics were delivered: ${(thrown as Error).message}`],
  );
}

/** Draws the run through a tunnel, and tries the next node after each failure. Never rejects. */
async function draw(
  context: CloudContext,
  outputs: StackOutputs,
  line: ProgressLine,
  stop: StopIfInterrupted,
): Promise<void> {
  const { signal } = context;
  const isOver = (): boolean => signal.aborted;
  let lastProblem = '';
  for (let attempt = 0; !isOver(); attempt += 1) {
    try {
      return await withClient(context, outputs, attempt, async (client) => {
        const run = await currentRun(client);
        if (run === null) return;
        let stopping: Promise<void> | undefined;
        const onAbort = (): void => void (stopping = stop(client, run.runId));
        signal.addEventListener('abort', onAbort);
        await showRun(client, run.runId, line, signal).finally(() => {
          signal.removeEventListener('abort', onAbort);
          return stopping;
        });
      });
    } catch (thrown) {
      const [problem = ''] = (thrown as Error).message.split(/:?\n/);
      if (problem !== lastProblem && !isOver()) line.say(`cannot show the run, which goes on; retrying: ${problem}`);
      lastProblem = problem;
      await context.pause(reopenAfterMs).catch(() => undefined);
    }
  }
}

/** Stops the current run. Resolves with false if none has started yet. Rejects if the cluster cannot be reached. */
export async function stopRun(context: CloudContext, outputs: StackOutputs): Promise<boolean> {
  const stop = async (client: ClusterClient): Promise<boolean> => {
    try {
      context.printer.progress(stoppedText(await stopCurrentRun(client)));
      return true;
    } catch (thrown) {
      if (TuttiError.from(thrown).code !== 'RUN_NOT_FOUND') throw thrown;
      return (await currentRun(client)) !== null;
    }
  };
  for (let attempt = 0; ; attempt += 1) {
    try {
      return await withClient(context, outputs, attempt, stop);
    } catch (thrown) {
      if (context.signal.aborted || attempt + 1 >= Math.min(maxStopAttempts, outputs.nodes.length)) throw thrown;
    }
  }
}

async function withClient<Value>(
  { secrets, tunnels }: CloudContext,
  outputs: StackOutputs,
  attempt: number,
  use: (client: ClusterClient) => Promise<Value>,
): Promise<Value> {
  const token = outputs.apiToken === null ? null : (await secrets.read(outputs.apiToken)).trim();
  const tunnel = await tunnels.open(apiOf(outputs, outputs.nodes[attempt % outputs.nodes.length]!), 0);
  try {
    return await use(new ClusterClient({ nodes: [tunnel.url], token, patienceMs }));
  } finally {
    await tunnel.close();
  }
}
