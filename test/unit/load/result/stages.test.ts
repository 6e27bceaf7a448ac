import { parse } from 'csv-parse/sync';
import { describe, expect, it } from 'vitest';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import type { RunReport, StageReport } from '../../../../node/src/load/result/schema/report.ts';
import { resultShape } from '../../../../node/src/load/result/schema/result-shape.ts';
import { StandaloneResult } from '../../../../node/src/load/run/standalone-result.ts';
import { renderAs } from '../../../../node/src/report/render.ts';
import { renderReport } from '../../../../node/src/report/text/render-report.ts';
import { runAgainst, type Site } from '../generator/simulated-site.ts';

const steps = (path = '/', more = ''): string => `steps: [{ request: { method: GET, path: ${path} }, ${more} }]`;

function planOf(load: string, config = '', scenarios = `{ name: a, ${steps()} }`): Plan {
  const parsed = parsePlan(`version: "1.0"
config: { baseUrl: "https://127.0.0.1", ${config} }
load: { ${load} }
scenarios: [${scenarios}]`);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return parsed.plan;
}

const levels = (...all: (readonly [target: number, seconds: number])[]): string =>
  `stages: [${all.map(([target, seconds]) => `{ target: ${target}, duration: 0s }, { target: ${target}, duration: ${seconds}s }`).join()}]`;
const rate = 'model: rps, maxInFlight: 5000';
const spike = `${rate}, ${levels([20, 10], [60, 10], [20, 10])}`;
const inSpike = (atMs: number): boolean => atMs >= 10_000 && atMs < 20_000;
const quick: Site = { responseMs: () => 10 };
const hangs: Site = { responseMs: (atMs) => (inSpike(atMs) ? 1e9 : 10) };

function stagesOf(...given: Parameters<typeof runAgainst>): readonly StageReport[] {
  const report = runAgainst(...given).report();
  resultShape.parse(report);
  return report.stages ?? [];
}

const near = (wanted: number, share = 0.05): number =>
  expect.toSatisfy((value: number) => Math.abs(value - wanted) <= wanted * share, `about ${wanted}`) as number;
const outline = (stages: readonly StageReport[] = []): string[] =>
  stages.map(
    ({ number, fromMs, toMs, planned }) =>
      `${number ?? '-'} ${fromMs / 1_000}-${toMs / 1_000} s ${planned?.from}-${planned?.to}`,
  );
const backlogs = (stages: readonly StageReport[]): string[] =>
  stages.map((stage) => `${stage.inheritsBacklog ? 'inherits' : ''}${stage.leavesBacklog ? 'leaves' : ''}`);

