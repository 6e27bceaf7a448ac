import fc from 'fast-check';
import { expect, it } from 'vitest';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { headlineOf } from '../../../../node/src/load/judge/findings/headline.ts';
import { reservationsOf } from '../../../../node/src/load/judge/findings/remarks.ts';
import { obstacleTo } from '../../../../node/src/load/judge/baseline/same-load.ts';
import { baselineValue } from '../../../../node/src/load/judge/baseline/values.ts';
import { measureReading } from '../../../../node/src/load/judge/thresholds/measure-reading.ts';
import { compacted, type Reading } from '../../../../node/src/load/measure/metrics/readings.ts';
import { resultShape } from '../../../../node/src/load/result/schema/result-shape.ts';
import { planOf } from '../plan/a-plan.ts';
import { metricsText, runWithMetrics } from '../result/metrics-sample.ts';

const planWith = (...thresholds: string[]) =>
  planOf(
    metricsText(...thresholds.map((each) => `cpu, expect: ${each}`)).replace(
      'metrics:\n',
      "monitoring: { prometheus: 'http://prometheus' }\nmetrics:\n  cpu: { query: cpu }\n",
    ),
  );

function reportOf(reading: Omit<Reading, 'name'> | null, ...thresholds: string[]) {
  const input = runWithMetrics(planWith(...thresholds)).reportInput();
  return buildReport({ ...input, ...(reading && { readings: [{ name: 'cpu', ...reading }] }) });
}

const { durationMs } = reportOf(null).run;
const seriesOf = (labels: string, ...[first, second, last]: number[]) =>
  ({
    labels,
    samples: [
      [500, first!],
      [2_500, second!],
      [durationMs + 4_000, last!],
    ],
  }) as const;
const one = { series: [seriesOf('', 1, 2, 9)] };
const two = { series: [seriesOf('{a}', 1, 1, 1), seriesOf('{b}', 3, 4, 5)] };

it('judges the first sample after the load too, except in a window that ends earlier', () => {
  const report = reportOf(
    one,
    'max < 5',
    'max < 5, to: 3s',
    'mean < 5, from: 2s',
    'last > 8',
    'max < 5, from: 1s, to: 2s',
  );
  expect(report.thresholds).toMatchObject([
    { actual: 9, passed: false },
    { actual: 2, passed: true },
    { actual: 5.5, passed: false },
    { actual: 9, passed: true },
    { actual: null, passed: false, missing: 'no sample falls into this time window' },
  ]);
  expect(
    report.timeline!.flatMap(({ fromMs, metrics }) => (metrics?.['cpu'] ? [[fromMs, metrics['cpu'].max]] : [])),
  ).toEqual([
    [0, 1],
    [2_000, 2],
    [report.timeline!.at(-1)!.fromMs, 9],
  ]);
});

it('holds for each series, and not only for their mean', () => {
  const report = reportOf(two, 'mean < 3', 'mean > 2', 'max < 6');
  expect(report.thresholds).toMatchObject([
    { actual: 4, series: 'cpu{b}', passed: false },
    { actual: 1, series: 'cpu{a}', passed: false },
    { actual: 5, passed: true },
  ]);
  expect(headlineOf(report).reason).toContain('was 4 in cpu{b}');
  expect(resultShape.parse(report)).toEqual(report);
});

it.each([
  [{ ...one, missing: 'it ends at 0:02' }, 'it ends at 0:02'],
  [{ series: [], missing: 'status 403' }, 'status 403'],
  [null, 'before it was read'],
])('fails without all values, with the reason, and leaves the verdict alone', (reading, reason) => {
  const [report, whole] = [reportOf(reading, 'max < 100'), reportOf(one, 'max < 100')];
  // The sample has failed requests, which are not the point here.
  expect([report, whole].map((each) => exitCodeOf({ ...each, defaultThresholds: [] }))).toEqual([99, 0]);
  expect(headlineOf(report).reason).toContain(reason);
  expect([report.verdict, report.totals]).toEqual([whole.verdict, whole.totals]);
});

