import { allowedMsOf, renderReport } from '../../../node/src/for-infra/commands.ts';
import { visibleLines, visibleText } from '../../../node/src/lib/escape/terminal.ts';
import { exitCodeMeanings, exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { courseTexts, headlineOf, headlineText } from '../../../node/src/load/judge/findings/headline.ts';
import { filesDigest } from '../../../node/src/load/running.ts';
import { CloudFailure } from '../cloud/failure.ts';
import { followUpload, type NodesState, type UploadOutcome } from '../cloud/results.ts';
import type { StackMachines } from '../cloud/wake/machines.ts';
import { makeTimeFor } from '../cloud/wake/time-limit.ts';
import type { DeclareObject } from '../program.ts';
import type { TestOutcome } from '../describe-stack.ts';
import { linkPrefix } from '../outputs.ts';
import { planObject } from '../plan/test-request.ts';
import { deviationOf, isOwnRun, withoutOwnRun } from '../cloud/uploads/deviation.ts';
import { findTest, repeatUpload, startTest, type WantedTest } from '../stack-test/start.ts';
import type { TestVersion } from '../cloud/uploads/stack-tests.ts';
import { stopCommandOf } from './checks.ts';
import type { UpContext } from './context.ts';
import { withoutMarkup } from './display.ts';
import { wakerFor } from './wake.ts';

/** Time beyond the plan's own: for the nodes to boot and form a cluster, prepare the run and save its result. */
const overheadMs = 20 * 60_000;

const costNote = 'the stack stays, and costs money until you run pulumi destroy';

interface RunOptions {
  readonly machines: StackMachines;
  readonly declare: DeclareObject;
  readonly waits: boolean;
}

/**
 * Uploads the stack's test unless an earlier update has, and wakes the stack for it. If it `waits`, shows the result and
 * fails the update unless the test has passed. Every `up` reads the outcome from the bucket again, so a failure lasts until
 * the plan runs again. Never rejects, because the stack would then get no outputs at all.
 */
export async function runTest(
  context: UpContext,
  wanted: WantedTest,
  { machines, declare, waits }: RunOptions,
): Promise<TestOutcome | null> {
  // The provider has uploaded the plan itself, because the program cannot reach the bucket.
  if (!waits && wanted.before === null && wanted.object === planObject) return null;
  let step = 'start the test';
  try {
    const version = await startTest(context, wanted, async () => {
      const existing = await makeTimeFor(machines, wanted.deployed.plan);
      const countIn = (name: string): number => existing.filter(({ region }) => region === name).length;
      return Object.fromEntries(wanted.config.regions.map((name) => [name, countIn(name)]));
    });
    const waker = version && (await wakerFor(machines, wanted, version, declare));
    if (version === null || waker === null) {
      // A failure would keep `pulumi destroy --run-program` from deleting the stack.
      const message = 'the test has not run, because this command has left it out; to run it: pulumi up';
      context.progress(message, 'warning');
      return waits ? withoutResult('unknown', exitCodes.unexpected, message) : null;
    }
    warnOfLaterChanges(context, wanted, version);
    const { wake } = waker;
    const nodes = { wake, isStopped: (await wake()) === 'stopped' };
    step = 'read the result';
    return waits ? await waitForTest(context, wanted, version, nodes) : null;
  } catch (thrown) {
    machines.warnOfUnfinishedRestart();
    const message = visibleLines(`cannot ${step}: ${(thrown as Error).message}`);
    context.fail(`${message}\nto try again, run pulumi up\n${costNote}`);
    return waits
      ? withoutResult('unknown', thrown instanceof CloudFailure ? thrown.exitCode : exitCodes.unexpected, message)
      : null;
  }
}

/** Returns the outcome of a test that has one already. Starts nothing, and never rejects. */
export async function previewTest(context: UpContext, wanted: WantedTest | null): Promise<TestOutcome | 'unknown'> {
  if (wanted === null) return 'unknown';
  try {
    const { version } = await findTest(context.storage, wanted);
    if (version === undefined) return 'unknown';
    const upload = { ...version, bucket: wanted.resultsBucket, deployed: wanted.deployed, timeoutMs: 0 };
    const outcome = await followUpload({ ...context, progress: () => undefined }, upload);
    return outcome.kind === 'timeout' || needsOwnRun(outcome, version) ? 'unknown' : judge(outcome, version, wanted);
  } catch (thrown) {
    context.progress(`cannot read the result: ${(thrown as Error).message}`, 'warning');
    return 'unknown';
  }
}

/** These keys start no run, so the user must not take the result for one that reflects them. */
function warnOfLaterChanges({ progress }: UpContext, { config }: WantedTest, { test }: TestVersion): void {
  if (test === undefined) return;
  const added = [
    ...config.regions.filter((region) => !(region in test.nodes)),
    ...(config.baseline === undefined || config.baseline === test.baseline ? [] : ['tutti:baseline']),
  ];
  if (added.length > 0)
    progress(
      `this test was uploaded before the stack had ${added.join(', ')}; that applies from the next test`,
      'warning',
    );
}

interface Nodes {
  readonly isStopped: boolean;
  readonly wake: () => Promise<NodesState>;
}

async function waitForTest(
  context: UpContext,
  wanted: WantedTest,
  first: TestVersion,
  nodes: Nodes,
): Promise<TestOutcome> {
  const startedMs = context.nowMs();
  let version = first;
  let outcome = await follow(context, wanted, version, nodes, 0);
  const repeated = needsOwnRun(outcome, version)
    ? await repeatUpload(context, wanted, version.submission, version.test!)
    : null;
  if (repeated !== null) {
    context.progress('these older nodes have added the test to an earlier run, so it now gets a run of its own');
    version = repeated;
    outcome = await follow(context, wanted, version, nodes, context.nowMs() - startedMs);
  }

  const judged = judge(outcome, version, wanted);
  const report = outcome.kind === 'result' ? outcome.report : outcome.incomplete?.report;
  if (report !== undefined && judged.reports.length > 0)
    context.progress(renderReport(report, { color: false, width: 100 }));
  // Only a refresh makes the provider restore the files of a plan that it uploads itself.
  const refresh = wanted.object === planObject && wanted.deployed.files.length > 0 ? ' --refresh' : '';
  const again = `to run the same plan again: pulumi up${refresh} --replace '**tutti-${wanted.config.stack}-config-plan'`;
  const course = outcome.kind === 'result' && isOwnRun(outcome.report, version) ? courseTexts(outcome.report) : [];
  const verdict = [judged.summary, ...course.map(asOutput), ...(judged.link === '' ? [] : [`report: ${judged.link}`])];
  if (judged.exitCode === exitCodes.ok) context.progress([again, '', ...verdict].join('\n'));
  else if (outcome.kind === 'result') {
    const meaning =
      judged.exitCode === outcome.exitCode ? exitCodeMeanings[outcome.exitCode] : 'it did not run as the stack asked';
    context.fail(
      [`the test failed with exit code ${judged.exitCode}: ${meaning}`, again, costNote, '', ...verdict].join('\n'),
    );
  } else {
    const longer = nodes.isStopped ? 'the nodes have stopped' : 'to wait longer, run pulumi up again';
    context.fail(
      [visibleLines(outcome.message), ...(outcome.kind === 'timeout' ? [longer] : []), again, costNote].join('\n'),
    );
  }
  return judged;
}

/** Nodes up to 0.6.0 take a new revision's test for a change of the load. After a stop, the load must not come back. */
const needsOwnRun = (outcome: UploadOutcome, version: TestVersion): boolean =>
  outcome.kind === 'result' &&
  !isOwnRun(outcome.report, version) &&
  outcome.exitCode !== exitCodes.stopped &&
  version.test !== undefined &&
  version.test.adjusts === undefined;

function follow(
  context: UpContext,
  { config, deployed, resultsBucket: bucket }: WantedTest,
  version: TestVersion,
  { isStopped, wake }: Nodes,
  spentMs: number,
): Promise<UploadOutcome> {
  const { waitMinutes } = config;
  const planMs = allowedMsOf(deployed.plan);
  // Older nodes do not show their run, which most likely has the same plan. A limit that the user has set includes the queue.
  const limits =
    waitMinutes === undefined
      ? { timeoutMs: planMs + overheadMs, maxQueuedMs: planMs, outwaitsRuns: true }
      : { timeoutMs: Math.max(0, waitMinutes * 60_000 - spentMs), maxQueuedMs: 0 };
  const after = waitMinutes === undefined ? ', plus the rest of any earlier run,' : '';
  context.progress(
    `waiting up to ${Math.ceil(limits.timeoutMs / 60_000)} min${after} for the result of ${version.submission}`,
  );
  const onWait = (figures: readonly string[], run: string | null): void => {
    // A plain stop would end the run ahead of a queued test, and so start it.
    const stop = stopCommandOf(config, run === null ? 'stop all' : 'stop');
    const others = run === null ? ['that also stops any run ahead of this test'] : [];
    context.status({ figures, hints: [`to stop: ${stop}`, ...others, 'the load goes on after Ctrl-C'] });
  };
  const upload = { ...version, bucket, deployed, wake, ...limits, ...(isStopped && { timeoutMs: 0 }) };
  return followUpload({ ...context, onWait }, upload).finally(() => context.status(null));
}

function judge(outcome: UploadOutcome, version: TestVersion, { deployed }: WantedTest): TestOutcome {
  if (outcome.kind !== 'result') {
    const reports = outcome.incomplete?.reports ?? [];
    return { ...withoutResult(outcome.kind, outcome.exitCode, outcome.message), ...reportOutputs(reports) };
  }
  const { report, reports, exitCode } = outcome;
  const { id, label = version.test?.label } = report.run;
  if (!isOwnRun(report, version)) return withoutResult('applied', exitCodes.unexpected, withoutOwnRun(report));
  const files = version.test?.files ?? filesDigest(deployed.loaded.files);
  const deviation = exitCode === exitCodes.ok ? deviationOf(report, version, files) : null;
  const headline = deviation === null ? headlineText(headlineOf(report)) : `Failed: ${deviation.reason}`;
  return {
    verdict: report.verdict.kind,
    exitCode: deviation?.exitCode ?? exitCode,
    ...reportOutputs(reports),
    summary: asOutput(`${headline} (${label === undefined ? id : `${label}, ${id}`})`),
  };
}

function reportOutputs(reports: readonly string[]): Pick<TestOutcome, 'reports' | 'link'> {
  const shown = reports.find((url) => url.endsWith('.html')) ?? reports[0] ?? '';
  return { reports: [...reports], link: shown.replace('gs://', linkPrefix) };
}

const withoutResult = (verdict: string, exitCode: number, message: string): TestOutcome => ({
  verdict,
  exitCode,
  ...reportOutputs([]),
  summary: asOutput(`No result: ${message.split('\n')[0]!}`),
});

const asOutput = (text: string): string => withoutMarkup(visibleText(text));
