import { parse } from 'csv-parse/sync';
import { describe, expect, it } from 'vitest';
import { formatGauge } from '../../../node/src/lib/text/format-number.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { estimateMetrics } from '../../../node/src/load/judge/compare/compare-metrics.ts';
import type { Reading } from '../../../node/src/load/measure/metrics/readings.ts';
import type { GaugeValues, RunReport } from '../../../node/src/load/result/schema/report.ts';
import { resultShape } from '../../../node/src/load/result/schema/result-shape.ts';
import { compareRuns } from '../../../node/src/load/judge/compare/compare.ts';
import { renderComparisonMarkdown } from '../../../node/src/report/compare/render-markdown.ts';
import { renderComparisonText } from '../../../node/src/report/compare/render-text.ts';
import { pictureMarkup } from '../../../node/src/report/html/picture.ts';
import { thresholdCharts } from '../../../node/src/report/metric-charts.ts';
import { customMetrics } from '../../../node/src/report/metrics/custom-metrics.ts';
import type { Panel } from '../../../node/src/report/picture/picture.ts';
import { runPicture } from '../../../node/src/report/picture/run-picture.ts';
import { scaleOf } from '../../../node/src/report/picture/shapes.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import { metricTable } from '../../../node/src/report/tables/metrics.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { planOf } from '../load/plan/a-plan.ts';
import { gaugePlan, gaugeReport, oddSeries, readings, runWithGauges, samplesOf } from '../load/result/gauges-sample.ts';

const run = runWithGauges();
const report = gaugeReport(run);
const withReading = (reading: Reading): RunReport =>
  gaugeReport(
    run,
    readings.map((each) => (each.name === reading.name ? reading : each)),
  );
const means = (gauges: readonly GaugeValues[] = []): Record<string, unknown> =>
  Object.fromEntries(gauges.map(({ name, mean, gap }) => [name, gap ?? Number(mean!.toFixed(2))]));
