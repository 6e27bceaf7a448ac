import { describe, expect, it } from 'vitest';
import { withLimitsOf } from '../load/judge/baseline/a-baseline.ts';
import { compareRuns } from '../../../node/src/load/judge/compare/compare.ts';
import { headlineOf } from '../../../node/src/load/judge/findings/headline.ts';
import { thresholdToStopAt } from '../../../node/src/load/judge/thresholds/abort.ts';
import { describeThreshold } from '../../../node/src/load/plan/thresholds.ts';
import { buildReport, type ReportInput } from '../../../node/src/load/aggregate/build-report.ts';
import { summarize } from '../../../node/src/load/history/kept-run.ts';
import { resultShape } from '../../../node/src/load/result/schema/result-shape.ts';
import { activityOf } from '../../../node/src/report/activity.ts';
import { renderCsv } from '../../../node/src/report/csv.ts';
import { renderHtml } from '../../../node/src/report/html/page.ts';
import { renderMarkdown } from '../../../node/src/report/markdown/markdown.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { mixedInput, mixedText } from '../load/result/mixed-sample.ts';

const summaryOf = (input: ReportInput): string => renderReport(buildReport(input), { color: false, width: 100 });
const judged = (thresholds: string, seconds = 40): unknown =>
  buildReport(mixedInput({ text: mixedText(thresholds), seconds })).thresholds!.map(({ actual, passed }) => [
    actual && Math.round(actual),
    passed,
  ]);

describe('the verdict with several loads', () => {
  it('names a small load that dropped half its arrivals', () => {
    const { verdict, books, loads } = buildReport(mixedInput({ dropsExports: true }));
    expect(books.dropped / books.fired).toBeLessThan(0.001);
    expect(verdict).toMatchObject({ kind: 'generator-limited', limitedBy: 'inFlight' });
    expect(verdict.reasons).toEqual([expect.stringMatching(/^load "export": 10 of 20 .* or maxInFlight is too low/)]);
    expect(loads!.map((load) => load.verdict.kind)).toEqual(['valid', 'valid', 'generator-limited']);
  });

  it('finds counts that add up only in the sum of the loads', () => {
    const input = mixedInput();
    const loads = input.loads!.map((load, at) => ({ ...load, planned: load.planned && load.planned + at - 1 }));
    expect(buildReport(input).books.balanced).toBe(true);
    expect(buildReport({ ...input, loads })).toMatchObject({
      books: { balanced: false },
      verdict: { kind: 'degraded' },
    });
  });

  it('finds the late and the unbuilt requests of a small load, also after onStart', () => {
    const input = mixedInput();
    const [, edit, exporting] = input.regions[0]!.measurements.scenarios;
    edit!.steps[1]!.errors.set('template_error', 5);
    exporting!.steps[0]!.latenessUs.record(900_000, 20);
    expect(buildReport(input).verdict.reasons.join('\n')).toMatch(
      /"edit": 5 of 120 iterations sent nothing.*\n.*"export": 20 of 40 requests were sent more/,
    );
  });

  it('names overruns, possible overlaps and a scenario that never ran', () => {
    const report = buildReport({ ...mixedInput({ seconds: 10 }), possibleOverlaps: [{ node: 'b', atMs: 4_000 }] });
    expect(headlineOf(report).notes).toEqual([
      '1 scenario never ran: "export"',
      '2 of 30 iterations of load "edit" took longer than the pacing; the users reached 3 iterations/s',
    ]);
    expect(report.verdict).toMatchObject({
      kind: 'valid',
      notes: [expect.stringMatching(/node b .* 0:04.* overlapped/)],
    });
  });

  it('lists the unique rows of a lost node, except those that move with their users', () => {
    const input = mixedInput();
    const lost = { fromMs: 25_000, toMs: 28_000, arrivals: null };
    const [node] = input.nodes;
    const loads = node!.loads!.map((load, at) => ({ ...load, lost: { ...lost, arrivals: [3_000, null, 6][at]! } }));
    const plan = {
      scenarios: input.plan.scenarios.map((scenario, at) => ({ ...scenario, sets: [at] })),
      tables: ['readers', 'editors', 'jobs'].map((name) => ({ name })),
      sets: [0, 1, 2].map((table) => ({ table, strategy: 'unique', ...(table < 2 && { per: 'user' }) })),
    } as unknown as ReportInput['plan'];
    expect(buildReport({ ...input, plan, nodes: [{ ...node!, lost, loads }] }).nodes[0]!.lostRows).toEqual([
      { file: 'readers', atMost: null },
      { file: 'jobs', atMost: 6 },
    ]);
  });
});

