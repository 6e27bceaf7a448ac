import { ClusterClient } from '../../../../node/src/cli/cluster/client.ts';
import type { ProgressLine } from '../../../../node/src/cli/terminal/progress-line.ts';
import { currentRun, outputProblems, showRun } from '../../../../node/src/cli/cluster/watch.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import type { StackOutputs } from '../../outputs.ts';
import type { CloudContext } from '../command.ts';
import { apiOf } from '../deployed.ts';
import { type AwaitedResult, awaitResult } from '../results.ts';
import { isActive } from '../tunnel/cluster-report.ts';

/** How long the client waits for a leader. An election between continents takes less. */
const patienceMs = 10_000;
const reopenAfterMs = 2_000;
/** The nodes cost money while the command waits. */
const lastPushMs = 60_000;

/**
 * Shows the progress of the current run until its result is in the bucket, and returns the result. The progress comes
 * through a tunnel to a node; if the tunnel fails, the result still arrives. Rejects as `awaitResult` does.
 */
export async function followRun(
  context: CloudContext,
  outputs: StackOutputs,
  awaited: AwaitedResult,
  line: ProgressLine,
): Promise<RunReport> {
  const ended = new AbortController();
  const drawn = draw(context.boundTo(AbortSignal.any([context.signal, ended.signal])), outputs, line);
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
  return withClient(context.boundTo(signal), outputs, { attempt: 0, token: null }, (client) =>
    outputProblems(client, runId, signal),
  ).catch((thrown: unknown) => [`cannot tell whether the last metrics were delivered: ${(thrown as Error).message}`]);
}

/** Draws the run through a tunnel, and tries the next node after each failure. Never rejects. */
async function draw(context: CloudContext, outputs: StackOutputs, line: ProgressLine): Promise<void> {
  const { signal } = context;
  const isOver = (): boolean => signal.aborted;
  let lastProblem = '';
  for (let attempt = 0; !isOver(); attempt += 1) {
    try {
      return await withClient(context, outputs, { attempt, token: null }, async (client) => {
        const run = await currentRun(client);
        if (run !== null) await showRun(client, run.runId, line, signal);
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
  const token = outputs.apiToken === null ? null : (await context.secrets.read(outputs.apiToken)).trim();
  return withClient(context, outputs, { attempt: 0, token }, async (client) => {
    const run = await currentRun(client);
    if (run !== null && isActive(run))
      await client.post('/stop', { 'content-type': 'application/json' }, JSON.stringify({ run_id: run.runId }));
    return run !== null;
  });
}

async function withClient<Value>(
  { tunnels }: CloudContext,
  outputs: StackOutputs,
  { attempt, token }: { readonly attempt: number; readonly token: string | null },
  use: (client: ClusterClient) => Promise<Value>,
): Promise<Value> {
  const tunnel = await tunnels.open(apiOf(outputs, outputs.nodes[attempt % outputs.nodes.length]!), 0);
  try {
    return await use(new ClusterClient({ nodes: [tunnel.url], token, patienceMs }));
  } finally {
    await tunnel.close();
  }
}
