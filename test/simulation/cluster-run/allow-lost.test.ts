import { describe, expect, it } from 'vitest';
import { reportInput } from '../../../node/src/cluster/state/views.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { exitCodeOf } from '../../../node/src/load/judge/exit-code.ts';
import { headlineOf, headlineText } from '../../../node/src/load/judge/findings/headline.ts';
import { parsePlan } from '../../../node/src/load/plan/parse.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { checked, get, started, textOf } from './mixed-loads.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const rate = { model: 'rps', target: 12 };
const planWith = (allowLost: unknown, more: object = {}): string =>
  textOf({
    config: { baseUrl: 'http://127.0.0.1:17400', duration: '40s', allowLost },
    load: rate,
    scenarios: [{ name: 'a', steps: get('/') }],
    thresholds: [{ metric: 'requests', expect: 'count > 10' }],
    ...more,
  });

/** n0 and n1 are in the north, and n2 is alone in the south. */
async function losing(node: string, text: string) {
  const sim = await started(text);
  sim.world.after(10_000, () => sim.kill(node));
  return checked(sim);
}

it('the thresholds decide if the share that is missing is allowed, including what was in flight', async () => {
  const { report, input } = await losing('n0', planWith('20%'));
  const north = report.nodes.filter(({ region }) => region === 'north');
  const planned = north[0]!.books.fired + north[1]!.books.fired + report.books.lost;
  const share = expect.closeTo((report.books.lost + report.books.unanswered) / planned, 6) as unknown;
  expect(report.books.unanswered).toBeGreaterThan(0);
  expect(report.verdict).toMatchObject({ kind: 'degraded', lost: { share, allowedShare: 0.2, region: 'north' } });
  expect(headlineText(headlineOf(report))).toMatch(/^Passed with lost load: [\d.]+ % of the load in region north/);
  expect(exitCodeOf(report)).toBe(0);
  expect(exitCodeOf({ ...report, thresholds: [{ ...report.thresholds![0]!, passed: false }] })).toBe(99);

  const hanging = input.nodes.map((node) =>
    node.lost ? node : { ...node, inFlight: 5, books: { ...node.books, answered: node.books.answered - 5 } },
  );
  expect(exitCodeOf(buildReport({ ...input, nodes: hanging }))).toBe(121);
});

const spike = { name: 'spike', load: { ...rate, after: '10s', duration: '3s' }, steps: get('/') };

it.each([
  ['without the key', 'n0', planWith(undefined), /not sent or measured as planned/],
  ['above the share', 'n0', planWith('1%'), /allows 1 %/],
  [
    'if other regions stand in for one',
    'n2',
    planWith('50%'),
    /7\d(\.\d+)? % of the load in region south is missing, because the region had no node/,
  ],
  [
    'if a short load lacks more',
    'n0',
    planWith('20%', { scenarios: [{ name: 'a', steps: get('/') }, spike] }),
    /spike/,
  ],
])('a lost node makes the run inconclusive %s', async (_, node, text, reason) => {
  const { report } = await losing(node, text);
  expect([exitCodeOf(report), headlineOf(report).outcome]).toEqual([121, 'Inconclusive']);
  expect(headlineOf(report).reason).toMatch(reason);
});

it('users count by their time', async () => {
  const { report } = await losing('n0', planWith('20%', { load: { model: 'concurrent', users: 6 } }));
  const { fromMs, toMs } = report.nodes[0]!.lost!;
  // The north has four users until the takeover, and three afterwards.
  expect(report.verdict.lost!.share).toBeCloseTo((2 * (toMs - fromMs)) / (4 * toMs + 3 * (40_000 - toMs)), 3);
});

it('users on a ramp count by their number at the time', async () => {
  const load = { model: 'concurrent', stages: [{ target: 120, duration: '40s' }] };
  const { report } = await losing('n0', planWith('20%', { load }));
  const { fromMs, toMs } = report.nodes[0]!.lost!;
  // Their time grows with the square of the run's. The north has two thirds of them, and later half.
  const share = (toMs ** 2 - fromMs ** 2) / 3 / ((toMs ** 2 * 2) / 3 + (40_000 ** 2 - toMs ** 2) / 2);
  expect(report.verdict.lost!.share / share).toBeCloseTo(1, 0.7);
  expect(exitCodeOf(report)).toBe(0);
});