it('fails a threshold only for the gaps in its own time, and says how much is covered', () => {
  const reportWith = (more: Partial<Reading>) =>
    reportOf({ ...one, ...more }, 'max < 10', 'max < 10, to: 1s', 'max < 10, from: 2s');
  const factsOf = ({ thresholds, metrics }: ReturnType<typeof reportOf>) => {
    const { coverage, missing, notes } = metrics!.find(({ name }) => name === 'cpu')!;
    return [thresholds!.map(({ passed }) => passed), coverage, missing, notes];
  };
  const gap = { fromMs: 0, toMs: durationMs / 20 };
  const notes = ['samples cover 95.0 % of the load'];
  expect(factsOf(reportWith({ gaps: [] }))).toEqual([[true, true, true], 1, undefined, undefined]);
  expect(factsOf(reportWith({ gaps: [{ ...gap, reason: 'why' }] }))).toEqual([
    [false, false, true],
    0.95,
    'why',
    notes,
  ]);
  expect(factsOf(reportWith({ gaps: [{ ...gap, isBrief: true }] }))).toEqual([
    [true, false, true],
    0.95,
    undefined,
    notes,
  ]);
  expect(factsOf(reportWith({ gaps: [], unchecked: 'of that' }))).toEqual([
    [true, true, true],
    undefined,
    undefined,
    ['the coverage is unchecked, because of that'],
  ]);
});

it.each([
  [{ gaps: [], resolutionMs: 1_000 }, null],
  [{ gaps: [], unchecked: 'of that' }, 'could not check that the samples of "cpu" cover the load'],
  [{ gaps: [], resolutionMs: 300_000 }, '"cpu" is too coarse for this run'],
])('has no green headline for a pass on weak values (%j)', (more, clause) => {
  const clauses = (...thresholds: string[]) => reservationsOf(reportOf({ ...one, ...more }, ...thresholds)).slice(0, 1);
  expect(clauses('max < 10')).toMatchObject(
    clause === null ? [] : [{ text: expect.stringContaining(clause) as string }],
  );
  expect(clauses('max < 1')).toEqual([]);
});

it('keeps a credential in a query out of the result, which still serves as a baseline', () => {
  const query = 'up{db_password="hunter22", code=~"5..", job="a"}';
  const plan = planWith('max <= baseline');
  const secretPlan = { ...plan, monitoring: { ...plan.monitoring!, queries: [{ name: 'cpu', query }] } };
  const input = { ...runWithMetrics(planWith('max < 10')).reportInput(), readings: [{ name: 'cpu', ...one }] };
  const report = buildReport({ ...input, plan: { ...input.plan, monitoring: secretPlan.monitoring } });
  expect(report.metrics!.find(({ name }) => name === 'cpu')!.query).toBe(query.replace('hunter22', '***'));
  expect(JSON.stringify(report)).not.toContain('hunter22');
  expect([secretPlan, plan].map((each) => obstacleTo(each, report))).toEqual([null, 'the query of "cpu" has changed']);
});

it('takes the worst series of a baseline, and none that is incomplete', () => {
  const { baselineThresholds } = planWith('mean <= baseline', 'mean >= baseline');
  expect(baselineThresholds!.map((each) => baselineValue(each, reportOf(two)))).toMatchObject([
    { value: 4 },
    { value: 1 },
  ]);
  expect(baselineValue(baselineThresholds![0]!, reportOf({ ...one, missing: 'it ends early' }))).toContain(
    'it ends early',
  );
});

it('judges the same after the samples of a long run are merged for the log', () => {
  const second = fc.integer({ min: 0, max: 9_000 });
  fc.assert(
    fc.property(second, second, fc.nat(), (from, length, seed) => {
      const samples = Array.from(
        { length: 10_000 },
        (_, at) => [at * 1_000 + 217, ((at + 1) * (seed + 7)) % 1_009] as const,
      );
      const reading = { name: 'cpu', series: ['{a}', '{b}', '{c}'].map((labels) => ({ labels, samples })) };
      const window = { fromMs: from * 1_000, toMs: (from + length + 1) * 1_000 };
      const [small] = compacted([reading], () => Object.values(window));
      expect(small!.series.flatMap((each) => each.samples).length).toBeLessThan(12_100);
      for (const statistic of ['min', 'mean', 'max', 'last'] as const) {
        const threshold = { metric: 'cpu', statistic, operator: '<', limit: 0, ...window } as const;
        expect(measureReading(threshold, small!, 1e7)).toEqual(measureReading(threshold, reading, 1e7));
      }
    }),
    { numRuns: 5 },
  );
});

it('judges a limit with a unit by its plain number, and shows both', () => {
  const report = reportOf(one, 'max < 9001ms', 'max < 899%');
  expect(report.thresholds).toMatchObject([
    { text: 'cpu max < 9001ms (9.001)', passed: true },
    { text: 'cpu max < 899% (8.99)', limit: 8.99, passed: false },
  ]);
  expect(report.thresholds![0]!.condition).toEqual({ metric: 'cpu', type: 'gauge', statistic: 'max', operator: '<' });
});
