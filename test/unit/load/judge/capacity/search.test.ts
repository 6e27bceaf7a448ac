import { describe, expect, it } from 'vitest';
import { withBaselineData } from '../../../../../node/src/load/edit/loaded-plan.ts';
import { thresholdId } from '../../../../../node/src/load/judge/thresholds/id.ts';
import { limitsOf } from '../../../../../node/src/cli/capacity/capacity.ts';
import { withRaisedLoad } from '../../../../../node/src/load/edit/raised-load.ts';
import { notesOn, planFor } from '../../../../../node/src/load/edit/search-plan.ts';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { describeThreshold } from '../../../../../node/src/load/plan/thresholds.ts';
import type { Capacity } from '../../../../../node/src/load/judge/capacity/capacity.ts';
import {
  renderCapacityHtml,
  renderCapacityMarkdown,
  renderCapacityText,
} from '../../../../../node/src/report/capacity/render.ts';
import { headlineOfCapacity } from '../../../../../node/src/report/capacity/words.ts';
import { isReport } from '../../../../../node/src/report/render.ts';
import type { RunReport } from '../../../../../node/src/load/result/schema/report.ts';
import { depth } from '../../../../support/depth.ts';
import type { Site } from '../../generator/simulated-site.ts';
import { planWith, searchAgainst, siteOf, step } from './simulated-search.ts';
import { plainSpaces } from '../../../../support/plain-spaces.ts';

function expectFound(capacity: Capacity, expected: number): void {
  const story = capacity.runs.map(({ ratePerSecond, result }) => `${ratePerSecond} ${result}`).join(', ');
  expect(capacity.outcome, story).toBe('found');
  expect(Math.abs(capacity.held!.ratePerSecond / expected - 1), story).toBeLessThan(0.1);
  expect(capacity.held!.purpose).toBe('confirm');
  expect(Math.max(...capacity.runs.map(({ ratePerSecond }) => ratePerSecond))).toBeLessThanOrEqual(
    capacity.maxPerSecond,
  );
}

const isSoak = depth === 'soak';
const sentenceOf = (capacity: Capacity): string => headlineOfCapacity(capacity).reason;
const steps = ({ runs }: Capacity): readonly string[] => runs.map((run) => `${run.ratePerSecond} ${run.result}`);

describe('the search finds within 10 % the capacity of', () => {
  const targets = [
    { workers: 7, workMs: 130, spread: 0.5 },
    { workers: 30, workMs: 2_000, spread: 0.5 },
    { workers: 4, workMs: 50, spread: 0 },
    { workers: 1, workMs: 37, spread: 1 },
  ];
  it.each(isSoak ? targets : targets.slice(0, 1))(
    '$workers workers of $workMs ms',
    async ({ workers, workMs, spread }) => {
      for (const seed of isSoak && spread > 0 ? [1, 2, 3] : [1])
        expectFound(
          await searchAgainst(siteOf(workers, workMs, seed, spread), { max: 1_000 }),
          (workers * 1_000) / workMs,
        );
    },
  );

  it('a target that refuses what it cannot serve', { tags: 'soak' }, async () => {
    const { pool } = siteOf(2, 60);
    const isFull = (atMs: number): boolean => pool.waitMs(atMs) > 200;
    const site: Site = {
      answer: (atMs) => ({ status: isFull(atMs) ? 503 : 200 }),
      responseMs: (atMs) => (isFull(atMs) ? 1 : pool.serve(atMs)),
    };
    const capacity = await searchAgainst(site, { max: 100 });
    expectFound(capacity, 33.3);
    expect(sentenceOf(capacity)).toMatch(/% of the requests failed$/);
  });

  it('one step among several, after a long think time, in a plan for users', { tags: 'soak' }, async () => {
    const scenarios = `[{ name: shop, steps: [${step('home', ', thinkTime: 8s')}, ${step('search')}, ${step('bye')}] }]`;
    const capacity = await searchAgainst(siteOf(2, 80), {
      max: 60,
      plan: { load: '{ model: concurrent }', scenarios },
    });
    expectFound(capacity, 25);
    expect(sentenceOf(capacity)).toMatch(
      /^the target sustains 2[\d.]+ iterations\/s \(7[\d.]+ requests\/s\), with p95 .*; at /,
    );
  });

  it('a target with a threshold that fails long before its queue grows', { tags: 'long' }, async () => {
    let recent: number[] = [];
    const responseMs = (atMs: number): number =>
      5 * (recent = [...recent.filter((ms) => ms > atMs - 1_000), atMs]).length;
    const plan = { thresholds: '[{ metric: responseTime, expect: p95 < 150ms }]' };
    const capacity = await searchAgainst({ responseMs }, { max: 100, plan });
    expectFound(capacity, 30);
    expect(sentenceOf(capacity)).toContain('responseTime p95 < 150ms failed with 15');
  });
});

