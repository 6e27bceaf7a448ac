import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, it, type TestContext } from 'vitest';
import type { LiveView } from '../../node/src/load/result/progress.ts';
import type { RunPeriod } from '../../node/src/load/result/schema/report.ts';
import { mapSteps } from '../../node/src/load/aggregate/report-input.ts';
import { summarize } from '../../node/src/load/history/kept-run.ts';
import { withoutSettings } from '../../scripts/lib/processes.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { accessibilityProblems, browserTimeoutMs, numbersApartFromUnits } from '../support/browser.ts';
import { expectPicture } from './support/picture.ts';
import { endWithUs } from '../support/end-with-us.ts';
import { overlappingFindings, problems, withProblems } from '../unit/report/problems.ts';
import { explainedReport, journeyReport, reports } from '../unit/report/reports.ts';
import {
  alert,
  button,
  confirm,
  dropFiles,
  openTab,
  press,
  region,
  startTarget,
  tabTo,
  timeout,
} from './support/live-page.ts';
import { tuttiPath } from '../support/tutti-path.ts';

const shortPlan = (url: string): string => `version: '1.0'
config: { baseUrl: '${url}', duration: 1s }
load: { model: rps, target: 5 }
scenarios: [{ name: one, steps: [{ request: { method: GET, path: / } }] }]
`;

/** Starts `tutti run --open`, and returns the address that it prints. */
async function runWithPage(context: TestContext, plan: string, files: Record<string, string> = {}): Promise<string> {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-page-'));
  for (const [name, text] of Object.entries({ 'plan.yaml': plan, ...files }))
    writeFileSync(join(directory, name), text);
  const flags = ['--open', '--metrics-addr', 'none'];
  const child = spawn(tuttiPath, ['run', join(directory, 'plan.yaml'), ...flags], {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...withoutSettings(process.env), BROWSER: 'none', XDG_STATE_HOME: directory },
  });
  const ended = once(endWithUs(child), 'close');
  context.onTestFinished(async () => {
    child.kill('SIGKILL');
    await ended;
    rmSync(directory, { recursive: true });
  }, browserTimeoutMs);
  let text = '';
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
  return waitFor(
    'the address of the page',
    browserTimeoutMs,
    () => /http:\S+#token=\w+(?=\s)/.exec(text)?.[0] ?? false,
  );
}

/** Ten minutes with a gap, in periods of 60 s and then of 10 s. Each has 100 requests a second, near 4 ms and 500 ms. */
function twoHumps(like: RunPeriod): RunPeriod[] {
  const starts = [0, 60, 120, 180, 300, 360, 420, 480, 540, 550, 560, 570, 580, 590];
  return starts.map((from) => {
    const seconds = from < 540 ? 60 : 10;
    const counts = [15, 50, 15, ...Array<number>(25).fill(0), 5, 10, 5].map((count) => count * seconds);
    const [fromMs, toMs] = [from * 1_000, (from + seconds) * 1_000];
    return { ...like, fromMs, toMs, requests: 100 * seconds, histogram: { first: 47, counts } };
  });
}

/** Counts the separate blue stretches from the top of the heat map to its bottom, at a share of its width. */
const bandsAt = (page: Page, share: number): Promise<number> =>
  page.evaluate(`{
    const chart = document.querySelector('[aria-label="Heat map"]');
    const [canvas, area] = [chart.querySelector('canvas'), chart.querySelector('.u-over')];
    const x = area.offsetLeft + area.offsetWidth * ${share};
    const { data } = canvas.getContext('2d').getImageData(x, area.offsetTop, 1, area.offsetHeight);
    const isBlue = (row) => data[4 * row + 3] > 0 && data[4 * row + 2] > data[4 * row] + 25;
    Array.from({ length: area.offsetHeight }, (_, row) => isBlue(row) && !isBlue(row - 1)).filter(Boolean).length;
  }`);

