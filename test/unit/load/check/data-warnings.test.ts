import { expect, it } from 'vitest';
import { dataWarnings } from '../../../../node/src/load/check/warnings/data-warnings.ts';
import type { DataStrategy, Plan } from '../../../../node/src/load/plan/plan.ts';
import { aPlan, aStep } from '../generator/fixtures.ts';

const warnings = (rowCount: number, strategy: DataStrategy, plan: Partial<Plan> = {}, cacheMs?: number): number => {
  const step = aStep(cacheMs === undefined ? {} : { cacheMs });
  const common = { name: 'a', weight: 1 };
  const scenarios = [
    { ...common, steps: [step, aStep()], data: { table: 0, strategy } },
    { ...common, name: 'b', steps: [aStep()] },
  ];
  const tables = [{ name: 'users.csv', columns: ['id'], rowCount, rows: '' }];
  return dataWarnings(aPlan({ scenarios, tables, ...plan })).length;
};

it('warns if the rows of a unique file will not suffice', () => {
  // Half of 1,000 arrivals.
  expect([499, 500].map((rows) => warnings(rows, 'unique'))).toEqual([1, 0]);
  expect(warnings(1, 'cycle')).toBe(0);
  const users = { load: { model: 'concurrent' }, workers: 7 } as const;
  expect([6, 7].map((rows) => warnings(rows, 'unique', users, 1000))).toEqual([1, 0]);
  expect(warnings(1, 'unique', users)).toBe(0);
});