describe('the figures of a stage', () => {
  it.for([
    ['a rate', `${rate}, ${levels([20, 20], [60, 20], [10, 60])}`],
    ['ramps', `${rate}, stages: [{ target: 30, duration: 20s }, { target: 80, duration: 30s }]`],
    ['users', `model: concurrent, ${levels([2, 20], [12, 20])}`],
  ] as const)('agree with the log of a queue under %s', ([, load]) => {
    const log: { atMs: number; endMs: number }[] = [];
    const responseMs = (atMs: number): number => {
      log.push({ atMs, endMs: Math.max(atMs, log.at(-1)?.endMs ?? 0) + 25 });
      return log.at(-1)!.endMs - atMs;
    };
    const stages = stagesOf({ responseMs, handshakeCpuMs: 0 }, planOf(load));
    expect(stages.length).toBeGreaterThan(1);
    for (const { fromMs, toMs, ...stage } of stages) {
      const within = (ms: number): boolean => fromMs <= ms && ms < toMs;
      const times = log.flatMap(({ atMs, endMs }) => (within(atMs) ? [endMs - atMs] : [])).sort((a, b) => a - b);
      const rank = (share: number): number => near(times[Math.ceil(share * times.length) - 1]!);
      const perSecond = (count: number): number => near((count * 1_000) / (toMs - fromMs), 0.01);
      expect(stage).toMatchObject({
        offeredPerSecond: perSecond(times.length),
        servedPerSecond: perSecond(log.filter(({ endMs }) => within(endMs)).length),
        response: { p50: rank(0.5), p95: rank(0.95), p99: rank(0.99) },
        failed: 0,
      });
    }
  });

  const late = (atMs: number): number => (inSpike(atMs) ? 12_000 : 10);
  it.for<[string, Site, string, number]>([
    ['time out in the next stage', hangs, 'timeout: 10s', 600],
    ['time out after the load', hangs, 'timeout: 40s, gracefulStop: 60s', 600],
    ['never end', hangs, 'timeout: 5m, gracefulStop: 3s', 0],
    ['get a late 504', { responseMs: late, answer: (atMs) => ({ status: inSpike(atMs) ? 504 : 200 }) }, '', 600],
    ['are reset late', { responseMs: late, resets: inSpike }, '', 600],
    ['are released at once', { responseMs: (atMs) => (inSpike(atMs) ? 25_900 - atMs : 10) }, '', 0],
  ])('include the requests that %s', ([, site, config, failed]) => {
    const report = runAgainst(site, planOf(spike, config, `{ name: a, ${steps().replace('GET', 'POST')} }`)).report();
    const [before, hung, after] = report.stages!;
    expect(before).toMatchObject({ failed: 0, response: { p95: near(10), p99: near(10) } });
    expect(hung).toMatchObject({
      offeredPerSecond: near(60, 0.01),
      servedPerSecond: 0,
      failed: near(failed),
      leavesBacklog: true,
    });
    expect(hung!.response.p50).toBeGreaterThan(9_500);
    expect(after).toMatchObject({ inheritsBacklog: true, response: { p50: near(10) } });
    expect(hung!.failed + after!.failed).toBe(report.totals.failedRequests);
  });

  it('leave quick failures where they are, beside the slow successes of an earlier stage', () => {
    const site: Site = { responseMs: late, answer: (atMs) => ({ status: atMs >= 20_000 ? 503 : 200 }) };
    expect(stagesOf(site, planOf(spike)).map(({ failed }) => failed)).toEqual([0, 0, 200]);
  });

  it('include open requests while the run is in progress', () => {
    const seen: RunReport[] = [];
    runAgainst(hangs, planOf(spike), (report) => seen.push(report) === 18);
    const { stages } = seen.at(-1)!;
    expect(outline(stages)).toEqual(['2 0-10 s 20-20', '4 10-18 s 60-60']);
    expect(stages![1]).toMatchObject({ isUnfinished: true, failed: 0, response: { p95: near(7_600) } });
    expect(stages![1]!.response.atLeast).toContain('p50');
  });

  it('include the requests that were lost with a node, while another goes on', () => {
    const input = runAgainst(hangs, planOf(spike)).reportInput();
    const healthy = runAgainst(quick, planOf(spike)).reportInput().timeline.run;
    const lost = {
      ...input.nodes[0]!,
      node: 'b',
      lastInterval: 17,
      lost: { fromMs: 18_000, toMs: 20_000, arrivals: 0 },
    };
    const timeline = { ...input.timeline, run: [...input.timeline.run.slice(0, 18), ...healthy.slice(18)] };
    const { stages } = buildReport({ ...input, timeline, nodes: [...input.nodes, lost] });
    expect(stages!.map((stage) => stage.lacksMeasurements)).toEqual([undefined, true, undefined]);
    expect(stages![1]!.response.p95).toEqual(near(7_500));
  });

  it('count dropped iterations as offered', () => {
    const [, hung] = stagesOf(hangs, planOf(spike.replace('5000', '100')));
    expect(hung).toMatchObject({ offeredPerSecond: near(60), requests: 100, dropped: near(500) });
  });

  it('say that a spike of 5 s in an hour is blended', { tags: 'long' }, () => {
    const site: Site = { responseMs: (atMs) => (atMs >= 1_805_000 && atMs < 1_810_000 ? 300 : 10) };
    const stages = stagesOf(site, planOf(`${rate}, ${levels([1, 1_805], [40, 5], [1, 1_790])}`));
    expect(stages.map(({ isBlended }) => isBlended)).toEqual([undefined, true, undefined]);
    expect(stages.map(({ response }) => response.p99)).toEqual([near(10), near(300), near(10)]);
    expect(stages[1]).toMatchObject({ periodMs: 8_000, offeredPerSecond: near(40) });
  });

  it.for([1_800, 1_803, 1_806])('blame a spike at %i s of an hour for its timeouts', { tags: 'long' }, (second) => {
    const site: Site = { responseMs: (atMs) => (atMs >= second * 1_000 && atMs < (second + 5) * 1_000 ? 1e9 : 10) };
    const stages = stagesOf(site, planOf(`${rate}, ${levels([1, second], [40, 5], [1, 1_790])}`, 'timeout: 30s'));
    expect(stages.map(({ isBlended }) => isBlended)).toEqual([true, true, true]);
    expect(stages[1]).toMatchObject({ failed: near(200, 0.2), response: { p50: near(30_000) } });
  });
});

