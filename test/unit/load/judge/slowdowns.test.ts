import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { headlineOf } from '../../../../node/src/load/judge/findings/headline.ts';
import { slowdownsOf } from '../../../../node/src/load/judge/slowdowns.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import type { MetricPeriod, Slowdown } from '../../../../node/src/load/result/schema/report.ts';
import { mapSteps } from '../../../../node/src/load/aggregate/report-input.ts';
import { mixedInput } from '../result/mixed-sample.ts';

/** Its export is on from second 20 to second 30. */
const report = buildReport(mixedInput());

type Times = Readonly<Record<'pool' | 'query' | 'network', number>>;

/** Gives each second of the first step `count` responses with these mean times. */
function slowdownsWith(timesAt: (second: number) => Partial<Times>, count = 50, seconds = 40): readonly Slowdown[] {
  const figures = (ms: number): MetricPeriod => ({ count, sum: ms * count, min: ms, mean: ms, max: ms });
  const [first] = report.timeline!;
  const timeline = Array.from({ length: seconds }, (_, second) => {
    const { pool = 0, query = 8, network = 2 } = timesAt(second);
    const timings = Object.entries({ total: pool + query + 1, pool, query });
    return {
      ...first!,
      fromMs: second * 1_000,
      toMs: (second + 1) * 1_000,
      response: { ...first!.response, count, mean: pool + query + network },
      metrics: Object.fromEntries(timings.map(([name, ms]) => [`serverTiming.${name}`, figures(ms)])),
    };
  });
  const metrics = Object.keys(timeline[0]!.metrics).map((name) => ({ name, type: 'time' as const, ...figures(1) }));
  const scenarios = mapSteps(report.scenarios, (step, at) => (at === 0 ? { ...step, timeline, metrics } : step));
  return slowdownsOf({ ...report, scenarios }, []).slowdowns ?? [];
}

const between = (from: number, to: number, times: Partial<Times>) => (second: number) =>
  second >= from && second < to ? times : {};

it('names the innermost timing that explains a slowdown, and the load that came with it', () => {
  const slowdowns = slowdownsWith(between(20, 30, { pool: 360, query: 48 }));
  expect(headlineOf({ ...report, slowdowns, findings: [] }).notes[0]).toBe(
    'from 0:20 to 0:30, while load "export" ran, step "read" slowed from 10.0 ms to 410 ms on average. ' +
      'The server timing "pool" explains 90 % of that: it rose from 0.00 ms to 360 ms',
  );
});

it('finds a slowdown of the server beside a larger one of the network', () => {
  const slowdowns = slowdownsWith((second) =>
    second < 2 ? { network: 2_500 } : between(20, 30, { pool: 400 })(second),
  );
  expect(slowdowns).toMatchObject([{ fromMs: 20_000, timing: { name: 'serverTiming.pool' } }]);
});

it('blames no load for a slowdown at another time, or for steady growth', () => {
  const query = { timing: { name: 'serverTiming.query' }, during: [] };
  expect(slowdownsWith(between(5, 15, { query: 90 }))).toMatchObject([{ ...query, fromMs: 5_000, toMs: 15_000 }]);
  expect(slowdownsWith((second) => ({ query: 8 + second * 5 }))).toMatchObject([{ ...query, toMs: 40_000 }]);
});

it.for<[string, ReturnType<typeof between>]>([
  ['time that the server did not measure', between(20, 30, { pool: 100, network: 200 })],
  ['a timing that is always large', () => ({ query: 900 })],
  ['a single slow second', between(20, 21, { pool: 900 })],
  ['a few milliseconds', between(20, 30, { pool: 4 })],
])('says nothing about %s', ([, timesAt]) => expect(slowdownsWith(timesAt)).toEqual([]));

it.for([1, 3, 10])(
  'takes no streak of cache misses for a slowdown, at %i requests per second',
  { tags: 'long' },
  (count) => {
    for (let run = 0; run < 20; run++) {
      const misses = (second: number): number =>
        createHash('sha256')
          .update(`${run} ${second}`)
          .digest()
          .subarray(0, count)
          .filter((byte) => byte < 100).length;
      expect(slowdownsWith((second) => ({ query: (200 * misses(second)) / count }), count, 600)).toEqual([]);
    }
  },
);
