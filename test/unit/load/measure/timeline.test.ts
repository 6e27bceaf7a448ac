import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createMeasurements } from '../../../../node/src/load/measure/merge.ts';
import { binStartMs, type RunPeriod } from '../../../../node/src/load/result/schema/report.ts';
import { recentFigures, withTimelines } from '../../../../node/src/load/aggregate/periods.ts';
import {
  emptyTimeline,
  withSecond,
  type MeasuredSecond,
  type Timeline,
} from '../../../../node/src/load/measure/timeline/timeline.ts';
import { byDepth } from '../../../support/depth.ts';
import { SparseHistogram } from '../../../../node/src/load/measure/histogram/sparse-histogram.ts';

interface Given {
  readonly second: number;
  readonly region?: string;
  readonly steps?: number;
  /** Of each step. */
  readonly responsesUs?: readonly number[];
  readonly timeouts?: number;
  readonly waiting?: number;
}

function measured({
  second,
  region = 'eu',
  steps = 1,
  responsesUs = [],
  timeouts = 0,
  waiting = 0,
}: Given): MeasuredSecond {
  const measurements = createMeasurements({ scenarios: [{ steps: Array.from({ length: steps }) }] });
  for (const step of measurements.scenarios[0]!.steps) {
    for (const us of responsesUs) step.responseUs.record(us);
    Object.assign(step, { requests: responsesUs.length + timeouts, failed: timeouts, waiting });
    if (waiting > 0 && responsesUs.length + timeouts === 0) (step.longWaitsUs = new SparseHistogram()).record(1e6);
    if (timeouts > 0) step.errors.set('timeout_error', timeouts);
  }
  return { second, region, measurements, iterations: { started: responsesUs.length, dropped: 0, inFlight: waiting } };
}

const timelineOf = (seconds: readonly Given[]): Timeline => seconds.map(measured).reduce(withSecond, emptyTimeline);
const periodsOf = (timeline: Timeline): readonly RunPeriod[] =>
  withTimelines({ scenarios: [], regions: [] }, timeline, Infinity).timeline;
const times = (count: number, us: number): number[] => Array.from({ length: count }, () => us);

describe('the timeline', () => {
  it('merges the histograms of the nodes instead of averaging their percentiles', () => {
    const [period] = periodsOf(
      timelineOf([
        { second: 0, region: 'eu', responsesUs: times(980, 10_000) },
        { second: 0, region: 'us', responsesUs: times(20, 2_000_000), timeouts: 3 },
      ]),
    );
    expect(period).toMatchObject({ fromMs: 0, toMs: 1_000, requests: 1_003, failed: 3, errors: { timeout_error: 3 } });
    expect(period!.response).toMatchObject({ count: 1_000, min: 10, mean: 49.8, max: 2_000 });
    expect(period!.response.p95).toBeCloseTo(10, 0);
    expect(period!.response.p99).toBeGreaterThan(1_950);
    const { first, counts } = period!.histogram;
    const humps = counts.flatMap((count, at) => (count > 0 ? [[count, first + at] as const] : []));
    expect(humps.map(([count]) => count)).toEqual([980, 20]);
    expect(humps.map(([, bin]) => [10, 2_000].find((ms) => binStartMs(bin) <= ms && ms < binStartMs(bin + 1)))).toEqual(
      [10, 2_000],
    );
  });

  it('has percentiles within 2.5 % of the true ones', () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 100, max: 60_000_000 }), { minLength: 1, maxLength: 300 }), (values) => {
        const { response } = periodsOf(timelineOf([{ second: 0, responsesUs: values }]))[0]!;
        const sorted = values.toSorted((a, b) => a - b);
        for (const [name, q] of [
          ['p50', 0.5],
          ['p90', 0.9],
          ['p95', 0.95],
          ['p99', 0.99],
        ] as const) {
          const trueMs = sorted[Math.ceil(q * sorted.length) - 1]! / 1_000;
          expect(Math.abs(response[name] / trueMs - 1)).toBeLessThan(0.025);
        }
      }),
    );
  });

  it('does not depend on the order in which the nodes report, even if their seconds have been merged since', () => {
    const second = fc.record({
      second: fc.integer({ min: 0, max: 5_000 }),
      region: fc.constantFrom('eu', 'us', 'asia', 'africa', '__proto__'),
      steps: fc.constant(7),
      responsesUs: fc.array(fc.integer({ min: 0, max: 1e7 }), { maxLength: 3 }),
      timeouts: fc.nat(2),
    });
    fc.assert(
      fc.property(fc.array(second, { maxLength: 60, size: 'max' }), (seconds) => {
        expect(timelineOf(seconds)).toEqual(timelineOf(seconds.toSorted((a, b) => a.second - b.second)));
      }),
      { numRuns: byDepth({ quick: 8, all: 30 }) },
    );
  });

  it('keeps every request of 24 hours in 600 periods, with the last two minutes by the second', () => {
    let timeline = emptyTimeline;
    // Hours in which nothing changes would only make the test slow.
    const seconds = Array.from({ length: 86_400 }, (_, at) => at).filter((at) => at % 16 === 0 || at > 86_000);
    for (const second of seconds) timeline = withSecond(timeline, measured({ second, responsesUs: [1 + second] }));
    const periods = periodsOf(timeline);
    expect(periods.length).toBeLessThanOrEqual(600);
    expect(periods.length).toBeGreaterThan(360);
    expect(periods.reduce((sum, { response }) => sum + response.count, 0)).toBe(seconds.length);
    expect(periods.slice(-120).every(({ fromMs, toMs }) => toMs - fromMs === 1_000)).toBe(true);
    expect(periods.every(({ fromMs }, at) => at === 0 || periods[at - 1]!.toMs <= fromMs)).toBe(true);
  });

  it('keeps fewer periods for each step and region if there are many', { tags: 'long' }, () => {
    const timeline = timelineOf(
      Array.from({ length: 200 }, (_, second) => ({ second, region: `r${second % 40}`, steps: 100, responsesUs: [9] })),
    );
    expect(timeline.steps.flat().length).toBeLessThanOrEqual(2_400);
    for (const series of timeline.steps) expect(series.reduce((sum, span) => sum + span.requests, 0)).toBe(200);
    expect(timeline.regions.flatMap(({ series }) => series).reduce((sum, span) => sum + span.requests, 0)).toBe(20_000);
    expect(timeline.run).toHaveLength(200);
  });
});

