import { describe, expect, it } from 'vitest';
import { IntervalRecorder } from '../../../../node/src/load/generator/engine/interval-recorder.ts';
import { compareRuns } from '../../../../node/src/load/judge/compare/compare.ts';
import { baselineValue } from '../../../../node/src/load/judge/baseline/values.ts';
import { talliedIn } from '../../../../node/src/load/measure/during-load.ts';
import { countExtra } from '../../../../node/src/load/measure/extras.ts';
import type { Interval } from '../../../../node/src/load/measure/measurements.ts';
import { sumOfSteps } from '../../../../node/src/load/measure/merge.ts';
import { planWarnings } from '../../../../node/src/load/validate/warnings/plan-warnings.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { schedulesOf } from '../../../../node/src/load/plan/schedules.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { StandaloneResult } from '../../../../node/src/load/run/standalone-result.ts';
import { stepsOf } from '../../../../node/src/load/figures/steps.ts';
import { timeNotes } from '../../../../node/src/load/judge/findings/time-notes.ts';
import { stepTable } from '../../../../node/src/report/compare/words.ts';
import { renderCsv } from '../../../../node/src/report/csv.ts';
import { requestTable } from '../../../../node/src/report/tables/requests.ts';
import { renderReport } from '../../../../node/src/report/text/render-report.ts';
import { runAgainst } from './simulated-site.ts';
import { textsOf } from '../../../support/sent-warnings.ts';
import { warning } from '../../../../node/src/load/plan/warning.ts';

const get = (path: string, more = ''): string => `{ name: ${path}, request: { method: GET, path: /${path} }, ${more} }`;
const pages = (count: number, think = '1s'): string[] =>
  Array.from({ length: count }, (_, at) => get(`p${at}`, `thinkTime: ${think}`));
const users = { config: 'workers: 5', load: 'model: concurrent' };

function planOf({
  config = '',
  load = 'model: rps, target: 10',
  duration = '10s',
  steps = [get('a')],
  thresholds = [] as readonly string[],
}): Plan {
  const parsed = parsePlan(`version: "1.0"
config: { baseUrl: "https://127.0.0.1", duration: ${duration}, ${config} }
load: { ${load} }
scenarios: [{ name: visit, steps: [${steps.join()}] }]
${thresholds.length === 0 ? '' : `thresholds: [${thresholds.map((each) => `{ metric: ${each} }`).join()}]`}`);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed.plan;
}

const quickly = (plan: Plan): RunReport => runAgainst({ responseMs: () => 10 }, plan).report();

