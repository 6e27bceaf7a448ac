import { visibleLines } from '../../../../node/src/lib/escape/terminal.ts';
import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { bucketOf, type StackOutputs } from '../../outputs.ts';
import type { CloudContext } from '../command.ts';
import { runningNodes } from '../deployed.ts';
import { CloudFailure } from '../../failure.ts';
import { answerTimeoutMs, requestStop } from './request-stop.ts';
import { recordLines, StatusLog, unsavedRun } from '../../operations/status-log.ts';
import { resultNameOf } from '../../operations/stored-results.ts';

const pollMs = 2_000;

/**
 * Stops the run in progress, drops a queued plan, and waits at most `timeoutMs` for the result. A failure becomes a
 * warning, because the stack must be deleted in any case. Rejects only if the user interrupts.
 */
export async function saveRun(context: CloudContext, outputs: StackOutputs, timeoutMs: number): Promise<void> {
  const { printer, signal } = context;
  // This also ends a request that hangs.
  const timeout = AbortSignal.timeout(Math.ceil(timeoutMs));
  try {
    await stopAndWait(context.boundTo(AbortSignal.any([signal, timeout])), outputs, timeoutMs);
  } catch (thrown) {
    if (signal.aborted) {
      printer.progress('interrupted, so nothing was deleted; to delete without waiting for the run: --timeout 0');
      throw thrown;
    }
    const problem = thrown instanceof CloudFailure ? thrown.problem : (thrown as Error).message;
    const reason = timeout.aborted ? `gave up after ${timeoutMs / 1000} s` : visibleLines(problem);
    printer.progress(`the result of a run in progress may be lost: ${reason}`, 'warning');
  }
}

async function stopAndWait(context: CloudContext, outputs: StackOutputs, timeoutMs: number): Promise<void> {
  const { nowMs, printer } = context;
  const deadlineMs = nowMs() + timeoutMs;
  const bucket = bucketOf(outputs.results);
  const nodes = await runningNodes(context, outputs);
  if (nodes.length === 0) return;
  printer.progress('stopping any run in progress ...');
  const request = { run: null, all: true, nodes, timeoutMs: Math.min(answerTimeoutMs, timeoutMs) };
  const { answers, run: stopped } = await requestStop(context, outputs, request);
  for (const line of answers.flatMap(recordLines)) printer.progress(line);
  const run = stopped ?? (await unsavedRun(context, bucket));
  if (run === null) return;
  printer.progress(`waiting for the result of ${run} ...`);
  const url = `gs://${bucket}/${await awaitRun(context, bucket, run, deadlineMs - nowMs())}`;
  printer.progress(outputs.keepResults ? `saved ${url}` : `${url} will be deleted, since tutti:keepResults is false`);
}

/**
 * Waits until the reports of a run are in the bucket, and returns the name of its result. Rejects with a CloudFailure if
 * the run has ended without a result or the time is up, or as Storage does.
 */
export async function awaitRun(
  { nowMs, pause, storage }: CloudContext,
  bucket: string,
  run: string,
  timeoutMs: number,
): Promise<string> {
  const log = new StatusLog(storage, bucket);
  const deadlineMs = nowMs() + timeoutMs;
  for (;;) {
    const objects = await storage.list(bucket);
    const name = resultNameOf(objects, run);
    const records = await log.read(objects, (one) => one.run === run && ['started', 'ended'].includes(one.state));
    const ended = records.find((one) => one.run === run && one.state === 'ended');
    // The record of the end follows the other reports. An old result may have no records.
    const isWhole = ended !== undefined || !records.some((one) => one.run === run);
    if (name !== null && (isWhole || nowMs() >= deadlineMs)) return name;
    if (ended !== undefined && !ended.reports?.length)
      throw new CloudFailure(`${run} has left no result in gs://${bucket}: ${ended.message}`, exitCodes.noCluster);
    if (nowMs() >= deadlineMs)
      throw new CloudFailure(`no result of ${run} within ${Math.round(timeoutMs / 1000)} s`, exitCodes.noCluster);
    await pause(pollMs);
  }
}
