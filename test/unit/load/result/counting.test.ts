import { expect, it } from 'vitest';
import { copySeries, emptySeries, extendSeries } from '../../../../node/src/load/aggregate/counting.ts';
import { zeroCounts } from '../../../../node/src/load/measure/measurements.ts';

it('counts an interval without copying the series, which grow for days, and leaves their original alone', () => {
  const own = copySeries(emptySeries);
  const interval = { number: 2, final: false, inFlight: 1, books: { ...zeroCounts(), fired: 5, answered: 4 } };
  const extended = extendSeries(own, { scenarios: [] }, [interval], []);
  expect(extended).toMatchObject({ firedPerSecond: [0, 0, 5], endedPerSecond: [0, 0, 4] });
  expect(extended.firedPerSecond).toBe(own.firedPerSecond);
  expect(emptySeries.firedPerSecond).toEqual([]);
});
