import { checkOutputFiles, printReport } from '../../../../node/src/for-infra/commands.ts';
import { exitCodes } from '../../../../node/src/for-infra/helpers.ts';
import { exitCodeOf } from '../../../../node/src/load/results.ts';
import { bucketOf, objectOf, type StackOutputs } from '../../outputs.ts';
import { type CloudCommand, type CloudContext, numberOf, textOf, textsOf } from '../command.ts';
import { deployedStack } from '../deployed.ts';
import { CloudFailure } from '../failure.ts';
import { awaitResult } from '../results.ts';
import { readResult, resultNames, type StoredResult } from '../uploads/stored-results.ts';

/** Prints the newest result, the result of a given run, or the result of the current plan once it exists. */
export const result: CloudCommand = {
  usage: 'result',
  description: 'Print the newest result in the results bucket, as `tutti result` does.',
  options: [
    ['--run <id>', 'print the result of this run instead'],
    ['--list', 'list all results, oldest first'],
    ['--wait', 'wait for the result of the plan that is currently in the bucket'],
    ['--timeout <seconds>', 'how long to wait', '3600'],
  ],
  out: {},
  examples: ['tutti cloud result', 'tutti cloud result --wait --json > result.json', 'tutti cloud result --list'],
  async run(context, _args, options) {
    const timeoutMs = numberOf(options, 'timeout', 1, 30 * 86_400) * 1000;
    const out = textsOf(options, 'out');
    await checkOutputFiles(out);
    const outputs = await deployedStack(context);
    const { printer, storage } = context;
    const bucket = bucketOf(outputs.results);
    if (options.list === true) {
      const names = resultNames(await storage.list(bucket));
      printer.result({ bucket, names }, () => names.map((name) => `gs://${bucket}/${name}`));
      return exitCodes.ok;
    }
    const found =
      options.wait === true
        ? await awaitResult(context, { bucket, submission: await currentSubmission(context, outputs), timeoutMs })
        : await stored(context, bucket, textOf(options, 'run'));
    printer.progress(`gs://${bucket}/${found.name}`);
    const plan = { missing: `the results bucket has it only in ${found.name.replace(/json$/, 'html')}` };
    await printReport(found.report, { json: printer.json, verbose: options.verbose === true, out, plan });
    return exitCodeOf(found.report);
  },
};

/** Returns the name under which the leader submits the plan that is in the bucket now. */
async function currentSubmission({ storage }: CloudContext, { plan }: StackOutputs): Promise<string> {
  const { bucket, object } = objectOf(plan);
  const now = await storage.stat(bucket, object);
  if (now === null)
    throw new CloudFailure(`${plan} does not exist; to upload a plan: tutti cloud upload PLAN`, exitCodes.noCluster);
  return `${plan}#${now.generation}`;
}

async function stored({ storage }: CloudContext, bucket: string, run: string | null): Promise<StoredResult> {
  const names = resultNames(await storage.list(bucket));
  const name = names.findLast((one) => run === null || one.endsWith(`-${run}.json`));
  if (name !== undefined) return readResult(storage, bucket, name);
  throw new CloudFailure(
    run === null
      ? `no results in gs://${bucket} yet; to wait for one: tutti cloud result --wait`
      : `no result of ${run} in gs://${bucket}; to see all: tutti cloud result --list`,
    exitCodes.noCluster,
  );
}