it('a region with a small weight is held to its own load', async () => {
  const { report } = await losing('n2', planWith('20%', { load: { ...rate, regions: { north: 9, south: 1 } } }));
  expect(report.verdict.lost).toMatchObject({ region: 'south', share: expect.closeTo(0.77, 1) as unknown });
  expect(exitCodeOf(report)).toBe(121);
});

it('a region lacks its load until its first node joins', async () => {
  const sim = new SimulatedCluster(1, 3);
  await sim.untilFormed();
  sim.kill('n2');
  await sim.until(() => false, 20_000);
  await sim.submit(planWith('20%'));
  await sim.until(() => (sim.runMs() ?? -1) >= 20_000);
  sim.boot('n2');
  sim.world.after(12_000, () => sim.kill('n0'));
  const { report } = await checked(sim);
  expect([exitCodeOf(report), report.verdict.lost?.region]).toEqual([121, 'south']);
});

it('a region that never joins lacks all its load', async () => {
  const { input } = await losing('n0', planWith('20%'));
  const report = buildReport({ ...input, expectedRegions: ['north', 'south', 'west'] });
  expect([exitCodeOf(report), report.verdict.lost]).toEqual([121, { share: 1, allowedShare: 0.2, region: 'west' }]);
});

const stagesOf = (...stages: readonly (readonly [number, string])[]): object => ({
  model: 'rps',
  start: 12,
  stages: stages.map(([target, duration]) => ({ target, duration })),
});
const windowOf = (from: number, to?: number, more: object = {}): object => ({
  thresholds: [{ metric: 'requests', expect: 'count > 10', from, to, ...more }],
});
const reasonOf = (report: RunReport): string => `${exitCodeOf(report)} ${headlineText(headlineOf(report))}`;

