import { expect, it } from 'vitest';
import { renderAs } from '../../../../../node/src/report/render.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { headlineOf } from '../../../../../node/src/load/judge/findings/headline.ts';
import { byDepth, depth } from '../../../../support/depth.ts';
import { runAgainst, type Site } from '../../generator/simulated-site.ts';
import { planWith, siteOf, step } from './simulated-search.ts';
import { plainSpaces } from '../../../../support/plain-spaces.ts';

async function reportOf(site: Site, load: string, keys: Readonly<Record<string, string>> = {}): Promise<RunReport> {
  const config = `{ baseUrl: "https://127.0.0.1"${load.includes('stages') ? '' : ', duration: 60s'} }`;
  return runAgainst(site, (await planWith({ config, load, ...keys })).plan).report();
}

const stairs = [40, 76, 120, 40].map(
  (target) => `{ target: ${target}, duration: 0s }, { target: ${target}, duration: 10s }`,
);
const shortRamp = '{ model: rps, stages: [{ target: 100, duration: 20s }] }';
const ramp = '{ model: rps, stages: [{ target: 100, duration: 60s }] }';

const furtherLoads = [
  ramp,
  '{ model: ramp, min: 10, max: 120, rampDuration: 60s }',
  `{ model: rps, stages: [${stairs.join(', ')}] }`,
];

it.each([
  shortRamp,
  '{ model: concurrent, stages: [{ target: 40, duration: 40s }] }',
  ...(depth === 'soak' ? furtherLoads : []),
])('a target that holds 80 per second is reported so within 10 % under %s', async (load) => {
  for (const seed of byDepth({ all: [1], soak: [1, 2] })) {
    const { held } = await reportOf(siteOf(4, 50, seed), load);
    expect(Math.abs(held!.ratePerSecond! / 80 - 1), JSON.stringify(held)).toBeLessThan(0.1);
    if (load.includes('concurrent')) expect(held!.users).toBeGreaterThanOrEqual(4);
    else expect(held!.limit!.cause).toBe('growth');
  }
});

it('the headline and every format say it', async () => {
  const report = await reportOf(siteOf(4, 50), shortRamp);
  const rate = report.held!.ratePerSecond!;
  const sentence = `highest sustained rate was ${Number(rate.toPrecision(3))} iterations/s; beyond that, requests piled up`;
  expect(headlineOf(report).notes).toContain(`the ${sentence}`);
  for (const format of ['html', 'md', 'xml'] as const)
    expect(plainSpaces(renderAs(format, report))).toContain(sentence);
  const [names, cells] = renderAs('csv', report)
    .split('\n')
    .map((line) => line.split(','));
  expect(cells![names!.indexOf('held_iterations_per_second')]).toBe(String(rate));
});

it('a pause of the target is no limit, but a threshold of a step is', { tags: 'long' }, async () => {
  const paused = await reportOf({ responseMs: (atMs) => (atMs > 20_000 && atMs < 24_000 ? atMs - 20_000 : 20) }, ramp);
  expect(paused.held!.ratePerSecond).toBeGreaterThan(90);
  expect(paused.held!.limit).toBeUndefined();
  const { held } = await reportOf(
    { responseMs: (atMs, request) => (request.includes('/search') ? atMs / 100 : 900) },
    ramp,
    {
      scenarios: `[{ name: shop, steps: [${step('search')}, ${step('slow')}] }]`,
      thresholds: '[{ metric: responseTime, step: search, expect: p50 < 300ms }]',
    },
  );
  expect(Math.abs(held!.ratePerSecond! - 50)).toBeLessThan(5);
  expect(held!.requestsPerSecond).toBe(2 * held!.ratePerSecond!);
  expect(held!.limit!.text).toBe('responseTime p50 < 300ms (step search) failed');
});

it('no rate holds if everything fails, and a constant load says nothing', async () => {
  const failing = await reportOf({ responseMs: () => 5, answer: () => ({ status: 500 }) }, shortRamp);
  expect(headlineOf(failing).notes).toContain('the target sustained no rate: too many of the requests failed');
  expect((await reportOf(siteOf(4, 50), '{ model: rps, target: 5 }')).held).toBeUndefined();
});

it.each<[string, Site]>([
  [
    'too many of the requests failed',
    { responseMs: () => 5, answer: (...request) => ({ status: request.join().includes('/bad') ? 404 : 200 }) },
  ],
  ['requests piled up', { responseMs: (atMs, request) => (request.includes('/bad') ? atMs / 10 : 5) }],
  ['of the iterations could not start', { responseMs: (_, request) => (request.includes('/bad') ? 900 : 5) }],
])('names the other load in which %s', async (text, site) => {
  const other = `{ name: bad, load: { model: rps, target: 10, duration: 8s, maxInFlight: 8 }, steps: [${step('bad')}] }`;
  const { held } = await reportOf(site, '{ model: rps, stages: [{ target: 10, duration: 8s }] }', {
    scenarios: `[{ name: good, steps: [${step('good')}] }, ${other}]`,
  });
  expect(held!.limit!.text).toContain(`${text} in load "bad"`);
});
