// docs/reference/load.md: how many iterations start, when, and with which numbers.
import { check, checkEqual } from '../difference.ts';
import {
  loadOf,
  mentions,
  millisecondsOf,
  peakUsers,
  runningScenarios,
  sum,
  type Load,
  type Plan,
  type Scenario,
} from '../plan.ts';
import type { Exchange } from '../target.ts';
import { checkArrivals, timedSetOf } from './arrivals.ts';
import { startOf, type Iteration, type Replay } from './iteration.ts';
import { hasLastingUsers, usesOf } from './rows.ts';

const lengthOf = (plan: Plan, { duration, stages, after }: Load): number =>
  millisecondsOf(duration) ||
  sum((stages ?? []).map((stage) => millisecondsOf(stage.duration))) ||
  millisecondsOf(plan.config.duration) - millisecondsOf(after);

/** Returns null if the number depends on the target. */
function plannedIterations(plan: Plan, load: Load, scenarios: readonly Scenario[]): number | null {
  const { iterations, iterationsPerUser, stages, start = 0 } = load;
  if (load.model === 'timestamps') return timedSetOf(plan, load).rows.length;
  if (iterations === 'rows')
    return usesOf(plan).find(({ readers }) => readers.includes(scenarios[0]!))!.set.rows.length;
  if (iterations !== undefined) return iterations;
  if (load.model === 'concurrent') return iterationsPerUser === undefined ? null : iterationsPerUser * load.users!;
  if (stages)
    return sum(
      stages.map(
        ({ target, duration }, at) => ((target + (stages[at - 1]?.target ?? start)) * millisecondsOf(duration)) / 2_000,
      ),
    );
  return ((load.target ?? (load.min! + 2 * load.max!) / 3) * lengthOf(plan, load)) / 1_000;
}

/** `unseen` counts the iterations of each scenario that sent nothing, because they got no row. */
export function checkLoads(run: Replay, unseen: ReadonlyMap<Scenario, number>, isStopped: boolean): void {
  const { plan, iterations: all } = run;
  const numbers = all.map(({ number }) => number);
  checkEqual(numbers, [...new Set(numbers)], 'no iteration number is used twice', 'the run');
  for (const [load, scenarios] of Map.groupBy(runningScenarios(plan), (each) => loadOf(plan, each))) {
    const name = `the load of ${scenarios[0]!.name}`;
    const iterations = all.filter(({ scenario }) => scenarios.includes(scenario));
    const counts = scenarios.map(
      (each) => iterations.filter(({ scenario }) => scenario === each).length + unseen.get(each)!,
    );
    const isWhole = !isStopped && sum(counts) === iterations.length;
    const planned = isStopped ? null : plannedIterations(plan, load, scenarios);
    if (planned !== null) {
      check(
        Math.abs(sum(counts) - planned) < 1,
        'a load runs its iterations',
        `${name} ran ${sum(counts)} of ${planned}`,
      );
      const weights = scenarios.map(({ weight = 1 }) => weight);
      const shares = weights.map((weight) => (sum(counts) * weight) / sum(weights));
      check(
        shares.every((share, at) => Math.abs(share - counts[at]!) <= 1),
        'weights divide a load exactly',
        `${name} ran ${counts.join()} for the weights ${weights.join()}`,
      );
    }
    const users = [...Map.groupBy(iterations, ({ user }) => user).values()];
    const isShared = all.some(
      (other) => !iterations.includes(other) && users.some(([first]) => first!.user === other.user),
    );
    check(!isShared, 'a user belongs to one load', name);
    if (load.model === 'concurrent')
      check(users.length <= peakUsers(load), 'a load has its users', `${name} had ${users.length}`);
    else
      for (const [first, second] of users)
        check(!second || hasLastingUsers(plan, first!.scenario), 'with a rate, each iteration is a new user', name);
    checkOrder(run, load, iterations);
    if (!isWhole) continue;
    if (load.users !== undefined && load.iterations === undefined && !mayLackRows(run, scenarios))
      checkEqual(users.length, load.users, 'a load has its users', name);
    for (const { length } of users)
      checkEqual(length, load.iterationsPerUser ?? length, 'each user runs its iterations', name);
    for (const scenario of scenarios)
      checkScenarioNumbers(
        iterations.filter((each) => each.scenario === scenario),
        planned !== null,
      );
    if (mayWait(plan, scenarios)) continue;
    checkTimes(run, load, users, name);
    if (load.model !== 'concurrent') checkArrivals(plan, load, iterations.map(startOf), run.toleranceMs);
  }
}

/** An iteration may wait for the leader to hand out its row or its number. */
const mayWait = (plan: Plan, scenarios: readonly Scenario[]): boolean =>
  mentions(plan, 'unique') || mentions(scenarios, 'scenarioIteration');

