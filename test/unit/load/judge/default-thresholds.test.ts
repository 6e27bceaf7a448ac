import { describe, expect, it } from 'vitest';
import { buildReport, type ReportInput } from '../../../../node/src/load/aggregate/build-report.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { headlineOf, headlineText } from '../../../../node/src/load/judge/findings/headline.ts';
import { parseAndWarn } from '../../../../node/src/load/validate/check-plan.ts';
import { renderAs } from '../../../../node/src/report/render.ts';
import { renderReport } from '../../../../node/src/report/text/render-report.ts';
import { runAgainst } from '../generator/simulated-site.ts';
import { searchAgainst } from './capacity/simulated-search.ts';
import { planOf } from '../plan/a-plan.ts';

type Status = (path: string, count: number, atMs: number) => number;

const step = (name: string, rest = ''): string => `{ name: ${name}, request: { path: /${name} }, ${rest} }`;
const textOf = (rest: string, load = '{ model: rps, target: 20 }'): string =>
  `config: { baseUrl: 'https://127.0.0.1', duration: 10s }\nload: ${load}\n${rest}`;
const one = (steps: string, rest = ''): string => `scenarios: [{ name: s, steps: [${steps}] }]\n${rest}`;

function inputOf(text: string, statusOf: Status = () => 200, responseMs = 5): ReportInput {
  const counts = new Map<string, number>();
  const answer = (atMs: number, request: string) => {
    const path = /^\w+ \/(\S*)/.exec(request)![1]!;
    counts.set(path, (counts.get(path) ?? 0) + 1);
    return { status: statusOf(path, counts.get(path)!, atMs) };
  };
  return runAgainst({ responseMs: () => responseMs, answer }, planOf(text)).reportInput();
}
const run = (...given: Parameters<typeof inputOf>) => buildReport(inputOf(...given));
const failing =
  (path: string, most = Infinity): Status =>
  (each, count) =>
    each === path && count <= most ? 500 : 200;
const failedOf = (report: ReturnType<typeof run>) =>
  report.defaultThresholds?.filter(({ passed }) => passed === false).map(({ text }) => text) ?? [];

