// Which rows the iterations may get. This is stricter about their order than docs/reference/data.md.
import { check } from '../difference.ts';
import {
  dataOf,
  flatten,
  innerSteps,
  loadOf,
  mentions,
  peakUsers,
  runningScenarios,
  sum,
  stepsOf,
  type DataSet,
  type Load,
  type Plan,
  type Scenario,
  type Step,
} from '../plan.ts';
import { startOf, type Iteration, type Replay } from './iteration.ts';

export const isKeptByUser = (scenario: Scenario, set: DataSet): boolean =>
  set.per === 'user' || (set === scenario.dataFile && stepsOf(scenario).some(({ cache }) => cache));

/** An iteration starts without a row if `nextRow` comes before every use of the set. */
export function startsWithRow(scenario: Scenario, prefix: string): boolean {
  function readsFirst(steps: readonly Step[] = []): boolean {
    for (const step of steps) {
      if (`${step.nextRow!}.` === prefix) return false;
      const { steps: inner, else: otherwise, include, parallel, ...own } = step;
      if (mentions(own, prefix) || [inner, otherwise, include, parallel].some((each) => readsFirst(each))) return true;
      if (alwaysTakes(step)) return false;
    }
    return false;
  }
  const alwaysTakes = (step: Step): boolean =>
    `${step.nextRow!}.` === prefix ||
    (step.if === undefined
      ? !step.forEach && innerSteps(step).some(alwaysTakes)
      : [step.steps ?? step.include, step.else].every((each) => each?.some(alwaysTakes)));
  const lists = [scenario.onStart, scenario.steps, scenario.finally, scenario.onStop];
  return prefix === 'file_' || mentions(scenario.auth, prefix) || lists.some((each) => readsFirst(each));
}

/** A data set, and who reads it. */
export interface Use {
  readonly set: DataSet;
  readonly prefix: string;
  readonly readers: Scenario[];
}

export function usesOf(plan: Plan): Use[] {
  const uses = new Map<DataSet, Use>();
  for (const scenario of runningScenarios(plan))
    for (const [prefix, set] of dataOf(plan, scenario))
      if (prefix === 'file_' || mentions(scenario, prefix))
        uses.set(set, { set, prefix, readers: [...(uses.get(set)?.readers ?? []), scenario] });
  return [...uses.values()];
}

/** With a rate, only these users keep their number from one iteration to the next. */
export const hasLastingUsers = (plan: Plan, scenario: Scenario): boolean =>
  (scenario.onStart ?? scenario.onStop) !== undefined ||
  usesOf(plan).some(({ set, readers }) => set.per === 'user' && readers.includes(scenario));

export const renumbersUsers = (plan: Plan, scenario: Scenario): boolean =>
  loadOf(plan, scenario).model !== 'concurrent' &&
  stepsOf(scenario).some(({ cache }) => cache) &&
  !hasLastingUsers(plan, scenario);

export const rowsOf = (iterations: readonly Iteration[], set: DataSet): (number | null)[] =>
  iterations.flatMap(({ takes }) => takes.filter((take) => take.set === set).map(({ row }) => row));

const repeatsRow = (rows: readonly (number | null)[]): boolean =>
  rows.some((row, at) => row !== null && rows.indexOf(row) < at);
export const isTimed = (load: Load): boolean =>
  load.model === 'concurrent' && (load.iterations ?? load.iterationsPerUser) === undefined;

/** Returns whether two groups of iterations have the same row at the same time. */
function shareRow(groups: Iterable<readonly Iteration[]>, set: DataSet): boolean {
  const spans = [...groups].map((group) => {
    const times = group.flatMap(({ exchanges }) => exchanges.map(({ atMs }) => atMs));
    return { row: rowsOf(group, set)[0] ?? NaN, fromMs: Math.min(...times), toMs: Math.max(...times) };
  });
  return spans.some((one) =>
    spans.some(
      (other) => one !== other && one.row === other.row && one.fromMs <= other.toMs && other.fromMs <= one.toMs,
    ),
  );
}

