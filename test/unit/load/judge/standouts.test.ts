import { describe, expect, it } from 'vitest';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { exitCodeOf, overviewOf } from '../../../../node/src/load/judgement.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { renderHtml } from '../../../../node/src/report/html/page.ts';
import { renderMarkdown } from '../../../../node/src/report/markdown/markdown.ts';
import { renderReport } from '../../../../node/src/report/text/render-report.ts';
import { Clock } from '../../../simulation/ailments/clock.ts';
import { type Marks, parsed, type Serve, Simulation } from '../../../simulation/ailments/simulation.ts';
import { accusationsOf } from '../../../simulation/splits/targets.ts';
import { Random } from '../../../simulation/world/random.ts';
import { runAgainst } from '../generator/simulated-site.ts';
import { plainSpaces } from '../../../support/plain-spaces.ts';

type Visit = Parameters<Serve>[0] & { readonly instance: string; readonly nowMs: number; readonly random: Random };
type Answer = Partial<Marks> & { readonly ms: number; readonly status?: number };

interface Test {
  readonly steps?: readonly string[];
  readonly regions?: readonly string[];
  readonly users?: number;
  readonly splitBy?: object;
  readonly instances?: readonly string[];
}

const planOf = ({ steps = ['home'], users, splitBy }: Test): ReturnType<typeof parsed> =>
  parsed({
    config: { baseUrl: 'http://127.0.0.1', splitBy },
    load: {
      model: users ? 'concurrent' : 'rps',
      start: users ?? 40,
      stages: [{ target: users ?? 40, duration: '20s' }],
    },
    scenarios: [{ name: 'visit', steps: steps.map((name) => ({ name, request: { path: `/${name}` } })) }],
    thresholds: [{ metric: 'responseTime', expect: 'p95 < 5s' }],
  });

/** Each request goes to any instance, but a user sticks to one. */
function reportOf(site: (visit: Visit) => Answer, test: Test = {}): RunReport {
  const { regions = ['eu'], users = null, instances = ['a', 'b', 'c'] } = test;
  const [clock, random] = [new Clock(), new Random(1, 'site')];
  const sending = { seed: 1, users, regions, thinkMs: users ? 100 : 0, maxInFlight: 20_000, shareAt: () => 1 };
  const serve: Serve = (request, respond) => {
    const instance = request.user === null ? random.pick(instances) : instances[request.user % instances.length]!;
    const { ms, status = 200, headers, ...marks } = site({ ...request, instance, nowMs: clock.nowMs, random });
    clock.after(ms, () => respond(status, undefined, { headers: { 'x-served-by': instance, ...headers }, ...marks }));
  };
  return buildReport(new Simulation(sending, planOf(test), clock, serve).until(Infinity));
}

/** Rounds the times to one digit, because the rows have them only within 2 %. */
const sentencesOf = (...given: Parameters<typeof reportOf>): readonly string[] =>
  accusationsOf(reportOf(...given)).map(({ text }) =>
    text.replace(/[\d.]+(?= ms| s\b| %)/g, (number) => String(Number(Number(number).toPrecision(1)))),
  );

const slowB = ({ instance }: Visit): Answer => ({ ms: instance === 'b' ? 500 : 70 });