/** Checks that two complete runs of a plan had the same random arrivals. Returns how many loads it has compared. */
export function checkSamePattern(one: Replay, other: Replay): number {
  const { plan, toleranceMs } = one;
  const loads = [...Map.groupBy(runningScenarios(plan), (each) => loadOf(plan, each))].filter(
    ([load, scenarios]) => load.arrivals === 'random' && !mayWait(plan, scenarios),
  );
  const promise = 'random arrivals are the same in every run';
  for (const [, scenarios] of loads) {
    const ofLoad = ({ iterations }: Replay) => iterations.filter(({ scenario }) => scenarios.includes(scenario));
    const namesOf = (run: Replay) => ofLoad(run).map(({ scenario }) => scenario.name);
    checkEqual(namesOf(other), namesOf(one), promise, 'the scenarios');
    const shifts = ofLoad(one).map((each, at) => Math.round(startOf(ofLoad(other)[at]!) - startOf(each)));
    check(Math.max(...shifts) - Math.min(...shifts) <= toleranceMs, promise, `they moved by ${shifts.join()} ms`);
  }
  return loads.length;
}

/** docs/reference/data.md: a user may wait for a unique row until its load ends. */
const mayLackRows = ({ plan, iterations }: Replay, scenarios: readonly Scenario[]): boolean =>
  usesOf(plan).some(
    ({ set, readers }) =>
      set.strategy === 'unique' &&
      readers.some((each) => scenarios.includes(each)) &&
      (mentions(readers, 'nextRow') ||
        iterations.filter(({ scenario }) => readers.includes(scenario)).length >= set.rows.length),
  );

export function checkStop({ plan, iterations }: Replay, exchanges: readonly Exchange[], isStopped: boolean): void {
  const stopMs = exchanges[(plan.stopsAtRequest ?? 0) - 1]?.atMs ?? Infinity;
  check(!isStopped || stopMs < Infinity || plan.thresholds !== undefined, 'a run completes', 'nothing has stopped it');
  check(
    iterations.every((each) => startOf(each) <= stopMs + 1_000),
    'a stop ends the load within a second',
    'an iteration began later',
  );
  for (const { scenario: name } of plan.thresholds ?? [])
    if (iterations.some(({ scenario, hasFailed }) => hasFailed && scenario.name === name))
      check(
        !iterations.some(({ scenario }) => scenario.load?.afterScenario === name),
        'abortOnFail keeps the next load from starting',
        `${name} has failed`,
      );
}

function checkScenarioNumbers(iterations: readonly Iteration[], isPlanned: boolean): void {
  const numbers = iterations.flatMap(
    ({ exchanges }) => exchanges.find(({ marks }) => marks['number'])?.marks['number'] ?? [],
  );
  const hasGap = isPlanned && numbers.some((each) => Number(each) >= iterations.length);
  check(
    new Set(numbers).size === numbers.length && !hasGap,
    'scenarioIteration gives each number once',
    numbers.join(),
  );
}

function checkOrder(
  { plan, iterations: all, stops, toleranceMs }: Replay,
  load: Load,
  iterations: readonly Iteration[],
): void {
  const named = (name?: string) => plan.scenarios.find((each) => each.name === name);
  let awaited = named(load.afterScenario);
  while (awaited && !runningScenarios(plan).includes(awaited)) awaited = named(loadOf(plan, awaited).afterScenario);
  if (awaited === undefined) return;
  const ends = [...all, ...stops]
    .filter(({ scenario }) => loadOf(plan, scenario) === loadOf(plan, awaited))
    .map(({ endMs }) => endMs);
  const pauseMs = Math.min(...iterations.map(startOf)) - Math.max(...ends);
  check(
    pauseMs >= Math.max(0, millisecondsOf(load.after) - toleranceMs),
    'a load waits for the one before it',
    `the pause after ${awaited.name} was ${pauseMs} ms`,
  );
}

function checkTimes({ plan, toleranceMs }: Replay, load: Load, users: readonly Iteration[][], name: string): void {
  const startsOf = (iterations: readonly Iteration[]) => iterations.map(startOf).sort((one, other) => one - other);
  const gapsOf = (starts: readonly number[]) => starts.slice(1).map((ms, at) => Math.round(ms - starts[at]!));
  const starts = startsOf(users.flat());
  if ((load.iterations ?? load.iterationsPerUser ?? load.times) === undefined)
    check(
      starts.every((ms) => ms - starts[0]! <= lengthOf(plan, load) + toleranceMs),
      'no iteration starts after its load',
      name,
    );
  const pacingMs = millisecondsOf(typeof load.pacing === 'object' ? load.pacing.min : load.pacing);
  for (const gaps of users.map((each) => gapsOf(startsOf(each))))
    check(
      gaps.every((ms) => ms >= pacingMs - toleranceMs),
      'a user keeps its pacing',
      `${name} had the gaps ${gaps.join()}`,
    );
}
