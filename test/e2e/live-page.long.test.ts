import { readFileSync } from 'node:fs';
import type { Download, Page } from 'playwright-core';
import { expect, it } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { accessibilityProblems, clippedTexts, browserTimeoutMs } from '../support/browser.ts';
import { TestCluster } from './support/cluster.ts';
import {
  alert,
  button,
  confirm,
  dropFiles,
  openTab,
  press,
  region,
  startTarget,
  timeout,
} from './support/live-page.ts';

const token = 'correct-horse-battery';
const markup = '<img src=x onerror=alert(1)><b>bold</b>';

/** Returns the text of a download. Tries again if the page says that it failed, as it does without a leader. */
async function download(page: Page, format: string): Promise<string> {
  const files: Download[] = [];
  page.once('download', (file) => files.push(file));
  await press(button(page, format));
  const file = await waitFor(`the download of ${format}`, 2 * browserTimeoutMs, async () => {
    const refusals = await alert(page, 'The download failed').allTextContents();
    if (refusals.length === 0) return files[0] ?? false;
    await press(button(page, format));
    throw new Error(refusals.join());
  });
  return readFileSync(await file.path(), 'utf8');
}

const clusterPlan = (url: string, rate: string): string => `version: '1.0'
metadata: { name: '${markup}', run_id: '<i>nightly' }
config: { baseUrl: '${url}', duration: 30m, timeout: 5m, workers: 5000 }
load: { model: rps, target: ${rate} }
thresholds:
  - { metric: failedRequests, expect: count < 1 }
  - { metric: responseTime, expect: p95 < baseline + 10% }
scenarios:
  - name: visit
    dataFile: { path: users.csv, format: csv }
    steps:
      - { name: '${markup}', request: { method: GET, path: '/users/\${name}' } }
      - { name: "left\\u202eright", request: { method: GET, path: /missing } }
`;

