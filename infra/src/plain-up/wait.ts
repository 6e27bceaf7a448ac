import { allowedMsOf, renderReport } from '../../../node/src/for-infra/commands.ts';
import { visibleLines } from '../../../node/src/lib/escape/terminal.ts';
import { exitCodeMeanings, exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { followUpload } from '../cloud/results.ts';
import type { StackConfig } from '../config/schema.ts';
import type { TestOutcome } from '../describe-stack.ts';
import type { DeployedPlan } from '../plan-file.ts';
import type { UpContext } from './context.ts';

/** Time beyond the plan's own: for the nodes to boot and form a cluster, prepare the run and save its result. */
const overheadMs = 20 * 60_000;
const again = "to run the same plan again: pulumi up --replace '**-config-plan'";

export interface AwaitedTest {
  readonly deployed: DeployedPlan;
  /** The results bucket. */
  readonly bucket: string;
  /** The version of the plan that the stack has uploaded, in this update or an earlier one. */
  readonly submission: string;
  /** Whether too few voters are running, so that only an existing result counts. */
  readonly isStopped: boolean;
}

/**
 * Waits for the result of the stack's plan, shows it, and fails the update unless the test has passed. Every `up` reads
 * the outcome from the bucket again, so a failure lasts until the plan runs again. Never rejects, because the stack would
 * then get no outputs at all.
 */
export async function waitForTest(
  context: UpContext,
  { waitMinutes }: Pick<StackConfig, 'waitMinutes'>,
  { deployed, bucket, submission, isStopped }: AwaitedTest,
): Promise<TestOutcome> {
  const limitMs = waitMinutes === undefined ? allowedMsOf(deployed.plan) + overheadMs : waitMinutes * 60_000;
  const failed = (message: string, outcome: TestOutcome): TestOutcome => {
    context.fail(`${visibleLines(message)}\nthe stack stays, and costs money until you run pulumi destroy`);
    return outcome;
  };
  try {
    context.progress(`waiting up to ${Math.ceil(limitMs / 60_000)} min for the result of ${submission}`);
    const timeoutMs = isStopped ? 0 : limitMs;
    // Time in the queue counts too, because the update holds the lock of the stack.
    const outcome = await followUpload(context, { bucket, submission, deployed, timeoutMs, maxQueuedMs: 0 });
    const { exitCode } = outcome;
    if (outcome.kind !== 'result') {
      const longer = isStopped ? 'the nodes have stopped' : 'to wait longer, run pulumi up again';
      const remedy = outcome.kind === 'timeout' ? longer : again;
      return failed(`${outcome.message}\n${remedy}`, { verdict: outcome.kind, exitCode, reports: [] });
    }
    const { report, reports } = outcome;
    context.progress(`${renderReport(report, { color: false, width: 100 })}\n\n${again}`);
    const result = { verdict: report.verdict.kind, exitCode, reports: [...reports] };
    if (exitCode === exitCodes.ok) return result;
    return failed(`the test failed with exit code ${exitCode}: ${exitCodeMeanings[exitCode]}`, result);
  } catch (thrown) {
    const message = `cannot read the result: ${(thrown as Error).message}\nto try again, run pulumi up`;
    return failed(message, { verdict: 'unknown', exitCode: exitCodes.unexpected, reports: [] });
  }
}