describe('a rate', () => {
  /** Each is a threshold without its condition, and the requests that it is about. */
  const chosen: readonly (readonly [string, (path: string, status: number | null) => boolean])[] = [
    ['requests', () => true],
    ['requests, step: b', (path) => path === 'b'],
    ['requests, status: 5xx', (_, status) => status === 503],
    ['requests, outcome: succeeded', (_, status) => status === 200],
    ['requests, error: timeout_error', (_, status) => status === null],
    ['failedRequests', (_, status) => status !== 200],
    ['iterations', (path) => path === 'a'],
    ['requests, step: rest', (path) => path === 'b'],
  ];
  const windows = [
    ['', 0, Infinity],
    [', from: 3s', 3_000, Infinity],
    [', from: 2s, to: 5s', 2_000, 5_000],
  ] as const;

  it.each([
    ['arrivals', {}, null],
    ['a ramp', { load: 'model: ramp, min: 2, max: 30, rampDuration: 8s' }, null],
    ['users', { config: 'workers: 30', load: 'model: concurrent' }, null],
    ['a duration that ends within a second', { duration: '7450ms' }, null],
    ['a stopped run', { duration: '1m' }, 6_000],
    ['a timeout that the end of the run comes before', { config: 'workers: 500, timeout: 5m' }, null],
  ])('is what the target saw while the load was on: %s', (_, given, stopAfterMs) => {
    const seen: { atMs: number; path: string; status: number | null }[] = [];
    const plan = planOf({
      config: 'workers: 500, timeout: 4s',
      steps: [get('a', 'thinkTime: 730ms'), `{ name: rest, steps: [${get('b', 'thinkTime: 1130ms')}, ${get('c')}] }`],
      thresholds: windows.flatMap(([window]) => chosen.map(([each]) => `${each}${window}, expect: perSecond >= 0`)),
      ...given,
    });
    const report = runAgainst(
      {
        answer: (atMs, request) => {
          const status = seen.length % 11 === 5 ? null : seen.length % 7 === 3 ? 503 : 200;
          seen.push({ atMs, path: request[5]!, status });
          return { status: status ?? 200 };
        },
        responseMs: () => (seen.at(-1)!.status === null ? 1e9 : seen.length % 3 === 0 ? 2_517 : 17),
        roundTripMs: 0,
        handshakeCpuMs: 0,
      },
      plan,
      stopAfterMs === null ? undefined : ({ run }) => run.durationMs >= stopAfterMs,
    ).report();
    const endMs = report.run.durationMs;
    const rateIn = (fromMs: number, toMs: number, isChosen = chosen[0]![1]): unknown => {
      const untilMs = Math.min(toMs, endMs);
      const within = seen.filter(
        ({ atMs, path, status }) => atMs >= fromMs && atMs < untilMs && isChosen(path, status),
      );
      return expect.closeTo((within.length * 1_000) / (untilMs - fromMs), 9);
    };
    expect(seen.filter(({ atMs }) => atMs > endMs).length).toBeGreaterThan(10);
    expect(report.totals.requestsPerSecond).toEqual(rateIn(0, endMs));
    expect(report.totals.requests).toBeGreaterThanOrEqual(seen.filter(({ status }) => status !== null).length);
    expect(report.thresholds!.map(({ actual }) => actual)).toEqual(
      windows.flatMap(([, fromMs, toMs]) => chosen.map(([, isChosen]) => rateIn(fromMs, toMs, isChosen))),
    );
    const fromBaseline = plan
      .thresholds!.slice(0, chosen.length)
      .map((each) => baselineValue({ ...each, position: 0, baseline: { factor: 1, offset: 0 } }, report));
    expect(fromBaseline).toMatchObject(chosen.map(([, isChosen]) => ({ value: rateIn(0, endMs, isChosen) })));
  });

  it('is the same in every table, and 0 for a step that began only after the load', () => {
    const thresholds = ['requests, step: p7, expect: perSecond < 1'];
    const report = quickly(planOf({ ...users, duration: '2s', steps: pages(8), thresholds }));
    const rates = [2.5, 2.5, 0, 0, 0, 0, 0, 0];
    expect(report.totals).toMatchObject({ requests: 40, requestsPerSecond: 5 });
    expect(report.thresholds).toMatchObject([{ actual: 0, passed: true }]);
    const text = renderReport(report, { color: false, width: 100, verbose: true });
    expect(text).toContain('40 (5.0 per second)');
    expect(text).toMatch(/p1 +5 +0 % +2\.5 .*\n +p2 +5 +0 % +0\.0 /);
    expect(requestTable(report, '', stepsOf(report)).rows.map(({ cells }) => Number(cells[2]))).toEqual(rates);
    const rows = renderCsv(report).split('\n').slice(1, 10);
    expect(rows.map((row) => Number(row.split(',')[9]))).toEqual([5, ...rates]);
    expect(compareRuns(report, report).steps.map((step) => step.requestsPerSecond.after)).toEqual([...rates, 5]);
  });

  it.each([
    [1, 2, 1_020],
    [0.5, 3, 4_020],
    [5, 20, 3_820],
  ])('of %d a second is the planned one after %d iterations that end at %d ms', (target, iterations, endMs) => {
    const thresholds = ['requests', 'requests, step: b', 'iterations'].map((each) => `${each}, expect: perSecond > 0`);
    const load = `model: rps, target: ${target}, iterations: ${iterations}`;
    const plan = planOf({ load, steps: [get('a'), get('b')], thresholds });
    const result = new StandaloneResult(plan, { id: 'run', planHash: '' });
    for (const interval of runAgainst({ responseMs: () => 10 }, plan).sent) result.add(interval);
    const report = buildReport(result.reportInput({ state: 'finished', ended: 'completed', endMs }));
    expect(report.totals.requestsPerSecond).toBe(2 * target);
    expect(report.thresholds!.map(({ actual }) => actual)).toEqual([2 * target, target, target]);
    expect(requestTable(report, '', stepsOf(report)).rows.map(({ cells }) => Number(cells[2]))).toEqual([
      target,
      target,
    ]);
  });

  it('leaves out steps that could not be built, except among the failures', () => {
    const steps = [
      get('a', 'extract: [{ name: id, type: header, header: X-Id }]'),
      '{ request: { method: GET, path: "/${id}" } }',
    ];
    const thresholds = ['failedRequests', 'failedIterations'].map((each) => `${each}, expect: perSecond < 1`);
    const report = quickly(planOf({ steps, thresholds }));
    expect([report.totals.requestsPerSecond, ...report.thresholds!.map(({ actual }) => actual)]).toEqual([10, 10, 10]);
  });

  it('includes what a node sends after it has handed over its share, because the load goes on', () => {
    const plan = planOf({ config: 'workers: 100', steps: pages(4) });
    const { totals } = runAgainst({ responseMs: () => 10 }, plan, undefined, 3_000).report();
    expect(totals).toMatchObject({ requests: 120, requestsPerSecond: 12 });
  });

  it('of events counts those that arrived before the end, even within a second', () => {
    const tallied: unknown[] = [];
    const emit = ({ measurements }: Interval): unknown =>
      tallied.push(talliedIn(sumOfSteps(measurements)).get('events'));
    const plan = planOf({});
    const recorder = new IntervalRecorder(plan, emit, null, () => undefined);
    const arrive = (count: number): void => countExtra(recorder.measurements.scenarios[0]!.steps[0]!, 'events', count);
    arrive(1);
    recorder.closeUntil(1_000);
    arrive(2);
    recorder.endLoad(schedulesOf(plan)[0]!);
    arrive(4);
    recorder.endLoad(schedulesOf(plan)[0]!);
    recorder.closeLast();
    expect(tallied).toEqual([1, 2]);
  });

  it('stops a run only once the requests in flight cannot reach it', () => {
    const thresholds = ['requests, outcome: succeeded, to: 4s, expect: perSecond >= 10, abortOnFail: true'];
    const stopMs = (status: number): number | null =>
      runAgainst(
        { responseMs: () => 1_500, answer: (atMs) => ({ status: atMs > 3_850 ? status : 200 }) },
        planOf({ thresholds }),
      ).stopMs;
    expect([stopMs(200), stopMs(500)]).toEqual([null, 6_000]);
  });

  it('of earlier rules is marked if it is too high', () => {
    const notesOf = (steps: string[]): string => {
      const report = quickly(planOf({ ...users, duration: '2s', steps }));
      return [report, { ...report, run: { ...report.run, rules: 2 as const } }]
        .map((each) => timeNotes(each).length)
        .join();
    };
    expect([notesOf(pages(8)), notesOf(pages(1))]).toEqual(['0,1', '0,0']);
  });

  it('is not compared with one of earlier rules', () => {
    const plan = planOf({ thresholds: ['requests, expect: perSecond >= baseline'] });
    const report = quickly(plan);
    const earlier = { ...report, run: { ...report.run, rules: 2 as const } };
    const { steps, notes } = compareRuns(earlier, report);
    expect(stepTable(steps[0]!).rows.at(-1)!.cells).toEqual(['per s', '10.0', '10.0', '-', '', 'not compared']);
    expect(notes.filter((note) => note.includes('earlier release'))).toEqual([expect.stringContaining('the rates')]);
    expect(baselineValue(plan.baselineThresholds![0]!, earlier)).toContain('rates of an earlier release');
  });
});

