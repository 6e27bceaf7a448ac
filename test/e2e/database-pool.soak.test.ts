import { expect, it } from 'vitest';
import type { MetricReport, RunReport } from '../../node/src/load/result/schema/report.ts';
import { availableOrSkip } from '../support/available.ts';
import { accessibilityProblems, clippedTexts } from '../support/browser.ts';
import { PostgresServer } from '../support/postgres/server.ts';
import { clusterForTest } from './support/for-test.ts';
import { openTab, region, timeout } from './support/live-page.ts';
import { poolPlan, PoolService } from './support/pool-service.ts';
import { plainSpaces } from '../support/plain-spaces.ts';

const sum = (values: readonly number[]): number => values.reduce((all, value) => all + value, 0);

async function expectAgreement(service: PoolService, { metrics, totals }: RunReport): Promise<void> {
  const metric = (wanted: string): MetricReport => metrics!.find(({ name }) => name === wanted)!;
  const durations = (wanted: string): number[] =>
    service.spans().flatMap(({ name, ms }) => (name === wanted ? [ms] : []));
  const { reads, hits, exportedRows, waiting } = service.counts;
  expect(totals).toMatchObject({ requests: durations('total').length, failedRequests: 0 });
  expect(metric('cacheHit')).toMatchObject({ count: reads, sum: hits });
  expect(metric('edits').sum).toBe(await service.editsInDatabase());
  expect(metric('exportedRows').sum).toBe(exportedRows);
  expect(metric('poolWaiting')).toMatchObject({ count: waiting.length, sum: sum(waiting), max: Math.max(...waiting) });
  for (const name of ['pool', 'query', 'total']) {
    const [timing, own] = [metric(`serverTiming.${name}`), durations(name)];
    expect(timing.count).toBe(own.length);
    expect(timing.mean).toBeCloseTo(sum(own) / own.length, 2);
    expect(timing.max).toBeCloseTo(Math.max(...own), 2);
  }
}

it(
  'shows that an export made readers wait for the pool, and counts like the service although the leader stops',
  { timeout },
  async (context) => {
    const database = await availableOrSkip(context, () => PostgresServer.start());
    context.onTestFinished(() => database.close());
    const service = await PoolService.start(database.url);
    context.onTestFinished(() => service.close());
    const { page, faults } = await openTab(context);
    const cluster = await clusterForTest(3);
    for (const { id } of cluster.members) cluster.startNode(id, {}, { PLAN_ENV: 'TARGET', TARGET: service.url });
    await cluster.formed();
    // With this many exporters, the wait for the pool outweighs the delays of a busy machine.
    await cluster.submit(poolPlan(service.url, 24, 14), 'wiki');
    await cluster.until('the export to begin', () => service.counts.exportedRows > 0);
    const leader = await cluster.leader();
    await cluster.processes.kill(leader, 'SIGTERM');
    await cluster.runReaches('finished');
    const report = await cluster.report();
    await expectAgreement(service, report);
    expect(report.run.target).toBe(service.url);
    expect(report.slowdowns![0]).toMatchObject({
      scenario: 'readers',
      during: ['export'],
      timing: { name: 'serverTiming.pool' },
    });

    const { api } = cluster.members.find(({ id }) => id !== leader)!;
    const expectExplanation = async (): Promise<void> => {
      const verdict = plainSpaces((await page.locator('.verdict').textContent())!);
      expect(verdict).toMatch(/p95 response time in scenario "readers" from 0:03 on was .*, but must be below 200 ms/);
      expect(verdict).toMatch(/while load "export" ran, step "read an article" slowed .* "pool" explains \d+ %/);
      await page.getByText('limit: p95 < 200 ms from 0:03').first().waitFor();
      const charts = ['p95 of each scenario', 'Where the server spent its time'];
      // The details of a step, further up, have a chart of the same name.
      const boxes = await Promise.all(charts.map((name) => page.getByRole('img', { name }).last().boundingBox()));
      expect(new Set(boxes.map((box) => `${box!.x} ${box!.width}`)).size).toBe(1);
      await page.locator('.picture').getByRole('img', { name: 'poolWaiting' }).waitFor();
      const link = await page.locator('a[href*="/traces/"]').first().getAttribute('href');
      const spans = await page.request.get(link!, { ignoreHTTPSErrors: true });
      expect(await spans.json()).toMatchObject([{ name: 'pool' }, { name: 'query' }, { name: 'total' }]);
      expect(await clippedTexts(page)).toEqual([]);
      expect(await accessibilityProblems(page)).toEqual([]);
    };
    await page.setViewportSize({ width: 390, height: 800 });
    await page.setContent(await (await fetch(`http://${api}/result.html`)).text());
    await page.evaluate(`for (const each of document.querySelectorAll('details')) each.open = true`);
    await expectExplanation();
    await page.goto(`http://${api}/`);
    await region(page, 'Outcome').getByText('explains').first().waitFor();
    await page.getByRole('button', { name: 'read an article' }).click();
    await expectExplanation();
    expect(faults).toEqual([]);
  },
);
