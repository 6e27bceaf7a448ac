import { describe, expect, it } from 'vitest';
import { withLimitsOf } from './baseline/a-baseline.ts';
import { inFlightLimit } from '../../../../node/src/load/generator/in-flight.ts';
import { readResult } from '../../../../node/src/load/history/read-result.ts';
import { compareRuns } from '../../../../node/src/load/judge/compare/compare.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { overviewOf } from '../../../../node/src/load/judge/findings/overview.ts';
import { verdictText } from '../../../../node/src/load/judge/findings/verdict-text.ts';
import { found } from '../../../../node/src/load/judge/measurement-codes.ts';
import { defaultGracefulStopMs } from '../../../../node/src/load/plan/limits.ts';
import { findingsOf, withFindings } from '../../../../node/src/load/result/findings.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { figureRow, headlineOfComparison } from '../../../../node/src/report/compare/words.ts';
import { loadTable } from '../../../../node/src/report/tables/loads.ts';
import { renderAs } from '../../../../node/src/report/render.ts';
import { renderReport } from '../../../../node/src/report/text/render-report.ts';
import { endRecord } from '../../../../node/src/server/status/records.ts';
import { runAgainst, type Site } from '../generator/simulated-site.ts';
import { codesOf, impatient, paused, planOf, run, taking, textOf } from './slow-runs.ts';

const summaryOf = (report: RunReport): string => renderReport(report, { color: false, width: 400 });
const asOldResult = ({ findings: _findings, ...report }: RunReport): RunReport => report;
const [quick, slow] = [run(taking(4)), run(taking(5_600))];

describe('a target that is too slow for its load', () => {
  it('is a result, and keeps its verdict and exit code', async () => {
    expect([slow.verdict.kind, slow.verdict.limitedBy, exitCodeOf(slow)]).toEqual([
      'generator-limited',
      'inFlight',
      120,
    ]);
    const saved = await readResult(Buffer.from(JSON.stringify(slow)), 'saved');
    expect(findingsOf(saved, 'measurement')).toMatchObject([
      { code: 'dropped_by_target', effect: 'limited', figures: { dropped: 160 - slow.totals.requests, planned: 160 } },
    ]);
    expect(summaryOf(slow)).toMatch(/\nTOO SLOW: [^]*\nTARGET-LIMITED: .*lower bounds/);
    expect(summaryOf(slow)).not.toMatch(/generator|too low|cores/i);
  });

  it('is not blamed if the generator fell behind too, or if the limit is low', () => {
    const others = [run(paused(5_600)), run(taking(200), { load: 'target: 20, maxInFlight: 2' })];
    expect(others.map((each) => verdictText(each).title)).toEqual(['GENERATOR-LIMITED', 'GENERATOR-LIMITED']);
  });

  it('is still blamed if a brief pause kept a few iterations from starting', () => {
    const withUnstarted = (iterations: number): RunReport =>
      withFindings({ ...slow, verdict: { kind: 'generator-limited', reasons: [] } }, 'measurement', [
        found('load_held_back', 'some did not start', { iterations }),
      ]);
    expect([1, 20].map((count) => verdictText(withUnstarted(count)).title)).toEqual([
      'TARGET-LIMITED',
      'GENERATOR-LIMITED',
    ]);
  });

  it('is blamed in the row of the load that it held back', () => {
    const plan = planOf(`
config: { baseUrl: "https://127.0.0.1", duration: 8s }
scenarios:
  - { name: slow, load: { model: rps, target: 20 }, steps: [{ request: { path: /slow } }] }
  - { name: quick, load: { model: rps, target: 5 }, steps: [{ request: { path: / } }] }
  - { name: idle, load: { model: rps, target: 5, maxInFlight: 5 }, steps: [{ request: { path: / }, thinkTime: 3s }] }`);
    const report = runAgainst({ responseMs: (_, request) => (request.includes('/slow') ? 5_600 : 4) }, plan).report();
    expect(loadTable(report).rows.map(({ cells }) => cells.at(-1))).toEqual([
      'target-limited',
      'valid',
      'generator-limited',
    ]);
  });

  it('is described once, right under the headline of every medium', () => {
    let freeAtMs = 0;
    const queue: Site = { responseMs: (atMs) => (freeAtMs = Math.max(freeAtMs, atMs) + 25) - atMs };
    const report = run(queue, { load: 'target: 52', config: 'duration: 40s' });
    const { code, text } = findingsOf(report, 'target')[0]!;
    expect([code, overviewOf(report).headline.notes[0], overviewOf(report).trust.reasons]).toEqual([
      'target_overloaded',
      text,
      [],
    ]);
    expect(endRecord('run', report, []).message.split('\n')[1]).toBe(text);
    for (const medium of [summaryOf(report), renderAs('md', report).replaceAll('\\', '')])
      expect(medium.split(text.slice(1))).toHaveLength(2);
  });

  it('fails a threshold on its baseline', async () => {
    const text = `${textOf()}thresholds: [{ metric: responseTime, expect: p95 < baseline + 10% }]`;
    const { plan } = await withLimitsOf(quick, text);
    expect([4, 5_600, 1e9].map((ms) => exitCodeOf(runAgainst(taking(ms), plan).report()))).toEqual([0, 99, 99]);
  });
});

