import { beforeAll, describe, expect, it } from 'vitest';
import { hadNoMoreLoad } from '../../../../node/src/load/judge/compare/obstacles.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { runAgainst } from '../generator/simulated-site.ts';
import { planWith, siteOf, step } from './capacity/simulated-search.ts';

/** The target serves 20 searches a second. Every second cart fails, and its user then pauses outside an iteration. */
async function reportOf(stages: string): Promise<RunReport> {
  const { plan } = await planWith({
    config: '{ baseUrl: "https://127.0.0.1" }',
    load: `{ model: concurrent, stages: [${stages}] }`,
    scenarios: `[{ name: shop, steps: [${step('search')}, ${step('cart')}, ${step('bye', ', thinkTime: 1s')}] }]`,
    thresholds: '[{ metric: failedRequests, expect: share <= 50% }]',
  });
  let carts = 0;
  const answer = (_: number, request: string) => ({ status: request.includes('/cart') && carts++ % 2 ? 404 : 200 });
  return runAgainst({ ...siteOf(1, 50), answer }, plan).report();
}

describe('users that pause after a failure', () => {
  let report: RunReport;
  beforeAll(async () => void (report = await reportOf('{ target: 60, duration: 60s }')));

  it('count in a finding', () => {
    const { figures } = report.findings!.find(({ code }) => code === 'target_saturated')!;
    expect(figures).toMatchObject({ mostUsers: expect.toSatisfy((users: number) => users >= 58) as number });
  });

  it('count in the load that held', () => {
    // One user is added each second.
    const { users, fromMs, toMs } = report.held!;
    expect(Math.abs(users! - (fromMs! + toMs!) / 2_000)).toBeLessThan(2);
  });

  it('count in the peak load of a comparison', () => {
    const timeline = report.timeline!.map((period) => ({ ...period, users: (period.users ?? 0) / 2 }));
    const lighter = { ...report, run: { ...report.run, load: 'up to 30 users' }, timeline };
    expect([hadNoMoreLoad(lighter, report), hadNoMoreLoad(report, lighter)]).toEqual([true, false]);
  });
});
