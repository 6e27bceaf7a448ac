import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { planFile } from '../test/e2e/support/plan-file.ts';
import { tutti } from '../test/e2e/support/tutti.ts';
import { TestCluster } from '../test/e2e/support/cluster.ts';
import { browserTimeoutMs, startBrowser } from '../test/support/browser.ts';
import { endWithUs, exitOnSignals } from '../test/support/end-with-us.ts';
import { freePorts } from '../test/support/ports.ts';

const width = 1280;
const maxBytes = 300_000;

/** Takes a picture from the top of the page to the end of an element. */
async function downTo(page: Page, selector: string): Promise<Buffer> {
  const { y, height } = (await page.locator(selector).first().boundingBox())!;
  return page.screenshot({ fullPage: true, clip: { x: 0, y: 0, width, height: y + height + 10 } });
}

/** Runs the demo's plan on three nodes, kills the leader, raises the load, and takes a picture of the page. */
async function livePage(page: Page): Promise<Buffer> {
  const shop = `127.0.0.1:${(await freePorts(1))[0]!}`;
  const plan = readFileSync('examples/checkout.yaml', 'utf8')
    .replace('127.0.0.1:18080', shop)
    .replace('duration: 20s', 'duration: 90s');

  const cluster = await TestCluster.start(3);
  try {
    endWithUs(cluster.processes.start('shop', [process.execPath, 'examples/shop/server.ts', shop]));
    await cluster.until('the shop to answer', async () => (await fetch(`http://${shop}/health`)).ok);
    await cluster.submit(plan, 'screenshot');

    // On a busy machine, the first leader may not last until the run.
    await cluster.runReaches('running', 10_000);
    const leader = await cluster.leader();
    await page.goto(`http://${cluster.member(leader).api}/`);
    await cluster.runReaches('running', 18_000);
    await cluster.processes.kill(leader, 'SIGKILL');
    await page.getByText('so this page moved').waitFor();
    await page.getByText('a new leader was elected').first().waitFor();

    const { runId } = await cluster.runReaches('running', 36_000);
    const change = JSON.stringify({ run_id: runId, rate: 90 });
    await cluster.client.post('/load', { 'content-type': 'application/json' }, change);

    await cluster.runReaches('running', 57_000);
    return await downTo(page, 'section:has(table)');
  } finally {
    await cluster.stop();
  }
}

/** Raises the load on a server that can serve 80 requests a second, and takes a picture of the report. */
async function brokenTarget(page: Page): Promise<Buffer> {
  let freeAtMs = 0;
  await using server = createServer((_, response) => {
    freeAtMs = Math.max(freeAtMs, performance.now()) + 1_000 / 80;
    setTimeout(() => response.end(), freeAtMs - performance.now() + 40 + 40 * Math.random());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const plan = `metadata: { name: Shop }
config: { baseUrl: 'http://127.0.0.1:${(server.address() as AddressInfo).port}' }
load: { model: rps, start: 20, stages: [{ duration: 40s, target: 130 }] }
scenarios: [{ name: visitor, steps: [{ name: list, request: { path: /products } }] }]
thresholds: [{ metric: responseTime, expect: p95 < 500ms }]`;
  const folder = mkdtempSync(join(tmpdir(), 'tutti-screenshot-'));
  try {
    const report = join(folder, 'report.html');
    const { stdout, stderr } = await tutti([
      'run',
      planFile(folder, plan),
      '--no-history',
      '--metrics-addr=none',
      `--out=${report}`,
    ]);
    console.log(stdout || stderr);
    await page.setContent(readFileSync(report, 'utf8'));
    return await downTo(page, 'figure.picture');
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const pictures = { 'live-page': livePage, 'broken-target': brokenTarget };
const chosen = Object.entries(pictures).filter(([name]) => name === (process.argv[2] ?? name));
if (chosen.length === 0) throw new Error(`usage: scripts/screenshot [${Object.keys(pictures).join(' | ')}]`);

exitOnSignals();
const browser = await startBrowser();
try {
  for (const [name, take] of chosen) {
    const page = await browser.newPage({ viewport: { width, height: 1000 }, locale: 'en-GB' });
    page.setDefaultTimeout(browserTimeoutMs);
    const bytes = await take(page);
    await page.close();
    if (bytes.length > maxBytes) throw new Error(`the picture has ${bytes.length} bytes, more than ${maxBytes}`);
    writeFileSync(`docs/${name}.png`, bytes);
    console.log(`Wrote docs/${name}.png (${Math.round(bytes.length / 1_000)} KB).`);
  }
} finally {
  await browser.close();
}
