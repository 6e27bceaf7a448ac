import { createHash } from 'node:crypto';
import { selectAll } from 'css-select';
import { DomUtils, parseDocument } from 'htmlparser2';
import { expect, it } from 'vitest';
import { renderAs } from '../../../node/src/report/render.ts';
import { mapSteps } from '../../../node/src/load/aggregate/report-input.ts';
import { columnsOf, valueOver } from '../../../node/src/report/columns.ts';
import { counted } from '../../../node/src/report/series.ts';
import { foldedAtFirst, stepRows } from '../../../node/src/report/tables/steps.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { eventfulReport, journeyReport, largestReport, reports } from './reports.ts';

type Element = ReturnType<typeof DomUtils.findAll>[number];

const find = (report: RunReport, selector: string): readonly Element[] =>
  selectAll(selector, parseDocument(renderAs('html', report, { masked: 'version: "1.0"' })).children as Element[]);
const texts = (report: RunReport, selector: string): readonly string[] =>
  find(report, selector).map((each) => DomUtils.textContent(each));
const paths = (report: RunReport, chart: string): readonly string[] =>
  find(report, `:is(#charts, .picture) svg[aria-label="${chart}"] path`).map(({ attribs }) => attribs.d!);

const chartsIn = (report: RunReport, part: string): readonly string[] => texts(report, `${part} figcaption strong`);

