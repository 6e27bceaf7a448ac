import { setTimeout as delay } from 'node:timers/promises';
import type { Command } from 'commander';
import { TuttiError } from '../../lib/errors.ts';
import type { RunProgress } from '../../load/result/progress.ts';
import type { ClusterClient } from './client.ts';
import { addClusterOptions, clientOf, type ClusterOptions } from './connect.ts';
import { currentRun, pollIntervalMs } from './follow-run.ts';
import { afterSurvivorReport, reportRun } from './report-run.ts';
import { addSummaryOptions, checkOutputFiles } from '../output.ts';
import { type ProgressLine, progressLine } from '../terminal/progress-line.ts';
import { hasEnded } from '../terminal/progress-text.ts';

export function addWatchCommand(program: Command): void {
  const command = program.command('watch').description('Follow the current run of a cluster, then print its result.');
  addSummaryOptions(addClusterOptions(command))
    .option('--next', 'if no run is in progress, wait for the next one instead of printing the last result')
    .option('--quiet', 'show no progress')
    .addHelpText(
      'after',
      '\nThe command exits with the exit code of the run. Ctrl-C ends only this command, not the run.\n' +
        '\nExample:\n  tutti watch --node http://127.0.0.1:8081,http://127.0.0.1:8082 --out result.json\n',
    )
    .action(watch);
}

async function watch(options: ClusterOptions & { readonly next?: true }): Promise<void> {
  await checkOutputFiles(options.out);
  const client = clientOf(options);
  const line = progressLine(options);
  const current = await (options.next
    ? currentRun(client)
    : currentRun(client).catch(afterSurvivorReport(client, options)));
  const run = options.next === true ? await runInProgress(client, current, line) : current;
  if (run === null)
    throw new TuttiError('RUN_NOT_FOUND', 'this cluster has had no run yet; to wait for one: tutti watch --next');
  if (run === current && hasEnded(run))
    line.say(`${run.runId} has already ended; to wait for the next run: tutti watch --next`);
  line.end();
  await reportRun(client, run.runId, options);
}

/** Returns the current run if it is in progress, or else waits for the next one. */
async function runInProgress(
  client: ClusterClient,
  current: RunProgress | null,
  line: ProgressLine,
): Promise<RunProgress> {
  if (current !== null && !hasEnded(current)) return current;
  line.say('no run is in progress; waiting for the next one');
  for (;;) {
    await delay(pollIntervalMs);
    const next = await currentRun(client);
    // A plan may set the id of its run, so the next run can have the same id as the last one.
    if (next !== null && (next.runId !== current?.runId || !hasEnded(next))) return next;
  }
}
