import { TuttiError } from '../../lib/errors.ts';
import { type ExitCode, exitCodes } from '../../lib/exit-codes.ts';
import type { LoadedPlan } from '../../load/editing.ts';
import { exitCodeOf } from '../../load/judgement.ts';
import { printBeforeFailure } from '../cluster/survivors.ts';
import type { ReportOptions } from '../output.ts';
import { adviseAcceptance } from '../results/baseline-option.ts';
import { deliverReport, type Keeping } from '../results/deliver.ts';
import { progressLine } from '../terminal/progress-line.ts';
import { CommandFailure, type CommandHost, type RemoteRun, teardownMsOf, type TemporaryCluster } from './cluster.ts';
import { awaitLastPush, followToResult } from './follow.ts';

/** How long a stopped run may take to deliver its result. */
const stoppingMs = 120_000;
/** The nodes cost money while the command looks for a survivor. */
const survivorSearchMs = 120_000;
/** After these runs, the logs of the nodes may say more than the result. */
const codesOfFailedNodes: readonly ExitCode[] = [exitCodes.aborted, exitCodes.nodesLost];

/**
 * Creates a cluster, runs the plan on it, reports and saves the result, and deletes the cluster, whatever happens in between.
 * Resolves with the exit code of the run, or with 1 if something may be left. Without a result, rejects with the cause.
 */
export async function runOnce(
  host: CommandHost,
  cluster: TemporaryCluster,
  { plan, text }: Pick<LoadedPlan, 'plan' | 'text'>,
  options: Pick<ReportOptions, 'json' | 'verbose' | 'out'> &
    Required<Pick<Keeping, 'saver'>> & { readonly quiet?: boolean },
): Promise<ExitCode> {
  const { isKept } = cluster;
  const { first: interrupt } = host.interrupts;
  let exitCode: ExitCode | null = null;
  let failure: unknown;
  let isCreated = false;
  let unsaved: 'unsaved' | undefined;
  try {
    await cluster.create();
    isCreated = true;
    const run = await cluster.submit();
    const reportOptions = { ...options, plan: { text }, onUnsaved: () => (unsaved = 'unsaved') };
    const followed = followToResult(host, run, progressLine(options), stoppingMs + teardownMsOf(plan));
    const report = await followed.catch(async (thrown: unknown) => {
      await reportSurvivor(host, run, reportOptions);
      throw thrown;
    });
    await deliverReport(report, reportOptions);
    await adviseAcceptance(report);
    if (run.pushesMetrics)
      for (const problem of await awaitLastPush(host, run, report.run.id)) host.say(`warning: ${problem}`);
    exitCode = exitCodeOf(report);
  } catch (thrown) {
    // Advice that needs the cluster would come too late.
    failure =
      thrown instanceof CommandFailure && !isKept ? new CommandFailure(thrown.problem, thrown.exitCode) : thrown;
    // Print the reason now, because the deletion may take minutes. After an interrupt, print only a TuttiError, such as
    // a report that could not be written.
    if (interrupt.aborted ? thrown instanceof TuttiError : !isKept) host.say(`failed: ${(failure as Error).message}`);
  }
  // A user who interrupts the wait for the cluster has probably given up on it, and needs the logs too.
  const hasFailed = exitCode === null ? isCreated || !interrupt.aborted : codesOfFailedNodes.includes(exitCode);
  if (hasFailed && !isKept) {
    const problem = exitCode === null ? (failure as Error).message : `the run ended with exit code ${exitCode}`;
    const file = await cluster.saveLogs(problem);
    // The deletion may print many lines, so the last message names the file again.
    if (file !== null && failure instanceof CommandFailure)
      failure = new CommandFailure(`${problem}; the logs of the nodes are in ${file}`, failure.exitCode);
  }
  if (!(await cluster.remove(unsaved ?? (exitCode === null ? 'missing' : 'saved')))) return exitCodes.unexpected;
  if (exitCode === null) throw failure;
  return exitCode;
}

/** Reports what is left of a run without a result, before it is deleted with the nodes. Never rejects. */
async function reportSurvivor(
  { interrupts, say }: CommandHost,
  run: RemoteRun,
  options: ReportOptions & Keeping,
): Promise<void> {
  if (interrupts.second.aborted) return;
  try {
    const report = await run.survivorResult(
      AbortSignal.any([interrupts.second, AbortSignal.timeout(survivorSearchMs)]),
    );
    if (report !== null) await printBeforeFailure(report, options);
  } catch (thrown) {
    say(`could not fetch the result so far: ${(thrown as Error).message}`);
  }
}