it('needs no other file, and allows only its own script', () => {
  const [script, ...others] = texts(eventfulReport(), 'script');
  const [policy] = find(eventfulReport(), 'meta[http-equiv]');
  const allowed = policy!.attribs.content!.split('; ').filter((rule) => rule.startsWith('script-src'));
  expect(allowed).toEqual([`script-src 'sha256-${createHash('sha256').update(script!).digest('base64')}'`]);
  expect(others).toEqual([]);
  expect(find(eventfulReport(), '[src], [href]:not([href^="#"]):not([href^="data:"])')).toEqual([]);
  expect(renderAs('html', eventfulReport())).not.toMatch(/url\(|@import|https?:/);
});

it('has every section and chart, and folds those that explain no result', () => {
  expect(texts(eventfulReport(), 'section > h2').join(', ')).toBe(
    'Thresholds, Steps, Errors, Failed assertions, Charts, Events, Regions',
  );
  expect(texts(eventfulReport(), 'section > details:not([open]) h2')).toEqual(['Nodes', 'Accounting', 'Plan']);
  expect(find(eventfulReport(), '#charts figure')).toHaveLength(5);
  expect(texts(eventfulReport(), 'tbody:has(figure) > tr > th')).toEqual([
    'browse / list products',
    'browse / show one product',
    'buy / log in',
    'europe-west1',
    'us-east1',
  ]);
});

it('keeps numbers with their units, but leaves the plan and the attributes as they are', () => {
  const masked = 'thinkTime: 5 s';
  const report = eventfulReport();
  const html = renderAs(
    'html',
    { ...report, scenarios: mapSteps(report.scenarios, (step) => ({ ...step, name: 'wait 5 s' })) },
    { masked },
  );
  expect(html).toContain('wait 5\u00a0s');
  expect(html).toContain(`<pre>${masked}</pre>`);
  expect(html).not.toMatch(/<[^>]*\u00a0/);
});

it('opens the accounting if the counts do not add up', () => {
  const report = journeyReport();
  const unbalanced = { ...report, books: { ...report.books, balanced: false } };
  expect([report, unbalanced].map((each) => find(each, '#accounting > [open]').length)).toEqual([0, 1]);
});

const outline = (report: RunReport): readonly string[] =>
  stepRows(report)
    .filter(({ name }) => !/overview\/[2-9]/.test(name))
    .map(({ name, parents }) => '.'.repeat(parents.length) + name);

it('lists each step once, inside its groups', () => {
  const report = journeyReport();
  expect(outline(report).join(' | ')).toBe(
    'Home | Browse | .GET /shop/products/overview/1 | Check out | .Cart | ..Items | ..Prices | .Pay | ' +
      'Account | .GET /shop/account/overview/1 | All steps',
  );
  expect(texts(report, 'main')[0]!.match(/Prices/g)).toHaveLength(1);
  expect(texts(report, 'tbody:has(> tr #s11) > .more')[0]).toMatch(/200 × 20, 409 × 10.*status 409/s);
});

it('lists the groups of an older result after the steps, and the steps of several scenarios below them', () => {
  const older = JSON.parse(JSON.stringify(journeyReport()), (key, value: unknown) =>
    key === 'firstStep' || key === 'lastStep' ? undefined : value,
  ) as RunReport;
  expect(outline(older).slice(-6)).toEqual([
    'GET /shop/account/overview/1',
    'Browse',
    'Check out',
    'Cart',
    'Account',
    'All steps',
  ]);
  expect(outline(eventfulReport())).toEqual([
    'browse',
    '.list products',
    '.show one product',
    'buy',
    '.log in',
    'All steps',
  ]);
});

it('begins a long table with the groups folded in which nothing failed', () => {
  const report = journeyReport();
  const rows = stepRows({ ...report, scenarios: [journeyReport(() => false).scenarios[0]!, ...report.scenarios] });
  const folded = foldedAtFirst(rows);
  const open = rows.filter(({ id, hasChildren }) => hasChildren && !folded.has(id));
  expect(open.map(({ id, name }) => `${id} ${name}`)).toEqual(['c0 visit', 'c1 visit', 'g5 Check out']);
  expect(foldedAtFirst(stepRows(report)).size).toBe(0);
});

it('leaves out the charts that say nothing', () => {
  const report = journeyReport(() => false);
  expect(chartsIn(report, '#charts')).toEqual(['Heat map of response times', 'Responses by response time']);
  expect(chartsIn(report, 'tbody:has(> tr #s11)')).toEqual(['Response time']);
  expect(chartsIn(journeyReport(), 'tbody:has(> tr #s11)')).toEqual(['Response time', 'Requests per second']);
  const oneSecond = { ...report, timeline: report.timeline!.slice(0, 1) };
  expect(chartsIn(oneSecond, '#charts')).toEqual(['Responses by response time']);
});

it('draws sparse data as points, and dense data as lines', () => {
  const shapes = find(journeyReport(), 'tbody:has(> tr #s0) figure path').map(({ attribs }) => attribs.d!);
  expect(shapes).toEqual(Array(2).fill(expect.stringMatching(/^(M\d+ \d+h\.01){30}$/)));
  const lines = paths(eventfulReport(), 'Response time').join('');
  expect(lines).toMatch(/^M/);
  expect(lines).not.toContain('h.01');
});

it.each([
  [{ planName: 'shop', target: 'http://shop.example' }, 'shop'],
  [{ planName: null, planFile: 'journey.yaml', target: 'http://shop.example' }, 'journey.yaml'],
])('takes its title from %j', (run, title) => {
  const report = reports.valid();
  expect(texts({ ...report, run: { ...report.run, ...run } }, 'h1')).toEqual([title]);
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
  expect(paths(eventfulReport(), 'Requests per second').join()).toContain(' 375 1000');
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
  expect(texts(reports['older node'](), '.verdict + .picture')).toEqual([expect.stringContaining('an older version')]);
});

it('shows why a run was aborted, and no figures', () => {
  expect(texts(reports.aborted(), '.verdict li')).toEqual([expect.stringContaining('Node b could not prepare')]);
  expect(find(reports.aborted(), '.figures, figure')).toEqual([]);
});

it('stays below 3 MB for a day with 500 steps, and lists them all', { tags: 'long' }, () => {
  const report = largestReport();
  expect(Buffer.byteLength(renderAs('html', report))).toBeLessThan(3_000_000);
  expect(find(report, '#steps tbody.step')).toHaveLength(500);
  // The last step failed most often, so it is not among those whose details had to go.
  const details = texts(report, '#steps tbody.step > .more');
  expect(details.at(-1)).toContain('Examples of failed requests');
  expect(details.at(-2)).toContain('The JSON result has the details');
});
