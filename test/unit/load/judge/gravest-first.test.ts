import { describe, expect, it } from 'vitest';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { overviewOf } from '../../../../node/src/load/judge/findings/overview.ts';
import { findingsOf } from '../../../../node/src/load/result/findings.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { WorkerPool } from '../../../support/worker-pool.ts';
import { runAgainst, type Site } from '../generator/simulated-site.ts';
import { step } from './capacity/simulated-search.ts';
import { planOf } from './slow-runs.ts';

function reportOf(site: Site | Site['responseMs'], load: string, steps = [step('home')], thresholds = ''): RunReport {
  const plan = planOf(`config: { baseUrl: "https://127.0.0.1" }
load: { ${load} }
scenarios: [${steps.map((each, at) => `{ name: s${at}, steps: [${each}] }`).join()}]
thresholds: [${thresholds}]`);
  return runAgainst(typeof site === 'function' ? { responseMs: site } : site, plan).report();
}

const rate = (target: number, seconds: number): string => `model: rps, target: ${target}, duration: ${seconds}s`;
const users = (count: number, seconds: number): string => `model: concurrent, users: ${count}, duration: ${seconds}s`;
const isBetween = (atMs: number, from: number, to: number): boolean => atMs >= from * 1_000 && atMs < to * 1_000;
const codesOf = (report: RunReport): readonly string[] => findingsOf(report, 'target').map(({ code }) => code);
const topOf = (report: RunReport): readonly string[] => {
  const { reason, notes } = overviewOf(report).headline;
  return [reason, ...notes];
};

describe('the gravest trouble leads', () => {
  it.for([
    ['a rate', rate(30, 40)],
    ['users that do not think', users(2, 40)],
  ])('an outage stands above a warm-up, under %s', ([, load]) => {
    const site: Site = {
      responseMs: (atMs) => (atMs < 12_000 ? 39 : 12),
      answer: (atMs) => ({ status: isBetween(atMs, 25, 29) ? 502 : 200 }),
    };
    expect(codesOf(reportOf(site, load!))).toEqual(['target_failing', 'target_slow_start']);
  });

  it('a step that takes seconds stands above one that became slower by a larger factor', () => {
    const responseMs: Site['responseMs'] = (atMs, request) => {
      if (request.includes('/icon')) return isBetween(atMs, 10, 20) ? 300 : 3;
      return isBetween(atMs, 30, 40) ? 2_800 : 900;
    };
    const report = reportOf(responseMs, rate(30, 55), [step('icon'), step('report')]);
    expect(findingsOf(report, 'target').map(({ subject }) => subject)).toEqual(['step:s1/report', 'step:s0/icon']);
  });

  it('the outage of a region stands above a warm-up', () => {
    const report = reportOf((atMs) => (atMs < 12_000 ? 39 : 12), rate(30, 40));
    const withOutage: RunReport = {
      ...report,
      run: { ...report.run, ended: 'stopped' },
      regions: [{ ...report.regions[0]!, region: 'asia', timeline: report.timeline! }],
      outages: [{ region: 'asia', kind: 'failed', fromMs: 25_000, toMs: 29_000, served: ['eu'] }],
    };
    expect(topOf(withOutage).slice(1).join('. ')).toMatch(/^the requests of region asia failed .*\. until 0:1\d, p50/);
  });

  it('a leak is told before the overload in which it ends, and the headline is not green', () => {
    let count = 0;
    const pool = new WorkerPool(8, () => 40 + 0.4 * count++);
    const report = reportOf((atMs) => pool.serve(atMs), rate(30, 30));
    expect(codesOf(report)).toEqual(['target_slowing', 'target_overloaded']);
    expect(overviewOf(report).headline).toMatchObject({ outcome: 'Completed with overload', tone: 'warning' });
    expect(exitCodeOf(report)).toBe(0);
  });

  it.for([
    ['a rate', rate(24, 20)],
    ['a ramp of users', 'model: concurrent, start: 1, stages: [{ target: 20, duration: 40s }]'],
  ])('a fixed limit is no leak, and has no green headline under %s', ([, load]) => {
    const pool = new WorkerPool(2, () => 100);
    const report = reportOf(
      (atMs) => pool.serve(atMs),
      load!,
      [step('home')],
      '{ metric: responseTime, expect: p95 < 1m }',
    );
    expect(codesOf(report)).not.toContain('target_slowing');
    expect(overviewOf(report).headline).toMatchObject({ outcome: 'Passed with overload', tone: 'warning' });
  });

  it('neither has a run in which requests piled up above the rate that held', () => {
    const report = reportOf(() => 50, rate(10, 5));
    const held = { ratePerSecond: 5, limit: { cause: 'growth', text: 'requests piled up' } } as const;
    expect([report, { ...report, held }].map((each) => overviewOf(each).headline.tone)).toEqual(['good', 'warning']);
  });
});