const textOf = (format: 'text' | 'html' | 'md' | 'xml'): string =>
  (format === 'text' ? renderReport(report, { color: false, width: 80, verbose: true }) : renderAs(format, report))
    .replace(/<\/?t[dhr]\b[^>]*>|[|`\\]/g, ' ')
    .replace(/\s+/g, ' ');

describe('the values of gauges', () => {
  it('sets the gravest episode beside the time before it, without samples that reach across their edges', () => {
    const { gauges, before, ...episode } = report.gravestEpisode!;
    expect([episode, before]).toMatchObject([{ code: 'target_slow', fromMs: 30_000, toMs: 60_000 }, { toMs: 30_000 }]);
    const same = { memory: 'tooCoarse', [`pool${oddSeries}`]: 50 };
    expect(means(before!.gauges)).toEqual({ ...same, cpu: 0.2, 'pool{id="a"}': 2, late: 7, queue: 1 });
    expect(means(gauges)).toEqual({ ...same, cpu: 1, 'pool{id="a"}': 8, late: 'noSample', queue: 9 });
    expect(resultShape.parse(JSON.parse(JSON.stringify(report))).gravestEpisode).toEqual(report.gravestEpisode);
  });

  it('takes a stall that leads, and leaves an earlier one out of the time before it', () => {
    const stalls = (atMs: number): number =>
      atMs >= 10_000 && atMs < 13_000 ? 13_000 - atMs : atMs >= 40_000 && atMs < 48_000 ? 48_000 - atMs : 10;
    const { code, fromMs, before } = gaugeReport(runWithGauges(stalls)).gravestEpisode!;
    expect([code, ...[fromMs, before!.fromMs].map((ms) => Math.round(ms / 1_000))]).toEqual(['target_stalled', 40, 13]);
  });

  it('has no episode for a target without trouble', () => {
    expect(gaugeReport(runWithGauges(() => 10)).gravestEpisode).toBeUndefined();
  });

  it('gives each stage its own', () => {
    expect(report.stages!.map(({ gauges }) => means(gauges))).toMatchObject([
      { cpu: 'tooCoarse', queue: 1 },
      { cpu: 0.2, queue: 1 },
      { cpu: 1, queue: 9 },
    ]);
  });

  it.for([
    [0.8234, '0.823'],
    [-14.849, '-14.8'],
    [12_345.6, '12,346'],
    [999_999_999, '1G'],
    [3.004e9, '3G'],
    [-81_234_567, '-81.2M'],
    [0, '0'],
  ] as const)('writes %d as %s', ([value, text]) => expect(formatGauge(value)).toBe(text));
});

describe('the reports', () => {
  it.for(['text', 'html', 'md'] as const)('%s has the gauges of the episode and of the stages', (format) => {
    const text = textOf(format);
    for (const part of ['cpu 0.2 1 1 ', 'memory too coarse too coarse ', 'late 7 no sample ', 'proves no cause'])
      expect(text).toContain(part);
    expect(text).toMatch(/1: 0 to 20\/s 2: 20\/s 3: 20 to 21\/s.*cpu too coarse 0.2 1 .*queue 1 1 9 /);
  });

  it.for(['text', 'html', 'md', 'xml'] as const)('%s says what a query is and what it lacks', (format) => {
    for (const part of [
      'cpu (resolution 10 s): rate(cpu[10s])',
      'memory: the run is too short',
      'late: values are missing: it ends at 0:20',
      'nope: values are missing: its query gives no series',
      'mean 3G',
    ])
      expect(textOf(format)).toContain(part);
  });

  it('lists them in JUnit', () => {
    expect(textOf('xml')).toMatch(/cpu: before 0.2, during 1,.*stage 3: .* cpu 1, memory too coarse/);
  });

  it('keeps the labels of a target as text', () => {
    for (const format of ['html', 'xml'] as const) expect(renderAs(format, report)).not.toContain('<img');
    expect(renderAs('md', report).replace(/`[^`\n]*`/g, '')).not.toContain('<img');
  });

  it('fits many stages into 80 columns', () => {
    const stages = [...report.stages!, ...report.stages!];
    const lines = renderReport({ ...report, stages }, { color: false, width: 80, verbose: true }).split('\n');
    expect(lines.filter(({ length }) => length > 80)).toEqual([]);
    expect(lines.filter((line) => line.startsWith('  queue ')).join(' ')).toMatch(/1 +1 +9.* 1 +1 +9/);
  });

  it('gives them one table in the summary, with their means around the trouble and what they lack', () => {
    const text = renderReport(report, { color: false, width: 120 });
    expect(text.match(/^ {2}queue .*/gm)).toEqual([expect.stringMatching(/ 1 +9$/)]);
    expect(text).toMatch(
      /^metric .* mean before +in trouble$[^]*memory: the run is too short[^]*late: values are missing/m,
    );
    expect(text.match(/^ {2}pool\{/gm)).toHaveLength(2);
  });

  it.for([
    ['max < 100', '{id="7"}'],
    ['min > 0', '{id="0"}'],
    ['mean < 8.4', '{id="6"}'],
  ] as const)('keeps the worst series for %s, and the thresholds, in a low terminal', ([condition, worst]) => {
    const valueOf = (id: number, second: number): number => (id === 6 ? 9 : id === 7 && second === 5 ? 12 : id + 1);
    const series = [3, 0, 7, 6, 1, 2, 4, 5].map((id) => ({
      labels: `{id="${id}"}`,
      samples: samplesOf(5, (at) => valueOf(id, at)),
    }));
    const input = runWithGauges(() => 10).reportInput();
    const plan = planOf(
      gaugePlan
        .replace('max < 100', condition)
        .replace(/ {2}(memory|late|nope): .*\n/g, '')
        .replace(/stages: .*/, 'target: 20 }'),
    );
    const many = buildReport({ ...input, plan, readings: [readings[0]!, { name: 'pool', series }] });
    const text = renderReport(many, { color: false, width: 80, height: 24 });
    expect(text.match(/(?<=^ {2}pool)\S+/gm)).toEqual([worst]);
    expect(text).toMatch(new RegExp(`worst series[^]*^thresholds$[^]* pool ${condition}$`, 'm'));
  });

  it('shows the series of a metric instead of their mixture, and says during a run when a query is read', () => {
    const results = (of: RunReport): string[][] => metricTable(of).rows.map(({ cells }) => [cells[0]!, cells[2]!]);
    expect(results(report).filter(([name]) => /^(pool|nope)/.test(name!))).toEqual([
      ['pool{id="a"}', 'mean 5.23'],
      [`pool${oddSeries}`, 'mean 50'],
      ['nope', 'no values'],
    ]);
    expect(results(buildReport({ ...run.reportInput(), settled: false }))[0]).toEqual(['cpu', 'read after the load']);
  });

  it('has them in the CSV', () => {
    const rows = parse<Record<string, string>>(renderAs('csv', report), { columns: true });
    const rowsOf = (scope: string, name: string): unknown =>
      rows.filter((row) => row['scope'] === scope && row['metric_name']!.startsWith(name));
    expect(rowsOf('run_metric', 'pool')).toMatchObject([
      { metric_query: 'pool', metric_resolution_ms: '5000', metric_mean: '' },
      { metric_series_of: 'pool', metric_max: '8' },
      { metric_name: `pool${oddSeries}` },
    ]);
    expect(rowsOf('run_metric', 'late')).toMatchObject([{ metric_missing: 'it ends at 0:20' }]);
    expect(rowsOf('stage_metric', 'cpu')).toMatchObject([
      { stage_number: '1', metric_mean: '' },
      { stage_number: '2', metric_mean: '0.2' },
      { stage_number: '3', metric_mean: '1' },
    ]);
  });

  it('exports each series, but neither their mixture nor a metric with missing values', () => {
    const exported = customMetrics(report, { plan: run.reportInput().plan, regions: [] });
    expect(exported.map(({ name, samples }) => [name, [...samples].map(({ labels }) => labels['metric'])])).toEqual([
      ['custom_gauge', ['cpu', 'memory', 'pool{id="a"}', `pool${oddSeries}`, 'queue']],
      ['custom_not_recorded_total', ['queue']],
    ]);
  });
});

