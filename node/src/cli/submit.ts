import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { RunProgress } from '../cluster/coordinator/run-service.ts';
import { TuttiError } from '../lib/errors.ts';
import { exitCodes } from '../lib/exit-codes.ts';
import { onStopRequest } from '../lib/stop-requests.ts';
import { exitCodeOf } from '../load/results/verdict.ts';
import type { PlanFiles } from '../load/plan/files/plan-files.ts';
import type { RunReport } from '../load/results/report.ts';
import type { ClusterClient } from './client.ts';
import { clientOf, type ClusterOptions, nodesOf } from './connect.ts';
import { announceLeaderChanges } from './leader-changes.ts';
import { checkOutputFiles, printJson, printLine, printNote, printReport } from './output.ts';
import { loadPlanOrUrl, type LoadedPlan } from './plan-file.ts';
import { type ProgressLine, progressLine } from './progress.ts';
import type { UrlOptions } from './url-plan.ts';

const pollIntervalMs = 500;

/**
 * Runs `tutti submit`. With --wait it shows the progress of the run, prints the report and exits with the run's exit
 * code.
 */
export async function submit(
  file: string,
  options: ClusterOptions & UrlOptions & { readonly wait?: true; readonly idempotencyKey?: string },
): Promise<void> {
  if (options.out !== undefined && options.wait !== true)
    throw new TuttiError('SETTINGS_INVALID', '--out needs --wait, because there is no result before the run has ended');
  const loaded = await loadPlanOrUrl(file, options);
  await checkOutputFiles(options.out);
  const client = clientOf(options);
  const accepted = await send(client, loaded, options.idempotencyKey ?? randomUUID());
  if (accepted.missing.length > 0) printNote(missingNodesText(accepted.missing));
  if (options.wait !== true) {
    if (options.json) return printJson(accepted);
    return printLine(`${accepted.created ? 'accepted as' : 'already accepted as'} ${accepted.run_id}`);
  }
  // Ctrl-C ends only this command, which may surprise a user who wanted to end the load.
  const stop = (): never => {
    // The terminal shows ^C on the line of the progress.
    console.error();
    printNote(`${accepted.run_id} continues on the cluster; to stop it: tutti stop --node ${nodesOf(options)}`);
    process.exit(exitCodes.interrupted);
  };
  onStopRequest({ stop });
  const report = await follow(client, accepted.run_id, progressLine(options));
  await printReport(report, { ...options, plan: { text: loaded.text } });
  process.exitCode = exitCodeOf(report);
}

export function missingNodesText(missing: readonly string[]): string {
  return `the run starts without nodes that are not connected: ${missing.join(', ')}`;
}

export interface Accepted {
  readonly run_id: string;
  readonly created: boolean;
  readonly missing: readonly string[];
}

async function send(
  client: ClusterClient,
  { displayName, files, text }: Pick<LoadedPlan, 'displayName' | 'files' | 'text'>,
  key: string,
): Promise<Accepted> {
  // The nodes check the plan again and may run another version, so they need the file name for their error messages.
  const path = `/config?file=${encodeURIComponent(displayName)}`;
  const { body, type } = files === undefined ? { body: text, type: 'application/yaml' } : await formOf(text, files);
  const headers = { 'content-type': type, 'idempotency-key': key };
  try {
    return await client.post<Accepted>(path, headers, body);
  } catch (thrown) {
    const error = TuttiError.from(thrown);
    if (error.code !== 'OUTCOME_UNKNOWN') throw error;
    const again = `The plan may have been accepted. To retry without starting a second run: --idempotency-key ${key}`;
    throw new TuttiError(error.code, `${error.message}\n${again}`, { cause: error });
  }
}

/** Packs a plan and its files as `POST /config` takes them. */
async function formOf(text: string, files: PlanFiles): Promise<{ readonly body: Buffer; readonly type: string }> {
  const form = new FormData();
  form.set('plan', text);
  for (const [name, base64] of Object.entries(files))
    form.append('file', new Blob([Buffer.from(base64, 'base64')]), name);
  const packed = new Response(form);
  return { body: Buffer.from(await packed.arrayBuffer()), type: packed.headers.get('content-type')! };
}

/** Shows the progress of the run and any change of leader until the run has ended, and returns its report. */
async function follow(client: ClusterClient, runId: string, line: ProgressLine): Promise<RunReport> {
  const ended = new AbortController();
  const telling = announceLeaderChanges(client, (sentence) => line.say(sentence), ended.signal);
  try {
    return await watch(client, runId, line);
  } catch (thrown) {
    const error = TuttiError.from(thrown);
    if (error.code === 'NO_LEADER') line.say(`lost contact with the cluster; ${runId} may still be running`);
    throw error;
  } finally {
    ended.abort();
    await telling;
    line.end();
  }
}

async function watch(client: ClusterClient, runId: string, line: ProgressLine): Promise<RunReport> {
  for (;;) {
    const progress = await client.get<RunProgress>('/run');
    if (progress.runId !== runId)
      throw new TuttiError('RUN_NOT_FOUND', `${runId} has ended, and ${progress.runId} has started since`);
    line.show(progress);
    if (progress.state === 'finished' || progress.state === 'aborted') break;
    await delay(pollIntervalMs);
  }
  return client.get<RunReport>('/result');
}
