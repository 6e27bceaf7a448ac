import { describe, expect, it } from 'vitest';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { shortTestWarning, typicalValue } from '../../../../node/src/load/judge/baseline/margin.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { Random } from '../../../simulation/world/random.ts';
import { planOf } from '../plan/a-plan.ts';
import { input } from '../result/sample.ts';

const sample = buildReport(input());
const thresholdOf = (condition: string) =>
  planOf(`config: { baseUrl: 'https://shop.example', duration: 10s }
load: { model: rps, target: 20 }
scenarios: [{ name: a, steps: [{ request: { path: /a } }] }]
thresholds: [{ metric: responseTime, expect: ${condition} }]`).baselineThresholds![0]!;

/** A run with 20 of these times a second. */
function runOf(timesMs: readonly number[], atLeast?: readonly string[]): RunReport {
  const sorted = timesMs.toSorted((one, other) => one - other);
  const at = (share: number) => sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)]!;
  const percentiles = { min: at(0), p50: at(0.5), p90: at(0.9), p95: at(0.95), p99: at(0.99), p999: at(0.999) };
  const response = { ...percentiles, max: at(1), mean: at(0.5), count: sorted.length, atLeast };
  return {
    ...sample,
    run: { ...sample.run, durationMs: sorted.length * 50 },
    totals: { ...sample.totals, response },
  } as never;
}

it('equal times need no longer test', () => {
  const run = runOf(Array.from({ length: 200 }, () => 100));
  expect(shortTestWarning([thresholdOf('p95 < baseline + 20%')], [run], 10_000)).toBeNull();
});

describe('the typical value', () => {
  const threshold = thresholdOf('p95 < baseline + 20%');

  it.each([
    [[47], 47],
    [[32, 46], 39],
    [[47, 32, 460], 47],
    [[44, 47, 32, 46, 45], 45],
  ])('of %j is %d', (timesMs, value) => {
    expect(
      typicalValue(
        threshold,
        timesMs.map((ms) => runOf([ms])),
      ),
    ).toMatchObject({ value, isLowerBound: false });
  });

  it('is a lower bound only if one could move it', () => {
    const isLowerBound = (boundMs: number) =>
      typicalValue(threshold, [runOf([10]), runOf([20]), runOf([boundMs], ['p95'])]);
    expect([5, 15, 25].map(isLowerBound)).toMatchObject([true, true, false].map((is) => ({ isLowerBound: is })));
  });

  it('leaves out the runs that lack the figure', () => {
    expect(typicalValue(threshold, [runOf([]), runOf([30])])).toMatchObject({ value: 30 });
    expect(typicalValue(threshold, [runOf([])])).toBe('the baseline has not measured this');
  });
});

describe('a test is too short for its margin', () => {
  const normal = (random: Random) =>
    Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next());
  const shapes: Record<string, (random: Random) => number> = {
    'a long tail': (random) => 80 * Math.exp(1.06 * normal(random)),
    'a short tail': (random) => 200 * Math.exp(0.3 * normal(random)),
    'a cache': (random) => (random.chance(0.8) ? 20 : 2_000) * Math.exp(0.2 * normal(random)),
  };
  const cases = Object.keys(shapes).flatMap((shape) =>
    (['p50', 'p95', 'p99'] as const).map((rank) => [rank, shape] as const),
  );

  it.each(cases)('if chance often fails its %s, and not if it never does: %s', (rank, shape) => {
    const random = new Random(1, shape);
    const threshold = thresholdOf(`${rank} < baseline + 20%`);
    const checked = [40, 100, 200, 1_000].filter((count) => {
      const runs = Array.from({ length: 105 }, () =>
        runOf(Array.from({ length: count }, () => shapes[shape]!(random))),
      );
      const trials = runs.slice(5).map(({ totals }, at) => {
        const before = runs.slice(at, at + 5);
        const medianMs = before.map((run) => run.totals.response[rank]).sort((one, other) => one - other)[2]!;
        return {
          fails: totals.response[rank] > medianMs * 1.2,
          warns: shortTestWarning([threshold], before, count * 50),
        };
      });
      const [failures, warnings] = [trials.filter(({ fails }) => fails), trials.filter(({ warns }) => warns)];
      if (failures.length >= 10) expect(warnings.length, `${count} requests`).toBeGreaterThanOrEqual(75);
      if (failures.length === 0) expect(warnings.length, `${count} requests`).toBeLessThanOrEqual(25);
      return failures.length >= 10 || failures.length === 0;
    });
    expect(checked).not.toEqual([]);
  });

  it('until it lasts as long as the warning says', () => {
    const random = new Random(2, 'advice');
    const runs = [1, 2, 3, 4, 5].map(() => runOf(Array.from({ length: 200 }, () => shapes['a long tail']!(random))));
    const warningOf = (condition: string, durationMs = 10_000) =>
      shortTestWarning([thresholdOf(condition)], runs, durationMs);
    const [, percent, seconds] = /by about (\d+) %; .* last (\d+) s$/.exec(warningOf('p95 < baseline + 20%')!)!;
    // The exact standard error is 15.8 %.
    expect(Math.abs(Number(percent) - 16)).toBeLessThan(5);
    expect(warningOf('p95 < baseline + 20%', Number(seconds) * 1_000)).toBeNull();
    for (const other of ['p95 < baseline + 1s', 'p95 < baseline - 10%', 'p95 <= baseline', 'max < baseline + 1%'])
      expect(warningOf(other), other).toBeNull();
  });
});
