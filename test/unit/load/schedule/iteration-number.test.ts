import { expect, it } from 'vitest';
import { firstCountFrom, iterationNumber } from '../../../../node/src/load/schedule/iteration-number.ts';
import { planLimits } from '../../../../node/src/load/plan/limits.ts';

it.each([1, 10_000, 10_001, 50_000, planLimits.workers])(
  'with %i users in the plan, no number is shared with added users or reaches 2^53 in the longest run',
  (usersInPlan) => {
    const last = (user: number): number =>
      iterationNumber(user, firstCountFrom(planLimits.durationMs, user, usersInPlan), usersInPlan);
    expect(last(usersInPlan - 1)).toBeLessThan(2 ** 51);
    expect(firstCountFrom(1, usersInPlan - 1, usersInPlan)).toBeGreaterThanOrEqual(1);
    if (usersInPlan === planLimits.workers) return;
    expect(iterationNumber(usersInPlan, 0, usersInPlan)).toBeGreaterThanOrEqual(2 ** 51);
    expect(last(planLimits.workers - 1)).toBeLessThan(2 ** 52);
    expect(Number.isSafeInteger(last(2 ** 14 - 1))).toBe(true);
  },
);

it('continues the numbers of a planned user and of an added one on another node', () => {
  expect(iterationNumber(7, firstCountFrom(1_000.5, 7, 10_000), 10_000)).toBe(100_100 * 10_000 + 7);
  expect(iterationNumber(9_999, firstCountFrom(5, 9_999, 10), 10)).toBe(2 ** 52 + 500 * 2 ** 14 + 9_999);
});
