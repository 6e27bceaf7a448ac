import { describe, expect, it } from 'vitest';
import { measureReading } from '../../../../../node/src/load/judge/thresholds/measure-reading.ts';
import { coverageOf, figuresOfSamples } from '../../../../../node/src/load/measure/metrics/readings.ts';
import { byDepth } from '../../../../support/depth.ts';
import type { WrittenSeries } from '../../../../support/remote-write.ts';
import { accidents, drawHistory, type History } from './histories.ts';
import { delayMs, type Kind, startServer } from './server.ts';

const rounds = byDepth({ all: 5, soak: 60 });
const firstSeed = Number(process.env.TUTTI_TEST_SEED ?? byDepth({ all: 1, soak: Date.now() % 1_000_000 }));

interface Check {
  readonly query: string;
  readonly statistic: 'min' | 'max';
  readonly limit: number;
  readonly truthOf: (values: readonly number[]) => number;
}

function checksOf(job: string, { everyMs, truthAt }: History): readonly Check[] {
  const [queue, work] = [`queue{job="${job}"}`, `rate(work_total{job="${job}"}[${(4 * everyMs) / 1_000}s])`];
  const highest = {
    statistic: 'max',
    limit: 100,
    truthOf: (values: readonly number[]) => Math.max(...values),
  } as const;
  const sum = (values: readonly number[]): number => values.reduce((all, each) => all + each, 0);
  return [
    ...[queue, `max(${queue})`, `topk(1, ${queue})`, `max(${queue}) or vector(0)`, `max(${work})`].map((query) => ({
      ...highest,
      query,
    })),
    { query: `sum(${queue})`, statistic: 'min', limit: sum(truthAt(-1e6)) - 5, truthOf: sum },
  ];
}

const passes = ({ statistic, limit }: Check, value: number): boolean =>
  statistic === 'max' ? value < limit : value > limit;

/** A sound service, scraped each 15 s: a number is a gauge, and a list a counter's increase in a second. */
const service: Readonly<Record<string, number | readonly [number]>> = {
  'http_requests_total code=200': [95],
  'http_requests_total code=404': [5],
  'http_seconds_bucket le=0.1': [90],
  'http_seconds_bucket le=0.3': [100],
  'http_seconds_bucket le=+Inf': [100],
  http_seconds_sum: [5],
  http_seconds_count: [100],
  'node_cpu_seconds_total mode=idle': [0.75],
  'node_cpu_seconds_total mode=user': [0.25],
  node_memory_MemAvailable_bytes: 2e9,
  node_memory_MemTotal_bytes: 8e9,
  node_filesystem_avail_bytes: 5e9,
  'node_uname_info nodename=a': 1,
  cfs_throttled_periods_total: [1],
  cfs_periods_total: [10],
  restarts_total: [0],
  process_start_time_seconds: 1e9,
  'pg_stat_activity_count state=active': 30,
  'pg_stat_activity_count state=idle': 10,
  pg_settings_max_connections: 100,
  'job:cpu:rate1m': 0.5,
  up: 1,
};

