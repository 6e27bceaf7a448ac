import { type Command, Option } from 'commander';
import type { ClusterHealth } from '../../server/api/health.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { addClusterOptions, clientOf, type ClusterOptions } from './connect.ts';
import { addSummaryOptions, checkOutputFiles, printJson, printLine, printNote, printReport } from '../output.ts';
import { describeProgress } from '../terminal/progress-line.ts';
import { addBaselineOption } from '../results/baseline-option.ts';
import { addPassEnvOption } from '../plan/pass-env.ts';
import { describeLoadEnd, stopCurrentRun } from './stop-run.ts';
import { outdatedNodesProblem } from './outdated-nodes.ts';
import { reload } from './reload.ts';
import { submit } from './submit.ts';
import { afterSurvivorReport } from './report-run.ts';
import { addRequestOptions } from '../url/request-options.ts';
import { addPlanOptions } from '../plan/plan-overrides.ts';
import { currentRun } from './follow-run.ts';

/** Adds the commands that talk to any node of a cluster over its HTTP API. */
export function addClusterCommands(program: Command): void {
  const command = (name: string, description: string): Command =>
    addClusterOptions(program.command(name).description(description));

  const submitCommand = command(
    'submit <plan>',
    'Run a plan on a cluster. The plan is a file, - for standard input, or a URL to request.',
  )
    .option('--wait', 'show the progress of the run, then print its result')
    .option('--stop-on-exit', 'with --wait: at Ctrl-C or SIGTERM, stop the run and still write its reports')
    .option('--idempotency-key <key>', 'submitting a plan twice with the same key starts only one run')
    .option('--quiet', 'show no progress')
    .addHelpText(
      'after',
      '\nExample:\n  tutti submit plan.yaml --wait --node http://127.0.0.1:8081,http://127.0.0.1:8082\n',
    )
    .action(submit);
  addPlanOptions(addBaselineOption(addSummaryOptions(addPassEnvOption(submitCommand), 'with --wait: ')));
  addRequestOptions(submitCommand);
  const reloadCommand = command(
    'reload',
    'Read the plan from its source (CLUSTER_CONFIG_SOURCE) now, and run it if it is new.',
  )
    .option('--wait', 'show the progress of this plan’s run, then print its result')
    .option('--quiet', 'show no progress')
    .addHelpText(
      'after',
      '\nA plan that has already been accepted does not run again. With CLUSTER_CONFIG_SOURCE=file, the node that responds reads its own file.\n' +
        '\nExample:\n  tutti reload --node http://127.0.0.1:8081\n',
    )
    .action(reload);
  addSummaryOptions(reloadCommand, 'with --wait: ');
  command('status', 'Show the state of the cluster and its current run.').action(status);
  const resultHelp = 'Print the result of the cluster’s current or last run, or of a run that tutti runs lists.';
  addSummaryOptions(command('result [run]', resultHelp))
    .addOption(
      new Option(
        '--data-dir <dir>',
        'read the last run from the data directory of a node, without changing it',
      ).conflicts('node'),
    )
    .addHelpText(
      'after',
      '\nWithout a leader, the command prints as much of the result as any node has, and exits with 122.\n',
    )
    .action(result);
  command('stop', 'Stop the current run gracefully.')
    .option('--tenant <tenant>', 'stop the run only if it belongs to this tenant')
    .action(stop);
}

/**
 * Returns the state of the cluster in one word. An `incomplete` cluster lacks members; a `founded` one has no leader.
 */
function stateOf({ cluster_formed, cluster_id, leader_id }: ClusterHealth): string {
  if (cluster_formed) return 'formed';
  if (cluster_id === null) return 'forming';
  return leader_id === null ? 'founded' : 'incomplete';
}

async function status(options: ClusterOptions): Promise<void> {
  const client = clientOf(options);
  const [cluster, outdated] = await Promise.all([
    client.get<ClusterHealth>('/health/cluster'),
    outdatedNodesProblem(client),
  ]);
  if (outdated !== null) printNote(`warning: ${outdated}`);
  // Only a leader knows the state of the run.
  const hasLeader = cluster.leader_id !== null;
  if (!hasLeader) process.exitCode = exitCodes.noCluster;
  const run = hasLeader ? await currentRun(client) : null;
  if (options.json) return printJson({ cluster, run }, true);
  printLine(
    `cluster  ${stateOf(cluster)}, leader ${cluster.leader_id ?? 'unknown'}, term ${cluster.term}, as seen by ${cluster.node_id}`,
  );
  for (const member of cluster.members)
    printLine(
      `  node   ${member.id ?? '(never connected)'} ${member.connected ? 'connected' : `NOT CONNECTED: ${member.reason ?? ''}`}`,
    );
  for (const { address, reason } of cluster.problems) {
    // A plan file can have several problems, one on each line.
    const [first, ...others] = reason.split('\n');
    printLine(`  problem at ${address}: ${first}`);
    for (const line of others) printLine(`    ${line}`);
  }
  if (cluster.warning !== undefined) printLine(`  warning: ${cluster.warning}`);
  const none = hasLeader ? 'none yet' : 'unknown until a leader is elected';
  printLine(`run      ${run === null ? none : `${run.runId}: ${describeProgress(run)}`}`);
}

async function result(run: string | undefined, options: ClusterOptions & { readonly dataDir?: string }): Promise<void> {
  if (options.dataDir !== undefined)
    return (await import('../node/stored-result.ts')).printStoredResult(options.dataDir, run, options);
  if (run !== undefined) return (await import('../results/report.ts')).report(run, options);
  await checkOutputFiles(options.out);
  const client = clientOf(options);
  const report = await client.get<RunReport>('/result').catch(afterSurvivorReport(client, options));
  await printReport(report, { ...options, plan: { client } });
}

async function stop(options: ClusterOptions & { readonly tenant?: string }): Promise<void> {
  const stopped = await stopCurrentRun(clientOf(options), options.tenant);
  if (options.json) return printJson(stopped);
  printLine(`stopping ${stopped.run_id}`);
  if (stopped.unconfirmed.length > 0) printNote(describeLoadEnd(stopped));
}