it('names the status of an outage only once at the top', () => {
  const site: Site = { ...taking(4), answer: (atMs) => ({ status: atMs > 8_000 && atMs < 14_000 ? 503 : 200 }) };
  const text = `${textOf({ config: 'duration: 24s' })}thresholds: [{ metric: failedRequests, expect: share < 1% }]`;
  const { headline, why } = overviewOf(runAgainst(site, planOf(text)).report());
  expect([...headline.notes, ...why]).toEqual([expect.stringMatching(/^from 0:08 .*503/)]);
});

it('names the timeouts of a target that hangs only once at the top', () => {
  const site: Site = { responseMs: (atMs) => (atMs > 4_000 ? 1e9 : 4) };
  const text = `${textOf({ config: 'duration: 10s, timeout: 1s' })}thresholds: [{ metric: failedRequests, expect: share < 1% }]`;
  const { headline, why } = overviewOf(runAgainst(site, planOf(text)).report());
  expect([...headline.notes, ...why]).toEqual([
    expect.stringMatching(/^the target stalled/),
    expect.stringMatching(/^from 0:05, .*timeout/),
  ]);
});

it('suspects a generator of failing a threshold only if it was late enough for that', () => {
  const plan = planOf(`${textOf()}thresholds: [{ metric: responseTime, expect: p95 < 300ms }]`);
  const whys = [200, 4_000].map((ms) => overviewOf(runAgainst(paused(ms), plan).report()).why);
  expect(whys).toEqual([[expect.stringContaining('tutti itself fell behind')], []]);
});