describe('by default', () => {
  it.each([
    [2, 0],
    [3, 99],
  ])('%i failures in 200 requests give exit code %i', (failures, code) => {
    expect(exitCodeOf(run(textOf(one(step('a'))), failing('a', failures)))).toBe(code);
  });

  it('a single failure decides only if nothing else of its step succeeded', () => {
    const few = (iterations: number) =>
      run(
        textOf(one(`${step('a')}, ${step('b')}`), `{ model: rps, target: 5, iterations: ${iterations} }`),
        failing('b', 1),
      );
    expect([failedOf(few(2)), failedOf(few(1))]).toEqual([[], ['failedRequests share <= 1% (default)']]);
  });

  const rare = (rest = ''): string =>
    textOf(
      `scenarios: [{ name: s, weight: 199, steps: [${step('a')}] }, { name: t, weight: 1, steps: [{ name: g, steps: [${step('pay')}] }] }]\n${rest}`,
      '{ model: rps, target: 200 }',
    );

  it.each([
    [4, []],
    [5, ['failedRequests share <= 5% (scenario t, step pay, default)']],
  ])('%i failures of a rare step break %j', (failures, broken) => {
    expect(failedOf(run(rare(), failing('pay', failures)))).toEqual(broken);
  });

  it.each([
    ['failedRequests, expect: share < 10%', 99],
    ['failedIterations, expect: count < 100, scenario: t', 99],
    ['responseTime, expect: p95 < 1s, step: pay }, { metric: failedRequests, expect: share < 10%', 99],
    ['failedRequests, expect: share <= 100%, step: pay', 0],
  ])('a step that never succeeds gives, with the threshold %s, exit code %i', (threshold, code) => {
    expect(exitCodeOf(run(rare(`thresholds: [{ metric: ${threshold} }]`), failing('pay')))).toBe(code);
  });

  it('a limit on a group covers its steps', () => {
    expect(
      exitCodeOf(run(rare('thresholds: [{ metric: failedRequests, expect: count < 9, step: g }]'), failing('pay', 8))),
    ).toBe(0);
  });

  it('the advice of a report lets the same run pass', () => {
    const shown = renderReport(run(textOf(one(step('a'))), failing('a', 30)), { color: false, width: 200 });
    expect(shown).toContain('the share of failed requests was 15 %, but must be at most 1 % by default');
    const [, advice] = /to allow this, add the threshold (\{.*\})/.exec(shown)!;
    const allowed = run(textOf(one(step('a'), `thresholds: [${advice!}]`)), failing('a', 30));
    expect([exitCodeOf(allowed), allowed.defaultThresholds]).toEqual([0, undefined]);
  });

  it('the advice names a dead step at once, and promises nothing if no iteration succeeds', () => {
    const shownOf = (steps: string) =>
      renderReport(run(textOf(one(steps)), failing('b')), { color: false, width: 200 });
    const steps = `${step('a')}, ${step('b', 'onFailure: continue')}`;
    const advice = [...shownOf(steps).matchAll(/add the threshold (\{.*\})/g)].map(([, each]) => each);
    expect(exitCodeOf(run(textOf(one(steps, `thresholds: [${advice.join()}]`)), failing('b')))).toBe(0);
    expect(shownOf(step('b'))).toMatch(/^ +no threshold could let this run pass$/m);
    expect(shownOf(step('b'))).not.toContain('add the threshold');
  });

  it('one case of JUnit fails, and a result of an earlier release does not', () => {
    const input = inputOf(textOf(one(step('a'))), failing('a', 30));
    expect(renderAs('xml', buildReport(input)).match(/<failure /g)).toHaveLength(1);
    const earlier = buildReport({ ...input, run: { ...input.run, rules: 5 } });
    expect([exitCodeOf(earlier), headlineOf(earlier).outcome]).toEqual([0, 'Completed with failures']);
  });

  it("the generators' own errors make a run generator-limited, and do not fail the target", () => {
    const input = inputOf(textOf(one(step('a'))), failing('a', 30));
    const { errors } = input.regions[0]!.measurements.scenarios[0]!.steps[0]!;
    errors.clear();
    errors.set('local_error', 30);
    expect(exitCodeOf(buildReport(input))).toBe(120);
  });

  it('a scenario that is not measured may fail', () => {
    const scenarios = `scenarios: [{ name: s, steps: [${step('a')}] }, { name: t, measured: false, load: { model: rps, target: 5 }, steps: [${step('b')}] }]`;
    expect(exitCodeOf(run(textOf(scenarios), failing('b')))).toBe(0);
  });

  it.each([
    [404, 0, 0],
    [503, 200, 99],
  ])('status %i while polling counts as %i failures, and ends no polling', (status, failed, code) => {
    const poll = step('job', 'repeat: { until: response.status == 200, every: 1ms, max: 3 }');
    const report = run(textOf(one(poll)), (_, count) => (count % 2 ? status : 200));
    expect(report.totals).toMatchObject({ requests: 400, failedRequests: failed, failedIterations: 0 });
    expect(exitCodeOf(report)).toBe(code);
  });

  it.each([
    [502, 0],
    [200, 99],
  ])('a failing row that was logged with %i gives exit code %i', (status, code) => {
    const data = `data: { log: { rows: [{ path: a, status: 200 }, { path: b, status: ${status} }] } }`;
    const replay = `{ request: { path: '/\${log.path}' }, assertions: [{ type: statusCode, expected: 2xx, logged: '\${log.status}' }] }`;
    const report = run(textOf(one(replay, data)), failing('b'));
    expect([report.totals.failedRequests, exitCodeOf(report)]).toEqual([100, code]);
  });
});

describe('a limit with a window', () => {
  const windows = (...times: readonly string[]): string =>
    `thresholds: [${times.map((each) => `{ metric: failedRequests, expect: share <= 100%, ${each} }`).join()}]`;
  const between =
    (fromMs: number, toMs: number): Status =>
    (_path, _count, atMs) =>
      atMs >= fromMs && atMs < toMs ? 500 : 200;

  it.each([
    [['from: 2s, to: 5s'], between(2_000, 4_900), 0],
    [['from: 2s, to: 5s'], between(2_000, 5_500), 99],
    [['from: 2s, to: 5s', 'from: 4s, to: 6s'], between(2_000, 5_900), 0],
    [['from: 2s, to: 5s', 'from: 2s, to: 5s'], between(2_000, 5_500), 99],
  ])('%j replaces the default only there (%#)', (times, statusOf, code) => {
    expect(exitCodeOf(run(textOf(one(step('a'), windows(...times))), statusOf))).toBe(code);
  });

  it('covers the requests that began in it and failed later', () => {
    expect(exitCodeOf(run(textOf(one(step('a'), windows('from: 2s, to: 5s'))), between(2_000, 4_900), 1_500))).toBe(0);
  });
});

it('a threshold without any such times neither passes nor fails', () => {
  const report = run(
    textOf(one(step('a'), 'thresholds: [{ metric: responseTime, outcome: failed, expect: p95 < 1s }]')),
  );
  expect(report.thresholds).toMatchObject([{ passed: null, isExempt: true }]);
  expect([exitCodeOf(report), headlineOf(report).outcome]).toEqual([0, 'Completed']);
});