/** Reads the data of the page, with the token in its printed address. */
async function liveViewAt(address: string): Promise<LiveView> {
  const headers = { authorization: `Bearer ${address.split('#token=')[1]!}` };
  return (await (await fetch(new URL('/live', address), { headers })).json()) as LiveView;
}

it(
  'the page of tutti run --open takes its token, comes back, and shows two humps as two',
  { timeout },
  async (context) => {
    const { page, faults } = await openTab(context);
    const plan = shortPlan((await startTarget(context)).url);
    const address = await runWithPage(context, plan);
    await page.goto(address);
    await page.getByRole('heading', { level: 1, name: 'plan.yaml' }).waitFor();
    await press(button(page, 'New run'));
    expect(page.url()).toBe(address.split('#')[0]);
    expect(await page.getByRole('textbox', { name: 'Plan' }).inputValue()).toBe(plan);
    await press(button(page, 'Check'));
    await page.getByText('The plan is valid.').waitFor();
    const withFile = plan.replace('name: one,', 'name: one, dataFile: { path: users.csv, format: csv },');
    await page.getByRole('textbox', { name: 'Plan' }).fill(withFile);
    await page.locator('#findings').getByText('choose it with "Open files"').waitFor();
    await dropFiles(page, { 'large.csv': 'x'.repeat(4_200_000) });
    await page.getByText('The files total 4.20 MB').waitFor();

    await page.route('**/{live,validate*}', (route) => route.abort());
    await alert(page, 'Lost the connection to tutti run').waitFor();
    await press(button(page, 'Check'));
    await page.locator('#findings').getByText('The node did not respond').waitFor();
    expect(await accessibilityProblems(page)).toEqual([]);
    await page.unrouteAll();
    await alert(page, 'Lost the connection').waitFor({ state: 'hidden' });
    await page.locator('#findings').getByText('choose it with "Open files"').waitFor();
    await press(page.getByRole('link', { name: 'Current run' }));
    await region(page, 'Outcome').waitFor();

    // The times that a busy machine measures could fill any valley, so these are made up.
    const view = await liveViewAt(address);
    const { report } = view.run!;
    const timeline = twoHumps(report.timeline![0]!);
    const totals = { ...report.totals, histogram: timeline[0]!.histogram };
    const run = { ...view.run, report: { ...report, timeline, totals, run: { ...report.run, durationMs: 600_000 } } };
    await page.route('**/live', (route) => route.fulfill({ json: { ...view, run } }));
    await region(page, 'Distribution').getByText('Peaks at about 4.5 ms and 570 ms').waitFor();
    expect(await Promise.all([0.15, 0.45, 0.96].map((share) => bandsAt(page, share)))).toEqual([2, 0, 2]);

    // The keyboard reads a chart: a long period and a short one have the same rate.
    const rate = region(page, 'The run over time');
    await tabTo(rate);
    for (const [key, period] of [
      ['Home', '0:00 to 1:00'],
      ['ArrowRight', '1:00 to 2:00'],
      ['End', '9:50 to 10:00'],
    ] as const) {
      await page.keyboard.press(key);
      await rate.getByText(period).waitFor();
      expect(await rate.textContent()).toContain('succeeded 100');
    }
    expect(await region(page, 'Errors').count()).toBe(0);
    await rate.getByRole('img', { name: 'Requests per second' }).hover({ position: { x: 5, y: 20 } });
    await rate.getByText('0:00 to 1:00').waitFor();
    await press(button(page, 'Last minute'));
    await waitFor('the gap to leave the chart', browserTimeoutMs, async () => (await bandsAt(page, 0.45)) === 2);
    expect(faults).toEqual([]);
  },
);

