import type { Plan } from '../plan.ts';

/** Returns the plan without its test data and files, for uses that send other requests than its own. */
export function withoutData({ tables: _tables, files: _files, largeFiles: _large, scenarios, ...plan }: Plan): Plan {
  return { ...plan, scenarios: scenarios.map(({ data: _data, ...scenario }) => scenario) };
}
