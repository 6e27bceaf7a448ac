import { renderReport } from '../../../node/src/for-infra/commands.ts';
import { visibleLines, visibleText } from '../../../node/src/lib/escape/terminal.ts';
import { exitCodeMeanings, exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { courseTexts } from '../../../node/src/load/judge/findings/headline.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { filesDigest } from '../../../node/src/load/running.ts';
import { comparisonLines, testHeadline } from '../cloud/gate/describe.ts';
import { type Judgement, judgeTest } from '../cloud/gate/judge-test.ts';
import type { UploadOutcome } from '../cloud/results.ts';
import { isOwnRun, withoutOwnRun } from '../cloud/uploads/deviation.ts';
import type { TestVersion } from '../cloud/uploads/stack-tests.ts';
import type { TestOutcome } from '../describe-stack.ts';
import { linkPrefix } from '../outputs.ts';
import { planObject } from '../plan/test-request.ts';
import type { WantedTest } from '../stack-test/start.ts';
import type { UpContext } from './context.ts';
import { withoutMarkup } from './display.ts';

export const costNote = 'the stack stays, and costs money until you run pulumi destroy';

/** A version of the stack's test, and what became of it. */
export interface FollowedTest {
  readonly version: TestVersion;
  readonly outcome: UploadOutcome;
  /** Further lines to show with the verdict. */
  readonly remarks: readonly string[];
}

/** Prints the outcome of a test, and fails the update unless the test has passed. */
export function showOutcome(
  context: UpContext,
  wanted: WantedTest,
  { outcome, version, remarks }: FollowedTest,
): TestOutcome {
  const judged = outputsOf(outcome, version, wanted);
  const report = outcome.kind === 'result' ? outcome.report : outcome.incomplete?.report;
  if (report !== undefined && judged.reports.length > 0)
    context.progress(renderReport(report, { color: false, width: 100 }));
  // Only a refresh makes the provider restore the files of a plan that it uploads itself.
  const refresh = wanted.object === planObject && wanted.deployed.files.length > 0 ? ' --refresh' : '';
  const again = `to run the same plan again: pulumi up${refresh} --replace '**tutti-${wanted.config.stack}-config-plan'`;
  if (outcome.kind !== 'result') {
    context.fail([visibleLines(outcome.message), ...remarks, again, costNote].join('\n'));
    return judged;
  }
  const details = isOwnRun(outcome.report, version)
    ? [
        ...courseTexts(outcome.report),
        ...comparisonLines(outcome.report, version, judgementOf(outcome.report, version, wanted)),
        `report: ${judged.link}`,
      ]
    : [];
  const verdict = [...remarks, judged.summary, ...details.map(asOutput)];
  if (judged.exitCode === exitCodes.ok) context.progress([again, '', ...verdict].join('\n'));
  else {
    const other =
      judged.exitCode === exitCodes.thresholdsFailed
        ? 'it could not be compared with its baseline'
        : 'it did not run as the stack asked';
    const meaning = judged.exitCode === outcome.exitCode ? exitCodeMeanings[outcome.exitCode] : other;
    context.fail(
      [`the test failed with exit code ${judged.exitCode}: ${meaning}`, again, costNote, '', ...verdict].join('\n'),
    );
  }
  return judged;
}

const judgementOf = (report: RunReport, version: TestVersion, { config, deployed }: WantedTest): Judgement =>
  judgeTest(report, version, {
    files: version.test?.files ?? filesDigest(deployed.loaded.files),
    isStrict: config.strictBaseline,
  });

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
