import { allowedMsOf } from '../../../node/src/for-infra/commands.ts';
import { GoogleFailure } from '../../../node/src/for-infra/google.ts';
import { visibleLines } from '../../../node/src/lib/escape/terminal.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { baselineOf } from '../config/gate.ts';
import { CloudFailure } from '../failure.ts';
import { dateOf } from '../gate/describe.ts';
import { earlierOutcome } from '../gate/earlier-outcome.ts';
import { type FollowedUpload, followUpload, type NodesState, type UploadOutcome } from '../operations/follow-upload.ts';
import type { StackMachines } from '../operations/wake/machines.ts';
import { explainAbsence, explainSilence } from '../operations/wake/silent-nodes.ts';
import { makeTimeFor } from '../operations/wake/time-limit.ts';
import type { DeclareObject } from '../program.ts';
import type { TestOutcome } from '../describe-stack.ts';
import { planObject } from '../plan/test-request.ts';
import { isOwnRun } from '../gate/deviation.ts';
import { findTest, identityOf, isEarlierTest, startTest, type WantedTest } from './start-test.ts';
import { noteEnd, type TestVersion } from '../gate/stack-tests.ts';
import { changeOf, startsNoRun, startsRun } from './announce.ts';
import { stopCommandOf, unlessUnreadable } from './checks.ts';
import type { UpContext } from './context.ts';
import { costNote, type FollowedTest, outputsOf, showOutcome, withoutResult } from './outcome.ts';
import { wakerFor } from './wake.ts';

/** Time beyond the plan's own: for the nodes to boot and form a cluster, prepare the run and save its result. */
const overheadMs = 20 * 60_000;

interface RunOptions {
  readonly machines: StackMachines;
  readonly declare: DeclareObject;
  readonly waits: boolean;
  /** Why the nodes cannot run a test, if they are of an old release. */
  readonly oldNodes: string | null;
}

/**
 * Uploads the stack's test unless an earlier update has, and wakes the stack for it. If it `waits`, shows the result and
 * fails the update unless the test has passed. Every `up` reads the outcome from the bucket again, so a failure lasts until
 * the plan runs again. Never rejects, because the stack would then get no outputs at all.
 */
export async function runTest(
  context: UpContext,
  wanted: WantedTest,
  { machines, declare, waits, oldNodes }: RunOptions,
): Promise<TestOutcome | null> {
  // The provider has uploaded the plan itself, because the program cannot reach the bucket.
  if (!waits && wanted.before === null && wanted.object === planObject) return null;
  let step = 'start the test';
  const requireNewNodes = (): void => {
    if (oldNodes !== null) throw new CloudFailure(oldNodes, exitCodes.noCluster);
  };
  try {
    const version = await startTest(context, wanted, async () => {
      requireNewNodes();
      const existing = await makeTimeFor(machines, wanted.deployed.plan);
      const countIn = (name: string): number => existing.filter(({ region }) => region === name).length;
      return Object.fromEntries(wanted.config.regions.map((name) => [name, countIn(name)]));
    });
    const earlier = version && (await endedEarlier(context, wanted, version));
    if (earlier !== null) {
      announce(context, wanted, earlier.version);
      return waits ? await conclude(context, wanted, earlier) : null;
    }
    if (version !== null && oldNodes !== null) {
      // An earlier update has uploaded this test, and machines that start now could not join the others.
      if (!waits) return null;
      step = 'wait for the test';
      requireNewNodes();
    }
    const waker = version && (await wakerFor(machines, wanted, version, declare));
    if (version === null || waker === null) {
      // A failure would keep `pulumi destroy --run-program` from deleting the stack.
      const message =
        'the test has not run, because this command has left it out; a whole update with the same revision runs it';
      context.progress(message, 'warning');
      return waits ? withoutResult('unknown', exitCodes.unexpected, message) : null;
    }
    announce(context, wanted, version);
    const { wake } = waker;
    const nodes = { machines, wake, isStopped: (await wake()) === 'stopped' };
    step = 'read the result';
    return waits ? await conclude(context, wanted, await waitForTest(context, wanted, version, nodes)) : null;
  } catch (thrown) {
    machines.warnOfUnfinishedRestart();
    const message = visibleLines(`cannot ${step}: ${(thrown as Error).message}`);
    context.fail(`${message}\nto try again, repeat this update\n${costNote}`);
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
    const upload = { ...version, bucket: wanted.resultsBucket, timeoutMs: 0 };
    const earlier = await endedEarlier(context, wanted, version);
    const outcome = earlier?.outcome ?? (await followUpload({ ...context, progress: () => undefined }, upload));
    return outcome.kind === 'timeout' ? 'unknown' : outputsOf(outcome, version, wanted);
  } catch (thrown) {
    context.progress(`cannot read the result: ${(thrown as Error).message}`, 'warning');
    return 'unknown';
  }
}

