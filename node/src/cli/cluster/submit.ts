import { randomUUID } from 'node:crypto';
import { TuttiError } from '../../lib/errors.ts';
import type { LoadedPlan, PlanOverrides } from '../../load/editing.ts';
import { type PlanFiles, withoutTops } from '../../load/plan/plan-files.ts';
import type { ClusterClient } from './client.ts';
import { clientOf, type ClusterOptions, nodesOf } from './connect.ts';
import { checkOutputFiles, printJson, printLine, printNote } from '../output.ts';
import { adviseWithoutPlan } from '../url/advice.ts';
import { isUrl } from '../url/request-options.ts';
import { loadPlanOrUrl } from '../plan/plan-file.ts';
import { adviseAcceptance, type BaselineOptions, withBaseline } from '../results/baseline-option.ts';
import { type PassedEnv, type PassEnvOptions, readPassedEnv, envNamesIn } from '../plan/pass-env.ts';
import { awaitSubmission, listenForCancellation } from './stop-on-exit.ts';
import { reportRun } from './report-run.ts';
import { refuseOutdatedNodes } from './outdated-nodes.ts';

/**
 * Runs `tutti submit`. With --wait it shows the progress of the run, prints the report and exits with the run's exit
 * code.
 */
export async function submit(
  file: string,
  options: ClusterOptions &
    PlanOverrides &
    PassEnvOptions &
    BaselineOptions & { readonly wait?: true; readonly stopOnExit?: true; readonly idempotencyKey?: string },
): Promise<void> {
  checkSummaryOptions(options);
  if (options.stopOnExit && options.wait !== true)
    throw new TuttiError(
      'SETTINGS_INVALID',
      '--stop-on-exit needs --wait, because the command otherwise exits as soon as the run is accepted',
    );
  const written = await loadPlanOrUrl(file, options);
  const passedEnv = readPassedEnv(options, written.plan, written.credentials);
  const connection = { ...options, node: nodesOf(options) };
  const loaded = await withBaseline(written, options, { history: 'cluster', connection });
  await checkOutputFiles(options.out);
  const client = clientOf(options);
  const cancellation = options.stopOnExit && listenForCancellation();
  const submission = sendPlan(client, loaded, options.idempotencyKey ?? randomUUID(), passedEnv);
  const accepted = await (cancellation ? awaitSubmission(submission, options, cancellation) : submission);
  for (const note of notesOn(accepted)) printNote(note);
  if (options.wait !== true) {
    if (options.json) return printJson(accepted);
    return printLine(`${accepted.created ? 'accepted as' : 'already accepted as'} ${accepted.run_id}`);
  }
  const report = await reportRun(client, accepted.run_id, { ...options, plan: { text: loaded.text } }, cancellation);
  if (isUrl(file)) adviseWithoutPlan(report);
  await adviseAcceptance(report);
}

/** Throws SETTINGS_INVALID if an option asks for a result for which the command does not wait. */
export function checkSummaryOptions(options: ClusterOptions & { readonly wait?: true }): void {
  const flag = (['out', 'verbose'] as const).find((name) => options[name] !== undefined);
  if (flag !== undefined && options.wait !== true)
    throw new TuttiError(
      'SETTINGS_INVALID',
      `--${flag} needs --wait, because there is no result before the run has ended`,
    );
}

/** Returns what the user should know about a run that the cluster has accepted. */
export function notesOn({ missing, warning }: Pick<Accepted, 'missing' | 'warning'>): readonly string[] {
  const without = `the run starts without nodes that are not connected: ${missing.join(', ')}`;
  return [...(missing.length > 0 ? [without] : []), ...(warning === undefined ? [] : [warning])];
}

export interface Accepted {
  readonly run_id: string;
  readonly created: boolean;
  readonly missing: readonly string[];
  readonly warning?: string;
}

/**
 * Submits the plan. Rejects with the node's error, with UPGRADE_NEEDED if a node is outdated, or with SETTINGS_INVALID
 * if the passed values would cross the network in clear text.
 */
export async function sendPlan(
  client: ClusterClient,
  { displayName, files, text, plan }: Pick<LoadedPlan, 'displayName' | 'files' | 'text'> & Partial<LoadedPlan>,
  key: string,
  passedEnv: PassedEnv = {},
): Promise<Accepted> {
  // The nodes check the plan again and may run another version, so they need the file name for their error messages.
  const path = `/config?file=${encodeURIComponent(displayName)}`;
  const passed = Object.keys(passedEnv);
  if (passed.length > 0) client.refuseClearText(`the values for the plan (${passed.join(', ')})`);
  const { body, type } =
    files === undefined && passed.length === 0
      ? { body: text, type: 'application/yaml' }
      : await formOf(text, files ?? {}, passedEnv);
  const headers = { 'content-type': type, 'idempotency-key': key };
  await refuseOutdatedNodes(client);
  try {
    return await client.post<Accepted>(path, headers, body);
  } catch (thrown) {
    const error = TuttiError.from(thrown);
    const unpassed = (plan ? envNamesIn(plan) : []).filter((name) => !Object.hasOwn(passedEnv, name));
    if (error.code === 'NOT_SET_UP' && unpassed.length > 0)
      throw new TuttiError(
        error.code,
        `${error.message}\nIf a node lacks a variable, you can send it from this machine: --pass-env ${unpassed.join()}`,
        { cause: error },
      );
    if (error.code !== 'OUTCOME_UNKNOWN') throw error;
    const again = `The plan may have been accepted. To retry without starting a second run: --idempotency-key ${key}`;
    throw new TuttiError(error.code, `${error.message}\n${again}`, { cause: error });
  }
}

/** Packs a plan, its files and its variables as `POST /config` takes them. */
async function formOf(
  text: string,
  files: PlanFiles,
  passedEnv: PassedEnv,
): Promise<{ readonly body: Buffer; readonly type: string }> {
  const form = new FormData();
  // In a text field, each line break would become CRLF, and a plan could grow beyond its limit.
  form.set('plan', new Blob([text]));
  if (Object.keys(passedEnv).length > 0) form.set('passedEnv', JSON.stringify(passedEnv));
  const summaries = Object.entries(files).flatMap(([name, file]) =>
    typeof file === 'string' ? [] : [[name, withoutTops(file)] as const],
  );
  if (summaries.length > 0) form.set('largeFiles', JSON.stringify(Object.fromEntries(summaries)));
  for (const [name, file] of Object.entries(files))
    if (typeof file === 'string') form.append('file', new Blob([Buffer.from(file, 'base64')]), name);
  const packed = new Response(form);
  return { body: Buffer.from(await packed.arrayBuffer()), type: packed.headers.get('content-type')! };
}
