import { expect, it } from 'vitest';
import { rowChoosers } from '../../../../node/src/load/schedule/compat/earlier-rows.ts';
import type { StripeTable } from '../../../../node/src/load/schedule/types.ts';
import type { DataStrategy, Plan, Scenario } from '../../../../node/src/load/plan/plan.ts';
import { seededRandom } from '../../../../node/src/load/generator/scenario/values/random.ts';
import { anEngine, type AnEngine } from '../generator/engine/an-engine.ts';
import { aPlan, aStep } from '../generator/fixtures.ts';
import { byDepth } from '../../../support/depth.ts';

const withData = (strategy: DataStrategy, rowCount: number, plan: Partial<Plan> = {}): Plan => {
  const scenario: Scenario = { name: 'a', weight: 1, steps: [aStep()], data: { table: 0, strategy } };
  return aPlan({
    scenarios: [scenario],
    tables: [{ name: 'users.csv', columns: ['name'], rowCount, rows: '' }],
    ...plan,
  });
};
const rowsOf = (engines: readonly AnEngine[]): (number | null | undefined)[] =>
  engines.flatMap(({ runner }) => runner.started.map(({ row }) => row));
const used = (engines: readonly AnEngine[]): number[] =>
  rowsOf(engines)
    .filter((row) => typeof row === 'number')
    .toSorted((a, b) => a - b);

/** Lets nodes run a plan while the stripe tables change. Each engine gets the tables before they take effect. */
function run(plan: Plan, tables: readonly StripeTable[], nodes: readonly string[]): readonly AnEngine[] {
  const engines = nodes.map((node, index) => anEngine(plan, { node, index: 0, of: 1 }, () => 20 + 7 * index));
  for (let ms = 0; ms <= plan.durationMs; ms += 10) {
    for (const { clock, engine } of engines) {
      const horizonMs = Math.min(plan.durationMs, ms + 100);
      const known = tables.filter(({ fromMs }) => fromMs <= horizonMs);
      engine.setTables(known);
      engine.extendHorizon(horizonMs);
      if (ms === 0) engine.start(0);
      clock.advanceTo(ms);
    }
  }
  return engines;
}

const change = (fromMs: number, ...slots: string[]): StripeTable => ({ fromMs, slots });

/** Under today's rules, users get unique rows through the log, which the simulation of a cluster tests. */
const users = { load: { model: 'concurrent' }, workers: 7, hasEarlierRules: true } as const;

it('with rps, each arrival of the cluster gets the next row', () => {
  const tables = [change(0, 'a', 'b'), change(2_000, 'a', 'b', 'c'), change(5_000, 'b', 'c')];
  const plan = withData('sequential', 300);
  const rows = used(run(plan, tables, ['a', 'b', 'c']));
  expect(rows).toEqual(Array.from({ length: 1000 }, (_row, index) => index % 300).toSorted((a, b) => a - b));
});

it('with rps and unique, arrivals after the last row have none', () => {
  const engines = run(withData('unique', 300), [change(0, 'a', 'b')], ['a', 'b']);
  expect(used(engines)).toEqual(Array.from({ length: 300 }, (_row, index) => index));
  expect(rowsOf(engines).filter((row) => row === null)).toHaveLength(700);
});

it('a scenario that gets few of the arrivals still uses every row in order', () => {
  const plan = withData('sequential', 40);
  const [withRows] = plan.scenarios;
  const engines = run(
    { ...plan, scenarios: [{ ...withRows!, weight: 9, data: undefined! }, withRows!] },
    [change(0, 'a')],
    ['a'],
  );
  const rows = engines[0]!.runner.started.filter(({ scenario }) => scenario === 1).map(({ row }) => row);
  expect(rows.length).toBeGreaterThan(80);
  expect(rows).toEqual(rows.map((_row, index) => index % 40));
});

