import type { Plan } from '../plan.ts';

/** Returns the plan without its test data, files, code, setup and teardown, for warm-ups and standby load. */
export function withoutData(given: Plan): Plan {
  const {
    tables: _tables,
    sets: _sets,
    files: _files,
    code: _code,
    largeFiles: _large,
    setup: _setup,
    teardown: _teardown,
    ...plan
  } = given;
  return { ...plan, scenarios: plan.scenarios.map(({ data: _data, sets: _used, ...scenario }) => scenario) };
}
