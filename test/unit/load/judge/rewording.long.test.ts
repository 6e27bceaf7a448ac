import { expect, it, onTestFinished, vi } from 'vitest';
import { buildReport, type ReportInput } from '../../../../node/src/load/aggregate/build-report.ts';
import { compareRuns } from '../../../../node/src/load/judge/compare/compare.ts';
import * as codes from '../../../../node/src/load/judge/measurement-codes.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { headlineOf } from '../../../../node/src/load/judge/findings/headline.ts';
import { overviewOf } from '../../../../node/src/load/judge/findings/overview.ts';
import { verdictText } from '../../../../node/src/load/judge/findings/verdict-text.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { endRecord } from '../../../../node/src/server/status/records.ts';
import { codesOf, impatient, inputOf, paused, run, taking } from './slow-runs.ts';

const quick = run(taking(4));

function decisionsOn(report: RunReport): unknown {
  const { kind, limitedBy } = report.verdict;
  const { headline, trust, details } = overviewOf(report);
  return {
    verdict: [kind, limitedBy, codesOf(report), exitCodeOf(report), verdictText(report).title],
    top: [headline.outcome, headline.tone, trust.answer, trust.reasons.length, details.length],
    statusLines: endRecord('run', report, []).message.split('\n').length,
    comparison: compareRuns(quick, report).outcome,
  };
}

it('decides the same, however the findings are worded', () => {
  const late = inputOf(paused(5_600), impatient);
  const inputs: readonly ReportInput[] = [
    late,
    { ...late, run: { ...late.run, state: 'aborted', ended: 'a disk was full' } },
    inputOf(paused(5_600)),
    inputOf(taking(5_600)),
    inputOf(taking(1e9), impatient),
    inputOf(taking(4), { step: 'thinkTime: 7s', load: 'target: 20, maxInFlight: 100' }),
  ];
  const reports = inputs.map(buildReport);
  const { found } = codes;
  const spy = vi.spyOn(codes, 'found');
  onTestFinished(() => spy.mockRestore());
  // The most confusing words are those of another finding, or of a headline.
  for (const words of new Set([
    '',
    ...reports.flatMap((each) => [each.verdict.reasons[0]!, headlineOf(each).reason]),
  ])) {
    spy.mockImplementation((code, _text, ...rest) => found(code, words, ...rest));
    const reworded = inputs.map(buildReport);
    expect(new Set(reworded.flatMap(({ verdict }) => verdict.reasons))).toEqual(new Set([words]));
    expect(reworded.map(decisionsOn)).toEqual(reports.map(decisionsOn));
  }
});
