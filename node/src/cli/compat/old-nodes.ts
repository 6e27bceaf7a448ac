import { TuttiError } from '../../lib/errors.ts';
import type { RunList } from '../../load/history/kept-run.ts';
import { apiCodeOf } from '../cluster/node-request.ts';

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
