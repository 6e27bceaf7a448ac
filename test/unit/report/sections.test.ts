import { expect, it } from 'vitest';
import { renderView } from '../../../node/src/cli/terminal/view.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { liveRun, progress } from '../cli/terminal/sample.ts';
import { problems, withProblems } from './problems.ts';
import { reports } from './reports.ts';

const view = (report: RunReport, height = 100): string =>
  renderView({ progress: progress(), live: liveRun(progress(), report), ageMs: 0 }, { width: 160, height }, false).join(
    '\n',
  );

/** test/e2e/standalone-page.long.test.ts looks for the same problems on the live page. */
const media = {
  html: (report) => renderAs('html', report),
  markdown: (report) => renderAs('md', report),
  summary: (report) => renderReport(report, { color: false, width: 160 }),
  verbose: (report) => renderReport(report, { color: false, width: 160, verbose: true }),
  terminal: view,
} satisfies Record<string, (report: RunReport) => string>;

it.for(Object.entries(media))('%s names every problem that is not a failed request', ([, render]) => {
  const text = render(withProblems(reports.degraded()));
  expect(problems.filter((problem) => !text.includes(problem))).toEqual([]);
});

it.for(['html', 'markdown', 'summary'] as const)('%s of a run that never began has only the warning', (medium) => {
  const text = media[medium](withProblems(reports.aborted()));
  expect(problems.filter((problem) => text.includes(problem))).toEqual([problems[0]]);
});

it('gives warnings only the rows of a terminal that nothing else needs', () => {
  const report = reports.degraded();
  const warnings = Array.from({ length: 50 }, (_, index) => `warning ${index}`);
  for (const height of [12, 24, 36, 60]) {
    const rows = view({ ...report, warnings }, height).split('\n');
    expect(rows).toEqual(expect.arrayContaining(view(report, height).split('\n')));
  }
});
