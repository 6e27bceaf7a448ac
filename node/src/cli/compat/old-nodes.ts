import { TuttiError } from '../../lib/errors.ts';
import type { RunList } from '../../load/comparisons.ts';
import { apiCodeOf } from '../cluster/node-request.ts';
import { newestFormat, passedValuesFormat } from '../../cluster/state/compat/formats.ts';
import type { FileSummary, PlanFiles } from '../../load/plan/plan-files.ts';
import { followedCounts } from '../../load/plan/row-times.ts';
import type { ClusterClient } from '../cluster/client.ts';

// Explains the answers of nodes that run an earlier release.

const olderNode = 'the node runs an older version of tutti';

/** Rethrows a failure of `GET /runs`, as UPGRADE_NEEDED if the node lacks that route. */
export function explainMissingRuns(thrown: unknown): never {
  if (apiCodeOf(TuttiError.from(thrown)) !== 'NOT_FOUND') throw thrown;
  const message = `${olderNode}, which keeps no runs; tutti result shows its last one`;
  throw new TuttiError('UPGRADE_NEEDED', message, { cause: thrown });
}

/** Turns the error of `explainMissingRuns` into an empty list that says why a run is not in it. Rethrows other errors. */
export function asEmptyRunList(thrown: unknown): RunList & { readonly whyNotFound: string } {
  if (TuttiError.from(thrown).code !== 'UPGRADE_NEEDED') throw thrown;
  const whyNotFound = `this machine keeps no such run; ${olderNode}, which has only its last run: tutti result shows it`;
  return { runs: [], problems: [], whyNotFound };
}

/** Explains a failure of `GET /plan` if the node lacks that route, and returns null otherwise. */
export const explainMissingPlan = ({ cause }: TuttiError): string | null =>
  (cause as { readonly code?: string } | undefined)?.code === 'NOT_FOUND'
    ? `${olderNode}, which does not serve plans`
    : null;

/**
 * Rejects with UPGRADE_NEEDED if a submission failed with `error` because the node is too old for what was sent. If an
 * older node found problems in the plan, it rejects with PLAN_INVALID and a note on the version.
 */
export async function checkNodeKnows(
  client: ClusterClient,
  error: TuttiError,
  { passes, files }: { readonly passes: boolean; readonly files: PlanFiles | undefined },
): Promise<void> {
  if (passes && apiCodeOf(error) !== null && (await readableFormat(client)) < passedValuesFormat)
    throw new TuttiError('UPGRADE_NEEDED', 'the node is too old for --pass-env: upgrade all nodes', { cause: error });
  if (error.code === 'PLAN_INVALID' && (await readableFormat(client)) < newestFormat) {
    const note = `The plan is valid here, but ${olderNode}, which may lack some keys and defaults. Change the plan as the node says, or upgrade the cluster.`;
    throw new TuttiError(error.code, `${error.message}\n${note}`, { cause: error });
  }
  const hasLargeFiles = Object.values(files ?? {}).some((file) => typeof file !== 'string');
  if (hasLargeFiles && apiCodeOf(error) === 'BAD_REQUEST' && (await readableFormat(client)) === 0)
    throw new TuttiError('UPGRADE_NEEDED', 'the node cannot use more than 4 MiB of files: upgrade the cluster', {
      cause: error,
    });
}

/**
 * Returns the files as a node of version 0.8 reads them, if such a node may have refused them with `error`, or else
 * null. That node then sends the right load, but its report lacks the warnings about the times.
 */
export function filesForOlderNode(error: TuttiError, files: PlanFiles = {}): PlanFiles | null {
  const isNew = (file: PlanFiles[string]): file is FileSummary =>
    typeof file !== 'string' && file.tables.some(({ closerLook }) => closerLook !== undefined);
  if (apiCodeOf(error) !== 'BAD_REQUEST' || !Object.values(files).some(isNew)) return null;
  const olderTable = (table: FileSummary['tables'][number]): FileSummary['tables'][number] => {
    const { closerLook, ...known } = table;
    return closerLook === undefined ? known : { ...known, counts: followedCounts(table)! };
  };
  return Object.fromEntries(
    Object.entries(files).map(([name, file]) => [
      name,
      isNew(file) ? { ...file, tables: file.tables.map(olderTable) } : file,
    ]),
  );
}

/** Returns the newest log format of the node, or 0 if it is too old to name one or to accept the part `largeFiles`. */
function readableFormat(client: ClusterClient): Promise<number> {
  // If this request fails, the node's original error is the best explanation.
  return client.get<{ readonly readable_format?: number }>('/health').then(
    (health) => health.readable_format ?? 0,
    () => Infinity,
  );
}