describe('waves', () => {
  it('are one trouble, even if one of them reaches a second step', () => {
    const responseMs: Site['responseMs'] = (atMs, request) => {
      const [wave, sinceMs] = [Math.floor((atMs + 2_000) / 6_000), (atMs + 2_000) % 6_000];
      return wave > 0 && sinceMs < 900 && (request.includes('/home') || wave === 3) ? 900 : 40;
    };
    const found = findingsOf(reportOf(responseMs, rate(30, 21.5), [step('home'), step('list')]), 'target');
    expect(found).toMatchObject([{ figures: { occurrences: 3, periodMs: 6_000 } }]);
    expect(found[0]!.text).toMatch(/about every 6 s\)$/);
  });

  it('have no period if they come at odd times', () => {
    const isSlow = (atMs: number): boolean => [5, 11, 30].some((from) => isBetween(atMs, from, from + 3));
    const [found] = findingsOf(
      reportOf((atMs) => (isSlow(atMs) ? 600 : 40), rate(30, 40)),
      'target',
    );
    expect(found!.figures).toMatchObject({ occurrences: 3 });
    expect(found!.figures).not.toHaveProperty('periodMs');
  });

  it('of stalls have a period too, and hold up even three users', () => {
    const pausedMs = (atMs: number): number => (atMs < 8_000 ? 0 : Math.max(0, 2_300 - (atMs % 8_000)));
    expect(topOf(reportOf((atMs) => 50 + pausedMs(atMs), users(3, 45)))).toEqual([
      expect.stringMatching(/the target stalled 5 times, about every 8 s/),
    ]);
  });
});

it('the silence in which all users begin to be slow is no stall', () => {
  // An unfair lock: most users wait for a few seconds, and one until the trouble is over.
  let count = 0;
  const waitMs = (atMs: number): number => (count++ === 0 ? 37_000 - atMs : 1_500 + ((count * 700) % 3_000));
  const report = reportOf((atMs) => (isBetween(atMs, 15, 37) ? waitMs(atMs) : 200), users(20, 65));
  expect([codesOf(report), report.stalls]).toEqual([['target_slow'], undefined]);
});

/** One journey, with a pause after each step. */
const journey = (thinkMs: number, ...paths: string[]): string[] => [
  paths.map((path) => step(path, thinkMs > 0 ? `, thinkTime: ${thinkMs}ms` : '')).join(),
];
const jump = (from: number, to: number): string =>
  `model: concurrent, start: ${from}, stages: [{ target: ${from}, duration: 12s }, { target: ${to}, duration: 0s }, { target: ${to}, duration: 33s }]`;
const pathOf = (request: string): string => /\/(\w+)/.exec(request)![1]!;

/** Returns a site with one worker, which takes the requests in turn. */
function oneWorker(workMs: Site['responseMs']): Site['responseMs'] {
  let freeAtMs = 0;
  return (atMs, request) => (freeAtMs = Math.max(freeAtMs, atMs) + workMs(atMs, request)) - atMs;
}