describe('a part of the run', () => {
  const withSpike = (afterS: number): object => ({
    load: stagesOf([12, `${afterS}s`], [36, '100ms'], [36, '1s'], [12, '100ms'], [12, '30s']),
    config: { baseUrl: 'http://127.0.0.1:17400', allowLost: '20%' },
  });
  const beside = (load: object): object => ({
    scenarios: [
      { name: 'a', steps: get('/') },
      { name: 'b', load, steps: get('/') },
    ],
  });

  it.each([
    [
      'a spike',
      withSpike(10),
      /^121 .* region north is missing at its peak \(0:10 to 0:11\), and the plan allows 20 %$/,
    ],
    ['the time before a spike', withSpike(5), /^0 Passed with lost load/],
    ['a window', windowOf(10, 13), /^121 .* is missing in the window of a threshold \(0:10 to 0:13\)/],
    ['the time after a window', windowOf(2, 7), /^0 Passed with lost load/],
    ['a little of a long window', windowOf(5), /^0 Passed with lost load/],
    [
      'a load beside the one that a window judges',
      { ...beside({ ...rate, regions: { south: 1 } }), ...windowOf(10, 13, { scenario: 'b' }) },
      /^121 .* of load "a" in region north is missing in the window/,
    ],
    [
      'the end of a warm-up that brushes a window',
      { ...beside({ ...rate, duration: '11s' }), ...windowOf(10) },
      /^0 Passed with lost load/,
    ],
    [
      'the end of the only load that a window judges',
      { ...beside({ ...rate, duration: '11s' }), ...windowOf(9, undefined, { each: 'scenario' }) },
      /^121 .* in the window of a threshold \(0:09 to 0:11\)/,
    ],
  ])('is held to the allowance when a lost node takes %s', async (_, more, expected) => {
    expect(reasonOf((await losing('n0', planWith('20%', more))).report)).toMatch(expected);
  });

  it('lacks the long iterations that began before it', async () => {
    const config = { baseUrl: 'http://127.0.0.1:17400', duration: '120s', allowLost: '20%' };
    const load = { ...rate, after: '1ms', maxInFlight: 500 };
    const sim = await started(planWith(null, { config, load, ...windowOf(44, 48) }));
    const startMs = sim.world.nowMs;
    sim.target.iterationMs = () => 20_000;
    sim.world.after(40_500, () => sim.kill('n0'));
    const { report, sent } = await checked(sim);
    const running = sent[0]!.filter(({ slot, atMs }) => /^n1/.test(slot) && Math.abs(atMs - startMs - 36_000) < 10_000);
    // In the middle of the window, the south runs as many iterations as n1, and the north should run all the others.
    const lacking = 1 - running.length / (12 * 20 - running.length);
    expect(report.verdict.lost).toMatchObject({ during: 'window', share: expect.closeTo(lacking, 1) as unknown });
    expect(exitCodeOf(report)).toBe(121);
  });

  it('lacks the load that a node did not start, only if the timeline shows a gap there', async () => {
    const sim = await started(planWith('20%', { ...windowOf(20, 22), load: { ...rate, after: '1ms' } }));
    const { run, input } = await checked(sim);
    const shareWith = (gapAt: number): number => {
      const spans = input.timeline.loads![0]!.map((each) => ({
        ...each,
        started: each.started - (each.from === gapAt ? 4 : 0),
      }));
      const agents = run.agents.map((each) => {
        if (each.agent.node !== 'n1') return each;
        const books = { ...each.books, fired: each.books.fired - 4, answered: each.books.answered - 4, notFired: 4 };
        return { ...each, books, loads: [{ ...each.loads![0]!, books }] };
      });
      return reportInput({ ...run, agents, timeline: { ...run.timeline, loads: [spans] } }).lostLoad!.share;
    };
    expect(shareWith(21)).toBeGreaterThan(0.2);
    expect(shareWith(30)).toBeLessThan(0.05);
  });

  it('may be the peak that a change of the load has made', async () => {
    const sim = await started(planWith('20%'));
    const { id: runId } = sim.run('n1')!;
    for (const [atMs, ratePerSecond] of [
      [8_000, 24],
      [11_000, 12],
    ] as const)
      sim.world.after(atMs, () => void sim.leader()!.runtime.runs.changeLoad({ runId, change: { ratePerSecond } }));
    sim.world.after(10_000, () => sim.kill('n0'));
    expect(reasonOf((await checked(sim)).report)).toMatch(/^121 .* at its peak/);
  });

  it('counts while the thresholds on the baseline have no limit yet', async () => {
    const { thresholds } = windowOf(10, 13) as { thresholds: object[] };
    const relative = { metric: 'responseTime', expect: 'p95 < baseline + 10%' };
    const { report } = await losing('n0', planWith('20%', { thresholds: [relative, ...thresholds] }));
    expect(reasonOf(report)).toMatch(/^121 .* in the window of a threshold/);
    // Nodes do not know the thresholds that they skip, so these must not have windows.
    expect(parsePlan(planWith('20%', { thresholds: [{ ...relative, from: 10 }] })).ok).toBe(false);
  });
});

it('says which other defect kept the allowance from applying, also if a threshold has failed', async () => {
  const sim = await started(planWith('50%'));
  sim.world.after(10_000, () => sim.kill('n0'));
  sim.world.after(35_000, () => sim.nodes.get('n1')!.generators!.killGenerator(0));
  const { report } = await checked(sim);
  const why = /allowLost covers only lost nodes, but \d+ planned iterations were lost when a generator failed/;
  expect(report.verdict).toMatchObject({ beyondAllowance: expect.arrayContaining(['generator_failed']) as unknown });
  expect(report.verdict.lost).toBeUndefined();
  expect(reasonOf(report)).toMatch(new RegExp(`^121 Inconclusive: ${why.source}`));
  const failed = headlineOf({ ...report, thresholds: [{ ...report.thresholds![0]!, passed: false }] });
  expect([failed.outcome, failed.notes.join()]).toEqual(['Failed', expect.stringMatching(why)]);
});

it('a result of 0.8.0 keeps its outcome, whatever its peak lacked', async () => {
  const { report } = await losing('n0', planWith('20%', windowOf(10, 13)));
  const verdict = { ...report.verdict, lost: { share: 0.06, allowedShare: 0.1, region: 'north' } };
  expect(reasonOf({ ...report, verdict })).toBe(
    '0 Passed with lost load: 6.0 % of the load in region north is missing, and the plan allows 10 %',
  );
});

it.each([1, 0.01, '1', '100%', '-1%', 'some'])('refuses the share %j', (share) => {
  expect(JSON.stringify(parsePlan(planWith(share)))).toMatch(/"ok":false.*such as 1%/);
});