describe('the figures of now', () => {
  const healthy = (second: number): Given => ({ second, responsesUs: times(50, 20_000), waiting: 1 });
  const now = (seconds: readonly Given[]) => recentFigures(timelineOf(seconds).run, seconds.length);

  it('forget what is older than five seconds', () => {
    const slow = { second: 0, responsesUs: times(50, 900_000), timeouts: 7 };
    expect(now([slow, ...[1, 2, 3, 4].map(healthy)])).toMatchObject({ failed: 7, response: { max: 900 } });
    expect(now([slow, ...[1, 2, 3, 4, 5].map(healthy)])).toMatchObject({
      fromMs: 1_000,
      toMs: 6_000,
      started: 250,
      failed: 0,
      waiting: 1,
      silentMs: 0,
      response: { max: 20 },
    });
  });

  it('show a target that stands still from its first silent second on, also while requests time out', () => {
    expect(now([healthy(0), { second: 1, waiting: 50 }])).toMatchObject({ silentMs: 1_000, waiting: 50, inFlight: 50 });
    const later = [1, 2, 3, 4, 5, 6].map((second) => ({ second, waiting: 100, timeouts: second > 2 ? 50 : 0 }));
    expect(now([healthy(0), ...later])).toMatchObject({ silentMs: 6_000, failed: 200, response: { count: 0 } });
    expect(now([healthy(0), ...later, healthy(7)])).toMatchObject({ silentMs: 0 });
  });

  it('do not take a stream that sends events for a silent target', () => {
    const { run } = timelineOf([0, 1, 2].map((second) => ({ second, waiting: 1 })));
    const streaming = run.map((span) => ({ ...span, events: 4 }));
    expect([run, streaming].map((series) => recentFigures(series, 3)!.silentMs)).toEqual([2_000, 0]);
  });

  it('do not take a pause of the load for a silent target', () => {
    expect(now([{ second: 0, responsesUs: [5] }, { second: 1 }, { second: 2, waiting: 1 }])).toMatchObject({
      silentMs: 0,
    });
  });

  it('leave out the seconds that some node has not reported yet', () => {
    expect(recentFigures(timelineOf([0, 1, 2].map(healthy)).run, 2)).toMatchObject({ toMs: 2_000, started: 100 });
    expect(recentFigures(timelineOf([healthy(0)]).run, 0)).toBeNull();
  });
});