describe('a target that becomes much slower', () => {
  it('gets no green headline if it stays so, and users that move in step make no waves of it', () => {
    const site = oneWorker((atMs, request) => (atMs < 15_000 ? 15 : pathOf(request) === 'b' ? 450 : 50));
    const threshold = '{ metric: responseTime, expect: p95 < 1m }';
    const report = reportOf(site, users(20, 45), journey(1_000, 'a', 'b', 'c'), threshold);
    expect(overviewOf(report).headline).toMatchObject({ outcome: 'Passed with slowdown', tone: 'warning' });
    expect(topOf(report).slice(1)).toEqual([expect.stringMatching(/^from 0:1\d, p50 [^(]*did not recover$/)]);
    expect(exitCodeOf(report)).toBe(0);
  });

  it.for<[string, Site['responseMs']]>([
    ['recovers', (atMs) => (isBetween(atMs, 10, 20) ? 600 : 30)],
    ['was only warming up', (atMs) => (atMs < 10_000 ? 600 : 30)],
    ['is still quick', (atMs) => (atMs < 10_000 ? 5 : 60)],
  ])('stays green if it %s', ([, site]) => {
    const report = reportOf(site, rate(30, 40));
    expect([codesOf(report).length, overviewOf(report).headline.tone]).toEqual([1, 'good']);
  });

  it('under ten times the users is told from the jump, with its slowest step, and did not hold them', () => {
    let count = 0;
    const responseMs: Site['responseMs'] = (atMs, request) => {
      const spread = ((count++ * 7) % 10) / 10;
      if (pathOf(request) === 'timeline') return atMs < 12_000 ? 1_200 : 9_000 + 6_000 * spread;
      return atMs < 12_000 ? 100 : atMs < 14_000 ? 400 : 1_000 + 2_500 * spread;
    };
    const report = reportOf(responseMs, jump(2, 20), journey(500, 'wiki', 'timeline', 'query', 'search'));
    expect(overviewOf(report).headline.tone).toBe('warning');
    expect(report.episodes![0]!.fromMs).toBeLessThan(15_000);
    expect(topOf(report).join()).toMatch(/in step "timeline".*did not recover/);
    expect(report.held).toMatchObject({ users: 2 });
  });
});

it.for<[string, Site['responseMs'], string, number]>([
  ['many more', oneWorker(() => 80), jump(2, 40), 2],
  [
    'a ramp, at whose start the target dies',
    (atMs) => (atMs < 15_000 ? 30 : 100_000),
    'model: concurrent, start: 5, stages: [{ target: 5, duration: 15s }, { target: 10, duration: 15s }]',
    5,
  ],
])('the users of a first stage held, although they were followed by %s', ([, site, load, held]) => {
  expect(reportOf(site, load, journey(500, 'a', 'b')).held).toMatchObject({ users: held, limit: { cause: 'growth' } });
});

it('failures with different statuses are different troubles', () => {
  const answer: Site['answer'] = (atMs, request) => {
    if (pathOf(request) === 'a') return { status: isBetween(atMs, 4, 7) ? 500 : 200 };
    return { status: isBetween(atMs, 25, 33) ? 429 : 200 };
  };
  const report = reportOf({ responseMs: () => 30, answer }, rate(10, 40), journey(0, 'a', 'b'));
  expect(findingsOf(report, 'target').map(({ figures }) => figures['status'])).toEqual([429, 500]);
});

it('names the step in which all users wait again and again', () => {
  const slowMs: Record<string, number> = { a: 1_000, b: 9_000, c: 30 };
  const responseMs: Site['responseMs'] = (atMs, request) => (isBetween(atMs, 15, 32) ? slowMs[pathOf(request)]! : 30);
  expect(topOf(reportOf(responseMs, users(20, 45), journey(1_000, 'a', 'b', 'c'))).join()).toContain('in step "b"');
});

describe('a leak is told as a rise', () => {
  it('if it ends in a crash, and begins anew', () => {
    const site: Site = {
      responseMs: (atMs) => (isBetween(atMs, 30, 35) ? 2 : 20 + 0.012 * (atMs % 35_000)),
      answer: (atMs) => ({ status: isBetween(atMs, 30, 35) ? 502 : 200 }),
    };
    const report = reportOf(site, rate(10, 45), journey(0, 'a', 'b'));
    expect(codesOf(report)).toEqual(['target_slowing', 'target_failing', 'target_slowing']);
  });

  it.for<[string, string, number, string[]]>([
    ['users', users(12, 45), 500, ['target_slowing']],
    ['a rate', rate(12, 45), 0, ['target_slowing', 'target_overloaded']],
  ])('of the whole run if its steps share the worker, under %s', ([, load, thinkMs, codes]) => {
    const site = oneWorker((atMs) => 8 + 0.0011 * atMs);
    const report = reportOf(site, load, journey(thinkMs, 'a', 'b'));
    expect(findingsOf(report, 'target')).toMatchObject(codes.map((code) => ({ code, subject: 'run' })));
    expect(overviewOf(report).headline.tone).toBe('warning');
  });
});
