import { filesOf, printReport } from '../../../../node/src/cli/output.ts';
import { progressLine } from '../../../../node/src/cli/terminal/progress-line.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { type ExitCode, exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { bucketOf, type StackOutputs } from '../../outputs.ts';
import { type CloudCommand, type CloudContext, type CommandOptions, textsOf, requireConfirmation } from '../command.ts';
import { deployedStack } from '../deployed.ts';
import { upWithRetries } from '../engine/retry.ts';
import { CloudFailure } from '../failure.ts';
import { allowedMsOf, type AwaitedResult, awaitResult, teardownMsOf } from '../results.ts';
import { saveEvidence } from '../run/evidence.ts';
import { awaitLastPush, followRun, stopRun } from '../run/follow.ts';
import { awaitGrants, grantLines } from '../run/invokers.ts';
import {
  describeRun,
  endingMinutes,
  formingMinutes,
  type PreparedRun,
  prepareRun,
  startingMinutes,
} from '../run/prepare.ts';
import { stackFlags } from '../stacks/flags.ts';
import { describeRemains, stackToDelete, isFree, tearDown } from '../teardown.ts';
import { waitForCluster, waitUntilFormed } from '../tunnel/wait-for-cluster.ts';
import { uploadPlan } from '../upload-plan.ts';

/** How long a stopped run may take to deliver its result. */
const stoppingMs = 120_000;
/** The clock of this machine may be ahead of Google's. */
const clockErrorMs = 60_000;
/** After these runs, the logs of the nodes may say more than the result. */
const codesOfFailedNodes: readonly ExitCode[] = [exitCodes.aborted, exitCodes.nodesLost];

/** Creates a cluster, runs one plan on it, and deletes it again, whatever happens in between. */
export const run: CloudCommand = {
  usage: 'run <plan>',
  description: 'Create a cluster, run a plan on it, print the result, and delete the cluster.',
  options: [
    ...stackFlags,
    ['--keep', 'leave the cluster up, also after Ctrl-C or a failure'],
    ['--yes', 'skip the question'],
  ],
  needsStackFlags: true,
  overridesPlan: true,
  out: {},
  examples: [
    'tutti cloud run plan.yaml --project my-project --regions us-central1,europe-west1,asia-northeast1',
    'tutti cloud run plan.yaml --project my-project --regions europe-west1 --runtime cloudrun --out report.html',
  ],
  notes:
    'Ctrl-C stops the run, prints its result and deletes the cluster; a second one does not wait for the result.\n' +
    'After a failure, the state and the last log lines of each node are saved to a file first.\n' +
    'The exit code is that of the run, or 1 if something may be left that costs money.',
  async run(context, [plan = ''], options) {
    const { engine, own, printer } = context;
    if (own === null) throw CloudFailure.input('run needs --project and --regions');
    const isKept = options.keep === true;
    const prepared = await prepareRun(context, own, plan, options);
    for (const line of describeRun(prepared, isKept)) printer.progress(line);
    const isLeftOver = own.record?.state === 'temporary';
    if (isLeftOver) printer.progress('an earlier run has left this stack behind; it will be deleted first');
    await requireConfirmation(context, options, 'Create the stack and run the plan?');
    if (isLeftOver) {
      own.claim();
      if (!(await cleanUp(context, () => false))) return exitCodes.unexpected;
      context.signal.throwIfAborted();
    }
    const before = own.record;
    own.save(prepared.definition, isKept ? 'kept' : 'temporary');
    await engine.stack().catch((thrown: unknown) => {
      // Pulumi does not work, so nothing was created and there is nothing to delete.
      if (before === null) own.forget();
      else own.mark(before.state);
      throw thrown;
    });
    let exitCode: ExitCode | null = null;
    let failure: unknown;
    let isCreated = false;
    const since = new Date(Date.now() - clockErrorMs);
    try {
      printer.progress(`creating stack ${own.name} ...`);
      // Hide the program's notes, which assume a stack without a plan.
      await upWithRetries(context, (line, isNote = false) => isNote || printer.progress(line));
      isCreated = true;
      exitCode = await runOnStack(context, prepared, options);
    } catch (thrown) {
      // Advice that needs the stack would come too late.
      failure = thrown instanceof CloudFailure && !isKept ? new CloudFailure(thrown.problem, thrown.exitCode) : thrown;
      // Print the reason now, because the deletion takes minutes. After an interrupt, print only a TuttiError, such as
      // a report that could not be written.
      if (context.signal.aborted ? thrown instanceof TuttiError : !isKept)
        printer.progress(`failed: ${(failure as Error).message}`);
    }
    // A user who interrupts the wait for the cluster has probably given up on it, and needs the logs too.
    const hasFailed = exitCode === null ? isCreated || !context.signal.aborted : codesOfFailedNodes.includes(exitCode);
    if (hasFailed && !isKept) {
      const problem = exitCode === null ? (failure as Error).message : `the run ended with exit code ${exitCode}`;
      const file = own.failureFile(new Date());
      // The deletion prints many lines, so the last message names the file again.
      if ((await saveEvidence(context, { prepared, problem, since, file })) && failure instanceof CloudFailure)
        failure = new CloudFailure(`${problem}; the logs of the nodes are in ${file}`, failure.exitCode);
    }
    const hasFiles = filesOf(textsOf(options, 'out')).length > 0;
    // A write to stdout reports its failure a moment later, so this is checked only after the stack is deleted.
    const isResultDelivered = (): boolean => exitCode !== null && (hasFiles || !printer.hasLostOutput());
    if (isKept) printer.progress(`stack ${own.name} stays up; to delete it: tutti cloud destroy --stack ${own.name}`);
    else if (!(await cleanUp(context, isResultDelivered))) return exitCodes.unexpected;
    if (exitCode === null) throw failure;
    return exitCode;
  },
};

