import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { parse as parseCsv } from 'csv-parse/sync';
import { afterEach, beforeEach, expect, it, onTestFinished, type TestContext } from 'vitest';
import { renderAs } from '../../node/src/report/render.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { availableOrSkip } from '../support/available.ts';
import {
  accessibilityProblems,
  browserTimeoutMs,
  clippedTexts,
  numbersApartFromUnits,
  startBrowser,
} from '../support/browser.ts';
import { findDebianProgram } from '../support/find-program.ts';
import { eventfulReport, explainedReport, journeyReport, reports } from '../unit/report/reports.ts';
import { closeServers, start } from '../unit/server/api/api-server.ts';
import { fakeBackend } from '../unit/server/api/fake-backend.ts';
import { overlappingFindings } from '../unit/report/problems.ts';
import { expectPicture } from './support/picture.ts';
import { planFile } from './support/plan-file.ts';
import { run, tutti } from './support/tutti.ts';

let directory: string;
const at = (name: string): string => join(directory, name);
const read = (name: string): string => readFileSync(at(name), 'utf8');
beforeEach(() => void (directory = mkdtempSync(join(tmpdir(), 'tutti-reports-'))));
afterEach(async () => {
  await closeServers();
  rmSync(directory, { recursive: true });
});

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('tutti run writes every format at once, and none has a secret of the plan', async (context) => {
  const xmllint = await availableOrSkip(context, () => findDebianProgram('xmllint', 'libxml2-utils'));
  const plan = `version: "1.0"
metadata: { name: "<b>shop</b> \\uffff" }
config: { baseUrl: "${await serve((_request, response) => response.end())}", duration: 2s }
load: { model: rps, target: 5 }
scenarios: [{ name: s, steps: [{ request: { method: POST, path: "/?key=hunter2", body: hunter2 } }] }]
thresholds: [{ metric: requests, expect: count > 1000 }]
`;
  const names = ['r.json', 'r.html', 'r.csv', 'r.xml', 'r.md'];
  const flags = ['--generators', '1', '--metrics-addr', 'none', ...names.flatMap((name) => ['--out', at(name)])];
  expect(await tutti(['run', planFile(directory, plan), ...flags])).toMatchObject({ code: 99 });
  const report = JSON.parse(read('r.json')) as RunReport;
  expect(parseCsv(read('r.csv'), { columns: true, bom: true })[0]).toMatchObject({
    requests: String(report.totals.requests),
  });
  expect(read('r.md')).toContain('1 of 1 threshold failed');
  expect(read('r.html')).toContain('/?key=***');
  for (const name of names) expect(read(name)).not.toContain('hunter2');
  const failed = await run(xmllint, ['--xpath', 'count(//testsuite[@name="thresholds"]//failure)', at('r.xml')]);
  expect([failed.code, failed.stdout.trim()]).toEqual([0, '1']);
});

it('tutti result needs the token, and then includes the plan', async () => {
  const plan = { runId: 'r-1', text: 'config: { baseUrl: https://internal.example }' };
  const api = await start(
    fakeBackend({ runs: { report: () => Promise.resolve(eventfulReport()) }, plan }),
    'the-right-token',
  );
  const node = `http://127.0.0.1:${api.address.port}`;
  const args = ['result', '--node', node, '--patience', '120', '--out', at('r.html')];
  expect(await tutti(args)).toMatchObject({
    code: 104,
    stderr: expect.stringContaining('set API_AUTH_TOKEN') as string,
  });
  expect(await tutti(args, { API_AUTH_TOKEN: 'the-right-token' })).toMatchObject({ code: 0 });
  expect(read('r.html')).toContain('internal.example');
});

it('a report that does not fit leaves the earlier one whole, and the others are written', async () => {
  const earlier = renderAs('html', reports.aborted());
  writeFileSync(at('r.html'), earlier);
  const args = [
    'result',
    '--node',
    await serve(({ url }, response) => response.end(JSON.stringify(url === '/result' ? reports['older node']() : {}))),
    ...['r.html', 'new.html', 'r.csv'].flatMap((name) => ['--out', at(name)]),
  ];
  // Files may have 16 blocks, of 512 or 1024 bytes depending on the shell: more than the CSV, and less than the HTML.
  const ended = await run('sh', ['-c', 'ulimit -f 16 && exec node/bin/tutti "$@"', 'sh', ...args]);
  expect(ended.code).toBe(1);
  expect(ended.stdout).toContain('DEGRADED');
  for (const name of ['r.html', 'new.html']) expect(ended.stderr).toContain(`--out: cannot write ${at(name)}: `);
  expect(readdirSync(directory).sort()).toEqual(['r.csv', 'r.html']);
  expect(read('r.html')).toBe(earlier);
});

