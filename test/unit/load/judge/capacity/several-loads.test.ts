import { expect, it } from 'vitest';
import type { LoadedPlan } from '../../../../../node/src/load/edit/loaded-plan.ts';
import { describeLoads, withRaisedLoad } from '../../../../../node/src/load/edit/raised-load.ts';
import { notesOn, planFor } from '../../../../../node/src/load/edit/search-plan.ts';
import { applyOverrides } from '../../../../../node/src/load/edit/apply-overrides.ts';
import { schedulesOf } from '../../../../../node/src/load/plan/schedules.ts';
import { renderCapacityMarkdown } from '../../../../../node/src/report/capacity/render.ts';
import { planNotes } from '../../../../../node/src/report/capacity/words.ts';
import { runAgainst, type Site } from '../../generator/simulated-site.ts';
import { mix, rate, users } from '../../plan/a-mix.ts';
import { planOf } from '../../plan/a-plan.ts';
import { planWith, searchAgainst, siteOf, step } from './simulated-search.ts';

const loaded = (text: string): LoadedPlan => ({ displayName: 'plan.yaml', text, plan: planOf(text) });
const searches = `steps: [${step('search')}]`;

it('raises the shared or the only load, and otherwise asks', async () => {
  const raised = async (text: string, name?: string): Promise<string> =>
    (await withRaisedLoad(loaded(text), name)).raised.name;
  expect(await raised(mix([users(1), '', ''], undefined, rate(1)))).toBe('b, c');
  expect(await raised(mix([users(1)]))).toBe('a');
  await expect(raised(mix([rate(1), users(1)]))).rejects.toThrow('raises only one; give --load one of "a", "b"');
  await expect(raised(mix([rate(1)]), 'x')).rejects.toThrow('there is no scenario "x"');
});

it('keeps the loads that overlap the raised one at their peak, with the figures of the profile', async () => {
  const text = mix(
    [
      rate(50, 'duration: 10s'),
      users(2, 'after: 10s, pacing: 1s, iterationsPerUser: 3, regions: { eu: 1 }'),
      'load: { model: concurrent, users: "${n}", pacing: "${n}s", iterationsPerUser: 2, after: 50s }',
      '',
    ],
    'duration: "${length}"',
    `load: { model: rps, stages: [{ target: "\${n * 2}", duration: 1m }] }
variables: { n: 1, length: 1m }
profiles: { big: { n: 4 } }
thresholds: [{ metric: responseTime, scenario: a, expect: p95 < 1s }, { metric: responseTime, expect: "p95 < \${n}s" }]`,
  );
  const searched = await withRaisedLoad(loaded(applyOverrides(text, { profile: 'big' }).text), 'b');
  const planned = { purpose: 'search', ratePerSecond: 7, durationMs: 20_000, pauseMs: 0 } as const;
  const { plan } = await planFor(searched, planned, { number: 1, fromMs: 4_000 });
  expect(Object.fromEntries(schedulesOf(plan).map(({ name, load }) => [name, load]))).toEqual({
    b: { model: 'rps', ratePerSecond: 7, regions: [{ name: 'eu', weight: 1 }] },
    c: { model: 'concurrent', pacing: { minMs: 4_000, maxMs: 4_000 }, iterationsPerUser: 2, iterations: 8 },
    d: { model: 'rps', ratePerSecond: 8 },
  });
  expect(plan).toMatchObject({ durationMs: 20_000, profile: 'big', thresholds: [{ limit: 4_000 }] });
  expect([...planNotes(describeLoads(searched)), ...notesOn(searched)].join('\n')).toMatch(
    /load "b".*\nload "d" runs in the background: 8 iterations\/s\nload "c" .*\nload "a" is left out/,
  );
});

it(
  'finds the capacity that the background leaves, and reports the figures of the raised load',
  { tags: 'long' },
  async () => {
    const scenarios = `[{ name: a, ${searches} }, { name: b, ${rate(8)}, ${searches} }]`;
    const capacity = await searchAgainst(siteOf(1, 50), { max: 20, min: 8, plan: { scenarios } });
    expect(Math.abs(capacity.held!.ratePerSecond / 12 - 1)).toBeLessThan(0.1);
    expect(capacity.held!.requestsPerSecond).toBeCloseTo(capacity.held!.ratePerSecond, 0);
    expect(renderCapacityMarkdown(capacity)).toContain('runs in the background: 8 iterations/s');
  },
);

it('does not let a large background hide the failures of the raised load', async () => {
  let count = 0;
  const site: Site = {
    responseMs: () => 2,
    answer: (_, request) => ({ status: request.includes('/search') && ++count % 5 === 0 ? 500 : 200 }),
  };
  const scenarios = `[{ name: a, ${searches} }, { name: b, ${rate(50)}, steps: [${step('home')}] }]`;
  const { outcome, limit } = await searchAgainst(site, { max: 1, min: 1, plan: { scenarios } });
  expect([outcome, limit?.failedShare]).toEqual(['none', 0.2]);
});

it('does not blame the target for requests of a small load that could not be built', async () => {
  const broken = '{ request: { method: GET, path: "/${1 / randomInt(0, 0)}" } }';
  const scenarios = `[{ name: a, steps: [${broken}] }, { name: b, ${rate(30)}, ${searches} }]`;
  const { outcome, reason } = await searchAgainst({ responseMs: () => 2 }, { max: 0.2, min: 0.2, plan: { scenarios } });
  expect([outcome, reason]).toEqual(['aborted', expect.stringContaining('a value was missing or invalid')]);
});

it('an ordinary run gives the held rate of the load that grows', () => {
  const ramp = `load: { model: rps, after: 10s, stages: [{ target: 100, duration: 20s }] }, ${searches}`;
  const { held } = runAgainst(siteOf(4, 50), planOf(mix([rate(50), ramp], 'duration: 35s'))).report();
  expect(held).toMatchObject({ load: 'b', limit: { cause: 'growth' } });
  for (const each of [held!.ratePerSecond!, held!.requestsPerSecond!])
    expect(Math.abs(each / 80 - 1)).toBeLessThan(0.1);
});

it('gives the iterations of a probe the time to finish a journey that is longer than the probe', async () => {
  const { text } = await planWith({
    scenarios: `[{ name: a, steps: [${step('a', ', thinkTime: 40s')}, ${step('b')}] }]`,
  });
  const probe = { purpose: 'probe', ratePerSecond: 1, durationMs: 3_000, pauseMs: 0 } as const;
  const { plan } = await planFor(await withRaisedLoad(loaded(text)), probe, { number: 3, fromMs: 0 });
  expect(plan.gracefulStopMs).toBe(70_000);
});