/** Returns what became of the test before this update, or null if its outcome is still open. */
async function endedEarlier(
  context: UpContext,
  wanted: WantedTest,
  version: TestVersion,
): Promise<FollowedTest | null> {
  if (!isEarlierTest(wanted, version)) return null;
  const outcome = await unlessUnreadable(context, 'whether the test has ended', () =>
    earlierOutcome(context, { ...version, bucket: wanted.resultsBucket }),
  );
  if (outcome === null) return null;
  const startedAt = outcome.kind === 'result' ? outcome.report.run.startedAt : null;
  return {
    version,
    outcome,
    isOld: true,
    remarks: [`OLD RESULT from ${dateOf(startedAt ?? version.uploadedAt)}: no test ran in this update`],
  };
}

async function conclude(context: UpContext, wanted: WantedTest, followed: FollowedTest): Promise<TestOutcome> {
  const { outcome, version } = followed;
  if (outcome.kind === 'result' && isOwnRun(outcome.report, version)) {
    const note = { run: outcome.report.run.id, result: outcome.reports[0]!, exitCode: outcome.exitCode };
    await noteEnd(context.storage, wanted.configBucket, version, note).catch((thrown: unknown) => {
      if (!(thrown instanceof GoogleFailure)) throw thrown;
      context.progress(`could not note that the test has ended: ${thrown.message}`, 'warning');
    });
    for (const [run, time] of version.acceptedRuns ?? [])
      if (run !== note.run && Date.parse(time) > Date.parse(version.uploadedAt))
        context.progress(
          visibleLines(`"${run}" was accepted, but the run of this test is ${note.run}, so its outcome stays`),
          'warning',
        );
  }
  return showOutcome(context, wanted, followed);
}

function announce(context: UpContext, wanted: WantedTest, version: TestVersion): void {
  const { before, config, deployed } = wanted;
  if (isEarlierTest(wanted, version)) context.progress(startsNoRun(version));
  else if (before !== null) context.progress(startsRun(changeOf(before, identityOf(deployed, config))));
  warnOfLaterChanges(context, wanted, version);
}

/** These keys start no run, so the user must not take the result for one that reflects them. */
function warnOfLaterChanges({ progress }: UpContext, { config, deployed }: WantedTest, { test }: TestVersion): void {
  if (test === undefined) return;
  const baseline = baselineOf(config, deployed.plan);
  const added = [
    ...config.regions.filter((region) => !(region in test.nodes)),
    ...(baseline === undefined || baseline === test.baseline
      ? []
      : [test.baseline === undefined ? 'a baseline' : 'this value of tutti:baseline']),
    ...(test.comparison?.isStrict === false ? ['a strict baseline'] : []),
  ];
  if (added.length > 0)
    progress(
      `this test was uploaded before the stack had ${added.join(', ')}; that applies from the next test`,
      'warning',
    );
}

interface Nodes {
  readonly machines: StackMachines;
  readonly isStopped: boolean;
  readonly wake: () => Promise<NodesState>;
}

async function waitForTest(
  context: UpContext,
  wanted: WantedTest,
  version: TestVersion,
  nodes: Nodes,
): Promise<FollowedTest> {
  const outcome = await follow(context, wanted, version, nodes);
  if (outcome.kind === 'result') {
    const present = outcome.report.nodes.map(({ node }) => node);
    const absent = nodes.machines.stack.nodes.map(({ id }) => id).filter((id) => !present.includes(id));
    return { version, outcome, remarks: await explainAbsence(nodes.machines, absent) };
  }
  const longer = nodes.isStopped ? 'the nodes have stopped' : 'to wait longer, repeat this update';
  return { version, outcome, remarks: outcome.kind === 'timeout' ? [longer] : [] };
}

function follow(
  context: UpContext,
  { config, deployed, resultsBucket: bucket }: WantedTest,
  version: TestVersion,
  { machines, isStopped, wake }: Nodes,
): Promise<UploadOutcome> {
  const { waitMinutes } = config;
  const planMs = allowedMsOf(deployed.plan);
  // A run ahead that the leader does not show most likely has the same plan. A limit that the user has set includes the queue.
  const limits =
    waitMinutes === undefined
      ? { timeoutMs: planMs + overheadMs, maxQueuedMs: planMs, outwaitsRuns: true }
      : { timeoutMs: waitMinutes * 60_000, maxQueuedMs: 0 };
  const after = waitMinutes === undefined ? ', plus the rest of any earlier run,' : '';
  context.progress(
    `waiting up to ${Math.ceil(limits.timeoutMs / 60_000)} min${after} for the result of ${version.submission}`,
  );
  const onWait = (figures: readonly string[], run: string | null, explanation: readonly string[]): void => {
    // A plain stop would end the run ahead of a queued test, and so start it.
    const stop = stopCommandOf(config, run === null ? 'stop all' : 'stop');
    const others = run === null ? ['that also stops any run ahead of this test'] : [];
    context.status({
      figures,
      hints: [`to stop: ${stop}`, ...others, 'the load goes on after Ctrl-C', ...explanation],
    });
  };
  const upload: FollowedUpload = {
    ...version,
    bucket,
    wake,
    explainSilence: (hasAnswered) => explainSilence(machines, hasAnswered),
    ...limits,
    ...(isStopped && { timeoutMs: 0 }),
  };
  return followUpload({ ...context, onWait }, upload).finally(() => context.status(null));
}