/** How many iterations of each scenario failed before their first request. */
type Unseen = ReadonlyMap<Scenario, number>;

/** If users keep their rows, a `concurrent` load needs one for each user at its peak. */
function isUsedUp(
  { plan, iterations: all }: Replay,
  { set, readers }: Use,
  unseen: Unseen,
  generators: number,
): boolean {
  // A rate needs spare rows for each generator.
  if (generators > 1 && readers.some((each) => isKeptByUser(each, set) && loadOf(plan, each).model !== 'concurrent'))
    return true;
  // Without `per: user`, each iteration of a rate uses up a row, even if its user keeps an earlier one.
  const [reader] = readers as [Scenario];
  if (set === reader.dataFile && loadOf(plan, reader).model !== 'concurrent')
    return all.filter(({ scenario }) => scenario === reader).length >= set.rows.length;
  const loads = new Set(
    readers
      .filter((each) => isKeptByUser(each, set))
      .map((each) => loadOf(plan, each))
      .filter(({ model }) => model === 'concurrent'),
  );
  const others = all.filter(({ scenario }) => !loads.has(loadOf(plan, scenario)));
  // One failed iteration lacked a row of this set. The others may have taken one and then found another set empty.
  const failed = sum(readers.filter((each) => !loads.has(loadOf(plan, each))).map((each) => unseen.get(each)!));
  const hasOtherSet = usesOf(plan).some((use) => use.set !== set && use.set.strategy === 'unique');
  const wasted = hasOtherSet ? Math.max(0, failed - 1) : 0;
  const needed = sum([...loads].map(peakUsers)) + rowsOf(others, set).length + wasted;
  return readers.every((each) => loads.has(loadOf(plan, each))) ? needed > set.rows.length : needed >= set.rows.length;
}

export function checkRows(
  run: Replay,
  { isStopped, unseen, generators }: { isStopped: boolean; unseen: Unseen; generators: number },
): void {
  const { plan, iterations: all, stops } = run;
  const hasUnseen = [...unseen.values()].some((count) => count > 0);
  const uses = usesOf(plan);
  const unique = uses.filter(({ set }) => set.strategy === 'unique');
  for (const { set, prefix, readers } of unique) {
    // With a rate, a user that has logged out passes its account on.
    const isPassedOn = set.per === 'user' && readers.some((each) => loadOf(plan, each).model !== 'concurrent');
    const isShared = isPassedOn
      ? shareRow(Map.groupBy([...all, ...stops], ({ user }) => user).values(), set)
      : repeatsRow(rowsOf(all, set));
    check(!isShared, 'no unique row is used twice', `${prefix} gave ${rowsOf(all, set).join()}`);
  }
  if (isStopped) return;
  if ((hasUnseen && !run.hasLostHeader) || all.some(({ exhausted }) => exhausted.length > 0))
    check(
      unique.some((use) => isUsedUp(run, use, unseen, generators)),
      'an iteration lacks a row only if none is left',
      unique.map(({ set, prefix }) => `${prefix} gave ${rowsOf(all, set).join()}`).join('; '),
    );
  if (hasUnseen) return;
  for (const use of uses)
    if (loadOf(plan, use.readers[0]!).times?.startsWith(use.prefix)) checkTimedRows(plan, use, all);
    else if (use.set.strategy !== 'unique' && use.set.strategy !== 'random') checkOrder(plan, use, all, generators);
}

/** A row belongs to the iteration that its time starts, even if the scenario of that iteration reads no row. */
function checkTimedRows(plan: Plan, { set, prefix, readers }: Use, all: readonly Iteration[]): void {
  const rows = all
    .filter(({ scenario }) => loadOf(plan, scenario) === loadOf(plan, readers[0]!))
    .map((each) => rowsOf([each], set)[0] ?? null);
  check(
    rows.every((row, at) => row === null || row === at),
    'each row is sent at its own time',
    `${prefix} gave ${rows.join()}`,
  );
}

