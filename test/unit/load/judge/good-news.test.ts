import { describe, expect, it } from 'vitest';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { overviewOf } from '../../../../node/src/load/judge/findings/overview.ts';
import { findingsOf } from '../../../../node/src/load/result/findings.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { episodeTable } from '../../../../node/src/report/tables/episodes.ts';
import { Random } from '../../../simulation/world/random.ts';
import { runAgainst, type Site } from '../generator/simulated-site.ts';
import { searchAgainst, siteOf, step } from './capacity/simulated-search.ts';
import { planOf } from './slow-runs.ts';

const hang = 1e9;
const journey = (...names: string[]): string => `[{ name: visit, steps: [${names.map((name) => step(name)).join()}] }]`;
const shop = (weight: number): string =>
  `[{ name: product, weight: ${weight}, steps: [${step('product')}] }, { name: checkout, steps: [${step('checkout')}] }]`;

const stairs = (...levels: [rate: number, seconds: number][]): string =>
  `stages: [${levels.map(([rate, seconds]) => `{ target: ${rate}, duration: 0s }, { target: ${rate}, duration: ${seconds}s }`).join()}]`;

function reportOf(
  site: Site | Site['responseMs'],
  load: string,
  { scenarios = journey('page'), config = '', thresholds = '' } = {},
): RunReport {
  const plan = planOf(`config: { baseUrl: "https://127.0.0.1", ${config} }
load: { model: rps, maxInFlight: 2000, ${load} }
scenarios: ${scenarios}
thresholds: [${thresholds}]`);
  return runAgainst(typeof site === 'function' ? { responseMs: site } : site, plan).report();
}

const textOf = (report: RunReport): string =>
  findingsOf(report, 'target')
    .map(({ text }) => text)
    .join('. ');
const isBetween = (atMs: number, from: number, to: number): boolean => atMs >= from * 1_000 && atMs < to * 1_000;
const lockedMs = (atMs: number, from: number, to: number): number =>
  isBetween(atMs, from, to) ? to * 1_000 - atMs : 0;
const failing = (
  fails: (atMs: number, request: string) => boolean,
  responseMs: Site['responseMs'] = () => 50,
): Site => ({
  responseMs,
  answer: (atMs, request) => ({ status: fails(atMs, request) ? 500 : 200 }),
});

/** Returns the response time of each arrival at a lock. `takesNewest` says whom it serves in each turn. */
function timesAtLock(arrivalsMs: readonly number[], holdMs: number, takesNewest: (turn: number) => boolean): number[] {
  const [timesMs, waiting]: [number[], number[]] = [[], []];
  for (let turn = 1, next = 0, nowMs = 0; turn <= arrivalsMs.length; turn++) {
    if (waiting.length === 0) nowMs = Math.max(nowMs, arrivalsMs[next]!);
    while (arrivalsMs[next]! <= nowMs) waiting.push(next++);
    const served = (takesNewest(turn) ? waiting.pop() : waiting.shift())!;
    timesMs[served] = (nowMs += holdMs) - arrivalsMs[served]!;
  }
  return timesMs;
}

