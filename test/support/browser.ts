import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type Browser, chromium, type Page } from 'playwright-core';
import { findDebianProgram } from './find-program.ts';

/** As long as the other waits of the tests, for a very busy machine. */
export const browserTimeoutMs = 120_000;

/** Starts the Chromium of this machine without a window. @throws Unavailable */
export async function startBrowser(flags: readonly string[] = []): Promise<Browser> {
  return chromium.launch({
    args: [...flags],
    executablePath: await findDebianProgram('chromium', 'chromium'),
    timeout: browserTimeoutMs,
  });
}

interface Violation {
  readonly id: string;
  readonly impact: string;
  readonly nodes: readonly { readonly html: string; readonly failureSummary: string }[];
}

/** Returns the serious problems that axe finds on the page as it is now, in the light theme and in the dark one. */
export async function accessibilityProblems(page: Page): Promise<readonly string[]> {
  await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'));
  const problems: string[] = [];
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme });
    // Preloading would fetch the style sheet, which the page's policy may not allow.
    const { violations } = await page.evaluate<{ violations: Violation[] }>('axe.run({ preload: false })');
    for (const { id, nodes } of violations.filter(({ impact }) => ['serious', 'critical'].includes(impact)))
      problems.push(...nodes.map(({ html, failureSummary }) => `${colorScheme}: ${id}: ${html}: ${failureSummary}`));
  }
  return problems;
}

/** Returns the visible texts that reach beyond the left or the right edge of the window, even in a box that scrolls. */
export const clippedTexts = (page: Page): Promise<readonly string[]> =>
  page.evaluate(`(() => {
    const [walker, range, clipped] = [document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), new Range(), []];
    while (walker.nextNode()) {
      const text = walker.currentNode;
      range.selectNode(text);
      const { left, right } = range.getBoundingClientRect();
      if (text.parentElement.checkVisibility() && (left < 0 || right > innerWidth)) clipped.push(text.data);
    }
    return clipped;
  })()`);

/** Makes the page so narrow that each text wraps wherever it may, and returns the numbers that lose their unit. */
export const numbersApartFromUnits = (page: Page): Promise<readonly string[]> =>
  page.evaluate(String.raw`{
    Object.assign(document.querySelector('main').style, { width: 0, overflowWrap: 'normal' });
    for (const each of document.querySelectorAll('main *')) each.style.overflowWrap = 'normal';
    const [walker, range, apart] = [document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), new Range(), []];
    while (walker.nextNode())
      for (const { 0: text, index } of walker.currentNode.data.matchAll(/\d\s(%|m?s\b|.B\b)/g)) {
        range.setStart(walker.currentNode, index);
        range.setEnd(walker.currentNode, index + text.length);
        if (new Set([...range.getClientRects()].map(({ top }) => top)).size > 1) apart.push(text);
      }
    apart;
  }`);
