import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { backoffMs, sharedServiceBackoff } from '../../../node/src/lib/async/backoff.ts';

describe('the pause after consecutive failures', () => {
  it('doubles up to the maximum', () => {
    expect([1, 2, 3, 6, 7, 10_000].map((failures) => backoffMs(failures, () => 0, sharedServiceBackoff))).toEqual([
      1_000, 2_000, 4_000, 30_000, 30_000, 30_000,
    ]);
    expect(backoffMs(3, () => 0, { firstMs: 7, maxMs: 20 })).toBe(20);
  });

  it('is shortened by up to half at random', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 100 }), fc.double({ min: 0, max: 1, noNaN: true }), (failures, random) => {
        const fullMs = backoffMs(failures, () => 0, sharedServiceBackoff);
        const pauseMs = backoffMs(failures, () => random, sharedServiceBackoff);
        expect(pauseMs).toBeCloseTo(fullMs * (1 - random / 2));
      }),
    );
  });
});