it('the page folds and sorts the steps, and opens a step to its chart', { timeout }, async (context) => {
  const { page, faults } = await openTab(context);
  const address = await runWithPage(context, shortPlan((await startTarget(context)).url));
  await page.goto(address);
  await button(page, 'New run').waitFor();
  const view = await liveViewAt(address);
  const whole = journeyReport();
  const report = { ...whole, scenarios: mapSteps(whole.scenarios, (step) => ({ ...step, timeline: [] })) };
  await page.route('**/live', (route) => route.fulfill({ json: { ...view, run: { ...view.run, report } } }));
  const names = async (): Promise<string[]> =>
    (await page.getByRole('table', { name: 'Steps' }).getByRole('rowheader').allTextContents()).map((text) =>
      text.replace(/, 30 times .*/, ''),
    );

  for (const group of ['Browse', 'Cart', 'Account'])
    await page.getByRole('button', { name: `${group} group, 30 times` }).click();
  const folded = ['Home', 'Browse group', 'Check out group', 'Cart group', 'Pay', 'Account group', 'All steps'];
  expect(await names()).toEqual(folded);
  const p95 = page.getByRole('button', { name: /^p95/ });
  await p95.click();
  expect((await names()).slice(0, 2)).toEqual(['Pay', 'GET /shop/account/overview/6']);
  await p95.click();
  expect((await names()).slice(0, 2)).toEqual(['Home', 'GET /shop/products/overview/1']);
  await p95.click();
  expect(await names()).toEqual(folded);

  // The charts of a step need the whole result. The page says so if it cannot get it, and tries again.
  await page.route('**/result?*', (route) => route.abort());
  await button(page, 'Pay').click();
  await page.getByText('Status codes: 200 × 20, 409 × 10').waitFor();
  await page.getByText('The charts did not load: the node did not respond.').waitFor();
  await page.route('**/result?*', (route) => route.fulfill({ json: whole }));
  const chart = region(page, 'Response times of the step');
  await chart.getByRole('img').press('Home');
  await chart.getByText(/^p50 9\d\d\sms/).waitFor();
  expect(faults).toEqual([]);
});

it('the page names the problems and the profile of a run, also in the history', { timeout }, async (context) => {
  const { page, faults } = await openTab(context);
  const address = await runWithPage(context, shortPlan((await startTarget(context)).url));
  await page.goto(address);
  await button(page, 'New run').waitFor();
  const view = await liveViewAt(address);
  const degraded = withProblems(reports.degraded());
  const report = { ...degraded, run: { ...degraded.run, profile: 'smoke' } };
  await page.route('**/live', (route) => route.fulfill({ json: { ...view, run: { ...view.run, report } } }));
  for (const text of ['profile smoke', ...problems]) await page.getByText(text).waitFor();
  expect(await accessibilityProblems(page)).toEqual([]);

  await page.route('**/runs/kept', (route) => route.fulfill({ json: report }));
  await page.goto(new URL('/?view=run&run=kept', address).href);
  for (const text of ['profile smoke', ...problems]) await page.getByText(text).waitFor();
  expect(await button(page, 'New run').count()).toBe(0);

  const ailing = { ...explainedReport(), findings: overlappingFindings };
  await page.route('**/runs/kept', (route) => route.fulfill({ json: ailing }));
  await page.reload();
  await expectPicture(page);
  expect(await numbersApartFromUnits(page)).toEqual([]);
  expect(faults).toEqual([]);
});

