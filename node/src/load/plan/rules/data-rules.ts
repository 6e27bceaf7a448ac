import { clipWord } from '../../../lib/text/clip.ts';
import type { PlanTables } from '../files/read-tables.ts';
import { planLimits } from '../limits.ts';
import type { Finding } from '../problems.ts';
import { scenarioSteps, withInnerSteps } from '../raw-steps.ts';
import { at, entriesAt, listAt } from '../raw-values.ts';
import { isIdentifier } from '../template/expression-text.ts';
import type { PlanVariables } from './plan-variables.ts';

/** Checks the names of the data sets, and `iterations: rows`. */
export function dataFindings(
  root: unknown,
  data: PlanTables,
  { names, setsOfScenario }: PlanVariables,
): readonly Finding[] {
  const sets = entriesAt(root, 'data');
  if (sets.length > planLimits.itemsPerList)
    return [{ path: ['data'], at: 'key', message: `has more than ${planLimits.itemsPerList} sets; remove some` }];
  const ofNames = sets.flatMap(([name]): readonly Finding[] => {
    const problem = setNameProblem(name, names);
    return problem === null ? [] : [{ path: ['data', name], at: 'key', message: `"${clipWord(name)}" ${problem}` }];
  });
  return [...ofNames, ...rowFindings(root, data, setsOfScenario)];
}

function setNameProblem(name: string, variables: ReadonlySet<string>): string | null {
  if (!/^[A-Za-z_]\w*$/.test(name))
    return 'is not a valid name for a set; use a letter or _ followed by letters, digits and _';
  if (!isIdentifier(name) || name === 'response') return 'is a reserved word; choose another name for the set';
  return variables.has(name) ? 'is already the name of a variable; choose another name for the set' : null;
}

/** Checks that each load with `iterations: rows` can use each row exactly once. */
function rowFindings(
  root: unknown,
  data: PlanTables,
  setsOfScenario: PlanVariables['setsOfScenario'],
): readonly Finding[] {
  if (data.ofScenario.includes(null) || data.sets.some(({ table }) => table === null)) return [];
  const scenarios = listAt(root, 'scenarios').map((scenario, index) => ({
    scenario,
    owner: at(scenario, 'load') === undefined ? root : scenario,
    path: at(scenario, 'load') === undefined ? [] : ['scenarios', index],
    sources: iterationSources(root, data, index, setsOfScenario[index]!),
  }));
  return [...new Set(scenarios.map(({ path }) => path.join()))].flatMap((load): readonly Finding[] => {
    const own = scenarios.filter(({ path }) => path.join() === load);
    const {
      owner,
      path,
      sources: [source],
    } = own[0]!;
    if (at(at(owner, 'load'), 'iterations') !== 'rows') return [];
    const refuse = (message: string): readonly Finding[] => [
      { path: [...path, 'load', 'iterations'], message: `${message}, or write a number` },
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
    if (own.some(({ sources }) => sources[0]!.isRandom))
      return refuse('cannot use each row once with "strategy: random"; remove the strategy');
    if (source.isSet && scenarios.some((each) => !own.includes(each) && takesSource(each)))
      return refuse(
        'cannot use each row once, because another load takes rows of the same set; give each load its own set',
      );
    const steps = own.flatMap(({ scenario }) => withInnerSteps(scenarioSteps(scenario, [])));
    return !source.isSet && steps.some(({ step }) => at(step, 'cache') !== undefined)
      ? refuse('cannot use each row once, because a user with a cached step keeps its row; remove "cache"')
      : [];
  });
}

interface Source {
  /** The name of a set, or the table of a `dataFile`. */
  readonly id: string | number;
  readonly isSet: boolean;
  readonly table: number;
  readonly isRandom: boolean;
}

/**
 * Lists the data whose rows `iterations: rows` could count in a scenario: its `dataFile` and its sets without
 * `per: user`. Random data counts only if there is no other. All tables must have been read.
 */
export function iterationSources(
  root: unknown,
  data: PlanTables,
  scenario: number,
  sets: readonly number[],
): readonly Source[] {
  const isRandom = (written: unknown): boolean => at(written, 'strategy') === 'random';
  const all = sets
    .map((set) => data.sets[set]!)
    .filter(({ isPerUser }) => !isPerUser)
    .map(({ name, table, written }): Source => ({ id: name, isSet: true, table: table!, isRandom: isRandom(written) }));
  const table = data.ofScenario[scenario];
  const dataFile = at(listAt(root, 'scenarios')[scenario], 'dataFile');
  if (table != null) all.push({ id: table, isSet: false, table, isRandom: isRandom(dataFile) });
  return all.every((each) => each.isRandom) ? all : all.filter((each) => !each.isRandom);
}