/** Uploads the plan only after the cluster has formed, or the run would start without nodes that are still booting. */
async function runOnStack(context: CloudContext, prepared: PreparedRun, options: CommandOptions): Promise<ExitCode> {
  const { printer, signal } = context;
  const { definition, deployed, needsGrants } = prepared;
  const outputs = await deployedStack(context);
  if (needsGrants) for (const line of grantLines(definition.config)) printer.progress(line);
  await waitUntilFormed(context, outputs, formingMinutes * 60_000);
  printer.progress(`the load comes from ${outputs.nodes.map(({ externalIp }) => externalIp).join(', ')}`);
  if (needsGrants) await awaitGrants(context, options);
  const { submission } = await uploadPlan(context, outputs, deployed);
  const awaited = {
    bucket: bucketOf(outputs.results),
    submission,
    timeoutMs: allowedMsOf(deployed.plan) + endingMinutes * 60_000,
  };
  let report: RunReport;
  let isStopped = false;
  try {
    printer.progress('waiting for the run to start ...');
    const started = { what: 'the run to start', timeoutMs: startingMinutes * 60_000 };
    await waitForCluster(context, outputs, outputs.nodes[0]!, { ...started, isTrue: ({ run }) => run !== null });
    report = await followRun(context, outputs, awaited, progressLine({ json: printer.json }), () => (isStopped = true));
  } catch (thrown) {
    const timeoutMs = stoppingMs + teardownMsOf(deployed.plan);
    const partial = signal.aborted ? await stopForResult(context, outputs, { ...awaited, timeoutMs }, isStopped) : null;
    if (partial === null) throw thrown;
    report = partial;
  }
  await printReport(report, {
    json: printer.json,
    verbose: options.verbose === true,
    out: textsOf(options, 'out'),
    plan: { text: deployed.text },
  });
  if ('OTLP_ENABLED' in definition.config.settings)
    for (const problem of await awaitLastPush(context, outputs, report.run.id)) printer.progress(`warning: ${problem}`);
  return exitCodeOf(report);
}

/** Stops the run after an interrupt. Returns its result, or null if there is none or the user interrupts again. */
async function stopForResult(
  interrupted: CloudContext,
  outputs: StackOutputs,
  awaited: AwaitedResult,
  isStopped: boolean,
): Promise<RunReport | null> {
  const context = interrupted.boundTo(interrupted.secondSignal);
  const { printer } = context;
  printer.progress('stopping the run; to skip its result: Ctrl-C again');
  try {
    if (isStopped || (await stopRun(context, outputs))) return (await awaitResult(context, awaited)).report;
    printer.progress('the run has not started yet; it will if the cluster stays up');
  } catch (thrown) {
    if (!context.signal.aborted) printer.progress(`no result of the stopped run: ${(thrown as Error).message}`);
  }
  return null;
}

/**
 * Deletes the stack; an interrupt does not cancel this. Keeps the results bucket only if it holds a result that the
 * user has not received. Never rejects; resolves with false if something may be left that costs money.
 */
async function cleanUp(interruptible: CloudContext, isResultDelivered: () => boolean): Promise<boolean> {
  const context = interruptible.boundTo(new AbortController().signal);
  const { own, printer, storage } = context;
  try {
    const target = await stackToDelete(context);
    // Google often refuses to delete what was in use a moment ago.
    const remains = await tearDown(context, target).catch((thrown: unknown) => {
      printer.progress(`${(thrown as Error).message}\ntrying again`);
      return tearDown(context, target);
    });
    const removeResults = async (bucket: string): Promise<boolean> => {
      if (!isResultDelivered() && (await storage.list(bucket)).length > 0) return false;
      await storage.removeBucket(bucket);
      printer.progress(`  deleted Bucket ${bucket}`);
      return true;
    };
    // If this fails, the lines below say where the bucket is.
    const areResultsGone =
      remains.results === null || (await removeResults(bucketOf(remains.results)).catch(() => false));
    for (const line of describeRemains({ ...remains, ...(areResultsGone && { results: null }) }, target))
      printer.progress(line);
    return isFree(remains);
  } catch (thrown) {
    printer.progress(
      `${(thrown as Error).message}\nNOT DELETED, and costing money; to try again: tutti cloud destroy --stack ${own?.name ?? ''}`,
    );
    return false;
  }
}
