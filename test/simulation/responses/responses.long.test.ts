import { expect, it } from 'vitest';
import { limitsOf } from '../../../node/src/cli/capacity/capacity.ts';
import { runSearch } from '../../../node/src/cli/capacity/run-search.ts';
import { progressLine } from '../../../node/src/cli/terminal/progress-line.ts';
import { withRaisedLoad } from '../../../node/src/load/edit/raised-load.ts';
import { headlineOfCapacity } from '../../../node/src/report/capacity/words.ts';
import { byDepth } from '../../support/depth.ts';
import { parsed } from '../ailments/simulation.ts';
import { keysOf, runSite, type Site } from './run-site.ts';
import { drawSound, drawWrong } from './sites.ts';

/** The limits were tuned with seeds below this one. */
const firstSeed = 200_000;
const seedsOf = (count: number): number[] => Array.from({ length: count }, (_, at) => firstSeed + at);

it('fewer than 1 in 500 sites whose responses only vary get a finding', () => {
  const seeds = seedsOf(byDepth({ all: 550, soak: 5_500 }));
  const alarms = seeds.flatMap((seed) => {
    const { name, site, load } = drawSound(seed);
    return runSite(site, load).responseChanges ? `${seed}: ${name}` : [];
  });
  process.stdout.write(`${alarms.length} false alarms in ${seeds.length} runs\n`);
  expect(alarms.length, alarms.join('\n')).toBeLessThan(seeds.length / 500);
});

it('at least 95 of 100 wrong pages are told, with their start', () => {
  const seeds = seedsOf(byDepth({ all: 100, soak: 1_000 }));
  const misses = seeds.flatMap((seed) => {
    const { name, site, load, fromMs } = drawWrong(seed);
    const changes = runSite(site, load).responseChanges ?? [];
    return changes.some((change) => Math.abs(change.fromMs - fromMs) <= 5_000) ? [] : `${seed}: ${name}`;
  });
  process.stdout.write(`${misses.length} misses in ${seeds.length} runs\n`);
  expect(misses.length, misses.join('\n')).toBeLessThanOrEqual(seeds.length / 20);
});

it('a run in progress is told as soon as there is evidence', () => {
  const site: Site = ({ nowMs }) => (nowMs < 20_000 ? { bytes: 12_000, ms: 40 } : { bytes: 49, ms: 1 });
  const [before, after] = [19, 22].map((second) => runSite(site, {}, undefined, second));
  expect(before!.responseChanges).toBeUndefined();
  expect(after).toMatchObject({ run: { ended: null }, responseChanges: [{ fromMs: 20_000, bytes: 49 }] });
});

it('an hour of pages of all sizes keeps its start to within a period', () => {
  let number = 0;
  const site: Site = ({ nowMs }) =>
    nowMs < 1_000_000
      ? { bytes: 2_000 * 1.01 ** (number++ % 700), ms: 40, url: number }
      : { bytes: 49, ms: 1, url: number++ };
  const steps = [{ name: 'page', request: { path: '/${iteration}' } }];
  const { responseChanges } = runSite(site, { seconds: 3_600, rate: 5, steps });
  expect(responseChanges).toMatchObject([{ fromMs: 1_000_000, bytes: 49 }]);
});

/** Returns a site for one run that builds 16 pages a second, and apologizes to the rest after `ms`. */
function shedding(ms: number): Site {
  let [tokens, atMs, url] = [2, 0, 0];
  return ({ nowMs }) => {
    [tokens, atMs] = [Math.min(2, tokens + ((nowMs - atMs) * 16) / 1_000), nowMs];
    if (tokens < 1) return { bytes: 49, ms, url: url++ };
    tokens--;
    return { bytes: 12_000, ms: 100, url: url++ };
  };
}

const searches = ['/page', '/page/${iteration}'].flatMap((path) => [1, 100, 600].map((ms) => [path, ms] as const));

it.for(searches)('a search confirms no rate at which %s gets apologies after %i ms', async ([path, ms]) => {
  const keys = keysOf({ steps: [{ name: 'page', request: { path } }] });
  const loaded = { displayName: 'plan.yaml', text: JSON.stringify(keys), plan: parsed(keys) };
  const capacity = await runSearch(await withRaisedLoad(loaded), limitsOf({ max: 40 }, loaded.plan), {
    run: ({ plan }) => Promise.resolve(runSite(shedding(ms), {}, plan)),
    pause: () => Promise.resolve(),
    newLine: () => progressLine({ quiet: true }),
    signal: new AbortController().signal,
  });
  expect(capacity.outcome).toBe('found');
  expect(capacity.held!.ratePerSecond).toBeGreaterThan(15);
  expect(capacity.held!.ratePerSecond).toBeLessThan(17);
  expect(headlineOfCapacity(capacity).reason).toMatch(/far smaller.*49 B.*response.bodyBytes > 70/);
});
