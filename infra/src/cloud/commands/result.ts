import { checkOutputFiles, printBeforeFailure, printReport } from '../../../../node/src/for-infra/commands.ts';
import { visibleText } from '../../../../node/src/lib/escape/terminal.ts';
import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import { exitCodeOf } from '../../../../node/src/load/judgement.ts';
import { bucketOf, objectOf, type StackOutputs } from '../../outputs.ts';
import { type CloudCommand, type CloudContext, numberOf, textOf, textsOf } from '../command.ts';
import { CloudFailure } from '../../failure.ts';
import { comparisonLines, ownOutcome, testHeadline } from '../../gate/describe.ts';
import { earlierOutcome } from '../../gate/earlier-outcome.ts';
import { judgeTest } from '../../gate/judge-test.ts';
import { unlessRefused } from '../../google/requests.ts';
import type { StoredObject } from '../../google/storage.ts';
import { awaitResult } from '../../operations/follow-upload.ts';
import { findKeptBucket } from '../stacks/kept-results.ts';
import { isOwnRun, withoutOwnRun } from '../../gate/deviation.ts';
import { awaitRun } from '../uploads/save-run.ts';
import { latestTest, readVersions } from '../../gate/stack-tests.ts';
import { readStateOf, recordLines, runOf, StatusLog } from '../../operations/status-log.ts';
import {
  readIncomplete,
  readResult,
  resultNameOf,
  resultNames,
  type StoredResult,
} from '../../operations/stored-results.ts';
import { currentUpload } from '../uploads/upload-plan.ts';

interface ResultSource {
  readonly bucket: string;
  /** Null if only the bucket is known. */
  readonly outputs: StackOutputs | null;
}

/** Called before the command fails, if a run has only an incomplete result. */
type OnIncomplete = (result: StoredResult) => Promise<void>;

/** Prints the newest result, the result of a given run, or the result of the current plan once it exists. */
export const result: CloudCommand = {
  usage: 'result',
  description: 'Print the newest result in the results bucket, as `tutti result` does, also after a destroy.',
  options: [
    ['--run <id>', 'print the result of this run instead'],
    ['--list', 'list all results, oldest first'],
    ['--wait', 'wait for the result of --run, or else of the plan that is currently in the bucket'],
    ['--test', "with --wait: follow the stack's own test, whatever was uploaded since, and judge it as pulumi up does"],
    ['--timeout <seconds>', 'how long to wait; time in the queue has a separate limit of the same length', '3600'],
    ['--bucket <name>', 'read this results bucket, which needs no stack'],
  ],
  worksAfterDestroy: true,
  out: {},
  examples: ['tutti cloud result', 'tutti cloud result --wait --json > result.json', 'tutti cloud result --list'],
  async run(context, _args, options) {
    const timeoutMs = numberOf(options, 'timeout', 1, 30 * 86_400) * 1000;
    const out = textsOf(options, 'out');
    await checkOutputFiles(out);
    const { printer, storage } = context;
    const source = await findSource(context, textOf(options, 'bucket'));
    const { bucket } = source;
    if (options.list === true) {
      const names = resultNames(await storage.list(bucket));
      printer.result({ bucket, names }, () => names.map((name) => `gs://${bucket}/${name}`));
      return exitCodes.ok;
    }
    const run = textOf(options, 'run');
    const show = (
      { name, report }: StoredResult,
      print: typeof printReport,
      outcome?: ReturnType<typeof ownOutcome>,
    ): Promise<void> => {
      printer.progress(`gs://${bucket}/${name}`);
      const plan = { missing: `the results bucket has it only in ${name.replace(/json$/, 'html')}` };
      return print(report, { json: printer.json, verbose: options.verbose === true, out, plan, outcome });
    };
    const onIncomplete: OnIncomplete = (incomplete) => show(incomplete, printBeforeFailure);
    if (options.test === true) {
      if (options.wait !== true || run !== null || source.outputs === null)
        throw CloudFailure.input('--test needs --wait and a deployed stack, and excludes --run');
      const version = latestTest(await readVersions(storage, objectOf(source.outputs.plan).bucket));
      if (version === undefined)
        throw new CloudFailure(
          'the stack has no plan, or its last update has not started its test',
          exitCodes.noCluster,
        );
      const earlier = await earlierOutcome(context, { ...version, bucket });
      if (earlier?.kind === 'lost')
        throw new CloudFailure(`${earlier.message}; to test again, change a trigger`, earlier.exitCode);
      const own = await awaitResult(context, { ...version, bucket, timeoutMs, maxQueuedMs: timeoutMs }, onIncomplete);
      if (!isOwnRun(own.report, version)) throw new CloudFailure(withoutOwnRun(own.report));
      const judgement = judgeTest(own.report, version);
      await show(own, printReport, ownOutcome(own.report, judgement));
      if (judgement.reason !== undefined) printer.progress(visibleText(`the test failed: ${judgement.reason}`));
      if (judgement.acceptedAt !== undefined) printer.progress(visibleText(testHeadline(own.report, judgement)));
      for (const line of comparisonLines(own.report, version, judgement)) printer.progress(visibleText(line));
      return judgement.exitCode;
    }
    const found = await (options.wait === true
      ? awaited(context, source, run, timeoutMs, onIncomplete)
      : stored(context, source, run, onIncomplete));
    await show(found, printReport);
    return exitCodeOf(found.report);
  },
};