it('the HTML report fits a phone and a wide screen, loads nothing, and has no problems for axe', async (context) => {
  const browser = await availableOrSkip(context, startBrowser);
  onTestFinished(() => browser.close());
  const report = { ...explainedReport(), findings: overlappingFindings };
  writeFileSync(at('r.html'), renderAs('html', report, { masked: `description: ${'x'.repeat(500)}\n` }));
  const url = pathToFileURL(at('r.html')).href;
  const page = await browser.newPage();
  page.setDefaultTimeout(browserTimeoutMs);
  const requested: string[] = [];
  page.on('request', (request) => requested.push(request.url()));
  await page.goto(url);
  await expectPicture(page);
  for (const width of [390, 1280, 1920]) {
    await page.setViewportSize({ width, height: 800 });
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
    expect((await page.getByRole('img', { name: 'Heat map' }).boundingBox())?.width).toBeGreaterThan(250);
    const steps = page.getByRole('group', { name: 'Steps', exact: true });
    const p95 = (await steps.getByRole('columnheader', { name: 'p95', exact: true }).boundingBox())!;
    expect(p95.x + p95.width).toBeLessThan(width);
  }
  expect(await accessibilityProblems(page)).toEqual([]);
  await page.getByRole('button', { name: 'Open all' }).first().click();
  expect(await accessibilityProblems(page)).toEqual([]);
  await page.setViewportSize({ width: 390, height: 800 });
  await page.evaluate(`for (const each of document.querySelectorAll('details')) each.open = true`);
  expect(await clippedTexts(page)).toEqual([]);
  expect(await numbersApartFromUnits(page)).toEqual([]);
  expect(requested).toEqual([url]);
});

async function openReport(context: TestContext, report: RunReport, javaScriptEnabled: boolean): Promise<Page> {
  const browser = await availableOrSkip(context, startBrowser);
  onTestFinished(() => browser.close());
  writeFileSync(at('r.html'), renderAs('html', report, { masked: 'description: the plan\n'.repeat(400) }));
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, javaScriptEnabled });
  page.setDefaultTimeout(browserTimeoutMs);
  await page.goto(pathToFileURL(at('r.html')).href);
  return page;
}

const shownRows = async (page: Page): Promise<readonly string[]> =>
  (await page.locator('#steps').getByRole('rowheader').allInnerTexts()).map((text) =>
    text.trim().replace(/, 30 times .*/, ''),
  );

it('without scripts, the rows of the HTML report open and fold, and print shows every step and what failed', async (context) => {
  const page = await openReport(context, journeyReport(), false);
  const [statuses, failure] = [page.getByText('Status codes: 200 × 30').first(), page.getByText('409 × 10')];
  const plan = page.getByText('description: the plan');
  const shown = (): Promise<boolean[]> => Promise.all([statuses, failure, plan].map((each) => each.isVisible()));
  expect(await page.getByRole('button').count()).toBe(0);
  expect(await shown()).toEqual([false, false, false]);
  await page.getByText('Home', { exact: true }).click();
  expect(await shown()).toEqual([true, false, false]);
  await page.getByText('Home', { exact: true }).click();
  for (const group of ['Browse', 'Check out', 'Account']) await page.getByText(`${group} group`).click();
  expect(await shownRows(page)).toEqual(['Home', 'Browse group', 'Check out group', 'Account group', 'All steps']);

  await page.emulateMedia({ media: 'print' });
  expect(await shownRows(page)).toHaveLength(23);
  expect((await shown()).slice(0, 2)).toEqual([false, true]);
  expect((await page.locator('#plan').boundingBox())!.height).toBeGreaterThan(1_000);
});

it('the HTML report of 18 failing steps takes at most 3,500 pixels, and sorts them', async (context) => {
  const { thresholds } = eventfulReport();
  const page = await openReport(context, { ...journeyReport(() => true), thresholds: thresholds! }, true);
  expect(await page.evaluate('document.documentElement.scrollHeight')).toBeLessThanOrEqual(3_500);
  const inPlan = await shownRows(page);
  await page.getByText('Check out group').click();
  const p95 = page.getByRole('button', { name: /^p95/ });
  await p95.click();
  const slowestFirst = await shownRows(page);
  expect(slowestFirst.slice(0, 2)).toEqual(['Pay', 'GET /shop/account/overview/6']);
  expect(slowestFirst.slice(17, 19)).toEqual(['Home', 'Account group']);
  await p95.click();
  expect(await shownRows(page)).toEqual([
    ...slowestFirst.slice(0, 18).toReversed(),
    ...slowestFirst.slice(18, 22).toReversed(),
    'All steps',
  ]);
  await p95.click();
  await page.getByRole('row').filter({ hasText: 'Check out group' }).getByRole('cell').first().click();
  expect(await shownRows(page)).toEqual(inPlan);
});
