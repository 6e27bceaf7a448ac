import { selectAll } from 'css-select';
import { DomUtils, parseDocument } from 'htmlparser2';
import { expect, it } from 'vitest';
import { renderAs } from '../../../node/src/report/render.ts';
import { columnsOf, valueOver } from '../../../node/src/report/html/columns.ts';
import { counted } from '../../../node/src/report/series.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { eventfulReport, largestReport, reports } from './reports.ts';

type Element = ReturnType<typeof DomUtils.findAll>[number];

const find = (report: RunReport, selector: string): readonly Element[] =>
  selectAll(selector, parseDocument(renderAs('html', report, { masked: 'version: "1.0"' })).children as Element[]);
const texts = (report: RunReport, selector: string): readonly string[] =>
  find(report, selector).map((each) => DomUtils.textContent(each));
const paths = (report: RunReport, chart: string): readonly string[] =>
  find(report, `#charts svg[aria-label="${chart}"] path`).map(({ attribs }) => attribs.d!);

it('needs no script and no other file', () => {
  expect(find(eventfulReport(), 'script, [src], [href]:not([href^="#"]):not([href^="data:"])')).toEqual([]);
  expect(renderAs('html', eventfulReport())).not.toMatch(/url\(|@import|https?:/);
});

it('has every section and chart', () => {
  expect(texts(eventfulReport(), 'section > h2').join(', ')).toBe(
    'Thresholds, Charts, Story of the run, Steps, Errors, Failed assertions, Regions, Nodes, Accounting, Plan',
  );
  expect(find(eventfulReport(), '#charts figure')).toHaveLength(7);
  expect(texts(eventfulReport(), 'details:has(figure) summary')).toEqual([
    'browse / list products',
    'browse / show one product',
    'buy / log in',
    'europe-west1',
    'us-east1',
  ]);
});

it('shows two humps as two in the heat map', () => {
  const cells = paths(eventfulReport(), 'Heat map of response times').join('');
  const ofFirstSecond = [...cells.matchAll(/M0 (\d+)H\d+V(\d+)/g)].map(([, bottom, top]) => ({ bottom, top }));
  const humps = ofFirstSecond.filter(({ top }) => !ofFirstSecond.some(({ bottom }) => bottom === top));
  expect(humps).toHaveLength(2);
});

it('interrupts a line where nothing was measured, and draws a standstill as a rate of 0', () => {
  const startsOf = (chart: string): readonly string[] => paths(eventfulReport(), chart).at(-1)!.match(/M\d+/g)!;
  expect(startsOf('Requests per second')).toEqual(['M0', 'M700']);
  expect(startsOf('Response time')).toEqual(['M0', 'M433', 'M700']);
  expect(paths(eventfulReport(), 'Requests per second').at(-1)).toContain(' 375 1000');
});

it('marks the events with their numbers in the story', () => {
  expect(texts(eventfulReport(), '#charts figure:first-child .mark text')).toEqual(['1', '2', '3–4']);
});

it('draws periods of different lengths at their rates, and joins none across a gap', () => {
  const period = (from: number, to: number): { fromMs: number; toMs: number; requests: number } => ({
    fromMs: from * 1_000,
    toMs: to * 1_000,
    requests: 10 * (to - from),
  });
  const rate = counted('Requests', 'all', 'blue', ({ requests }: ReturnType<typeof period>) => requests);
  const columns = columnsOf([period(0, 8), period(8, 9), period(9, 10), period(11, 12)], 4_000);
  expect(columns.map((each) => [each.fromMs, each.toMs, valueOver(each, rate)])).toEqual([
    [0, 8_000, 10],
    [8_000, 10_000, 10],
    [11_000, 12_000, 10],
  ]);
});

it('draws the rate of an older node, and says why there is no more', () => {
  expect(texts(reports['older node'](), '#charts figure')).toEqual([expect.stringContaining('an older version')]);
});

it('shows why a run was aborted, and no figures', () => {
  expect(texts(reports.aborted(), '.verdict li')).toEqual([expect.stringContaining('node b could not prepare')]);
  expect(find(reports.aborted(), '.figures, figure')).toEqual([]);
});

it('stays below 3 MB for a day with 500 steps, and lists them all', () => {
  const report = largestReport();
  expect(Buffer.byteLength(renderAs('html', report))).toBeLessThan(3_000_000);
  expect(find(report, '[aria-label="Steps"] tbody tr')).toHaveLength(501);
});