it('the history has one name and trend for an unnamed plan, and names a changed load', { timeout }, async (context) => {
  const { page, faults } = await openTab(context);
  const plan = shortPlan((await startTarget(context)).url);
  const address = await runWithPage(context, plan);
  await page.goto(address);
  await button(page, 'New run').waitFor();
  const first = (await liveViewAt(address)).run!.report;
  const startAnother = async (text: string): Promise<void> => {
    await button(page, 'New run').click();
    await page.getByRole('textbox', { name: 'Plan' }).fill(text);
    await button(page, 'Start').click();
    await page.getByRole('heading', { level: 1, name: 'plan.yaml' }).waitFor();
  };
  await startAnother(plan);
  await button(page, 'New run').waitFor();
  const second = (await liveViewAt(address)).run!.report;
  await startAnother(plan.replace('1s', '30m'));
  await button(page, 'Change load').click();
  await page.getByLabel('Iterations per second').fill('2');
  await confirm(page, 'Apply');
  await waitFor('the change to take effect', browserTimeoutMs, async () => {
    const { report } = (await liveViewAt(address)).run!;
    return report.run.durationMs > report.loadChanges[0]!.fromMs;
  });
  await button(page, 'Stop').click();
  await confirm(page, 'Stop the run');
  await button(page, 'New run').waitFor();

  const changed = /5\siterations\/s, changed at \d+:\d\d\s\(5\/s\sto 2\/s\)/;
  await page.locator('.heading').getByText(changed).waitFor();
  await page.getByRole('link', { name: 'History' }).click();
  const rows = page.getByRole('table', { name: 'Runs' }).getByRole('row', { name: 'plan.yaml' });
  await rows.first().getByText(changed).waitFor();
  expect(await rows.count()).toBe(3);
  for (const at of [0, 1]) await rows.nth(at).getByRole('checkbox').check();
  await button(page, 'Compare').click();
  await page.locator('.heading').getByText(changed).waitFor();

  // A busy machine can spoil a verdict, which would keep the run out of its trend.
  const { verdict } = reports.valid();
  const runs = [second, first].map((each) => summarize({ ...each, verdict }, each.run.id, ''));
  await page.route('**/runs', (route) => route.fulfill({ json: { runs, problems: [] } }));
  await page.goBack();
  await region(page, 'Trend of plan.yaml').waitFor();
  expect(faults).toEqual([]);
});

const hangingPlan = (url: string): string => `version: '1.0'
config: { baseUrl: '${url}', duration: 30m, timeout: 5m, workers: 5000 }
load: { model: rps, target: 5 }
scenarios:
  - name: one
    steps:
      - { name: list, request: { method: GET, path: / } }
      - { name: detail, request: { method: POST, path: /hang, body: '{"a": 1}' } }
`;

it('the page warns of a plan, a hanging step, a past duration and old figures', { timeout }, async (context) => {
  const { page, faults } = await openTab(context);
  const { url } = await startTarget(context);
  const address = await runWithPage(context, shortPlan(url));
  await page.goto(new URL(address).origin);
  await page.getByText('the address that tutti run printed').waitFor();
  await page.getByRole('dialog').getByRole('textbox').fill(address);
  await page.keyboard.press('Enter');
  await press(button(page, 'New run'));
  const editor = page.getByRole('textbox', { name: 'Plan' });
  await editor.waitFor();
  await dropFiles(page, { 'a & b.yaml': hangingPlan(url) });
  const warning = page.getByText(/^Warning: .*Content-Type/i);
  await warning.waitFor();
  await press(button(page, 'Start'));
  await region(page, 'Warnings').getByText('Content-Type').waitFor();
  expect(await warning.count()).toBe(0);
  expect(await page.getByRole('heading', { level: 1 }).textContent()).toBe('a & b.yaml');

  await alert(page, 'A step gets no response').waitFor();
  await page.getByRole('row', { name: /^detail .*no response/ }).waitFor();
  expect(await accessibilityProblems(page)).toEqual([]);

  await press(button(page, 'Change load'));
  await page.getByLabel('Total duration').fill('1s');
  await press(button(page, 'Apply'));
  await page.getByRole('dialog').getByRole('alert').waitFor();
  await page.getByLabel('Total duration').fill('40m');
  await confirm(page, 'Apply');
  await page.getByText(/^\d+:\d\d of 40:00/).waitFor();
  expect(await page.locator('.heading p').textContent()).toMatch(/^5\siterations\/s/);

  await page.route('**/live', (route) => route.abort());
  await region(page, 'Figures').getByText('Out of date').waitFor();
  await page.getByText('No data after').waitFor();
  expect(await accessibilityProblems(page)).toEqual([]);
  await page.unroute('**/live');

  await dropFiles(page, { 'next.yaml': '# the next plan' });
  await page.getByText('A run is in progress.').waitFor();
  expect(await editor.inputValue()).toBe('# the next plan');
  expect(faults).toEqual([]);
});

