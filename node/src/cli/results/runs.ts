import { TuttiError } from '../../lib/errors.ts';
import type { KeptRun, RunList } from '../../load/comparisons.ts';
import { renderRuns } from '../../report/text/history.ts';
import { clientOf, type ConnectionOptions, namesCluster } from '../cluster/connect.ts';
import { printJson, printLine, printNote, textOptionsFor } from '../output.ts';
import { clusterRuns } from './cluster-runs.ts';
import { ownHistory } from './own-history.ts';

export interface RunsOptions extends ConnectionOptions {
  readonly local?: true;
  readonly plan?: string;
  readonly limit: number;
  readonly json?: true;
}

/** Runs `tutti runs`. Files that cannot be read are warnings, and leave the exit code at 0. */
export async function runs(bucket: string | undefined, options: RunsOptions): Promise<void> {
  const { plan = '', limit } = options;
  if (bucket !== undefined && (options.local || options.node !== undefined))
    throw new TuttiError('SETTINGS_INVALID', 'name either a bucket, --node or --local');
  const isWanted = (run: KeptRun): boolean => run.plan.toLowerCase().includes(plan.toLowerCase());
  const { where, list } = await listOf(bucket, options, isWanted);
  const wanted = list.runs.filter(isWanted);
  if (options.json) return printJson({ runs: wanted.slice(0, limit), problems: list.problems }, true);
  if (wanted.length > 0) console.log(renderRuns(wanted, limit, textOptionsFor(process.stdout)));
  else printLine(`no runs ${plan === '' ? '' : `of a plan named "${plan}" `}${where}`);
  for (const problem of list.problems) printNote(`warning: ${problem}`);
}

async function listOf(
  bucket: string | undefined,
  options: RunsOptions,
  isWanted: (run: KeptRun) => boolean,
): Promise<{ readonly where: string; readonly list: RunList }> {
  if (bucket !== undefined) {
    const { bucketRuns } = await import('./bucket-result.ts');
    return { where: `in ${bucket}`, list: await bucketRuns(bucket, options.limit, isWanted) };
  }
  if (!options.local && namesCluster(options))
    return { where: 'on the cluster; --local lists those of tutti run', list: await clusterRuns(clientOf(options)) };
  const history = ownHistory();
  return { where: `in ${history.folder}; --node lists those of a cluster`, list: await history.list() };
}