describe('a backlog', () => {
  it('passes from the stage that overloads a queue to the stage that drains it', () => {
    let freeMs = 0;
    const site: Site = { responseMs: (atMs) => (freeMs = Math.max(freeMs, atMs) + 25) - atMs };
    const plan = planOf(`${rate}, ${levels([20, 20], [60, 20], [10, 30], [20, 10])}`);
    expect(backlogs(stagesOf(site, plan))).toEqual(['', 'leaves', 'inherits', '']);
  });

  it('is not a slow target that keeps up', () => {
    expect(backlogs(stagesOf({ responseMs: () => 5_000 }, planOf(spike)))).toEqual(['', '', '']);
  });

  it('is not a number of open streams', () => {
    const site: Site = {
      ...quick,
      staysOpen: true,
      answer: () => ({ status: 200, headers: ['Content-Type: text/event-stream'], body: 'data: 1\n\n' }),
    };
    const plan = planOf(spike, 'timeout: 5m', `{ name: a, ${steps('/', 'stream: { format: sse }')} }`);
    expect(backlogs(stagesOf(site, plan))).toEqual(['', '', '']);
  });
});

describe('the stages of a run', () => {
  const ramp = planOf('model: ramp, min: 2, max: 8, rampDuration: 18s', 'duration: 20s');

  /** Reports the measurements of a quick target, after `change` has added to the run's tables. */
  function changed(plan: Plan, change: (result: StandaloneResult) => void): RunReport {
    const result = new StandaloneResult(plan, { id: 'run', planHash: '' });
    for (const interval of runAgainst(quick, plan).sent) result.add(interval);
    change(result);
    return buildReport(result.reportInput({ state: 'finished', ended: 'completed', endMs: plan.durationMs }));
  }

  it('are the thirds of a ramp, and the time after it', () => {
    expect(outline(stagesOf(quick, ramp))).toEqual(['1 0-6 s 2-8', '2 6-12 s 8-8', '3 12-18 s 8-2', '- 18-20 s 2-2']);
  });

  it('end at a stop, with the load that was reached', () => {
    expect(outline(stagesOf(quick, ramp, ({ run }) => run.durationMs >= 2_000))).toEqual(['1 0-3 s 2-5']);
  });

  it('follow a change of the rate, but not of the duration', () => {
    const { stages } = changed(ramp, (result) => {
      result.changeLoad({ durationMs: 30_000 }, 2_000);
      result.changeLoad({ ratePerSecond: 50 }, 9_000);
    });
    expect(outline(stages)).toEqual(['1 0-6 s 2-8', '2 6-9 s 8-8', '- 9-20 s 50-50']);
  });

  it('exist for a constant load only if it was changed', () => {
    const plan = planOf('model: rps, target: 5', 'duration: 9s');
    expect(runAgainst(quick, plan).report()).not.toHaveProperty('stages');
    const { stages } = changed(plan, (result) => result.changeLoad({ ratePerSecond: 7 }, 4_000));
    expect(outline(stages)).toEqual(['- 0-4 s 5-5', '- 4-9 s 7-7']);
  });

  it('repeat with daily traffic, up to a limit, and lose no request', () => {
    const plan = planOf('model: dailytraffic, min: 2, mid: 5, max: 9, cycleDuration: 2s', 'duration: 5m');
    const { stages = [], totals } = runAgainst(quick, plan).report();
    expect(stages.slice(4, 8).map(({ number }) => number)).toEqual([5, 6, 1, 2]);
    expect([stages.length, stages.at(-1)!.toMs, stages.at(-1)!.planned]).toEqual([600, 300_000, undefined]);
    expect(stages.reduce((sum, { requests }) => sum + requests, 0)).toBe(totals.requests);
    expect(stages.reduce((sum, { response }) => sum + response.count, 0)).toBe(totals.requests);
  });

  const withSecond = (start: string): Plan =>
    planOf(
      `${rate}, duration: 10s, ${levels([20, 10])}`,
      'duration: 30s',
      `{ name: a, ${steps()} }, { name: b, load: { ${rate}, ${start}, ${levels([5, 6])} }, ${steps('/slow')} }`,
    );

  it('have only the requests of their own load', () => {
    const site: Site = { responseMs: (_, request) => (request.includes('/slow') ? 100 : 10) };
    expect(stagesOf(site, withSecond('after: 3s')).filter(({ number }) => number)).toMatchObject([
      { load: 'a', fromMs: 0, requests: 200, response: { p99: near(10) } },
      { load: 'b', fromMs: 3_000, toMs: 9_000, requests: 30, response: { p50: near(100) } },
    ]);
  });

  it('begin when a chained load really begins', () => {
    const plan = withSecond('afterScenario: a');
    const ofSecond = ({ stages }: RunReport): string[] => outline(stages!.filter(({ load }) => load === 'b'));
    expect(ofSecond(changed(plan, () => undefined))).toEqual([]);
    const begun = changed(plan, (result) => result.endLoads(12_000, { atMs: 11_000, nextFromMs: 12_500 }));
    expect(ofSecond(begun)).toEqual(['2 12.5-18.5 s 5-5']);
  });
});