describe('"held"', () => {
  it.each<[string, (turn: number) => boolean]>([
    ['in order', () => false],
    ['mostly the newest', (turn) => turn % 3 > 0],
    ['always the newest', () => true],
  ])('is limited by the lock of a rare step that serves %s', (_, takesNewest) => {
    const ramp = (checkoutMs: (atMs: number) => number): RunReport =>
      reportOf(
        (atMs, request) => (request.includes('/checkout') ? checkoutMs(atMs) : 50),
        'start: 12, stages: [{ target: 30, duration: 15s }]',
        { scenarios: shop(9) },
      );
    const arrivalsMs: number[] = [];
    ramp((atMs) => arrivalsMs.push(atMs));
    const timesMs = timesAtLock(arrivalsMs, 600, takesNewest);
    const { held } = ramp(() => timesMs.shift()!);
    // The lock allows 16.7 iterations a second.
    expect(held).toMatchObject({
      ratePerSecond: expect.toSatisfy((rate) => rate > 13 && rate < 18.3) as 0,
      limit: { text: 'requests piled up in step "checkout"' },
    });
  });

  it.each([0, 0.5])(
    'has no limit on a ramp if the target takes five seconds at any load, give or take %d of that',
    (spread) => {
      const random = new Random(1, 'slow');
      const report = reportOf(
        () => 5_000 * random.between(1 - spread, 1 + spread),
        'stages: [{ target: 30, duration: 40s }]',
      );
      expect([textOf(report), report.stalls, report.held!.limit]).toEqual(['', undefined, undefined]);
      expect(report.held!.ratePerSecond).toBeGreaterThan(22);
    },
  );

  it('is limited by a queue behind calls of code too', () => {
    const plan = planOf(`config: { baseUrl: "https://127.0.0.1" }
load: { model: rps, stages: [{ target: 30, duration: 20s }] }
scenarios: ${journey('search')}`);
    const input = runAgainst(siteOf(2, 100), plan).reportInput();
    const scenarios = [{ name: 'visit', steps: [{ name: 'search', kind: 'call' as const }] }];
    const { held } = buildReport({ ...input, plan: { ...input.plan, scenarios } });
    expect(held!.ratePerSecond).toBeLessThan(22);
  });

  it.each<[string, Site | Site['responseMs']]>([
    ['hangs', (atMs) => (atMs > 25_000 ? hang : 50)],
    ['fails', failing((atMs) => atMs > 25_000)],
  ])('is not said of the rate under which the target %s in the end', (_, site) => {
    const report = reportOf(site, stairs([4, 8], [8, 8], [12, 15]));
    expect(report.held!.ratePerSecond).toBe(8);
    expect(overviewOf(report).headline.notes.join()).toMatch(/still hung|did not recover/);
    expect(report.episodes).toHaveLength(1);
  });

  it('is the rate of a short stage, and no mean with the next one', () => {
    const { held, stages, stalls } = reportOf(siteOf(1, 200), stairs([2, 4], [30, 2]), {
      scenarios: journey('search'),
    });
    expect([held!.ratePerSecond, stages!.at(-1)!.leavesBacklog, stalls]).toEqual([2, true, undefined]);
  });

  const feed: Site = {
    responseMs: () => 20,
    answer: () => ({ status: 200, body: 'tick\n' }),
    staysOpen: true,
    repeatsMs: 900,
  };
  const streams = `[{ name: feed, steps: [${step('feed', ', stream: { format: lines }')}] }]`;

  it('has no limit on a ramp of streams that stay open', () => {
    const report = reportOf(feed, 'stages: [{ target: 20, duration: 20s }]', {
      scenarios: streams,
      config: 'timeout: 5m, gracefulStop: 1s',
    });
    expect([textOf(report), report.held?.limit]).toEqual(['', undefined]);
    expect(report.held?.ratePerSecond).toBeGreaterThan(15);
  });

  it('is what a search finds for such streams, and for a slow target', { tags: 'long' }, async () => {
    const config = '{ baseUrl: "https://127.0.0.1", duration: 1m, timeout: 10m, gracefulStop: 1s }';
    const open = await searchAgainst(feed, { min: 5, max: 10, plan: { scenarios: streams, config } });
    const slow = await searchAgainst({ responseMs: () => 15_000 }, { min: 5, max: 10 });
    expect([open.outcome, slow.outcome], open.limit?.reason ?? '').toEqual(['max', 'max']);
  });

  it('is limited by streams that wait in a queue', { tags: 'long' }, async () => {
    const { held } = await searchAgainst(
      { ...siteOf(2, 100), answer: feed.answer! },
      { max: 60, plan: { scenarios: streams.replaceAll('feed', 'search') } },
    );
    expect(Math.abs(held!.ratePerSecond / 20 - 1)).toBeLessThan(0.1);
  });

  it('takes longer trials for a rare step, up to eight times the duration', { tags: 'long' }, async () => {
    const { held, runs } = await searchAgainst(siteOf(1, 1_000), {
      max: 32,
      plan: { scenarios: shop(21).replaceAll('checkout', 'search') },
    });
    expect(Math.abs(held!.ratePerSecond / 22 - 1)).toBeLessThan(0.1);
    const trials = runs.filter(({ purpose }) => purpose !== 'probe');
    const at = trials.findIndex(({ result }) => result === 'unclear');
    expect(trials[at + 1]).toMatchObject({
      ratePerSecond: trials[at]!.ratePerSecond,
      durationMs: 2 * trials[at]!.durationMs,
    });
    expect(Math.max(...trials.map(({ durationMs }) => durationMs))).toBeLessThanOrEqual(160_000);
  });

  it('is not said of a rate at which a rare step fails entirely', async () => {
    const site = failing((_, request) => request.includes('/checkout'));
    const { outcome, limit } = await searchAgainst(site, { min: 50, max: 50, plan: { scenarios: shop(149) } });
    expect([outcome, limit!.reason]).toEqual(['none', '100 % of the requests failed in step "checkout"']);
  });
});

