import { describe, expect, it } from 'vitest';
import { binStartMs, type Period } from '../../../node/src/load/results/report.ts';
import {
  binOf,
  binTicks,
  clockTime,
  humpsMs,
  perSecond,
  pointsOf,
  shortMs,
} from '../../../node/src/web/charts/series.ts';

const period = (fromMs: number, toMs: number): Period => ({ fromMs, toMs }) as Period;

describe('the series of the charts', () => {
  it('have a point in the middle of each period, and break at a gap', () => {
    const points = pointsOf([period(0, 4_000), period(4_000, 5_000), period(7_000, 8_000)]);
    expect(points.map(({ x }) => x)).toEqual([2, 4.5, 6, 7.5]);
    expect(points.map((point) => point.period === null)).toEqual([false, false, true, false]);
  });

  it('divide counts by the length of their period', () => {
    expect(perSecond(120, period(8_000, 12_000))).toBe(30);
  });

  it('label round times, fewer of them in a wide range', () => {
    const labels = (fromMs: number, toMs: number): string[] =>
      binTicks(binOf(fromMs), binOf(toMs), 6).map((bin) => shortMs(binStartMs(bin)));
    expect(labels(4, 60)).toEqual(['5 ms', '10 ms', '20 ms', '50 ms']);
    expect(labels(0.05, 20_000)).toEqual(['0.1 ms', '1 ms', '10 ms', '100 ms', '1 s', '10 s']);
    expect([5_000, 750_000, 3_723_000].map(clockTime)).toEqual(['0:05', '12:30', '1:02:03']);
  });

  it('tell two humps from a ragged one, and from outliers', () => {
    const peaks = (counts: number[]): number[] => humpsMs({ first: 40, counts }).map((ms) => Math.floor(binOf(ms)));
    expect(peaks([5, 80, 10, 0, 0, 2, 20, 3])).toEqual([41, 46]);
    expect(peaks([5, 40, 25, 60, 30, 35, 4])).toEqual([43]);
    expect(peaks([5, 200, 10, 0, 0, 1])).toEqual([41]);
    expect(peaks([])).toEqual([]);
  });
});
