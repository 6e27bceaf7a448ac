import { clipWord, clip } from '../../../lib/text/clip.ts';
import type { PlanTables } from '../files/read-tables.ts';
import { planLimits } from '../limits.ts';
import { type Violation, atKey, didYouMean } from '../problems.ts';
import { allSteps, scenarioSteps, withInnerSteps, stepsAt } from '../draft/steps.ts';
import { isIdentifier } from '../../syntax/expression-text.ts';
import type { PlanVariables, UsedSets } from './plan-variables.ts';
import type { PlanDraft, ScenarioDraft } from '../draft/draft.ts';
import { loadsIn } from './load-rules.ts';
import { settersIn } from './step-variables.ts';
import { timeColumnOf } from '../build/load-times.ts';

/** Checks the names of the data sets, their `from`, and the loads that take each row once. */
export function dataViolations(
  plan: PlanDraft,
  data: PlanTables,
  { names, setsOfScenario }: PlanVariables,
): readonly Violation[] {
  const sets = Object.keys(plan.data ?? {});
  if (sets.length > planLimits.itemsPerList)
    return [atKey(['data'], `has more than ${planLimits.itemsPerList} sets; remove some`)];
  const ofNames = sets.flatMap((name): readonly Violation[] => {
    const problem = setNameProblem(name, names);
    return problem === null ? [] : [atKey(['data', name], `"${clipWord(name)}" ${problem}`)];
  });
  return [
    ...ofNames,
    ...fromViolations(plan, data),
    ...rowViolations(plan, data, setsOfScenario),
    ...timestampViolations(plan, data, setsOfScenario),
  ];
}

function fromViolations(plan: PlanDraft, { sets, tables }: PlanTables): readonly Violation[] {
  const ofSetup = settersIn(stepsAt(plan, 'setup', [])).map(({ name }) => name);
  return sets.flatMap(({ name, table }): readonly Violation[] => {
    const from = tables[table ?? -1]?.from;
    if (from === undefined || ofSetup.includes(from)) return [];
    const remedy = Object.hasOwn(plan.variables ?? {}, from)
      ? `for a list of mappings in "variables", write "rows: '\${${clipWord(from)}}'" instead`
      : (didYouMean(from, ofSetup) ??
        'extract a list there with "pick: all", or compute one with "set", and name its variable');
    return [{ path: ['data', name, 'from'], message: `no step of "setup" sets "${clip(from)}"; ${remedy}` }];
  });
}

function setNameProblem(name: string, variables: ReadonlySet<string>): string | null {
  if (!/^[A-Za-z_]\w*$/.test(name))
    return 'is not a valid name for a set; use a letter or _ followed by letters, digits and _';
  if (!isIdentifier(name) || name === 'response') return 'is a reserved word; choose another name for the set';
  return variables.has(name) ? 'is already the name of a variable; choose another name for the set' : null;
}

