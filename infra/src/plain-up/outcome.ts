import { renderReport } from '../../../node/src/for-infra/commands.ts';
import { visibleLines, visibleText } from '../../../node/src/lib/escape/terminal.ts';
import { exitCodeMeanings, exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { courseTexts } from '../../../node/src/load/judgement.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { filesDigest } from '../../../node/src/load/running.ts';
import { comparisonLines, ownOutcome, testHeadline } from '../gate/describe.ts';
import { type Judgement, judgeTest } from '../gate/judge-test.ts';
import type { UploadOutcome } from '../operations/follow-upload.ts';
import { isOwnRun, withoutOwnRun } from '../gate/deviation.ts';
import type { TestVersion } from '../gate/stack-tests.ts';
import type { TestOutcome } from '../describe-stack.ts';
import { linkPrefix } from '../outputs.ts';
import { planObject } from '../plan/test-request.ts';
import type { WantedTest } from './start-test.ts';
import type { UpContext } from './context.ts';
import { withoutMarkup } from './display.ts';

export const costNote = 'the stack stays, and costs money until you run pulumi destroy';

/** A version of the stack's test, and what became of it. */
export interface FollowedTest {
  readonly version: TestVersion;
  readonly outcome: UploadOutcome;
  /** Further lines to show with the verdict. */
  readonly remarks: readonly string[];
  /** Whether the test had ended before this update. */
  readonly isOld?: true;
}

/** Prints the outcome of a test, and fails the update unless the test has passed. */
export function showOutcome(
  context: UpContext,
  wanted: WantedTest,
  { outcome, version, remarks, isOld }: FollowedTest,
): TestOutcome {
  const judged = outputsOf(outcome, version, wanted);
  const report = outcome.kind === 'result' ? outcome.report : outcome.incomplete?.report;
  const judgement =
    outcome.kind === 'result' && isOwnRun(outcome.report, version)
      ? judgementOf(outcome.report, version, wanted)
      : null;
  if (report !== undefined && judged.reports.length > 0) {
    const own = judgement === null ? undefined : ownOutcome(report, judgement);
    context.progress(renderReport(report, { color: false, width: 100, outcome: own }));
  }
  const again = repeatAdvice(wanted);
  if (outcome.kind !== 'result') {
    // A test that is still awaited needs no second run.
    const next = outcome.kind === 'timeout' ? [] : [again];
    context.fail([visibleLines(outcome.message), ...remarks, ...next, costNote].join('\n'));
    return judged;
  }
  const details = judgement
    ? [...courseTexts(outcome.report), `report: ${judged.link}`, ...comparisonLines(outcome.report, version, judgement)]
    : [];
  const verdict = [...remarks, judged.summary, ...details.map(asOutput)];
  if (judged.exitCode === exitCodes.ok) context.progress([...(isOld ? [again, ''] : []), ...verdict].join('\n'));
  else {
    const meaning = judged.exitCode === outcome.exitCode ? `: ${exitCodeMeanings[outcome.exitCode]}` : '';
    // A run that can be accepted has measured the revision well, so another try would only hope for luck.
    const next = judgement !== null && judgement.unacceptable === undefined ? [] : [again];
    context.fail(
      [`the test failed with exit code ${judged.exitCode}${meaning}`, costNote, '', ...verdict, ...next].join('\n'),
    );
  }
  return judged;
}

/** An update from another checkout may deploy another revision, so the advice is never a bare `pulumi up`. */
function repeatAdvice({ config, deployed, object }: WantedTest): string {
  // Only a refresh makes the provider restore the files of a plan that it uploads itself.
  const refresh = object === planObject && deployed.files.length > 0 ? '--refresh ' : '';
  return `to test again, repeat this update with ${refresh}--replace '**tutti-${config.stack}-config-plan'`;
}

const judgementOf = (report: RunReport, version: TestVersion, { deployed }: WantedTest): Judgement =>
  judgeTest(report, version, version.test?.files ?? filesDigest(deployed.loaded.files));

/** Returns the stack's outputs for an outcome. */
export function outputsOf(outcome: UploadOutcome, version: TestVersion, wanted: WantedTest): TestOutcome {
  if (outcome.kind !== 'result') {
    const reports = outcome.incomplete?.reports ?? [];
    return { ...withoutResult(outcome.kind, outcome.exitCode, outcome.message), ...reportOutputs(reports) };
  }
  const { report, reports } = outcome;
  const { id, label = version.test?.label } = report.run;
  if (!isOwnRun(report, version)) return withoutResult('applied', exitCodes.unexpected, withoutOwnRun(report));
  const judgement = judgementOf(report, version, wanted);
  return {
    verdict: report.verdict.kind,
    exitCode: judgement.exitCode,
    ...reportOutputs(reports),
    summary: asOutput(`${testHeadline(report, judgement)} (${label === undefined ? id : `${label}, ${id}`})`),
  };
}

function reportOutputs(reports: readonly string[]): Pick<TestOutcome, 'reports' | 'link'> {
  const shown = reports.find((url) => url.endsWith('.html')) ?? reports[0] ?? '';
  return { reports: [...reports], link: shown.replace('gs://', linkPrefix) };
}

export const withoutResult = (verdict: string, exitCode: number, message: string): TestOutcome => ({
  verdict,
  exitCode,
  ...reportOutputs([]),
  summary: asOutput(`No result: ${message.split('\n')[0]!}`),
});

const asOutput = (text: string): string => withoutMarkup(visibleText(text));