describe('"recovered"', () => {
  const after = (responseMs: Site['responseMs'], fails = (_atMs: number): boolean => false): string =>
    textOf(
      reportOf(
        failing((atMs) => isBetween(atMs, 6, 10) || fails(atMs), responseMs),
        'target: 20, duration: 20s',
        { scenarios: shop(3) },
      ),
    );

  it('is said if everything is as before', () => expect(after(() => 50)).toMatch(/; then the target recovered$/));

  it.each<[string, ...Parameters<typeof after>]>([
    ['the requests of the last moment never get a response', (atMs) => (atMs > 19_600 ? hang : 50)],
    [
      'a rare step stays somewhat slower',
      (atMs, request) => (atMs > 10_000 && request.includes('/checkout') ? 100 : 50),
    ],
    ['some requests still fail', () => 50, (atMs) => atMs > 10_000 && atMs % 1_000 < 50],
  ])('is not said if %s', (_, ...given) => {
    const text = after(...given);
    expect(text).toContain('all requests failed');
    expect(text).not.toContain('recovered');
  });
});

describe('"only"', () => {
  const told = (broken: string): string =>
    textOf(
      reportOf(
        failing((atMs, request) => isBetween(atMs, 6.5, 14.3) && request.includes(broken)),
        'target: 10, duration: 20s',
        { scenarios: journey('list', 'item', 'pay') },
      ),
    );

  it('is said if the other steps were served', () => expect(told('/pay')).toContain('only in step "pay", all'));
  it('is not said if a later step got no requests', () => expect(told('/item')).toMatch(/\d, in step "item", all/));
  it('names no step if everything is down', () =>
    expect(told('/')).toMatch(/^from 0:06 to 0:15, all requests failed[^.]*$/));
});