const alertingQueries: Readonly<Record<string, number>> = {
  'sum(rate(http_requests_total{code=~"4.."}[1m])) / sum(rate(http_requests_total[1m]))': 0.05,
  'sum(rate(http_requests_total{code=~"5.."}[1m])) / sum(rate(http_requests_total[1m])) or vector(0)': 0,
  'histogram_quantile(0.95, sum by (le) (rate(http_seconds_bucket[1m])))': 0.2,
  'rate(http_seconds_sum[1m]) / rate(http_seconds_count[1m])': 0.05,
  '100 - avg by (instance) (irate(node_cpu_seconds_total{mode="idle"}[1m])) * 100': 25,
  'sum without (mode) (rate(node_cpu_seconds_total{mode!="idle"}[2m]))': 0.25,
  '1 - node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes': 0.75,
  'node_memory_MemAvailable_bytes * on (instance) group_left (nodename) node_uname_info': 2e9,
  'predict_linear(node_filesystem_avail_bytes[5m], 3600)': 5e9,
  'increase(cfs_throttled_periods_total[1m]) / increase(cfs_periods_total[1m])': 0.1,
  'increase(restarts_total[5m])': 0,
  'changes(process_start_time_seconds[2m])': 0,
  'sum by (instance) (pg_stat_activity_count) / on (instance) pg_settings_max_connections': 0.4,
  'topk(1, pg_stat_activity_count)': 30,
  'avg_over_time(up{job="shop"}[1m])': 1,
  'count(up == 0) or vector(0)': 0,
  'absent(up{job="shop"}) or vector(0)': 0,
  'max_over_time(sum(rate(http_requests_total[1m]))[2m:15s])': 100,
  'sum(rate(http_requests_total[1m])) / sum(rate(http_requests_total[1m] offset 2m))': 1,
  'label_replace(job:cpu:rate1m, "instance", "$1", "job", "(.*)") > bool 0.8': 0,
};

/** Returns a series with a sample each 15 s around a load of three minutes, wherever `valueAt` gives one. */
function seriesOf(labels: WrittenSeries['labels'], valueAt: (ms: number) => number | undefined): WrittenSeries {
  const times = Array.from({ length: (600_000 + 180_000 + delayMs) / 15_000 }, (_, at) => at * 15_000 - 596_700);
  return { labels, samples: times.flatMap((ms) => (valueAt(ms) === undefined ? [] : [[ms, valueAt(ms)!] as const])) };
}

