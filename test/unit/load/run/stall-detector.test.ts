import { describe, expect, it } from 'vitest';
import { StallDetector } from '../../../../node/src/load/run/generators/stall-detector.ts';

describe('the stall detector', () => {
  it('reports only the generator whose intervals are overdue', () => {
    const detector = new StallDetector(2, 0, 3);
    const stalled: number[][] = [];
    for (let second = 1; second <= 8; second++) {
      detector.received(0, second - 1);
      if (second <= 3) detector.received(1, second - 1);
      stalled.push([...detector.check(second * 1_000)]);
    }
    expect(stalled).toEqual([[], [], [], [], [], [], [1], [1]]);
  });

  it('expects no intervals beyond the horizon or from before the start', () => {
    const detector = new StallDetector(1, 40, 1);
    for (let check = 0; check < 50; check++) expect(detector.check(41_999)).toEqual([]);
    expect(detector.check(42_000)).toEqual([0]);
  });

  it('counts a pause of its own process as a single check, however long it was', () => {
    const detector = new StallDetector(1, 0, 2);
    expect(detector.check(600_000)).toEqual([]);
    detector.received(0, 0);
    expect(detector.check(601_000)).toEqual([]);
    expect(detector.check(602_000)).toEqual([0]);
  });
});