it('tells the requests that the end of the run cut off from those that timed out', () => {
  const hanging = (timeout: string): RunReport =>
    run(taking(1e9), { load: 'target: 1, maxInFlight: 9', config: `duration: 8s, timeout: ${timeout}` });
  expect(summaryOf(hanging('1m'))).toMatch(/8 {2}page: still waiting when the run ended/);
  expect(summaryOf(hanging('1m'))).not.toMatch(/(a|the) timeout/);
  expect(summaryOf(hanging(`${defaultGracefulStopMs + 3_200}ms`))).toMatch(
    /5 {2}page: .* within the timeout \(.*\n +3 {2}page: still waiting/,
  );
});

it('says beside the service time if delays in sending raised p99 by a fifth and 10 ms', () => {
  const withPause = (responseMs: number, pauseMs: number): string =>
    summaryOf(
      run(
        { ...taking(responseMs), pause: { of: 'generator', fromMs: 995, toMs: 1_000 + pauseMs } },
        { load: 'target: 2' },
      ),
    );
  expect(withPause(20, 60)).toMatch(
    /service time [^]*raised p99 from a service time of 2\d\.\d ms to 8\d\.\d ms[^]*\nVALID/,
  );
  expect(withPause(4, 8) + withPause(400, 60)).not.toContain('service time');
});

it('says so too if a pause delayed as many responses as requests', () => {
  const pause = { of: 'generator', fromMs: 1_000, toMs: 1_150 } as const;
  expect(summaryOf(run({ ...taking(200), pause }, { load: 'target: 100' }))).toMatch(/may have raised p99 by about \d/);
});

it('names no step as the slowest if all take as long', () => {
  const steps = textOf().replace('steps: [', 'steps: [{ name: home, request: { path: / } }, ');
  const plan = planOf(`${steps}thresholds: [{ metric: responseTime, expect: p95 < 300ms }]`);
  expect(overviewOf(runAgainst(taking(400), plan).report()).why).toEqual([]);
});

describe('a comparison with a quick run', () => {
  it('gives a large change as a factor', () => {
    const comparison = compareRuns(quick, slow);
    const { change, range } = figureRow(comparison.steps[0]!, 'p50');
    expect(`${change}; ${range}`).toMatch(/^×1,[34]\d\d; ×[\d,]+ to ×[\d,]+$/);
    expect(headlineOfComparison(comparison).reason).toMatch(/rose by a factor of 1,[34]\d\d, from 4/);
  });

  it.each([
    ['dropped iterations', () => slow],
    ['dropped iterations, in the result of an earlier release', () => asOldResult(slow)],
    ['timeouts', () => run(taking(1e9))],
    ['unanswered iterations', () => run(taking(1e9), impatient)],
    ['a pause of the generator that is far shorter than the change', () => run(paused(5_600))],
    ['a lower rate', () => run(taking(100), { load: 'target: 10' })],
  ])('calls a slower run worse despite %s, and the reverse better', (_, make) => {
    const after = make();
    expect([compareRuns(quick, after), compareRuns(after, quick)]).toMatchObject([
      { outcome: 'worse', obstacles: [] },
      { outcome: 'better' },
    ]);
  });

  it.each([
    ['had a generator that fell behind', () => run(paused(500))],
    ['was also degraded', () => run(paused(1_500), impatient)],
    ['was slower under more load', () => run(taking(100), { load: 'target: 40' })],
    ['was offered more load, and dropped it', () => run(taking(5_600), { load: 'target: 40, maxInFlight: 50' })],
    ['had a higher peak', () => run(taking(100), { load: 'stages: [{ duration: 8s, target: 36 }]' })],
    ['was faster under less load', () => run(taking(1), { load: 'target: 10' })],
  ])('judges nothing if the second run %s', (_, make) => {
    expect(compareRuns(quick, make()).outcome).toBe('notComparable');
  });
});

describe('the limit of iterations in flight', () => {
  const step = 'thinkTime: 7s';
  const thinking = planOf(textOf({ step }));

  it('has room for pauses by default, also after a change of the rate', () => {
    expect(runAgainst(taking(4), thinking).report()).toMatchObject({
      verdict: { kind: 'valid' },
      books: { fired: 160 },
    });
    const limits = [20, 100, 1e6].map((ratePerSecond) =>
      inFlightLimit(thinking, { ratePerSecond, workers: null, durationMs: 1 }),
    );
    expect(limits).toEqual([240, 1_200, 1_000_000]);
  });

  it('stays if the plan sets it, and the pauses get the blame', () => {
    const plan = planOf(textOf({ step, load: 'target: 20, maxInFlight: 100' }));
    const report = runAgainst(taking(4), plan).report();
    expect([report.books.dropped, codesOf(report)]).toEqual([41, ['dropped_by_pauses']]);
    expect(summaryOf(report)).not.toMatch(/slow/i);
  });
});
