import { TuttiError } from '../../lib/errors.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { printNote, type ReportOptions } from '../output.ts';
import { deliverReport, type Keeping } from '../results/deliver.ts';
import type { RunClient } from './client.ts';

/** A node that has restarted must first apply its log. */
const resultTimeoutMs = 60_000;

const fromDisk = 'To read the result from the disk of a node: tutti result --data-dir DIR';
const remedy = 'If most voters are down, start them again. If their disks are lost, see tutti recover --help.';

/**
 * Returns the fullest result that any of the client's nodes has of this run or, without an id, of the newest run. Needs
 * no leader. Returns null if no node has one.
 */
export async function survivorResult(
  client: RunClient,
  runId: string | null,
  probeMs?: number,
): Promise<RunReport | null> {
  const reports = await client.everyLiveNode<RunReport>('/result/local', resultTimeoutMs, probeMs);
  const [best] = reports
    .filter(({ run }) => run.id === (runId ?? run.id))
    .sort(
      (one, other) =>
        (other.run.startedAt ?? '').localeCompare(one.run.startedAt ?? '') ||
        Number(one.run.incomplete ?? false) - Number(other.run.incomplete ?? false) ||
        other.totals.requests - one.totals.requests,
    );
  return best ?? null;
}

/** Prints and writes the result of a command that is about to fail. Never rejects, so that the exit code stays. */
export async function printBeforeFailure(report: RunReport, options: ReportOptions & Keeping): Promise<void> {
  await deliverReport(report, options).catch((thrown: unknown) => printNote(TuttiError.from(thrown).message));
  // The failure ends the process at once, which would cut off a long result in a pipe.
  await new Promise((resolve) => process.stdout.write('', resolve));
}

/** No leader responds. `report` is as much of the result as a single node has, or null. */
export class NoLeaderError extends TuttiError {
  readonly report: RunReport | null;

  constructor(cause: TuttiError, report: RunReport | null) {
    const found =
      report === null
        ? fromDisk
        : `The result of ${report.run.id} comes from a single node${report.run.incomplete ? ', and is incomplete' : ''}.`;
    super('NO_LEADER', [cause.message, found, remedy].join('\n'), { cause });
    this.report = report;
  }
}

/** Turns NO_LEADER into a `NoLeaderError`, and returns any other failure as it is. */
export async function withSurvivorResult(
  client: RunClient,
  runId: string | null,
  thrown: unknown,
): Promise<TuttiError> {
  const error = TuttiError.from(thrown);
  return error.code === 'NO_LEADER' ? new NoLeaderError(error, await survivorResult(client, runId)) : error;
}
