import { describe, expect, it } from 'vitest';
import { StallWatch } from '../../../../node/src/load/generator/engine/stall-watch.ts';
import { judgeRun } from '../../../../node/src/load/judge/capacity/judge-run.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { verdictText } from '../../../../node/src/load/judge/findings/verdict-text.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { planWith } from '../judge/capacity/simulated-search.ts';
import { runAgainst, type Site } from './simulated-site.ts';

/** Answers after 50 ms, but holds all responses back for a time. A core affords it about 300 handshakes a second. */
const stalling = (fromMs: number, toMs: number, more: Partial<Site> = {}): Site => ({
  responseMs: (atMs) => 50 + (atMs >= fromMs && atMs < toMs ? toMs - atMs : 0),
  handshakeCpuMs: 2.7,
  sendCpuMs: 0.2,
  ...more,
});

async function reportOf(site: Site, keys: Readonly<Record<string, string>> = {}): Promise<RunReport> {
  const config = '{ baseUrl: "https://127.0.0.1", duration: 10s }';
  const { plan } = await planWith({ config, load: '{ model: rps, target: 500 }', ...keys });
  return runAgainst(site, plan).report();
}

const searchResultOf = (report: RunReport): string =>
  judgeRun(
    { purpose: 'search', ratePerSecond: 500, durationMs: 10_000, pauseMs: 0 },
    report,
    { raised: 0, thresholds: [], warmUpMs: 1_000, longestMs: 0, usual: undefined },
    null,
  ).result;

const stallFirst = expect.stringMatching(/^the target fell behind first/) as string;

describe('when an HTTPS target stalls', () => {
  it('a generator keeps up if its processor allows it', async () => {
    const { verdict, totals } = await reportOf(stalling(3_000, 4_000, { handshakeCpuMs: 1.5 }));
    expect(totals.lateness.max).toBeLessThan(20);
    expect(verdict).toEqual({ kind: 'valid', reasons: [] });
  });

  it.each([
    [3_000, 4_000],
    [3_400, 4_400],
    [3_800, 4_800],
    [3_050, 5_000],
  ])('from %i to %i ms, the late requests are a note, and the rate holds', { tags: 'long' }, async (fromMs, toMs) => {
    const report = await reportOf(stalling(fromMs, toMs));
    expect(report.totals.lateness.p99).toBeGreaterThan(100);
    expect(report.verdict).toEqual({ kind: 'valid', reasons: [], notes: [stallFirst] });
    expect([exitCodeOf(report), searchResultOf(report)]).toEqual([0, 'held']);
  });

  it('for so long that iterations are dropped, the verdict and a search blame the target', async () => {
    const report = await reportOf(stalling(3_000, 7_000));
    expect(report.verdict).toEqual({ kind: 'generator-limited', limitedBy: 'stall', reasons: [stallFirst] });
    expect(verdictText(report).title).toBe('TARGET-LIMITED');
    expect(searchResultOf(report)).toBe('failed');
  });

  it('a threshold that the late requests may have failed makes them a reason', async () => {
    const verdictWith = async (condition: string): Promise<RunReport['verdict']> =>
      (await reportOf(stalling(3_000, 4_000), { thresholds: `[{ metric: responseTime, expect: ${condition} }]` }))
        .verdict;
    expect(await verdictWith('p99 < 900ms')).toMatchObject({ kind: 'generator-limited', limitedBy: 'stall' });
    expect(await verdictWith('p99 < 200ms')).toMatchObject({ kind: 'valid' });
  });

  it.each([
    ['before', '{ model: rps, target: 6000 }'],
    [
      'afterwards',
      '{ model: rps, start: 500, stages: [{ target: 500, duration: 4s }, { target: 15000, duration: 6s }] }',
    ],
  ])('a generator that is overloaded %s is still blamed', { tags: 'long' }, async (_when, load) => {
    const report = await reportOf(stalling(2_000, 3_000), {
      load,
      config: '{ baseUrl: "https://127.0.0.1", duration: 10s }',
    });
    expect(report.verdict).not.toHaveProperty('limitedBy');
    expect(report.verdict.reasons.join()).toContain('ran short of CPU');
    expect(exitCodeOf(report)).toBe(120);
  });
});

it.each([
  ['is slow from the start', () => 1_000, '{ model: rps, target: 500 }'],
  [
    'answers as always while the load jumps',
    () => 1_000,
    '{ model: rps, start: 50, stages: [{ target: 50, duration: 4s }, { target: 600, duration: 1ms }, { target: 600, duration: 5999ms }] }',
  ],
])('a target that %s has not stalled', async (_what, responseMs, load) => {
  const { verdict } = await reportOf(stalling(0, 0, { responseMs }), { load });
  expect(verdict.kind).toBe('generator-limited');
  expect(JSON.stringify(verdict)).not.toContain('stall');
});

describe('requests that have been at the target since 2 s explain why a generator is behind', () => {
  /** Returns what the watch says at 3 s. In the pause, the generator stands still. */
  function explains(behindFromMs: number, [pauseFromMs, pauseToMs] = [0, 0]): boolean {
    let nowMs = 0;
    const sentUntil = () => [{ sentAtMs: Math.min(2_000, nowMs - 25) }];
    const watch = new StallWatch({ shortage: 'processor', sentUntil });
    for (; nowMs <= 3_000; nowMs += 10) {
      if (nowMs <= pauseFromMs || nowMs >= pauseToMs) watch.observe(nowMs, nowMs >= behindFromMs);
      if (nowMs === 1_000) watch.endInterval(0, nowMs);
    }
    const { explainsLoad, explainsLateness } = watch.endInterval(2_000, 3_000);
    return explainsLoad || explainsLateness;
  }

  it('if it fell behind afterwards', () => expect(explains(2_100)).toBe(true));
  it('but not if it was behind before', () => expect(explains(1_500)).toBe(false));
  it('nor if it has only just woken up to read them', () => expect(explains(3_000, [2_700, 3_000])).toBe(false));
  it('nor if it then stood still for long', () => expect(explains(2_100, [2_400, 3_000])).toBe(false));
});