describe('the picture', () => {
  const panelOf = (of: RunReport, name: string): Panel => runPicture(of)!.panels.find(({ title }) => title === name)!;
  const drawn = (of: RunReport, name: string): readonly string[] => {
    const { source } = pictureMarkup({
      ...runPicture(of)!,
      bands: [],
      panels: [{ ...panelOf(of, name), limits: [] }],
    })!;
    return [...source.slice(source.indexOf('role="img"')).matchAll(/ d="([^"]*)"/g)].map(([, path]) => path!);
  };

  it('has a panel for each gauge right under the response times, with a line for each series', () => {
    const { panels } = runPicture(report)!;
    expect(panels.map(({ title }) => title).slice(1)).toEqual([
      'Response time',
      'cpu',
      'memory',
      'pool',
      'late',
      'queue',
    ]);
    expect(panelOf(report, 'pool')).toMatchObject({
      traces: [{ name: 'id="a"', color: 'blue' }, { color: 'orange' }],
      limits: [{ value: 100 }],
    });
    expect(panelOf(report, 'late').remark).toBe('values are missing · resolution 5 s');
    expect(scaleOf(panelOf(report, 'memory')).ticks.map(({ label }) => label)).toEqual(['0', '4G']);
    expect(thresholdCharts(report, report.thresholds!, 9)).toEqual([]);
  });

  it('joins sparse samples, but not across a gap, and marks a single one', () => {
    const strokes = (path = ''): number => path.split('M').length - 1;
    expect(drawn(report, 'cpu').map(strokes)).toEqual([1, 13]);
    const samples = samplesOf(5, () => 1).toSpliced(4, 4);
    expect(strokes(drawn(withReading({ name: 'cpu', series: [{ labels: '', samples }] }), 'cpu')[0])).toBe(2);
    expect(drawn(report, 'memory')[1]).toBe('M758 249h.01');
  });

  it('shows a peak in the sample after the load', () => {
    const peak = withReading({ name: 'cpu', series: [{ labels: '', samples: samplesOf(5, (at) => at) }] });
    expect(panelOf(peak, 'cpu').traces[0]!.points.at(-1)).toMatchObject({ value: 60, atMs: 60_000 });
  });

  it('folds the gauges beyond the eighth', () => {
    const picture = runPicture(report)!;
    const panels = [...picture.panels, ...picture.panels.slice(2)];
    expect(pictureMarkup({ ...picture, panels })!.source).toMatch(/<summary>2 more gauges<.*"late".*"queue"/s);
  });
});

describe('a comparison', () => {
  const pool = (value: number, more: Partial<Reading> = {}): RunReport =>
    withReading({
      name: 'pool',
      series: ['{id="a"}', '{id="b"}'].map((labels) => ({ labels, samples: samplesOf(1, () => value) })),
      ...more,
    });
  const judged = (before: RunReport, after: RunReport): unknown =>
    estimateMetrics({ before, after })
      .filter(({ figure }) => figure.name.startsWith('pool'))
      .map(({ figure, judge }) => [figure.name, judge?.(0.05).judgement]);

  it('judges each series, and not their mixture', () => {
    expect(judged(pool(50), pool(5))).toEqual([
      ['pool{id="a"}', 'better'],
      ['pool{id="b"}', 'better'],
    ]);
  });

  it.for([
    [100, 124, false],
    [0, 0, false],
    [100, 125, true],
    [100, 70, true],
    [0, 1, true],
  ] as const)('lists a query without a threshold that goes from %d to %d: %s', ([before, after, isListed]) => {
    const [one, other] = [before, after].map((value) =>
      withReading({ name: 'memory', series: [{ labels: '', samples: samplesOf(5, () => value) }] }),
    );
    const comparison = compareRuns(one!, other!);
    const textWith = (verbose: boolean): string =>
      renderComparisonText(comparison, { color: false, width: 120, verbose });
    for (const text of [textWith(false), renderComparisonMarkdown(comparison)]) {
      expect(text.includes('memory')).toBe(isListed);
      // These have a threshold, lack values, or come from steps.
      for (const name of ['cpu', 'pool', 'late', 'queue']) expect(text).toContain(name);
    }
    expect(textWith(true)).toContain('memory mean');
  });

  it('does not judge a metric whose values are missing in either run', () => {
    const gap = { missing: 'it ends early' };
    const unjudged = ['a', 'b'].map((id) => [`pool{id="${id}"}`, undefined]);
    expect([judged(pool(50), pool(5, gap)), judged(pool(50, gap), pool(5))]).toEqual([unjudged, unjudged]);
  });
});
