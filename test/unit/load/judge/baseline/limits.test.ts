import { describe, expect, it } from 'vitest';
import { buildReport } from '../../../../../node/src/load/aggregate/build-report.ts';
import { describeThreshold } from '../../../../../node/src/load/plan/thresholds.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { input } from '../../result/sample.ts';
import { withLimitsOf } from './a-baseline.ts';

/** Each step has 1,000 requests in 20 s, which took from 1 to 100 ms. */
const valid = buildReport(input());

async function resolve(
  thresholds: string,
  baseline: RunReport = valid,
  moreScenarios = '',
): Promise<{ limits: string[]; said: string }> {
  const text = `version: '1.0'
config: { baseUrl: 'http://127.0.0.1:1', duration: 20s }
load: { model: rps, target: 100 }
scenarios:
  - name: buy
    steps:
      - { name: log in, request: { method: GET, path: / } }
      - { name: new, request: { method: GET, path: / } }
${moreScenarios}
thresholds:
${thresholds}
metadata: { name: shop }
`;
  const { plan, said } = await withLimitsOf(baseline, text);
  return { limits: (plan.thresholds ?? []).map(describeThreshold), said: said.join('\n') };
}

describe('a baseline', () => {
  it('gives the thresholds their limits in their order, rounded in favour of the run', async () => {
    const { limits, said } = await resolve(`
  - { metric: responseTime, step: log in, expect: p95 < baseline + 10% }
  - { metric: responseTime, expect: p99 < 1s }
  - metric: serviceTime
    expect: >
      min >= baseline
  - { metric: responseTime, region: eu, expect: “p99.9 <= baseline + 50ms” }
  - { metric: failedRequests, expect: share <= baseline + 0.5% }
  - { metric: requests, scenario: buy, status: 2xx, expect: count > baseline - 10% }`);
    expect(limits).toEqual([
      'responseTime p95 < 105ms (step log in)',
      'responseTime p99 < 1s',
      'serviceTime min >= 0ms',
      'responseTime p99.9 <= 150ms (region eu)',
      'failedRequests share <= 0.5%',
      'requests count > 900 (status 200-299, scenario buy)',
    ]);
    expect(said).toMatch(/^threshold responseTime p95 < 105ms \(step log in\), from a baseline of 9\d\.\d ms$/m);
    expect(said).not.toContain('warning');
  });

  it('warns if the totals of the baseline include a scenario that is now turned off', async () => {
    const off = ['browse', 'admin'].map((name) => `  - { name: ${name}, weight: 0, steps: [request: { path: / }] }`);
    const thresholds = `
  - { metric: requests, scenario: browse, expect: count > baseline }
  - { metric: requests, expect: count >= baseline }`;
    const { limits, said } = await resolve(thresholds, valid, off.join('\n'));
    expect(limits).toEqual(['requests count >= 3000']);
    expect(said.match(/warning.*/g)).toEqual([expect.stringContaining('"browse", which is turned off in this run')]);
  });

  it('skips a new step, even if it shares its condition with another', async () => {
    const { limits } = await resolve(`
  - { metric: responseTime, step: log in, expect: &same max < baseline }
  - { metric: responseTime, step: new, expect: *same }`);
    expect(limits).toEqual(['responseTime max < 100ms (step log in)']);
  });

  it('holds a limit on times for each region, also for each step', async () => {
    const regions = ['eu', 'us'].map((region) => ({ region, measurements: input().regions[0]!.measurements }));
    const text = `config: { baseUrl: 'http://127.0.0.1:1', duration: 20s }
load: { model: rps, target: 100 }
scenarios: [{ name: buy, steps: [{ name: log in, request: { path: / } }] }]
thresholds:
  - { metric: responseTime, each: step, expect: p95 < baseline + 10% }
  - { metric: requests, expect: count > baseline - 10% }`;
    const [times, count] = (await withLimitsOf(buildReport(input({ regions })), text)).plan.thresholds!;
    expect(times).toMatchObject({ step: 'log in', each: 'region' });
    expect(times!.regionLimits).toEqual([
      ['eu', 105],
      ['us', 105],
    ]);
    expect(count!.regionLimits).toBeUndefined();
  });

  it('warns of a test that is too short for its margin', async () => {
    const saidOf = async (margin: string) =>
      (await resolve(`  - { metric: responseTime, expect: p50 < baseline + ${margin} }`)).said;
    expect(await saidOf('1%')).toContain('warning: the test is too short for the margin of responseTime p50');
    expect(await saidOf('30%')).not.toContain('too short');
  });
});
