import { expect, it } from 'vitest';
import { buildReport } from '../../../../../node/src/load/aggregate/build-report.ts';
import type { Capacity } from '../../../../../node/src/load/judge/capacity/capacity.ts';
import { heldText } from '../../../../../node/src/load/judge/findings/held-text.ts';
import type { Reading } from '../../../../../node/src/load/measure/metrics/readings.ts';
import { rateOf } from '../../../../../node/src/load/plan/estimates.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import { schedulesOf } from '../../../../../node/src/load/plan/schedules.ts';
import {
  renderCapacityHtml,
  renderCapacityMarkdown,
  renderCapacityText,
} from '../../../../../node/src/report/capacity/render.ts';
import { runAgainst } from '../../generator/simulated-site.ts';
import { planWith, searchAgainst, siteOf, step } from './simulated-search.ts';

const planOf = (delay = '120s'): Record<string, string> => ({
  monitoring: `{ prometheus: 'http://127.0.0.1:9', delay: ${delay} }`,
  metrics: '{ cpu: { query: "rate(cpu[6s])" }, status: { type: gauge } }',
  scenarios: `[{ name: shop, steps: [${step('search', ', record: { status: response.status }')}] }]`,
  thresholds: '[{ metric: cpu, expect: max < 0.8 }, { metric: responseTime, expect: p95 < 9s }]',
});
const quick = { responseMs: () => 10 };

/** The processor is full at 20 iterations a second. The first values of each run still show an earlier overload. */
function cpuOf(plan: Plan, endMs: number): Reading {
  const share = rateOf(schedulesOf(plan)[0]!)! / 20;
  const samples = Array.from({ length: endMs / 2_000 + 1 }, (_, at) => [at * 2_000, at < 3 ? 1 : share] as const);
  return { name: 'cpu', resolutionMs: 6_000, series: [{ labels: '', samples }] };
}

const mediaOf = (capacity: Capacity): readonly string[] =>
  [
    renderCapacityText(capacity, { color: false, width: 80 }),
    renderCapacityMarkdown(capacity),
    renderCapacityHtml(capacity),
  ].map((text) =>
    text
      .replace(/<\/?t[dhr]\b[^>]*>|[|`\\]/g, ' ')
      .replaceAll('&lt;', '<')
      .replace(/\s+/g, ' '),
  );

it('finds the rate at which a threshold on a query fails, and shows the gauges of each run', async () => {
  const read = (plan: Plan, endMs: number): Reading[] => [{ ...cpuOf(plan, endMs), notes: ['it is coarse'] }];
  const capacity = await searchAgainst(quick, { min: 5, max: 40, plan: planOf(), read });
  expect(capacity.outcome).toBe('found');
  expect(capacity.held!.ratePerSecond).toBeGreaterThan(15);
  expect(capacity.limit!.reason).toMatch(/^cpu max < 0.8 .*failed with 0.8\d*$/);
  expect(capacity.runs[1]!.gauges).toMatchObject([{ name: 'cpu', mean: 0.5 }, { mean: 200 }]);
  expect(capacity.skippedMonitoring).toBeUndefined();
  for (const text of mediaOf(capacity)) {
    expect(text).toMatch(/1: 5\/s 2: 10\/s .*cpu 0.25 0.5 .*status 200 200 /);
    expect(text).toMatch(/cpu: it is coarse/i);
  }
  const lines = renderCapacityText(capacity, { color: false, width: 80 }).split('\n');
  expect(lines.filter(({ length }) => length > 80)).toEqual([]);
  const narrow = renderCapacityText(capacity, { color: false, width: 40 }).match(/^ {2}cpu( +[\d.]+)+$/gm);
  const decisive = [capacity.held!, capacity.limit!].map(({ ratePerSecond }) =>
    Number((ratePerSecond / 20).toPrecision(3)),
  );
  expect(narrow).toHaveLength(1);
  expect(narrow![0].trim().split(/ +/).slice(-2).map(Number)).toEqual(decisive);
});

it('refuses runs that are no longer than the window of a judged query', async () => {
  const plan = { ...planOf(), metrics: '{ cpu: { query: "rate(cpu[5m])" }, status: { type: gauge } }' };
  await expect(searchAgainst(quick, { min: 5, max: 40, plan })).rejects.toThrow('add --duration 10m');
});

it('waits for a source whose values come late if a threshold needs them', async () => {
  const read = (plan: Plan, endMs: number): Reading[] => [cpuOf(plan, endMs)];
  const capacity = await searchAgainst(quick, { min: 20, max: 20, plan: planOf('3m'), read });
  expect(capacity).toMatchObject({
    outcome: 'none',
    limit: { reason: expect.stringMatching(/^cpu max < 0.8/) as string },
  });
});

it('runs without such a source if no threshold needs it, and says so', async () => {
  const read = (): never => expect.unreachable('no run has monitoring');
  const plan = { ...planOf('3m'), thresholds: '[{ metric: responseTime, expect: p95 < 9s }]' };
  const capacity = await searchAgainst(quick, { min: 20, max: 20, plan, read });
  expect(capacity).toMatchObject({
    outcome: 'max',
    skippedMonitoring: { delayMs: 180_000 },
    held: { gauges: [{ name: 'status' }] },
  });
  for (const text of mediaOf(capacity)) expect(text).toMatch(/wait up to 3 min/);
});

it.for([
  ['ends the search if they are within the limit', 10, quick, 'aborted', /values are missing: it ends early$/],
  ['fails the rate if those that came break the limit', 20, quick, 'none', /failed with 1$/],
  ['fails the rate if the target was overloaded', 10, siteOf(1, 200), 'none', /^requests piled up/],
] as const)('with missing values, %s', async ([, rate, site, outcome, reason]) => {
  const read = (plan: Plan, endMs: number): Reading[] => [{ ...cpuOf(plan, endMs), missing: 'it ends early' }];
  const plan = { ...planOf(), thresholds: '[{ metric: cpu, expect: max < 0.8 }]' };
  const capacity = await searchAgainst(site, { min: rate, max: rate, plan, read });
  expect([capacity.outcome, capacity.held]).toEqual([outcome, null]);
  expect(capacity.runs.at(-1)!.reason).toMatch(reason);
});

it('states no rate that held on a ramp if a threshold on a gauge failed', async () => {
  const { plan } = await planWith({ ...planOf(), load: '{ model: rps, stages: [{ target: 20, duration: 60s }] }' });
  const input = runAgainst(quick, plan).reportInput();
  const textWith = (value: number): string | null =>
    heldText(buildReport({ ...input, readings: [{ name: 'cpu', series: [{ labels: '', samples: [[9, value]] }] }] }));
  expect(textWith(0.9)).toMatch(/^no sustained rate can be given, because cpu max < 0.8 failed/);
  expect(textWith(0.7)).toMatch(/^the (highest sustained rate|target sustained)/);
});