function testsOf(kind: Kind): void {
  it('no threshold passes that the truth fails, and undisturbed runs pass', { timeout: 1_800_000 }, async (context) => {
    const server = await startServer(kind, context);
    const seeds = Array.from({ length: rounds * accidents.length }, (_, at) => firstSeed + at);
    const histories = seeds.map((seed) => drawHistory(`h${seed}`, accidents[seed % accidents.length]!, seed));
    await server.write(histories.flatMap(({ series }) => series));
    const wrong = { passed: [] as string[], failed: [] as string[] };
    const counts = { broken: 0, sound: 0 };
    for (const [at, history] of histories.entries()) {
      const { accident, everyMs, durationMs, truthAt } = history;
      for (const check of checksOf(`h${seeds[at]}`, history)) {
        const reading = await server.read(check.query, durationMs);
        for (const [fromMs, toMs] of [
          [0, durationMs],
          [0, durationMs / 2],
          [durationMs / 2, durationMs],
        ] as const) {
          const threshold = {
            metric: 'metric',
            ...check,
            operator: check.statistic === 'max' ? '<' : '>',
            fromMs,
            toMs,
          } as const;
          const { actual, missing } = measureReading(threshold, reading, durationMs);
          const hasPassed = missing === undefined && passes(check, actual!);
          const brokenMs = (startMs: number, endMs: number): number =>
            100 *
            Array.from({ length: (endMs - startMs) / 100 }, (_, turn) => truthAt(startMs + 100 * turn)).filter(
              (values) => !passes(check, check.truthOf(values)),
            ).length;
          const text = `seed ${seeds[at]}, ${accident}: ${check.query} from ${fromMs} to ${toMs}: ${missing ?? actual}`;
          // Two lost samples are allowed, so only what lasts for more than three intervals must be seen.
          if (brokenMs(fromMs, toMs) > 3.5 * everyMs) {
            counts.broken++;
            if (hasPassed) wrong.passed.push(text);
          }
          const isUndisturbed = accident === 'none' || (accident === 'born' && truthAt(-1e6).length > 0);
          if (isUndisturbed && brokenMs(fromMs - 5 * everyMs, toMs + 2 * everyMs) === 0) {
            counts.sound++;
            if (!hasPassed || reading.unchecked !== undefined) wrong.failed.push(text);
          }
        }
      }
    }
    expect(wrong).toEqual({ passed: [], failed: [] });
    expect(Math.min(counts.broken, counts.sound)).toBeGreaterThan(10 * rounds);
  });

  it('twenty queries as in alerting rules cover the load of a sound service', async (context) => {
    const server = await startServer(kind, context);
    await server.write(
      Object.entries(service).map(([text, value]) => {
        const [name, label, of] = text.split(/[ =]/);
        const labels = { __name__: name!, job: 'shop', instance: 'a', ...(label && { [label]: of! }) };
        return seriesOf(labels, (ms) => (typeof value === 'number' ? value : (value[0] * (ms + 596_700)) / 1_000));
      }),
    );
    for (const [query, value] of Object.entries(alertingQueries)) {
      const reading = await server.read(query, 180_000);
      const near: unknown = expect.closeTo(value, 3);
      expect.soft({ ...coverageOf(reading, 0, 180_000), unchecked: reading.unchecked }, query).toEqual({ share: 1 });
      expect.soft(figuresOfSamples(reading.series[0]?.samples ?? []), query).toMatchObject({ min: near, max: near });
    }
  });

  it('tells what a query lacks, and counts what it supplies', async (context) => {
    const server = await startServer(kind, context);
    const shop = { job: 'shop', instance: 'a' };
    await server.write([
      seriesOf({ __name__: 'up', ...shop }, () => 1),
      seriesOf({ __name__: 'jobs', ...shop }, () => 1),
      seriesOf({ __name__: 'failed', ...shop }, (ms) => (ms > 120_000 ? 3 : undefined)),
      seriesOf({ __name__: 'pushed', job: 'push' }, (ms) => (ms > 120_000 ? 3 : undefined)),
      ...Array.from({ length: 12 }, (_, at) =>
        seriesOf({ __name__: 'busy', ...shop, route: `${at}` }, (ms) =>
          Math.floor(ms / 15_000) === at ? 50 + at : at,
        ),
      ),
    ]);
    const judge = async (query: string, statistic: 'max' | 'mean' = 'max', window = {}): Promise<unknown> => {
      const threshold = { metric: 'metric', statistic, operator: '<', limit: 0, ...window } as const;
      const { actual, missing } = measureReading(threshold, await server.read(query, 180_000), 180_000);
      return missing ?? actual;
    };
    expect.soft(await judge('sum(failed) or vector(0)', 'max', { toMs: 60_000 })).toBe(0);
    expect.soft(await judge('sum(failed) or vector(0)', 'mean')).toBeCloseTo(1.1, 0.5);
    expect.soft(await judge('failed')).toBe(3);
    expect.soft(await judge('pushed{job="push"}')).toContain('nothing shows that the server scraped');
    expect.soft(await judge('pushed{job="push"}', 'max', { fromMs: 130_000 })).toBe(3);
    expect.soft(await judge('topk(1, busy)')).toBe(61);
    expect.soft(await judge('topk(1, busy{route=~"[1-4]"})')).toBe(54);
    expect.soft(await judge('rate(errors[1m]) / rate(jobs[1m])')).toMatch(/none matches errors.*or vector\(0\)/);
    expect.soft(await judge('rate(jobs[1m]) > 500')).toContain('leave a comparison');
    expect.soft(await judge('jobs / 0')).toContain('infinite');
  });
}

describe('Prometheus', () => testsOf('prometheus'));
describe('VictoriaMetrics', { tags: 'soak' }, () => {
  testsOf('victoria-metrics');

  it('follows each series of a label with a dot', async (context) => {
    const server = await startServer('victoria-metrics', context);
    const until = (endMs: number): WrittenSeries =>
      seriesOf({ __name__: 'queue', 'pod.name': `${endMs}` }, (ms) => (ms < endMs ? 1 : undefined));
    await server.write([until(60_000), until(Infinity)]);
    const { missing } = coverageOf(await server.read('queue', 180_000), 0, 180_000);
    expect(missing).toContain('{pod.name="60000"} has no samples after 0:48');
  });
});
