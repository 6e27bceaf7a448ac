import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { availableOrSkip } from '../support/available.ts';
import { browserTimeoutMs, startBrowser } from '../support/browser.ts';
import { expectCompleted } from './support/completed-run.ts';
import { tutti } from './support/tutti.ts';

async function startShop(address: string) {
  const shop = spawn(process.execPath, ['examples/shop/server.ts', address], { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void shop.kill());
  const [line] = (await once(shop.stdout, 'data')) as [Buffer];
  return { url: new URL(/http:\S+/.exec(line.toString())![0]), stop: () => shop.kill() && once(shop, 'exit') };
}

it('imports a login and an order that Chromium has recorded, and the plan passes against a fresh shop', async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-import-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [recording, plan, secrets] = ['shop.har', 'plan.yaml', 'secrets'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  const browser = await availableOrSkip(context, startBrowser);
  onTestFinished(() => browser.close());
  const shop = await startShop('127.0.0.1:0');
  const page = await browser.newPage({ recordHar: { path: recording } });
  page.setDefaultTimeout(browserTimeoutMs);
  await page.goto(shop.url.href);
  await page.getByRole('link', { name: 'Sign in' }).click();
  await page.fill('[name=user]', 'ann');
  await page.fill('[name=password]', 'correct horse');
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByRole('link', { name: 'Order' }).click();
  await page.getByRole('button', { name: 'Order' }).click();
  await page.getByText('You ordered').waitFor();
  await page.context().close();
  await shop.stop();

  const imported = await tutti(['import', recording, '--out', plan]);
  expect(imported.code, imported.stderr).toBe(0);
  expect(imported.stderr).toContain("printf %s 'the password to log in' > secrets/password");
  expect(readFileSync(plan, 'utf8')).not.toContain('horse');

  await startShop(shop.url.host);
  mkdirSync(secrets);
  writeFileSync(join(secrets, 'password'), 'correct horse');
  const tried = await tutti(['try', plan, '--verbose'], { PLAN_SECRETS_DIR: secrets });
  expect(tried.code, tried.stdout).toBe(0);
  expect(tried.stdout).toContain('/receipts/');
  const run = await tutti(['run', plan, '--users', '20', '--duration', '2s', '--json'], { PLAN_SECRETS_DIR: secrets });
  expect(expectCompleted(run).books.answered).toBeGreaterThan(0);
});
