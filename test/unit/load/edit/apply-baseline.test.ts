import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { withLevel } from '../../../../node/src/lib/progress.ts';
import { applyBaseline } from '../../../../node/src/load/edit/apply-baseline.ts';
import { withBaseline } from '../../../../node/src/cli/results/baseline-option.ts';
import { openResult } from '../../../../node/src/cli/results/open-result.ts';
import { checkPlanHere } from '../../../../node/src/load/validate/check-plan.ts';
import { describeThreshold } from '../../../../node/src/load/plan/thresholds.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { FakeGoogle } from '../../integrations/google/storage/fake-google.ts';
import { degradedInput, input } from '../result/sample.ts';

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
  const said: string[] = [];
  const loaded = { text, displayName: 'plan.yaml', plan: await checkPlanHere(text) };
  const resolved = await applyBaseline(loaded, baseline, (...line) => said.push(withLevel(...line)));
  // Nodes get only the text.
  expect(await checkPlanHere(resolved.text)).toEqual(resolved.plan);
  return { limits: (resolved.plan.thresholds ?? []).map(describeThreshold), said: said.join('\n') };
}

describe('--baseline', () => {
  it('writes the limits into the plan, rounded in favour of the run', async () => {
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
    const { limits, said } = await resolve(`
  - { metric: responseTime, step: log in, expect: &same max < baseline }
  - { metric: responseTime, step: new, expect: *same }`);
    expect(limits).toEqual(['responseTime max < 100ms (step log in)']);
    expect(said).toContain(
      'warning: skipping threshold 2 (responseTime max of new): the baseline has not measured this',
    );
  });

  it('warns of a baseline that is doubtful', async () => {
    const degraded = buildReport({ ...degradedInput(), run: { ...valid.run, load: '5 iterations/s' } });
    const { said } = await resolve('  - { metric: responseTime, expect: p95 < baseline }', degraded);
    expect(said).toContain('warning: the baseline is not valid (degraded)');
    expect(said).toContain('warning: the baseline had another load: 5 iterations/s, and not 100 iterations/s');
  });

  it('warns of a test that is too short for its margin', async () => {
    const saidOf = async (margin: string) =>
      (await resolve(`  - { metric: responseTime, expect: p50 < baseline + ${margin} }`)).said;
    expect(await saidOf('1%')).toContain('warning: the test is too short for the margin of responseTime p50');
    expect(await saidOf('30%')).not.toContain('too short');
  });

  it.each([
    ['baseline + 30%', {}, /^warning: skipping 1 threshold with a baseline; .* pass --baseline$/],
    ['1s', { baseline: 'main.json' }, /^warning: no threshold refers to --baseline/],
  ])('warns once of the limit %s with %j', async (limit, options: { baseline?: string }, warning) => {
    const folder = mkdtempSync(join(tmpdir(), 'tutti-baseline-'));
    writeFileSync(join(folder, 'main.json'), JSON.stringify(valid));
    const printed = vi.spyOn(console, 'error').mockImplementation(() => undefined);
    onTestFinished(() => (printed.mockRestore(), rmSync(folder, { recursive: true })));
    const text = `config: { baseUrl: 'http://127.0.0.1:1', duration: 20s }
load: { model: rps, target: 100 }
scenarios: [{ name: buy, steps: [{ request: { path: / } }] }]
thresholds: [{ metric: responseTime, expect: p95 < ${limit} }]`;
    const given = options.baseline === undefined ? {} : { baseline: join(folder, options.baseline) };
    await withBaseline({ text, displayName: 'plan.yaml', plan: await checkPlanHere(text) }, given);
    expect(printed.mock.calls.flat().filter((line) => !String(line).includes('another load'))).toEqual([
      expect.stringMatching(warning),
    ]);
  });
});

it('opens a result in a bucket, and names one that is missing', async () => {
  const google = await FakeGoogle.start();
  onTestFinished(() => {
    vi.unstubAllEnvs();
    return google.stop();
  });
  vi.stubEnv('GCS_API_ENDPOINT', `http://${google.host}`);
  vi.stubEnv('GCS_API_ENDPOINT_AUTH', 'none');
  google.onRequest = (request) => request.give(7, JSON.stringify(valid));
  expect(await openResult('gs://results/main.json')).toEqual(valid);
  google.onRequest = (request) => request.answer(404);
  await expect(openResult('gs://results/x.json')).rejects.toThrow(
    'gs://results/x.json: cannot be read: there is no such',
  );
  await expect(openResult('/nowhere/x.json')).rejects.toThrow('/nowhere/x.json: cannot be read: there is no such file');
});