it.each([
  ['journeys that outlast the run', { ...users, duration: '2s', steps: pages(8) }, true],
  ['journeys that outlast the graceful stop', { ...users, duration: '1m', steps: pages(20, '20s') }, true],
  ['journeys of most of the run', { config: 'workers: 100', steps: pages(8) }, true],
  ['users who think for most of the run', { ...users, steps: pages(1, '8s') }, true],
  ['arrivals that think after their only request', { config: 'workers: 100', steps: pages(1, '8s') }, false],
  ['journeys of a third of the run', { ...users, duration: '24s', steps: pages(8) }, false],
  [
    'a fixed number of arrivals',
    { config: 'workers: 9', load: 'model: rps, target: 1, iterations: 3', steps: pages(8) },
    false,
  ],
])('validate and the report agree whether a run is too short: %s', (_, given, isTooShort) => {
  const plan = planOf(given);
  const texts = [textsOf(planWarnings(plan)).join(), renderReport(quickly(plan), { color: false, width: 200 })];
  expect(texts.map((text) => text.includes('to reach a steady load'))).toEqual([isTooShort, isTooShort]);
});

it('says only once that a run is too short, and keeps the other warnings in any words', () => {
  const other = 'the step "too short to reach a steady load" has a problem';
  const plan = planOf({ ...users, duration: '2s', steps: pages(8) });
  const reworded = planWarnings(plan).map((each) => ({ ...each, text: 'in other words' }));
  const report = quickly({ ...plan, warnings: [...reworded, warning('missing_content_type', 'set:a', other)] });
  expect(report).toMatchObject({ tooShortFor: ['visit'], warnings: [other] });
});

it('does not call a run too short because its target hangs', () => {
  const report = runAgainst({ responseMs: () => 1e9 }, planOf({ ...users, steps: pages(2) })).report();
  expect(report.tooShortFor).toBeUndefined();
});