describe('reports', () => {
  const reportOf = (load = spike): RunReport => runAgainst(hangs, planOf(load, 'timeout: 10s')).report();
  const media = {
    html: (report) => renderAs('html', report),
    markdown: (report) => renderAs('md', report),
    junit: (report) => renderAs('xml', report),
    summary: (report) => renderReport(report, { color: false, width: 80 }),
    verbose: (report) => renderReport(report, { color: false, width: 120, verbose: true }),
  } satisfies Record<string, (report: RunReport) => string>;

  it.for(Object.entries(media))('show the stages in %s, unless the result is older', ([, render]) => {
    const { stages, ...older } = reportOf();
    expect(render({ ...older, stages: stages! })).toMatch(
      /60\/s.*60\.0.*0\.0.*≥\s10\.0\ss.*100\s%.*\s*leaves a backlog/,
    );
    expect(render(older)).not.toMatch(/served\/s/i);
  });

  it('count the requests that have neither failed nor got a response', () => {
    const report = runAgainst(hangs, planOf(spike, 'timeout: 5m, gracefulStop: 3s')).report();
    expect(media.summary(report)).toMatch(/leaves a backlog, (5[7-9]\d|600) unanswered/);
  });

  it('keep the stage that hung in the summary of many', () => {
    const calm = Array.from({ length: 10 }, () => [30, 1] as const);
    const text = media.summary(reportOf(`${rate}, ${levels(...calm, [7, 10], ...calm)}`));
    expect(text).toMatch(/22: 7\/s[^]*--verbose shows all 21 stages/);
  });

  it('add rows to the CSV, and change no others', () => {
    const { stages, ...older } = reportOf();
    const text = renderAs('csv', { ...older, stages: stages! });
    expect(text.startsWith(renderAs('csv', older))).toBe(true);
    expect(parse(text, { columns: true }).at(-2)).toMatchObject({
      scope: 'stage',
      stage_number: '4',
      from_ms: '10000',
      failed: '600',
      timeout_error: '',
      offered_per_second: '60',
      served_per_second: '0',
      stage_remarks: 'leavesBacklog',
    });
  });
});

it.for([
  ['one load', ''],
  ['several loads', `, { name: b, load: { model: rps, target: 50 }, ${steps('/other')} }`],
])('gives the share of failed iterations beside that of requests, with %s', ([, other]) => {
  let payments = 0;
  const site: Site = {
    ...quick,
    answer: (atMs, request) => ({ status: request.includes('/pay') && inSpike(atMs) && ++payments % 2 ? 500 : 200 }),
  };
  const journey = `{ name: a, steps: [{ request: { path: /a } }, { request: { path: /b } }, { request: { path: /pay } }] }`;
  const users = `model: concurrent, pacing: 1s, ${levels([5, 10], [10, 10], [5, 10])}`;
  const report = runAgainst(site, planOf(users, 'duration: 30s', journey + other!)).report();
  expect(report.stages!.map(({ iterations, failedIterations }) => [iterations, failedIterations])).toEqual([
    [near(50), 0],
    [near(100), Math.ceil(payments / 2)],
    [near(50), 0],
  ]);
  expect(renderReport(report, { color: false, width: 120, verbose: false })).toMatch(/ 16\.\d % +(49|50)\.\d %/);
  expect(parse(renderAs('csv', report), { columns: true }).at(-2)).toMatchObject({ stage_failed_iterations: '50' });
});

it('counts the requests that a stop cuts off once', () => {
  const dying: Site = { responseMs: (atMs) => (atMs >= 8_000 ? 1e9 : 10) };
  const stages = stagesOf(
    dying,
    planOf(`${rate}, ${levels([5, 5], [10, 20])}`),
    ({ timeline }) => timeline!.length >= 9,
  );
  expect(stages.at(-1)).toMatchObject({ requests: 50, failed: 20 });
});

it('does not count what a queue serves after a load that ends within a second', () => {
  let freeMs = 0;
  const queue: Site = { responseMs: (atMs) => (freeMs = Math.max(freeMs, atMs) + 125) - atMs };
  expect(stagesOf(queue, planOf(`${rate}, ${levels([5, 5], [15, 4.2])}`)).at(-1)!.servedPerSecond).toEqual(near(8));
});
