import { clip } from '../../../lib/text/clip.ts';
import { columnVariables, nodesOf, wholeFlowOf, hasNextRow } from '../../plan/flow.ts';
import type { Plan, Scenario } from '../../plan/plan.ts';
import { variablesOfSplit, variablesReadBy } from '../../plan/steps.ts';
import { countAdvice, perUserAdvice } from '../row-advice.ts';
import { rowSourcesOf } from '../../schedule/row-sources.ts';
import { type SequenceUses, readsIn } from '../variable-uses.ts';
import type { Mistake } from '../../plan/mistake.ts';

/** Finds users that would log in with one row of test data and go on with another, which no figure would reveal. */
export function userRowMistakes(plan: Plan, uses: readonly SequenceUses[]): readonly Mistake[] {
  return uses
    .filter(({ sequence }) => (sequence.data ?? sequence.sets) !== undefined)
    .flatMap((each) => [...rowsAfterOnStart(plan, each), ...rowsAfterCache(plan, each.sequence)]);
}

/** A set that says `per` means it. */
const ofSet = (name: string, problem: string): Mistake => ({
  keys: ['data', name],
  unlessWritten: ['data', name, 'per'],
  message: `${problem}; if you mean that, write "per: iteration"`,
});

const hasAny = (reads: ReadonlySet<string>, names: readonly string[]): boolean => names.some((name) => reads.has(name));

function rowsAfterOnStart(plan: Plan, { sequence, onStart, iteration }: SequenceUses): readonly Mistake[] {
  const { name, data, sets = [], steps, load = plan.load } = sequence;
  if (onStart.length === 0 || (load.model === 'concurrent' && load.iterationsPerUser === 1)) return [];
  const [first, later] = [readsIn(onStart), readsIn(iteration)];
  // A split would name the row of the iteration, and not the one that the user has logged in with.
  const ofSplits = new Set((plan.splits ?? []).flatMap((split) => variablesOfSplit(plan, split)));
  const problem = (source: string): string =>
    `"onStart" of "${name}" uses only the first row that a user gets of ${source}, but the steps get another row in each iteration`;
  const ofSets = sets.flatMap((position) => {
    const set = plan.sets![position]!;
    if (set.per === 'user' || hasNextRow(sequence, position) || plan.tables![set.table]!.rowCount === 1) return [];
    const names = [...columnVariables(plan, [position])];
    if (!hasAny(first, names) || !(hasAny(later, names) || hasAny(ofSplits, names))) return [];
    return ofSet(
      set.name,
      `${problem(`the set "${clip(set.name)}"`)}; ${perUserAdvice(plan, position, 'use two sets')}`,
    );
  });
  const table = data && plan.tables![data.table];
  // With a cached step, a user keeps its row of the file.
  if (table === undefined || table.rowCount === 1 || steps.some(({ cacheMs }) => cacheMs !== undefined)) return ofSets;
  const { columns } = table;
  const isOnlySplit = hasAny(first, columns) && hasAny(ofSplits, columns) && !hasAny(later, columns);
  if (!isOnlySplit && !columns.some((column) => first.has(column) && later.has(column))) return ofSets;
  const message = `${problem(clip(table.name, 200))}; replace "dataFile" with a set under "data" that has "per: user"${countAdviceOf(plan, sequence)}`;
  return [...ofSets, { sequence, keys: ['dataFile'], message }];
}

const countAdviceOf = (plan: Plan, scenario: Scenario): string =>
  countAdvice(rowSourcesOf(plan).files[plan.scenarios.indexOf(scenario)]!);

function rowsAfterCache(plan: Plan, scenario: Scenario): readonly Mistake[] {
  const login = scenario.steps.find(({ cacheMs }) => cacheMs !== undefined);
  if (login === undefined) return [];
  const ofLogin = variablesReadBy(plan, cachedPartOf(scenario));
  return [...pinnedColumns(plan, scenario, ofLogin), ...changingRows(plan, scenario, ofLogin)].map((each) => ({
    ...each,
    message: `"${login.name}" of "${scenario.name}" has a cache, so ${each.message}`,
  }));
}

/** Keeps the cached steps, and the variables that `set` or `call` may have prepared for them. */
function cachedPartOf(scenario: Scenario): Scenario {
  const { name, weight, steps, auth } = scenario;
  const nodes = nodesOf(wholeFlowOf(scenario));
  const last = nodes.findLastIndex((node) => 'step' in node && steps[node.step]!.cacheMs !== undefined);
  const flow = nodes.slice(0, last).filter(({ type }) => type === 'set' || type === 'call');
  return { name, weight, steps: steps.filter(({ cacheMs }) => cacheMs !== undefined), flow, ...(auth && { auth }) };
}

function pinnedColumns(plan: Plan, scenario: Scenario, ofLogin: ReadonlySet<string>): readonly Mistake[] {
  if (scenario.data === undefined) return [];
  const { name, columns, rowCount } = plan.tables![scenario.data.table]!;
  // A column that is only compared with responses, such as the name of the account, does not change the load.
  const sent = variablesReadBy(plan, {
    ...scenario,
    steps: scenario.steps.map((step) => ({ ...step, assertions: [] })),
  });
  const pinned = columns.find((column) => sent.has(column) && !ofLogin.has(column));
  if (pinned === undefined || rowCount === 1) return [];
  const message =
    `each user keeps its row of ${clip(name, 200)} and always sends the same \${${clip(pinned)}}; ` +
    'log in under "onStart", and replace "dataFile" with sets under "data", with "per: user" for the rows that users should keep' +
    countAdviceOf(plan, scenario);
  return [{ sequence: scenario, keys: ['dataFile'], message }];
}

function changingRows(plan: Plan, { sets = [] }: Scenario, ofLogin: ReadonlySet<string>): readonly Mistake[] {
  return sets.flatMap((position) => {
    const { name, per } = plan.sets![position]!;
    if (per === 'user' || ![...columnVariables(plan, [position])].some((column) => ofLogin.has(column))) return [];
    return ofSet(
      name,
      `it suits only data that a user keeps, but the set "${clip(name)}" gives each iteration another row; ${perUserAdvice(plan, position, 'remove "cache"')}`,
    );
  });
}
