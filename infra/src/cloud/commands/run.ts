import {
  type CommandHost,
  historyOption,
  runOnce,
  runSaver,
  type TemporaryCluster,
} from '../../../../node/src/for-infra/commands.ts';
import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { bucketOf } from '../../outputs.ts';
import { type CloudCommand, type CloudContext, textsOf, requireConfirmation } from '../command.ts';
import { upWithRetries } from '../pulumi/retry.ts';
import { CloudFailure } from '../../failure.ts';
import { saveEvidence } from '../run/evidence.ts';
import { describeRun, prepareRun } from '../run/prepare.ts';
import { submitToStack } from '../run/submit.ts';
import { stackFlags } from '../stacks/flags.ts';
import { describeRemains, stackToDelete, isFree, tearDown } from '../teardown.ts';
import { isRecord } from '../../operations/status-log.ts';

/** The clock of this machine may be ahead of Google's. */
const clockErrorMs = 60_000;

/** Creates a cluster, runs one plan on it, and deletes it again, whatever happens in between. */
export const run: CloudCommand = {
  usage: 'run <plan>',
  description: 'Create a cluster, run a plan on it, print the result, and delete the cluster.',
  options: [
    ...stackFlags,
    ['--keep', 'leave the cluster up, also after Ctrl-C or a failure'],
    historyOption,
    ['--yes', 'do not ask for confirmation'],
  ],
  needsStackFlags: true,
  overridesPlan: true,
  out: {},
  changesStack: true,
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
    const saver = runSaver(options.history !== false, printer.progress);
    const prepared = await prepareRun(context, own, plan, options);
    for (const line of describeRun(prepared, isKept)) printer.progress(line);
    const isLeftOver = own.record?.state === 'temporary';
    if (isLeftOver) printer.progress('an earlier run has left this stack behind; it will be deleted first');
    await requireConfirmation(context, options, 'Create the stack and run the plan?');
    if (isLeftOver) {
      own.claim();
      if (!(await cleanUp(context, false))) return exitCodes.unexpected;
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
    const since = new Date(Date.now() - clockErrorMs);
    const out = textsOf(options, 'out');
    const stack: TemporaryCluster = {
      isKept,
      async create() {
        printer.progress(`creating stack ${own.name} ...`);
        // Hide the program's notes, which assume a stack without a plan.
        await upWithRetries(context, (line, isNote = false) => isNote || printer.progress(line));
      },
      submit: () => submitToStack(context, prepared, options),
      async saveLogs(problem) {
        const file = own.failureFile(new Date());
        return (await saveEvidence(context, { prepared, problem, since, file })) ? file : null;
      },
      async remove(result) {
        if (!isKept) return cleanUp(context, result === 'saved');
        printer.progress(`stack ${own.name} stays up; to delete it: tutti cloud destroy --stack ${own.name}`);
        return true;
      },
    };
    const host: CommandHost = {
      interrupts: { first: context.signal, second: context.secondSignal },
      say: printer.progress,
      pause: (ms, signal) => context.boundTo(signal).pause(ms),
    };
    return runOnce(host, stack, prepared.deployed, {
      json: printer.json,
      verbose: options.verbose === true,
      out,
      saver,
    });
  },
};

/**
 * Deletes the stack; an interrupt does not cancel this. Keeps the results bucket only if it holds a result that is
 * not saved on this machine. Never rejects; resolves with false if something may be left that costs money.
 */
async function cleanUp(interruptible: CloudContext, isResultSaved: boolean): Promise<boolean> {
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
      if (!isResultSaved && !(await storage.list(bucket)).every(isRecord)) return false;
      await storage.removeBucket(bucket);
      own?.forgetResults();
      printer.progress(`  deleted Bucket ${bucket}`);
      return true;
    };
    // The lines below then say where the bucket is.
    const reportFailure = (thrown: unknown): false => {
      printer.progress(`could not delete the results: ${(thrown as Error).message}`);
      return false;
    };
    const areResultsGone =
      remains.results === null || (await removeResults(bucketOf(remains.results)).catch(reportFailure));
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
