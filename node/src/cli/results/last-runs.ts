import { TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { isSamePlan, type KeptRun } from '../../load/comparisons.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { clientOf, type ConnectionOptions, namesCluster } from '../cluster/connect.ts';
import { printNote } from '../output.ts';
import { clusterResult, clusterRuns } from './cluster-runs.ts';
import { ownHistory } from './own-history.ts';

/**
 * Reads the last run that `tutti runs` lists, and the previous run of its plan. Skips runs that sent nothing. Rejects with
 * RESULT_UNREADABLE if there are not two, or with an error of `ClusterClient`.
 */
export async function lastTwoRuns(
  options: ConnectionOptions,
): Promise<Readonly<Record<'before' | 'after', RunReport>>> {
  const [client, history] = [namesCluster(options) ? clientOf(options) : null, ownHistory()];
  const open = ({ key }: KeptRun): Promise<RunReport> => (client ? clusterResult(client, key) : history.open(key));
  const { runs, problems } = await (client ? clusterRuns(client) : history.list());
  for (const problem of problems) printNote(`warning: ${problem}`);
  const lacking = (what: string): TuttiError =>
    new TuttiError(
      'RESULT_UNREADABLE',
      visibleText(
        `the history of ${client ? 'the cluster' : 'this machine'} has ${what}, or name two results; tutti runs lists the history`,
      ),
    );
  const [last, ...earlier] = runs.filter(({ attempts }) => attempts > 0);
  if (last === undefined) throw lacking('no run to compare; run a plan twice');
  const after = await open(last);
  // The list may name an unnamed plan by its target, so only the result tells which plan it was.
  const mayMatch = ({ plan }: KeptRun): boolean => after.run.planName === null || plan === last.plan;
  for (const run of earlier.filter(mayMatch)) {
    const before = await open(run);
    if (isSamePlan(before, after)) return { before, after };
  }
  throw lacking(`only one run of the plan that ran last (${last.plan}, ${last.id}); run it again`);
}
