import { expect, it } from 'vitest';
import { changedLoads, changedTerms } from '../../../../node/src/load/schedule/requested-change.ts';
import { latestTerms } from '../../../../node/src/load/schedule/schedule-tables.ts';
import { mix, rate } from '../plan/a-mix.ts';
import { planOf } from '../plan/a-plan.ts';

const points = [
  { atMs: 0, value: 10, total: 0 },
  { atMs: 60_000, value: 50, total: 1_800 },
];
const ramp = {
  ratePerSecond: 50,
  workers: 200,
  durationMs: 60_000,
  curve: { model: 'ramp', points },
} as const;
const users = { ratePerSecond: null, workers: 5, durationMs: 60_000 };

it('a new rate replaces a curve, and a new duration keeps it', () => {
  expect(changedTerms(ramp, { ratePerSecond: 7.5 }, 0)).toEqual({
    ratePerSecond: 7.5,
    workers: 200,
    durationMs: 60_000,
  });
  expect(changedTerms(ramp, { durationMs: 90_000 }, 0)).toEqual({ ...ramp, durationMs: 90_000 });
  expect(changedTerms(users, { users: 9 }, 0)).toEqual({ ...users, workers: 9 });
});

it.each([
  [ramp, { users: 3 }, 'has a rate'],
  [users, { ratePerSecond: 3 }, 'has users'],
  [users, { users: 2.5 }, 'whole number'],
  [users, { users: 1_000_001 }, 'from 1 to 1000000'],
  [ramp, { ratePerSecond: 0 }, 'from 0.001 to 10000000'],
  [ramp, { durationMs: 30_000 }, 'counts from the start of the run, so it must be more than 38 s'],
  [ramp, { durationMs: -1 }, 'the duration'],
])('refuses a load that a plan could not have (%#)', (terms, change, why) => {
  expect(() => changedTerms(terms, change, 37_200)).toThrow(why);
});

it('refuses a duration that would leave out a late load', () => {
  const plan = planOf(mix([rate(1), rate(1, 'after: 30s')]));
  const changeTo = (durationMs: number) => changedLoads(plan, latestTerms(plan, []), { durationMs }, 5_000);
  expect(() => changeTo(30_000)).toThrow('the load of b starts at 0:30');
  expect(changeTo(31_000)).toMatchObject([{ durationMs: 31_000 }, { durationMs: 31_000 }]);
});
