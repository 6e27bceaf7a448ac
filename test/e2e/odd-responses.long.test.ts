import { afterEach, expect, it, onTestFinished } from 'vitest';
import { closeAll } from '../integration/load/generator/a-client.ts';
import { casesOf, protocols, serveCases } from '../integration/load/generator/odd-responses/http-cases.ts';
import { availableOrSkip } from '../support/available.ts';
import { browserTimeoutMs, startBrowser } from '../support/browser.ts';

afterEach(closeAll);

const read = (path: string): string => `fetch('${path}').then(async (response) => {
  const parts = [response.status, await response.text(), response.headers.get('x-a')];
  return [...parts, await (await fetch('/cookies')).text()].filter(Boolean).join(' ');
}).catch(() => 'fails')`;

it('Chromium reads odd responses as tutti does, except where the table says otherwise', async (context) => {
  const browser = await availableOrSkip(context, startBrowser);
  onTestFinished(() => browser.close());
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  for (const protocol of protocols) {
    await page.goto(`${await serveCases(protocol)}/start`, { timeout: browserTimeoutMs });
    for (const { name, path, chromium } of casesOf(protocol)) {
      await page.context().clearCookies();
      expect.soft(await page.evaluate(read(path)), `${name} over ${protocol}`).toBe(chromium);
    }
  }
});