const pausingPlan = (url: string): string => `config: { baseUrl: '${url}', duration: 30m, workers: 2 }
load: { model: concurrent }
scenarios:
  - name: one
    dataFile: { path: users.csv, format: csv }
    steps:
      - { name: first, request: { path: '/users/\${name}' } }
      - { name: second, request: { path: /missing }, assertions: [{ type: statusCode, expected: 200 }] }
      - { name: third, request: { path: / }, thinkTime: 5s }
`;

it(
  'the page counts users that pause, runs a plan with its files again, and forgets it after a restart',
  { timeout },
  async (context) => {
    const { page, faults } = await openTab(context);
    const target = await startTarget(context);
    const address = await runWithPage(context, pausingPlan(target.url), { 'users.csv': 'name\nann\n' });
    const focusedTitle = page.locator('h1:focus');
    const stop = async (): Promise<void> => {
      await press(button(page, 'Stop'));
      await confirm(page, 'Stop the run');
      await button(page, 'New run').waitFor();
    };
    await page.goto(address);
    await page.getByRole('table', { name: 'Errors by cause' }).waitFor();
    await press(button(page, 'Change load'));
    await page.getByLabel('Users', { exact: true }).fill('4');
    await confirm(page, 'Apply');
    const picture = region(page, 'The run over time');
    await picture.getByRole('img', { name: 'Virtual users' }).waitFor();
    for (const [key, users] of [
      ['Home', 2],
      ['End', 4],
    ] as const)
      await waitFor(`the chart to show ${users} users`, browserTimeoutMs, async () => {
        await picture.press(key);
        return (await picture.getByText(`active ${users}`, { exact: true }).count()) > 0;
      });
    await stop();
    await focusedTitle.waitFor();
    await waitFor('the outcome in the title', browserTimeoutMs, async () =>
      /^(Stopped|Failed) · plan.yaml · tutti$/.test(await page.title()),
    );

    target.paths.clear();
    await press(button(page, 'New run'));
    await press(button(page, 'Start'));
    await waitFor('a row of the data file', browserTimeoutMs, () => target.paths.has('/users/ann'));
    await focusedTitle.waitFor();
    await stop();

    // The usual port may be taken, so the tab is led to the second command instead of restarting the first.
    const nextPlan = shortPlan(target.url);
    const next = new URL(await runWithPage(context, nextPlan));
    await press(button(page, 'New run'));
    const editor = page.getByRole('textbox', { name: 'Plan' });
    expect(await editor.inputValue()).toBe(pausingPlan(target.url));
    let hasNoticed = false;
    const asked: string[] = [];
    await page.route('**/{live,validate*,config*,plan/text*}', async (route) => {
      const { pathname, search } = new URL(route.request().url());
      asked.push(pathname);
      if (pathname === '/live' && !hasNoticed) return route.abort();
      // The old plan must be refused for being old, not for its missing file.
      if (pathname === '/validate') return route.fulfill({ json: {} });
      const headers = { authorization: `Bearer ${next.hash.split('=')[1]!}` };
      return route.fulfill({ response: await route.fetch({ url: next.origin + pathname + search, headers }) });
    });
    await alert(page, 'Lost the connection').waitFor();
    await press(button(page, 'Start'));
    await page.locator('#findings .problem').waitFor();
    expect(asked).not.toContain('/config');
    hasNoticed = true;
    await press(button(page, 'New run'));
    expect(await editor.inputValue()).toBe(nextPlan);
    await dropFiles(page, { 'draft.yaml': pausingPlan(target.url) });
    await page.getByText('This is your draft').waitFor();
    await press(button(page, 'Discard draft'));
    await page.getByText('Edit the plan').waitFor();
    expect(await editor.inputValue()).toBe(nextPlan);
    const [check] = await Promise.all([page.waitForRequest('**/validate*'), press(button(page, 'Check'))]);
    expect(check.url()).not.toContain('draft.yaml');
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    expect(faults).toEqual([]);
  },
);