describe('the search', () => {
  it('ends an overloaded run early, and goes on only when the target has recovered', { tags: 'long' }, async () => {
    const site = siteOf(1, 47);
    let slowUntilMs = 0;
    const responseMs: Site['responseMs'] = (atMs, request) => {
      if (site.pool.waitMs(atMs) > 2_000) slowUntilMs = atMs + 15_000;
      return site.responseMs(atMs, request) + (atMs < slowUntilMs ? 500 : 0);
    };
    const capacity = await searchAgainst({ responseMs }, { max: 100 });
    expect(steps(capacity).slice(0, 4)).toEqual(['10 held', '20 held', '40 failed', '10 failed']);
    expect(capacity.runs[2]!.sentMs).toBeLessThanOrEqual(6_000);
    expectFound(capacity, 21.3);
    const probes = capacity.runs.filter(({ purpose }) => purpose === 'probe').length;
    const text = renderCapacityText(capacity, { color: false, width: 400 });
    const numbers = text.match(/^ *\d+(?= +[\d.]+ +[\d.]+ .*%)/gm)!.map(Number);
    expect(numbers).toEqual(Array.from({ length: capacity.runs.length - probes }, (_, at) => at + 1));
    expect(text).toContain(`Not listed: ${probes} checks for recovery`);
  });

  it('gives up on a target that does not recover', async () => {
    const site = siteOf(1, 70);
    let isDown = false;
    const answer: Site['answer'] = (atMs) => ({ status: (isDown ||= site.pool.waitMs(atMs) > 500) ? 500 : 200 });
    const said: string[] = [];
    const capacity = await searchAgainst({ ...site, answer }, { max: 100, said });
    expect(capacity).toMatchObject({
      outcome: 'notRecovered',
      held: { ratePerSecond: 10 },
      limit: { ratePerSecond: 20 },
    });
    // Eight checks for recovery follow the failure.
    expect(said.slice(-3)).toEqual([
      'running',
      expect.stringMatching(/^ {2}failed: /),
      'waiting for the target to recover',
    ]);
  });

  it('is not misled by one bad run', { tags: 'long' }, async () => {
    const answer: Site['answer'] = (atMs) => ({ status: atMs > 25_000 && atMs < 27_000 ? 500 : 200 });
    const said: string[] = [];
    const capacity = await searchAgainst({ ...siteOf(2, 70), answer }, { max: 100, said });
    expect(steps(capacity)[1]).toBe('20 failed');
    expect(said.join()).not.toContain('recover');
    expectFound(capacity, 28.6);
  });

  it('says if the maximum held, or even the lowest rate failed', { tags: 'long' }, async () => {
    const held = await searchAgainst(siteOf(4, 50), { max: 25, min: 10 });
    expect(steps(held)).toEqual(['10 held', '20 held', '25 held', '25 held']);
    expect(sentenceOf(held)).toMatch(
      /^the target sustains at least 25 iterations\/s, which is --max, with p95 7\d\.\d ms and p99 7\d\.\d ms$/,
    );
    expect(sentenceOf(await searchAgainst(siteOf(1, 200), { max: 100 }))).toBe(
      'even the lowest rate failed: at 10/s, requests piled up',
    );
  });

  it(
    'does not blame the target for the generators, or for the limit on iterations in flight',
    { tags: 'long' },
    async () => {
      const slowSender = await searchAgainst({ responseMs: () => 10, sendCpuMs: 40 }, { max: 100 });
      expect(sentenceOf(slowSender)).toMatch(/^the target sustains at least 2[\d.]+ .* the generators were the limit$/);
      const config = '{ baseUrl: "https://127.0.0.1", duration: 1m, workers: 15 }';
      expect((await searchAgainst({ responseMs: () => 1_000 }, { max: 100, plan: { config } })).outcome).toBe(
        'workers',
      );
      expectFound(await searchAgainst(siteOf(1, 60), { max: 100, plan: { config } }), 16.7);
    },
  );

  it('repeats a run that lost a node, but not for ever, and keeps what it knows', { tags: 'long' }, async () => {
    const lost = (report: RunReport): RunReport => ({
      ...report,
      verdict: { kind: 'degraded', reasons: ['node b was lost'] },
      books: { ...report.books, lost: 5 },
    });
    const search = (alter: (report: RunReport, index: number) => RunReport): Promise<Capacity> =>
      searchAgainst(siteOf(4, 50), { max: 8, min: 4, alter });
    const once = await search((report, index) => (index === 1 ? lost(report) : report));
    expect(steps(once)).toEqual(['4 held', '8 lost', '4 held', '8 held', '8 held']);
    const always = await search((report, index) =>
      index > 0 && report.run.durationMs > 3_000 ? lost(report) : report,
    );
    expect(always).toMatchObject({ outcome: 'lost', reason: 'node b was lost', held: { ratePerSecond: 4 } });
    const gone = await search((report, index) => {
      if (index === 1) throw new TuttiError('NO_LEADER', 'no node could answer');
      return report;
    });
    expect(gone).toMatchObject({ outcome: 'aborted', reason: 'no node could answer', held: { ratePerSecond: 4 } });
  });
});