describe('a value that stands out', () => {
  it('is told under the headline of a run that passes, with the figures of its rows', () => {
    let [number, instance] = [0, 'a'];
    const site = {
      answer: () => ({ status: 200, headers: [`X-Served-By: ${(instance = number++ % 2 ? 'b' : 'a')}`] }),
      responseMs: () => (instance === 'b' ? 465 : 69),
    };
    const report = runAgainst(site, planOf({ splitBy: { instance: { header: 'X-Served-By' } } })).report();
    const [a, b] = report.splits![0]!.rows;
    expect([a!.standsOut, b!.standsOut]).toEqual([undefined, 'slow']);
    expect(accusationsOf(report)).toMatchObject([
      {
        code: 'split_value_slow',
        subject: 'split:instance/b',
        figures: { p50Ms: b!.response.p50, othersP50Ms: a!.response.p50 },
      },
    ]);
    expect(exitCodeOf(report)).toBe(0);
    const sentence = /instance b took 4[67]\d ms \(p50\) where the others took (69|70)\.\d ms/i;
    expect(overviewOf(report).headline.notes[0]).toMatch(sentence);
    const summary = renderReport(report, { color: false, width: 120 });
    for (const text of [summary, renderMarkdown(report), plainSpaces(renderHtml(report, { missing: 'a test' }))])
      expect(text.replaceAll('\\', '')).toMatch(sentence);
  });

  it('is told as failing before any that is slow', () => {
    const site = (visit: Visit): Answer =>
      visit.instance === 'c' && visit.random.chance(0.3) ? { ms: 70, status: 500 } : slowB(visit);
    expect(sentencesOf(site)).toEqual([
      'instance c (x-served-by) failed 30 % of its requests where the others failed 0 %',
      'instance b (x-served-by) took 500 ms (p50) where the others took 70 ms',
    ]);
  });

  it('has the step or the region, if it stands out only there', () => {
    const test = { steps: ['home', 'search'], regions: ['eu', 'us'] };
    expect(sentencesOf((visit) => (visit.position === 1 ? slowB(visit) : { ms: 70 }), test)).toEqual([
      'instance b (x-served-by) took 500 ms (p50) in step "search" where the others took 70 ms',
    ]);
    expect(sentencesOf((visit) => (visit.region === 'us' ? slowB(visit) : { ms: 70 }), test)).toEqual([
      'instance b (x-served-by) took 500 ms (p50) from us where the others took 70 ms',
    ]);
  });

  it('has the figures of one step, if it serves another mix of steps', () => {
    const site = ({ instance, position, random }: Visit): Answer => {
      const own = position === 0 && instance === 'b' && random.chance(0.7) ? 'a' : instance;
      return { ms: (position === 0 ? 100 : 130) * (own === 'b' ? 3 : 1), headers: { 'x-served-by': own } };
    };
    expect(sentencesOf(site, { steps: ['home', 'search'] })).toEqual([
      'instance b (x-served-by) took 400 ms (p50) in step "search" where the others took 100 ms; it stood out elsewhere too',
    ]);
  });

  it('is told once if two splits name it, and marked in both', () => {
    const report = reportOf((visit) => ({ ...slowB(visit), address: `${visit.instance}.internal` }));
    expect(accusationsOf(report).map(({ subject }) => subject)).toEqual(['split:x-served-by/b']);
    const marked = report.splits!.flatMap(({ rows }) =>
      rows.filter(({ standsOut }) => standsOut).map(({ value }) => value),
    );
    expect(marked).toEqual(['b', 'b.internal']);
  });

  it('gets one of at most three sentences', () => {
    const site = ({ instance, random }: Visit): Answer => {
      const revision = random.chance(0.1) ? 'new' : 'old';
      return { ms: instance < 'e' || revision === 'new' ? 500 : 70, headers: { 'x-revision': revision } };
    };
    expect(sentencesOf(site, { instances: 'abcdefghijklmnopqrst'.split(''), steps: ['a', 'b', 'c'] })).toHaveLength(3);
  });

  it('is found behind a cache', () => {
    const site = (visit: Visit): Answer =>
      visit.random.chance(0.7)
        ? { ms: 1, headers: { 'x-cache': 'HIT' } }
        : { ...slowB(visit), headers: { 'x-cache': 'MISS' } };
    expect(sentencesOf(site)).toEqual([
      'instance b (x-served-by) took 500 ms (p50) where the others took 70 ms, not counting cache hits',
    ]);
  });

  it('is found among users that stick to their instance', () => {
    expect(sentencesOf(slowB, { users: 9 })).toEqual([
      'instance b (x-served-by) took 500 ms (p50) where the others took 70 ms',
    ]);
  });
});

describe('nobody is accused', () => {
  it.for(['x-cache', 'x-proxy'])('for the misses in %s, which only get their share', (header) => {
    let number = 0;
    const site = (): Answer =>
      number++ % 4 ? { ms: 1, headers: { [header]: 'HIT' } } : { ms: 300, headers: { [header]: 'MISS' } };
    const { headline, details } = overviewOf(reportOf(site, { splitBy: { edge: { header } } }));
    expect(headline.notes).toEqual([]);
    expect(details).toContain(`25.0 % of the requests with a value of ${header} missed the cache`);
  });

  it('for one user with heavy data or a locked account', () => {
    expect(sentencesOf(slowB, { users: 3 })).toEqual([]);
    expect(sentencesOf(({ user }) => ({ ms: 70, status: user === 1 ? 403 : 200 }), { users: 9 })).toEqual([]);
  });

  it('for serving only the slow time of a run', () => {
    const site = ({ nowMs, instance }: Visit): Answer =>
      nowMs < 15_000 ? { ms: 70, headers: { 'x-served-by': 'a' } } : { ms: 500, headers: { 'x-served-by': instance } };
    expect(sentencesOf(site)).toEqual([]);
  });

  it('for a queue that leaves it some quick requests', () => {
    expect(sentencesOf((visit) => (visit.nowMs < 5_000 ? { ms: 70 } : slowB(visit)))).toEqual([]);
  });

  it('for the requests without a value', () => {
    const site = (visit: Visit): Answer => ({
      ...slowB(visit),
      headers: { 'x-served-by': visit.instance.replace('b', '') },
    });
    expect(sentencesOf(site)).toEqual([]);
  });
});