/** The table "The next row". */
function checkOrder(plan: Plan, { set, prefix, readers }: Use, all: readonly Iteration[], generators: number): void {
  const loads = [...new Set(readers.map((each) => loadOf(plan, each)))];
  const load = loads[0]!;
  const iterations = all.filter(({ scenario }) => readers.includes(scenario));
  const ofUsers = [...Map.groupBy(iterations, ({ user }) => user)]
    .sort(([one], [other]) => one - other)
    .map(([, each]) => each);
  const rows = rowsOf(iterations, set);
  const { length } = set.rows;
  const expect = (isKept: boolean, promise: string): void =>
    check(isKept, promise, `${prefix} gave ${rows.join()} of ${length} rows`);
  const isInOrder = (given: typeof rows): boolean => given.every((row, at) => row === null || row === at % length);
  const isSpread = (given: typeof rows): boolean =>
    given.filter((row, at) => row === null || given.indexOf(row) === at).length >= Math.min(length, given.length);
  const hasNextRow = readers.flatMap(stepsOf).some(({ nextRow }) => `${nextRow!}.` === prefix);
  const onlyOnStart = readers.some((each) => !mentions([each.steps, each.finally, each.auth], prefix));
  const isAlone = runningScenarios(plan).filter((each) => loads.includes(loadOf(plan, each))).length === 1;
  const hasFailures = iterations.some(({ hasFailed }) => hasFailed);
  const hasRowForEachUser =
    sum(loads.map((each) => (each.model === 'concurrent' ? peakUsers(each) : Infinity))) <= length;

  if (isKeptByUser(readers[0]!, set)) {
    if (hasRowForEachUser || (isAlone && generators === 1)) expect(isSpread(rows), 'each user takes the next row');
  } else if (loads.length > 1) {
    const isPlanned = readers.every((each) => each.load && !isTimed(each.load)) && !hasNextRow && !onlyOnStart;
    if (isPlanned && rows.length <= length) expect(isSpread(rows), 'each load has its own part of a set');
  } else if (hasNextRow) {
    const isRegular = flatten(readers[0]!.steps).every(
      (step) => !(step.if ?? step.forEach ?? step.repeat?.until) || !mentions(step, 'nextRow'),
    );
    if (readers.length === 1 && load.iterations !== undefined && isRegular && !onlyOnStart && !hasFailures)
      expect(isInOrder(rows), 'nextRow gives consecutive rows');
  } else if (onlyOnStart) {
    // In a cluster, a user may later take over an iteration with a lower number than its first.
    const firsts = ofUsers.map((each) => each.toSorted((one, other) => startOf(one) - startOf(other))[0]!);
    if (readers.length === 1 && (hasRowForEachUser || (isAlone && generators === 1 && !hasFailures)))
      expect(isSpread(rowsOf(firsts, set)), 'users log in with different rows');
  } else if (isTimed(load)) {
    if (hasRowForEachUser)
      expect(
        !shareRow(
          iterations.map((each) => [each]),
          set,
        ),
        'a row in use is skipped',
      );
    if (generators === 1 && peakUsers(load) !== length)
      expect(isSpread(rows), 'no row is repeated while another is unused');
  } else if (load.iterationsPerUser === undefined) {
    expect(isInOrder(rows), 'the nth iteration gets the nth row');
  } else {
    expect(isSpread(rows), 'no row is repeated while another is unused');
    const inTurns = ofUsers[0]?.flatMap((_first, turn) => ofUsers.map((each) => each[turn]!)) ?? [];
    if (isAlone && rows.length > length) expect(isInOrder(rowsOf(inTurns, set)), 'users take turns with too few rows');
  }
}