it('the runs of a search leave out what belongs to a single run', async () => {
  const loaded = await planWith({
    metadata: '\n  run_id: nightly',
    load: '{ model: concurrent, iterations: 5 }',
    standby: '\n  rps: 3',
    thresholds: `
  - { metric: responseTime, expect: p95 < baseline + 10% }
  - { metric: requests, expect: perSecond >= 100 }
  - metric: responseTime # after the warm-up
    expect: p99 < 1s
    from: 30s
    to: 50s
  - { metric: failedRequests, expect: count < 1, abortOnFail: true }`,
  });
  const planned = { purpose: 'search', ratePerSecond: 7.5, durationMs: 20_000, pauseMs: 0 } as const;
  const searched = await withRaisedLoad(loaded);
  const { plan } = await planFor(searched, planned, { number: 3, fromMs: 4_000 });
  expect(plan.load).toEqual({ model: 'rps', ratePerSecond: 7.5 });
  expect([plan.durationMs, plan.standby, plan.metadata.runId]).toEqual([20_000, undefined, 'nightly-3']);
  expect(plan.thresholds!.map(describeThreshold)).toEqual([
    'responseTime p99 < 1s (from 4s)',
    'failedRequests count < 1',
  ]);
  expect(plan.thresholds![1]!.abortOnFail).toBe(true);
  expect(notesOn(searched)).toHaveLength(5);
  const limits = [{ id: thresholdId(loaded.plan.baselineThresholds![0]!), limit: 220 }];
  const limited = await withRaisedLoad(withBaselineData(loaded, { kind: 'unused', limits }));
  const compared = (await planFor(limited, planned, { number: 3, fromMs: 4_000 })).plan;
  expect([compared.load, describeThreshold(compared.thresholds![0]!)]).toEqual([plan.load, 'responseTime p95 < 220ms']);
  expect(() => limitsOf({ max: 5, min: 6 }, plan)).toThrow('--min 6 is above --max 5');
  expect(() => limitsOf({ max: 5, duration: '2s' }, plan)).toThrow('use 5s or more');
});

it('every format has the answer and a chart, and names stay text', { tags: 'long' }, async () => {
  const plan = { metadata: '{ name: "<b>shop</b>" }' };
  const capacity = await searchAgainst(siteOf(1, 200), { max: 20, plan });
  const [html, markdown] = [renderCapacityHtml(capacity), renderCapacityMarkdown(capacity)];
  const text = renderCapacityText(capacity, { color: false, width: 100 });
  for (const each of [plainSpaces(html), markdown, text])
    expect(each).toContain(`target sustains ${capacity.held!.ratePerSecond} iterations/s`);
  for (const each of [markdown, text]) expect(each).toMatch(/[│┤].*×[^]*[│┤].*●/);
  expect(html).toContain('aria-label="Response time over iterations per second"');
  expect(html).not.toContain('<b>');
  expect(markdown).toContain('`<b>shop</b>`');
  expect([html, markdown, JSON.stringify(capacity)].map(isReport)).toEqual([true, true, true]);
});