async function findSource(context: CloudContext, given: string | null): Promise<ResultSource> {
  const { engine, own, printer } = context;
  if (given !== null) {
    const bucket = /^(?:gs:\/\/)?([a-z0-9][\w.-]+)\/?$/.exec(given)?.[1];
    if (bucket === undefined) throw CloudFailure.input('--bucket: expected NAME or gs://NAME');
    return { bucket, outputs: null };
  }
  if (own?.keptResults) {
    printer.progress(`stack ${own.name} is deleted; reading its saved results`);
    return { bucket: bucketOf(own.keptResults.url), outputs: null };
  }
  const outputs = await engine.outputs();
  return { bucket: outputs === null ? await findKeptBucket(context) : bucketOf(outputs.results), outputs };
}

async function awaited(
  context: CloudContext,
  { bucket, outputs }: ResultSource,
  run: string | null,
  timeoutMs: number,
  onIncomplete: OnIncomplete,
): Promise<StoredResult> {
  if (run !== null) {
    const name = await awaitRun(context, bucket, run, timeoutMs).catch(async (thrown: unknown) => {
      const incomplete = thrown instanceof CloudFailure ? await readIncomplete(context.storage, bucket, run) : null;
      if (incomplete !== null) await onIncomplete(incomplete);
      throw thrown;
    });
    return readResult(context.storage, bucket, name);
  }
  // An old result must not pass for the test that a pipeline waits for.
  if (outputs === null)
    throw new CloudFailure(
      `without a deployed stack, there is no plan to wait for; for the newest result in gs://${bucket}, leave out --wait`,
      exitCodes.noCluster,
    );
  const upload = await currentUpload(context, outputs);
  if (upload !== null)
    return awaitResult(
      context,
      { bucket, ...upload, timeoutMs, maxQueuedMs: timeoutMs, wantsNewestRun: true },
      onIncomplete,
    );
  throw new CloudFailure(
    `${outputs.plan} does not exist; to upload a plan: tutti cloud upload PLAN`,
    exitCodes.noCluster,
  );
}

async function stored(
  context: CloudContext,
  source: ResultSource,
  run: string | null,
  onIncomplete: OnIncomplete,
): Promise<StoredResult> {
  const { bucket, outputs } = source;
  const objects = await context.storage.list(bucket);
  const wanted = run ?? (await warnOfLaterPlan(context, source, objects));
  const name = run === null ? (resultNames(objects).at(-1) ?? null) : resultNameOf(objects, run);
  if (name !== null) return readResult(context.storage, bucket, name);
  const incomplete = wanted === null ? null : await readIncomplete(context.storage, bucket, wanted);
  if (incomplete !== null) {
    await onIncomplete(incomplete);
    throw new CloudFailure(`${incomplete.report.run.id} has only an incomplete result`, exitCodes.noCluster);
  }
  throw new CloudFailure(
    run === null
      ? `no results in gs://${bucket}${outputs === null ? '' : ' yet; to wait for one: tutti cloud result --wait'}`
      : `no result of ${run} in gs://${bucket}; to see all: tutti cloud result --list`,
    exitCodes.noCluster,
  );
}

/**
 * Says what became of the last plan if it has no result, so that nobody takes an earlier result for its own. Then
 * resolves with the run of that plan, and otherwise with null.
 */
async function warnOfLaterPlan(
  context: CloudContext,
  { bucket, outputs }: ResultSource,
  objects: readonly StoredObject[],
): Promise<string | null> {
  const log = new StatusLog(context.storage, bucket);
  // A user may have access to the results alone.
  const upload = outputs === null ? null : await unlessRefused(currentUpload(context, outputs));
  const record =
    upload === null
      ? ((await log.read(objects, ({ state }) => state === 'started')).findLast(({ state }) => state === 'started') ??
        null)
      : await readStateOf(log, objects, upload);
  const run = runOf(record);
  if (record === null || (run !== null && resultNameOf(objects, run) !== null)) return null;
  context.printer.progress(`the last plan has no result; ${recordLines(record)[0]!}`, 'warning');
  return run;
}
