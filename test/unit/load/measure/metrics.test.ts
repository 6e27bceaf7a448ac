import { describe, expect, it } from 'vitest';
import {
  parseServerTimings,
  ServerTimings,
} from '../../../../node/src/load/generator/scenario/metrics/server-timings.ts';
import { seededRandom } from '../../../../node/src/load/generator/scenario/values/random.ts';
import { decodeMeasurements, encodeMeasurements } from '../../../../node/src/load/measure/encoding/encoding.ts';
import { extraCount, metricsOf } from '../../../../node/src/load/measure/extras.ts';
import { addMeasurements, createMeasurements } from '../../../../node/src/load/measure/merge.ts';
import { MetricValues, totalOf } from '../../../../node/src/load/measure/metrics/metric-values.ts';
import {
  mergeMetrics,
  metricPeriodOf,
  metricSpansOf,
} from '../../../../node/src/load/measure/timeline/metric-spans.ts';
import { TrafficMask } from '../../../../node/src/load/secrets/traffic-mask.ts';
import { planOf } from '../plan/a-plan.ts';

const sent = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

function merged(parts: readonly MetricValues[]): MetricValues {
  const sum = new MetricValues();
  for (const part of parts) sum.add(MetricValues.decode(sent(part.encode()), 'a part'));
  return sum;
}

describe('the values of a metric', () => {
  it.each<[string, (random: () => number) => number, number]>([
    ['small whole numbers', (random) => Math.floor(random() * 600) - 100, 0],
    ['mostly zeros', (random) => (random() < 0.7 ? 0 : 256), 0],
    ['prices', (random) => Math.round(random() * 99_999) / 100, 1 / 512],
    ['all sizes and signs', (random) => Math.sign(random() - 0.6) * 10 ** (random() * 21 - 9), 1 / 512],
  ])('have the percentiles of the sorted list, however they are merged: %s', (_, draw, error) => {
    const random = seededRandom(1);
    const all = Array.from({ length: 5_000 }, () => draw(random));
    const parts = Array.from({ length: 7 }, () => new MetricValues());
    all.forEach((value, at) => parts[at % 7]!.record('value', value));
    const whole = merged(parts);
    expect(merged([merged(parts.slice(3).reverse()), ...parts.slice(0, 3)]).encode()).toEqual(whole.encode());
    all.sort((one, other) => one - other);
    const expectNear = (actual: number, q: number, share: number): void => {
      const exact = all[Math.max(0, Math.ceil(q * all.length) - 1)]!;
      expect(Math.abs(actual - exact), `quantile ${q}`).toBeLessThanOrEqual(Math.abs(exact) * share);
    };
    for (let percent = 0; percent <= 100; percent++) expectNear(whole.quantile(percent / 100), percent / 100, error);
    const { metrics } = mergeMetrics(parts.map((part) => metricSpansOf(new Map([['m', part]]), true)));
    const { p50, p95 } = metricPeriodOf(metrics!['m']!);
    expectNear(p50!, 0.5, 0.025);
    expectNear(p95!, 0.95, 0.025);
  });

  it('add up decimal fractions exactly', () => {
    const values = new MetricValues();
    for (let n = 0; n < 10_000; n++) values.record('count', 19.99);
    expect(totalOf(values.sum)).toBe(199_900);
  });

  it('keep the latest value of a gauge and the first reason, whichever node reports first', () => {
    const [early, late] = [new MetricValues(), new MetricValues()];
    early.record('gauge', 9, 100);
    early.fail(100, () => 'went wrong first');
    late.record('gauge', -2, 101);
    late.fail(101, () => 'another reason');
    for (const sum of [merged([early, late]), merged([late, early])])
      expect(sum).toMatchObject({ latest: [101, -2], failures: [2, 100, 'went wrong first'] });
  });

  it.each([{ figures: [1, [1], 1, 1] }, { figures: [1, [1, 0], 1, 1], distribution: [] }, { failures: [1, 0] }, []])(
    'cannot be decoded from %j',
    (encoded) => expect(() => MetricValues.decode(encoded, 'here')).toThrow('cannot read encoded measurements'),
  );
});

describe('server timings', () => {
  it.each([
    [['db;dur=53, app;dur=47.2'], { db: 53, app: 47.2 }],
    [['miss, dc;desc=atl', 'cache;desc="Read, \\"then\\"; dur=9";dur=23.2'], { cache: 23.2 }],
    [['db ; DUR = "1e2" ; dur=7', 'db;dur=0.5,,'], { db: 100.5 }],
    [['a;dur=-1, b;dur=, c;dur=Infinity, d;xdur=1, e;desc="open, f;dur=1'], {}],
  ])('are read from %j', (headers, expected) => {
    expect(Object.fromEntries(parseServerTimings(headers))).toEqual(expected);
  });

  it('are limited so that each name that remains has all its values, and none holds a secret', () => {
    const plan = planOf(`version: '1.0'
config: { baseUrl: 'http://127.0.0.1', duration: 1s }
load: { model: rps, target: 1 }
scenarios: [{ name: a, steps: [request: { method: GET, path: / }] }]
thresholds: [{ metric: serverTiming.the-longest-name-of-all, expect: max < 1s }]`);
    const [random, mask, whole] = [seededRandom(2), new TrafficMask(), createMeasurements(plan)];
    mask.learn('hunter22');
    const sentNames: string[] = [];
    for (let generator = 0; generator < 10; generator++) {
      const [part, timings] = [createMeasurements(plan), new ServerTimings(plan)];
      for (let response = 0; response < 50; response++) {
        const names = [`query-id-${Math.floor(random() * 99)}`, 'db', 'the-longest-name-of-all', 'hunter22', '<b>'];
        sentNames.push(...names.map((name) => `serverTiming.${name}`));
        const context = { measured: part.scenarios[0]!.steps[0]!, mask: () => mask };
        timings.record(context, { headers: () => names.map((name) => `${name};dur=1`) });
      }
      addMeasurements(whole, decodeMeasurements(sent(encodeMeasurements(part))));
    }
    const step = whole.scenarios[0]!.steps[0]!;
    const kept = metricsOf(step);
    expect(kept.size).toBe(17);
    expect([...kept.keys()].filter((name) => !name.includes('query'))).toEqual([
      'serverTiming.db',
      'serverTiming.the-longest-name-of-all',
    ]);
    for (const [name, { count }] of kept) expect(sentNames.filter((each) => each === name)).toHaveLength(count);
    expect(sentNames.filter((name) => !kept.has(name))).toHaveLength(extraCount(step, 'timingsLeftOut'));
  });
});