describe('load that is not sent', () => {
  const coupons = (load: string): string =>
    textOf(
      one(
        `{ request: { path: '/\${c.code}' } }`,
        'data: { c: { strategy: unique, rows: [{ code: a }, { code: b }] } }',
      ),
      load,
    );
  const paced = (rest: string): string =>
    textOf(one(step('a', rest)), '{ model: concurrent, users: 2, pacing: 500ms }');
  const problemsOf = (text: string) => {
    const parsed = parseAndWarn(text);
    return parsed.ok ? [] : parsed.problems.map(({ field, message }) => `${field}: ${message}`);
  };

  it('is refused where that is certain', () => {
    expect(problemsOf(coupons('{ model: rps, target: 1, iterations: 3 }'))).toEqual([
      expect.stringMatching(/^data\.c: .* 2 rows/),
    ]);
    expect(problemsOf(coupons('{ model: rps, target: 1, iterations: 2 }'))).toEqual([]);
    expect(problemsOf(paced('thinkTime: 500ms'))).toEqual([expect.stringMatching(/^load\.pacing: .* one every 500ms/)]);
    const random = (think: string) => paced(think).replace('pacing: 500ms', 'pacing: { min: 300ms, max: 1500ms }');
    expect(['thinkTime: 600ms', 'thinkTime: 200ms'].map((each) => problemsOf(random(each)).length)).toEqual([1, 0]);
  });

  it('degrades a run whose rows run out, even if the plan allows the failures', () => {
    const allowed = '\nthresholds: [{ metric: failedRequests, expect: share <= 100% }]';
    const report = run(coupons('{ model: concurrent, users: 1 }') + allowed);
    expect([exitCodeOf(report), report.verdict.reasons]).toEqual([
      121,
      [expect.stringContaining('found no unused row')],
    ]);
  });

  it('degrades a run whose user waits for a further row, although hardly any step fails', () => {
    const rows = Array.from({ length: 600 }, (_, code) => `{ code: ${code} }`).join();
    const steps = `${step('a')}, { nextRow: c }, { request: { path: '/\${c.code}' } }`;
    const report = run(
      textOf(one(steps, `data: { c: { strategy: unique, rows: [${rows}] } }`), '{ model: concurrent, users: 1 }'),
    );
    expect([failedOf(report), exitCodeOf(report)]).toEqual([[], 121]);
  });

  it('does not blame the target for think times that overrun the pacing', () => {
    const report = run(paced('thinkTime: { min: 100ms, max: 800ms }'));
    expect([exitCodeOf(report), headlineOf(report).outcome]).toEqual([120, 'Inconclusive']);
    expect(report.verdict.reasons).toEqual([expect.stringContaining('own pauses take up to 800 ms')]);
  });

  it.each([
    [400, 0, 'Completed'],
    [700, 120, 'Too slow'],
  ])('responses of %i ms under a pacing of 500 ms give exit code %i', (responseMs, code, outcome) => {
    const report = run(paced(''), undefined, responseMs);
    expect([exitCodeOf(report), headlineText(headlineOf(report))]).toEqual([
      code,
      expect.stringMatching(`^${outcome}:`),
    ]);
  });
});

it.each([
  ['p95 < 1s', true],
  ['p95 < 1ms, outcome: succeeded', false],
])('a ramp with the threshold %s states a sustained rate: %s', (condition, hasRate) => {
  const ramp = '{ model: rps, start: 5, stages: [{ target: 40, duration: 10s }] }';
  const report = run(textOf(one(step('a'), `thresholds: [{ metric: responseTime, expect: ${condition} }]`), ramp));
  expect(report.held!.ratePerSecond !== null).toBe(hasRate);
  expect(headlineOf(report).notes.join().includes('no sustained rate can be given')).toBe(!hasRate);
});

it.each([
  ['failedRequests, expect: share < 60%', 1, 'none'],
  ['failedRequests, expect: share < 60%', 2, 'max'],
  ['failedRequests, step: b, expect: share <= 100%', 1, 'max'],
  ['failedRequests, step: a, expect: share <= 100%', 2, 'none'],
  ['failedRequests, expect: count < 100000', 2, 'max'],
  ['failedIterations, expect: share < 1%', 2, 'max'],
])('a search judges %s as a run does, if a step fails once in %i', async (limit, every, outcome) => {
  let count = 0;
  const answer = (_: number, request: string) => ({
    status: request.includes('/b ') && ++count % every === 0 ? 500 : 200,
  });
  const site = { responseMs: () => 5, answer };
  const plan = {
    scenarios: `[{ name: s, steps: [${step('a')}, ${step('b', 'onFailure: continue')}] }]`,
    thresholds: `[{ metric: ${limit} }]`,
  };
  const alone = runAgainst(
    site,
    planOf(textOf(`scenarios: ${plan.scenarios}\nthresholds: ${plan.thresholds}`)),
  ).report();
  expect(exitCodeOf(alone)).toBe(outcome === 'max' ? 0 : 99);
  expect((await searchAgainst(site, { min: 10, max: 10, plan })).outcome).toBe(outcome);
});