describe('reports of several loads', () => {
  it('give a step the rate of its own load', () => {
    expect(summaryOf(mixedInput())).toMatch(/dump +20 +0 % +2\.0 /);
    expect(renderCsv(buildReport(mixedInput()))).toContain('export,dump,20000,30000,20,0,2,');
    expect(renderMarkdown(buildReport(mixedInput()))).toMatch(/dump.* \| 20 \| 2\.0 \|/);
  });

  it('show the export at the time at which the readers were slow', () => {
    const { periods, lines, lanes } = activityOf(buildReport(mixedInput()), { fromMs: 0, toMs: 40_000 })!;
    const slow = periods.filter((period) => lines[0]!.measure(period)! > 50);
    expect([slow[0]!.fromMs, slow.at(-1)!.toMs]).toEqual([20_000, 30_000]);
    expect(lanes[2]!.path).toMatch(/^M500 .*H750V1000z$/);
    expect(summaryOf(mixedInput())).toMatch(/export +________████____ +0:20 to 0:30/);
  });

  it('call hung requests a stall only while their own load is on', () => {
    const stallsFrom = (second: number): unknown => {
      const input = mixedInput();
      const stall = { fromMs: second * 1_000, toMs: (second + 4) * 1_000, longestWaitMs: 4_000 };
      const responseUs = {
        first: 200,
        counts: [10, ...Array<number>(139).fill(0), 10],
        sum: 25e6,
        min: 6e3,
        max: 2.5e6,
      };
      const hung = [{ ...input.timeline.run[0]!, from: second, to: second + 4, stall, responseUs }];
      return buildReport({ ...input, timeline: { run: hung, steps: [[], [], [], hung], regions: [] } }).stalls?.length;
    };
    expect([24, 32].map(stallsFrom)).toEqual([1, undefined]);
  });

  it('add no line to the summary of a single load', () => {
    const { loads, ...input } = mixedInput();
    const lines = (given: ReportInput): number => summaryOf(given).split('\n').length;
    expect(lines({ ...input, loads: loads!.slice(0, 1) })).toBe(lines(input));
  });

  it('keep names as text, and can be read again', () => {
    const report = buildReport(mixedInput({ text: mixedText().replace('export', '<img src=x>'), dropsExports: true }));
    expect(renderHtml(report, { missing: 'none' })).not.toContain('<img');
    expect(resultShape.parse(JSON.parse(JSON.stringify(report)))).toEqual(report);
  });

  it('keep the timelines of a long run bounded and complete', () => {
    const { loads, scenarios } = buildReport(mixedInput({ text: mixedText().replace('40s', '450s'), seconds: 450 }));
    expect(Math.max(loads![0]!.timeline.length, scenarios[0]!.timeline!.length)).toBeLessThanOrEqual(400);
    expect(loads![0]!.timeline.reduce((sum, { started }) => sum + started, 0)).toBe(450_000);
    expect(loads![1]!.timeline[0]).toMatchObject({ toMs: 2_000, users: 3 });
  });

  it('are compared load by load, and keep profiles apart', () => {
    const report = buildReport(mixedInput());
    const other = { ...report, run: { ...report.run, rules: 3 as const, profile: 'smoke' } };
    const same = compareRuns(report, other);
    expect(same.notes).toContain('the profile differs: none, then smoke');
    expect(same.steps.at(-2)).toMatchObject({
      requestsPerSecond: { before: 2, after: 2 },
      p50: { judgement: 'unclear' },
    });
    expect(summarize(report, '', '').series).not.toBe(summarize(other, '', '').series);
    const more = buildReport(mixedInput({ text: mixedText().replace('target: 2,', 'target: 4,') }));
    expect(compareRuns(report, more).obstacles).toEqual([expect.stringContaining('"export" had 2 iterations/s')]);
  });
});

describe('thresholds with several loads', () => {
  it('count the time of their own load, and wait for it', () => {
    const rate = '{ metric: requests, step: dump, expect: perSecond >= 2, to: 35s }';
    expect(judged(rate)).toEqual([[2, true]]);
    expect(judged(rate, 10)).toEqual([[null, null]]);
    const stopAt = (seconds: number): number | null => {
      const text = mixedText('{ metric: responseTime, each: scenario, expect: p95 < 500ms, abortOnFail: true }');
      const { plan, regions } = mixedInput({ text, seconds });
      return thresholdToStopAt(plan, regions, seconds * 1_000);
    };
    expect([19, 24, 25].map(stopAt)).toEqual([null, null, 0]);
  });

  it('judge each step in its window, and demand an idle step only for a minimum', () => {
    expect(judged('{ metric: responseTime, each: step, expect: max < 50ms, from: 21s }')).toEqual([
      [80, false],
      [null, null],
      [10, true],
      [800, false],
    ]);
    expect(judged('{ metric: requests, scenario: edit, each: step, expect: count > 0, from: 30s }')).toEqual([
      [null, false],
      [30, true],
    ]);
  });

  it('judge each region, and mark the one that stopped the run', () => {
    const input = mixedInput({ text: mixedText('{ metric: responseTime, each: region, expect: max < 50ms }') });
    const regions = [{ ...mixedInput({ seconds: 5 }).regions[0]!, region: 'asia' }, ...input.regions];
    expect(buildReport({ ...input, regions, stoppedBy: 0 }).thresholds).toMatchObject([
      { text: 'responseTime max < 50ms (region asia)', passed: true },
      { text: 'responseTime max < 50ms (region eu)', passed: false, stoppedRun: true },
    ]);
  });

  it('take a limit for each part from a baseline', async () => {
    const text = mixedText(
      '{ metric: iterations, each: scenario, expect: perSecond > baseline - 50% }, { metric: responseTime, each: region, expect: max < baseline }, ' +
        '{ metric: responseTime, scenario: edit, expect: max < baseline }',
    );
    const { plan } = await withLimitsOf(buildReport(mixedInput()), text);
    expect(plan.thresholds!.map(describeThreshold)).toEqual([
      'iterations perSecond > 500 (scenario browse)',
      'iterations perSecond > 1.5 (scenario edit)',
      'iterations perSecond > 1 (scenario export)',
      'responseTime max < 800ms (each region)',
      'responseTime max < 10ms (scenario edit)',
    ]);
  });

  it.each([
    ['metric: requests, scenario: export, to: 10s', 'the load begins at 20s'],
    ['metric: requests, step: dump, from: 30s', 'the load ends at 30s'],
    ['metric: requests, step: dump, each: step', 'cannot be combined with step'],
    ['metric: iterations, each: step', 'write "each: scenario"'],
  ])('refuse %s', (keys, message) => {
    expect(() => judged(`{ expect: count > 0, ${keys} }`)).toThrow(message);
  });
});