/** Checks that each load with `iterations: rows` can use each row exactly once. */
function rowViolations(plan: PlanDraft, data: PlanTables, setsOfScenario: UsedSets): readonly Violation[] {
  if (data.ofScenario.includes(null) || data.sets.some(({ table }) => table === null)) return [];
  const scenarios = (plan.scenarios ?? []).map((scenario, index) => ({
    scenario,
    load: scenario.load === undefined ? plan.load : scenario.load,
    sources: iterationSources(plan, data, index, setsOfScenario[index]!),
  }));
  return loadsIn(plan).flatMap(({ load, owner }): readonly Violation[] => {
    const own = scenarios.filter((each) => each.load === load);
    if (load.iterations !== 'rows' || own.length === 0) return [];
    const [source] = own[0]!.sources;
    const refuse = (message: string): readonly Violation[] => [
      { path: [...owner, 'load', 'iterations'], message: `${message}, or write a number` },
    ];
    const takesSource = ({ sources }: (typeof own)[number]): boolean => sources.some(({ id }) => id === source?.id);
    if (own.some(({ sources }) => sources.length > 1))
      return refuse('cannot tell whose rows to count; use only one data file or set whose rows are taken in order');
    if (source === undefined || !own.every(takesSource))
      return refuse(
        data.sets.length === 0 && own.length === scenarios.length
          ? 'needs the same data file in all scenarios; add "dataFile" to each'
          : 'needs the same data in all scenarios of this load; use one "dataFile" or one set without "per: user" in each',
      );
    if (own.some(({ sources }) => sources[0]!.hasNextRow))
      return refuse('cannot run one iteration for each row, because "nextRow" takes further rows; remove that step');
    if (own.some(({ sources }) => sources[0]!.isRandom))
      return refuse('cannot use each row once with "strategy: random"; remove the strategy');
    if (source.isSet && scenarios.some((each) => !own.includes(each) && takesSource(each)))
      return refuse(
        'cannot use each row once, because another load takes rows of the same set; give each load its own set',
      );
    const steps = own.flatMap(({ scenario }) => withInnerSteps(scenarioSteps(scenario, [])));
    return !source.isSet && steps.some(({ step }) => step.cache !== undefined)
      ? refuse('cannot use each row once, because a user with a cached step keeps its row; remove "cache"')
      : [];
  });
}

/** Checks that each iteration of a load with `times` gets the row whose time has started it. */
function timestampViolations(plan: PlanDraft, { sets }: PlanTables, setsOfScenario: UsedSets): readonly Violation[] {
  return loadsIn(plan).flatMap(({ load, owner }): readonly Violation[] => {
    const position = sets.findIndex(({ name }) => name === timeColumnOf(load)?.set);
    if (position < 0) return [];
    const { name, isPerUser, written } = sets[position]!;
    const isShared = plan.scenarios?.some(
      (each, at) => (each.load ?? plan.load) !== load && setsOfScenario[at]!.includes(position),
    );
    const obstacles = [
      isPerUser && 'the set has "per: user"; remove that key',
      written?.strategy === 'random' && 'the set has "strategy: random"; remove that key',
      allSteps(plan).some(({ step }) => step.nextRow === name) && '"nextRow" takes further rows; remove that step',
      isShared === true && 'another load takes rows of the same set; give each load its own set',
    ];
    return obstacles
      .filter((obstacle) => obstacle !== false)
      .map((obstacle) => ({
        path: [...owner, 'load', 'times'],
        message: `cannot send each row at its time, because ${obstacle}`,
      }));
  });
}

interface Source {
  /** The name of a set, or the table of a `dataFile`. */
  readonly id: string | number;
  readonly isSet: boolean;
  readonly table: number;
  readonly isRandom: boolean;
  readonly hasNextRow?: boolean;
}

/**
 * Lists the data whose rows `iterations: rows` could count in a scenario: its `dataFile` and its sets without
 * `per: user`. Random data and sets with `nextRow` count only if there is no other. All tables must have been read.
 */
export function iterationSources(
  plan: PlanDraft,
  data: PlanTables,
  scenario: number,
  sets: readonly number[],
): readonly Source[] {
  const isRandom = (written: ScenarioDraft['dataFile']): boolean => written?.strategy === 'random';
  const steps = withInnerSteps(scenarioSteps(plan.scenarios![scenario]!, []));
  const all = sets
    .map((set) => data.sets[set]!)
    .filter(({ isPerUser }) => !isPerUser)
    .map(({ name, table, written }): Source => ({
      id: name,
      isSet: true,
      table: table!,
      isRandom: isRandom(written),
      hasNextRow: steps.some(({ step }) => step.nextRow === name),
    }));
  const table = data.ofScenario[scenario];
  const dataFile = plan.scenarios?.[scenario]?.dataFile;
  if (table != null) all.push({ id: table, isSet: false, table, isRandom: isRandom(dataFile) });
  const countable = all.filter((each) => !each.isRandom && each.hasNextRow !== true);
  return countable.length === 0 ? all : countable;
}