describe('the account of a run', () => {
  it('begins with the step that broke first, whatever the order of the plan', () => {
    const report = reportOf(
      (atMs, request) => (request.includes('/checkout') ? (atMs > 4_000 ? 1_500 : 50) : atMs > 11_000 ? 900 : 50),
      'target: 10, duration: 17s',
      { scenarios: shop(2), thresholds: '{ metric: responseTime, expect: p95 < 500ms, each: step }' },
    );
    expect(overviewOf(report).headline.reason).toContain('in step "checkout"');
    expect(textOf(report)).toMatch(/^from 0:04, in step "checkout", p50 was 1\.5\d s [^]*\. from 0:1[12], .*p50 was 9/);
  });

  it('has one sentence for a spike and the queue that it leaves', () => {
    const report = reportOf(siteOf(1, 100), stairs([5, 15], [20, 10], [5, 35]), { scenarios: journey('search') });
    expect(findingsOf(report, 'target')).toMatchObject([
      { code: 'target_overloaded', text: expect.stringMatching(/recovered by 0:4\d$/) as '' },
    ]);
  });

  it('tells the queue of one step once, beside the trouble of another', () => {
    const { pool } = siteOf(1, 250);
    const report = reportOf(
      (atMs, request) => (request.includes('/checkout') ? pool.serve(atMs) : atMs > 35_000 ? 1_500 : 45),
      'target: 10, duration: 60s',
      { scenarios: shop(1) },
    );
    expect(report.episodes!.map(({ subject }) => subject)).toEqual(['step:checkout/checkout', 'step:product/product']);
  });

  it('calls a lock that uses up a pool one stall, and no overload', () => {
    const report = reportOf(
      (atMs, request) => 50 + lockedMs(atMs, request.includes('/checkout') ? 10 : 16, 23),
      'target: 8, duration: 35s',
      { scenarios: journey('product', 'list', 'search', 'checkout') },
    );
    expect([textOf(report), report.stalls]).toMatchObject(['', [{ subject: 'step:visit/checkout', hasSpread: true }]]);
  });

  it('sees a slow tail, and has its figures in a table', () => {
    let count = 0;
    const report = reportOf((atMs) => (atMs > 9_000 && ++count % 8 === 0 ? 900 : 50), 'target: 40, duration: 18s');
    const [, from, slow, usual] =
      /^from (0:09|0:10), p95 was (9\d\d ms) instead of (5\d\.\d ms); the target did not/.exec(textOf(report))!;
    expect(episodeTable(report).rows.map(({ cells }) => cells)).toEqual([
      ['slow tail', 'the run', from, '0:18', `p95 ${slow}`, usual],
    ]);
  });

  it.each([10, 40])('counts pauses of 0.9 s at %i requests a second', (rate) => {
    const report = reportOf((atMs) => 50 + lockedMs(atMs % 10_000, 5.3, 6.2), `target: ${rate}, duration: 50s`);
    expect(textOf(report)).toMatch(
      /p95 was [89]\d\d ms instead of 5\d\.\d ms \(the worst of 5 such periods between 0:0[56] and 0:47, about every 10 s\)$/,
    );
  });

  it('has one stall for one lock, with the name of its step', () => {
    const report = reportOf(
      (atMs, request) => 50 + (request.includes('/checkout') ? lockedMs(atMs, 4, 12) : 0),
      'target: 25, duration: 17s',
      { scenarios: shop(9) },
    );
    expect(overviewOf(report).headline).toMatchObject({
      reason: expect.stringMatching(/^the target stalled for (7\.[5-9]|8\.0) s in step "checkout", at 0:04$/) as '',
      notes: [],
    });
  });

  it.each([0, 10, 400])('has one count for three pauses that begin %i ms after a second', (shiftMs) => {
    const pausedMs = (atMs: number): number =>
      lockedMs(atMs, 2, 4) + lockedMs(atMs, 6.5, 10.5) + lockedMs(atMs, 13, 17);
    const report = reportOf((atMs) => 1 + pausedMs(atMs - shiftMs), 'target: 10, duration: 19s', {
      thresholds: '{ metric: responseTime, expect: p95 < 3s }',
    });
    expect(JSON.stringify(overviewOf(report)).match(/stalled \d times/g)).toEqual(['stalled 3 times']);
  });

  it.for([
    ['before the failures that it leads up to', [8, 16], /^the target stalled .*\. from 0:08/],
    ['before fewer failures', [1, 1.6], /^the target stalled .*\. from 0:01/],
    ['after graver failures of their own', [12, 16], /^from 0:12 .*\. the target stalled/],
  ] as const)('tells a stall %s', ([, [from, to], expected]) => {
    const site = failing(
      (atMs) => isBetween(atMs, from, to),
      (atMs) => 50 + lockedMs(atMs, 4, 8),
    );
    const thresholds = '{ metric: failedRequests, expect: share < 100% }';
    const { notes } = overviewOf(reportOf(site, 'target: 30, duration: 20s', { thresholds })).headline;
    expect(notes.join('. ')).toMatch(expected);
  });
});

it('"only" is left out if the other step was far from its best for nearly the whole run', () => {
  const responseMs: Site['responseMs'] = (atMs, request) => {
    if (atMs < 1_000 || isBetween(atMs, 20, 21.5)) return 40;
    return request.includes('checkout') && isBetween(atMs, 10, 18) ? 1_900 : 600;
  };
  const text = textOf(reportOf(responseMs, 'target: 20, duration: 40s', { scenarios: shop(1) }));
  expect(text).toContain('in step "checkout"');
  expect(text).not.toContain('only');
});