it(
  'the page starts a run, outlives its leader, changes the load, and shows the result',
  { timeout },
  async (context) => {
    const { page, faults } = await openTab(context);
    const target = await startTarget(context);
    const cluster = await TestCluster.prepare(3, [], token);
    context.onTestFinished(() => cluster.stop(), browserTimeoutMs);
    for (const { id } of cluster.members)
      cluster.startNode(id, { region: id === 'a' ? 'east' : 'west' }, { API_AUTH_TOKEN: token });
    await cluster.formed();
    // A node that stalls on a busy machine must not move the page before the test does.
    let mayMove = false;
    await page.route(/icon\.svg\?/, (route) => (mayMove ? route.continue() : route.abort()));
    const addresses: string[] = [];
    page.on('framenavigated', (frame) => addresses.push(frame.url()));
    const first = await cluster.leader();
    await page.goto(`http://${cluster.member(first).api}/`);

    // The page shows nothing without the token, or with a wrong one.
    const tokenField = page.getByRole('dialog').getByRole('textbox');
    await tokenField.fill('wrong');
    await page.keyboard.press('Enter');
    await alert(page, 'refused that token').waitFor();
    expect(await accessibilityProblems(page)).toEqual([]);
    await tokenField.fill(token);
    await page.keyboard.press('Enter');

    // An invalid plan.
    const editor = page.getByRole('textbox', { name: 'Plan' });
    await editor.waitFor();
    await dropFiles(page, { 'plan.yaml': clusterPlan(target.url, 'many'), 'users.csv': 'name\nfrom-file\n' });
    await button(page, 'Remove users.csv').waitFor();
    await press(button(page, 'Check'));
    await page.getByText('The plan has 1 problem').waitFor();
    expect(await page.locator('.mark[data-line="4"]').textContent()).toContain('load.target: expected 0, or a number');
    expect(await accessibilityProblems(page)).toEqual([]);

    // The problem leads to its place, where the keyboard corrects it.
    await press(button(page, 'Line 4'));
    for (let letters = 0; letters < 'many'.length; letters++) await page.keyboard.press('Delete');
    await page.keyboard.type('6');
    expect(await editor.inputValue()).toBe(clusterPlan(target.url, '6'));
    await page.getByText('skipping 1 threshold with a baseline').waitFor();
    await cluster.until('the page to start the run', async () => {
      await press(button(page, 'Start'));
      await region(page, 'Outcome').or(page.locator('#findings .problem')).waitFor();
      const refusals = await page.locator('#findings .problem').allTextContents();
      if (refusals.length > 0) throw new Error(refusals.join());
      return true;
    });

    // Watching: names stay text.
    await page.getByRole('table', { name: 'Errors by cause' }).getByText('client_error').waitFor();
    await region(page, 'The run over time').getByText('failed', { exact: true }).waitFor();
    await press(button(page, 'left\\u202eright'));
    await page.getByText('Status codes: 404 ×').waitFor();
    await region(page, 'Rate of the step').getByText('Failed requests').waitFor();
    await page.getByRole('table', { name: 'Examples of failed requests' }).getByText('status 404').first().waitFor();
    expect(await accessibilityProblems(page)).toEqual([]);
    await press(button(page, 'left\\u202eright'));
    expect(target.paths).toContain('/users/from-file');
    expect(await page.getByRole('heading', { level: 1 }).textContent()).toBe(markup);
    expect(await page.locator('.heading p').textContent()).toMatch(/run-\w+ \(<i>nightly\)/);
    const thresholds = await region(page, 'Thresholds').getByRole('listitem').allTextContents();
    expect(thresholds).toContainEqual(expect.stringMatching(/^Skipped.*no baseline/));
    expect(thresholds).toContainEqual(expect.stringMatching(/^Failed.*default/));
    const names = (table: string): Promise<string[]> =>
      page.getByRole('table', { name: table }).getByRole('rowheader').allTextContents();
    expect(await names('Steps')).toEqual([markup, 'left\\u202eright', 'All steps']);
    expect(await page.locator('main img').count()).toBe(0);
    await cluster.until('both regions', async () => (await names('Regions')).sort().join() === 'east,west');

    // A target that stands still.
    const resume = target.stall();
    await alert(page, 'The target is not responding').waitFor();
    expect(await accessibilityProblems(page)).toEqual([]);
    resume();
    await alert(page, 'The target is not responding').waitFor({ state: 'hidden' });

    // The node dies while a change of the load is half entered. At first, no other node can be reached.
    await press(button(page, 'Change load'));
    await page.getByLabel('Iterations per second').fill('9');
    // On a busy machine, another node may have taken over before the run began.
    const stillLeads = (await cluster.leader()) === first;
    await cluster.processes.kill(first, 'SIGKILL');
    await page.getByText(`Lost the connection to node ${first}`).waitFor();
    await page.getByText('No other node responds').waitFor();
    mayMove = true;
    await page.getByText(`Node ${first} stopped responding, so this page moved to node`).waitFor();
    mayMove = false;
    const others = cluster.members.filter(({ id }) => id !== first);
    expect(others.map(({ api }) => `http://${api}/`)).toContain(page.url());
    expect(addresses.join()).toContain('#from=');
    expect(addresses.join()).not.toMatch(new RegExp(`${token}|baseUrl`));
    expect(await page.evaluate('window.name')).toBe('');
    expect(await page.getByLabel('Iterations per second').inputValue()).toBe('9');
    await confirm(page, 'Apply');
    const events = region(page, 'Events');
    await events.getByText('the load changed: 6/s to 9/s').waitFor();
    if (stillLeads) await events.getByText('leader').first().waitFor();
    await page
      .getByRole('table', { name: 'Nodes' })
      .getByRole('row', { name: new RegExp(`^${first} .*not connected`) })
      .waitFor();

    // The result.
    await press(button(page, 'Stop'));
    await confirm(page, 'Stop the run');
    await cluster.runReaches('finished');
    await button(page, 'New run').waitFor();
    const report = JSON.parse(await download(page, 'JSON')) as RunReport;
    expect(await download(page, 'HTML')).toContain('dataFile');
    expect(report.run.ended).toBe('stopped');
    const listed = (await events.getByRole('listitem').allTextContents()).join('\n');
    for (const { text } of report.events!) expect(listed).toContain(text);
    const verdict = await region(page, 'Outcome').textContent();
    expect(verdict).toContain('2 of 3 thresholds failed, 1 skipped');
    expect(verdict).toContain('part of the load or of the measurements is missing');
    expect(await region(page, 'Figures').textContent()).toContain(
      `Requests${report.totals.requests.toLocaleString('en-US')}`,
    );
    expect(await accessibilityProblems(page)).toEqual([]);
    await page.setViewportSize({ width: 390, height: 800 });
    await cluster.until('the page to fit a phone', () => page.evaluate<boolean>('document.body.scrollWidth <= 390'));
    expect(await clippedTexts(page)).toEqual([]);

    // Without a majority, and with it again.
    const { id: last } = others.find(({ api }) => !page.url().includes(api))!;
    await cluster.processes.kill(last, 'SIGKILL');
    await alert(page, 'The cluster has no leader').waitFor();
    cluster.startNode(last, {}, { API_AUTH_TOKEN: token });
    await alert(page, 'The cluster has no leader').waitFor({ state: 'hidden' });
    expect(faults).toEqual([]);
  },
);