it('a node that joins after billions of arrivals chooses the same rows as the others', () => {
  const plan = withData('cycle', 1_000_003);
  const scenarios = [1, 3].map((weight) => ({ ...plan.scenarios[0]!, weight }));
  const choosers = (): ReturnType<typeof rowChoosers> => rowChoosers({ ...plan, scenarios }, 1);
  const [early, late] = [choosers()[1]!, choosers()[1]!];
  const joinedAt = 5 * 2 ** 30 + 1_000;
  for (const iteration of [5, 2 ** 20, joinedAt - 500]) early.choose({ iteration, user: 0 }, 0);
  const rows = [early, late].map((rows) =>
    Array.from({ length: 50 }, (_row, at) => rows.choose({ iteration: joinedAt + at, user: 0 }, 0)),
  );
  expect(rows[0]).toEqual(rows[1]);
  expect(new Set(rows[0]).size).toBeGreaterThan(25);
});

it.each(['rps', 'concurrent'] as const)('with %s, scenarios share the rows of the same unique file', (model) => {
  const plan = withData('unique', 300, model === 'rps' ? {} : users);
  const [scenario] = plan.scenarios;
  const scenarios = [scenario!, scenario!, { ...scenario!, data: undefined! }];
  const rows = used(run({ ...plan, scenarios }, [change(0, 'a', 'b')], ['a', 'b']));
  expect(new Set(rows).size).toBe(rows.length);
  expect(rows.length).toBeGreaterThan(250);
});

it('random rows are the same on every node, and all rows occur', () => {
  const plan = withData('random', 50);
  const both = run(plan, [change(0, 'a', 'b')], ['a', 'b']);
  const rowOf = new Map(both.flatMap(({ runner }) => runner.started.map(({ iteration, row }) => [iteration, row])));
  const one = run(plan, [change(0, 'c')], ['c'])[0]!;
  expect(one.runner.started.map(({ iteration }) => rowOf.get(iteration))).toEqual(rowsOf([one]));
  expect(new Set(rowsOf([one])).size).toBe(50);
});

it('with virtual users and unique, no row is used twice while users move between nodes', () => {
  const random = seededRandom(3);
  for (let round = 0; round < byDepth({ quick: 6, all: 40 }); round++) {
    const nodes = ['a', 'b', 'c'];
    const times = Array.from({ length: 4 }, () => Math.ceil(random() * 9_000)).toSorted((a, b) => a - b);
    const tables = [0, ...times].map((fromMs) => {
      const slots = nodes.filter(() => random() < 0.7);
      return change(fromMs, ...(slots.length === 0 ? ['a'] : slots));
    });
    const rowCount = Math.ceil(random() * 5_000);
    const rows = used(run(withData('unique', rowCount, users), tables, nodes));
    expect(new Set(rows).size).toBe(rows.length);
    expect(rows.every((row) => row < rowCount)).toBe(true);
    expect(rows.length).toBeGreaterThan(0);
  }
});

it('users that move still find unused rows', () => {
  // Seven users with iterations of 20 ms and more start up to 3,500 iterations.
  const engines = run(withData('unique', 8_000, users), [change(0, 'a', 'b'), change(5_000, 'c')], ['a', 'b', 'c']);
  expect(rowsOf(engines)).not.toContain(null);
  expect(engines[2]!.runner.started.length).toBeGreaterThan(1_000);
});

it('a user who is logged in only once keeps the same row on every node', () => {
  const plan = withData('unique', 5, users);
  const scenarios = plan.scenarios.map((each) => ({ ...each, steps: [aStep({ cacheMs: 1000 }), aStep()] }));
  const engines = run({ ...plan, scenarios }, [change(0, 'a', 'b'), change(5_000, 'b')], ['a', 'b']);
  const started = engines.flatMap(({ runner }) => runner.started);
  expect(started.length).toBeGreaterThan(100);
  for (const { row, user } of started) expect(row).toBe(user < 5 ? user : null);
  expect(rowChoosers(plan, 1)).toHaveLength(1);
});
