import { TuttiError } from '../../lib/errors.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import { onStopRequest } from '../../lib/process/stop-requests.ts';
import { exitCodeOf } from '../../load/judgement.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { printNote, type ReportOptions } from '../output.ts';
import { deliverReport } from '../results/deliver.ts';
import { type ProgressLine, progressLine } from '../terminal/progress-line.ts';
import type { ClusterClient } from './client.ts';
import { type ClusterOptions, nodeFlagsOf } from './connect.ts';
import { type FollowOptions, followRun, outputProblems } from './follow-run.ts';
import type { Cancellation } from './stop-on-exit.ts';
import { describeLoadEnd, type StopAnswer } from './stop-run.ts';
import { NoLeaderError, printBeforeFailure, withSurvivorResult } from './survivors.ts';

/**
 * Ends every command that waits: follows the run, prints its result and sets the exit code. With `cancellation`, a signal
 * stops the run; otherwise it ends only the command. Rejects as `followRun` does.
 */
export async function reportRun(
  client: ClusterClient,
  runId: string,
  options: ClusterOptions & ReportOptions,
  cancellation?: Cancellation,
): Promise<RunReport> {
  const report = await followWithNotes(client, runId, options, cancellation).catch((thrown: unknown) =>
    reportAndThrow(client, thrown, options),
  );
  await deliverReport(report, { plan: { client }, ...options });
  process.exitCode = report.run.ended === null ? exitCodes.stopped : exitCodeOf(report);
  for (const problem of await outputProblems(client, runId, cancellation?.signal)) printNote(`warning: ${problem}`);
  return report;
}

/** Follows the run, and says whether the target may still be under load, even with progress turned off. */
export async function followWithNotes(
  client: ClusterClient,
  runId: string,
  options: ClusterOptions,
  cancellation?: Cancellation,
): Promise<RunReport> {
  const line = progressLine(options);
  const say = (sentence: string): void => (options.quiet ? printNote(sentence) : line.say(sentence));
  const toStop = `to stop it: tutti stop ${nodeFlagsOf(options)}`;
  const toWatch = `for the final result: tutti result ${runId} ${nodeFlagsOf(options)}`;
  let atFailure = `${runId} may still be running; ${toStop}`;
  const onStopped = (answer: StopAnswer): void => {
    atFailure = `${runId} was stopped, but no reports were written; ${toWatch}`;
    say(`stopped ${runId}: ${describeLoadEnd(answer)}; the reports cover only a part of the plan`);
    line.say('waiting for the run to end (repeat to get the result so far)');
  };
  if (cancellation === undefined) exitAtSignal(line, `${runId} continues on the cluster; ${toStop}`);
  const stopping: FollowOptions | undefined = cancellation && {
    cancelled: cancellation.signal,
    onCancel: 'stop',
    onStopped,
    deadlines: cancellation,
  };
  try {
    const report = await followRun(client, runId, { line, ...stopping }).finally(() => line.end());
    if (report.run.ended === null)
      printNote(`${runId} is still ending, so the summary and the reports are partial; ${toWatch}`);
    return report;
  } catch (thrown) {
    const { code } = TuttiError.from(thrown);
    if (cancellation !== undefined && code !== 'RUN_NOT_FOUND') printNote(atFailure);
    else if (code === 'NO_LEADER')
      printNote(
        `lost contact with the cluster; ${runId} may still be running, because it does not need this command; ` +
          'to follow it through any node: tutti watch --node URL[,URL...]',
      );
    throw thrown;
  }
}

/** Ctrl-C ends only this command, which may surprise a user who wanted to end the load. */
function exitAtSignal(line: ProgressLine, note: string): void {
  onStopRequest({
    stop() {
      line.end();
      // The terminal has echoed ^C where the note would start. Begin a new line, unless the ^C was erased with the
      // charts.
      if (!line.drawsCharts) console.error();
      printNote(note);
      process.exit(exitCodes.interrupted);
    },
  });
}

/** Returns a handler that passes a failure on. If no leader responds, it first reports the newest run of any node. */
export const afterSurvivorReport =
  (client: ClusterClient, options: ReportOptions) =>
  async (thrown: unknown): Promise<never> =>
    reportAndThrow(client, await withSurvivorResult(client, null, thrown), options);

async function reportAndThrow(client: ClusterClient, thrown: unknown, options: ReportOptions): Promise<never> {
  if (thrown instanceof NoLeaderError && thrown.report !== null)
    await printBeforeFailure(thrown.report, { plan: { client }, ...options });
  throw thrown;
}
