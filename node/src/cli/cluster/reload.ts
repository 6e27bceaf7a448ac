import { TuttiError } from '../../lib/errors.ts';
import { checkOutputFiles, printJson, printLine, printNote } from '../output.ts';
import { hasEnded } from '../terminal/progress-text.ts';
import type { RunClient } from './client.ts';
import { clientOf, type ClusterOptions } from './connect.ts';
import { runOfVersion } from './find-run.ts';
import { currentRun } from './follow-run.ts';
import { refuseOutdatedNodes } from './outdated-nodes.ts';
import { reportRun } from './report-run.ts';
import { type Accepted, checkSummaryOptions, notesOn } from './submit.ts';

interface ReloadAnswer extends Omit<Accepted, 'run_id'> {
  /** Null while the plan waits for another run to end, and empty if another upload has replaced it meanwhile. */
  readonly run_id: string | null;
  readonly waits_for?: string;
  /** The version that waits. */
  readonly plan?: string;
  readonly status: 'accepted' | 'changed' | 'waiting';
}

/**
 * Runs `tutti reload`, and rejects with the node's error if the plan is refused. With --wait it follows the plan's run,
 * whether this command or the upload started it.
 */
export async function reload(options: ClusterOptions & { readonly wait?: true }): Promise<void> {
  checkSummaryOptions(options);
  await checkOutputFiles(options.out);
  const client = clientOf(options);
  await refuseOutdatedNodes(client);
  if (options.wait) {
    await reportRun(client, await reloadedRun(client, printNote), options);
    return;
  }
  const answer = await client.post<ReloadAnswer>('/reload', {}, null);
  if (options.json) return printJson(answer);
  for (const line of describe(answer)) printLine(line);
}

/** Reloads the plan, and returns the id of its run once it has one. Rejects as `runOfVersion` does. */
export async function reloadedRun(client: RunClient, say: (note: string) => void): Promise<string> {
  const answer = await client.post<ReloadAnswer>('/reload', {}, null);
  const { created, run_id: runId } = answer;
  if (runId === '') throw new TuttiError('RUN_NOT_FOUND', superseded);
  if (runId === null) {
    // A queued plan may still be replaced or dropped, so the next run need not be its run.
    const version = answer.plan!;
    say(`${describeQueued(answer)}, even if you end this command; waiting for the run of ${version}`);
    return runOfVersion(client, version);
  }
  for (const note of notesOn(answer)) say(note);
  const current = created ? null : await currentRun(client);
  if (current !== null && (current.runId !== runId || hasEnded(current)))
    say(
      `nothing new: this plan has already run as ${runId}, whose result follows; to repeat it, upload it again (in Consul, delete the key first)`,
    );
  return runId;
}

const superseded = 'the plan will not run, because it was replaced or deleted while the cluster read it';

const describeQueued = ({ waits_for: waitsFor }: ReloadAnswer): string =>
  `the new plan will run when ${waitsFor ?? 'the current run'} has ended`;

function describe(answer: ReloadAnswer): readonly string[] {
  const { created, run_id: runId, status } = answer;
  if (runId === null) return [describeQueued(answer)];
  if (runId === '') return [superseded];
  if (status === 'changed') return [`${runId} continues with the new load`];
  return [
    created ? `accepted: ${runId}` : `nothing new: this plan has already been accepted as ${runId}`,
    ...notesOn(answer),
  ];
}
