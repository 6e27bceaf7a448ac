import { authHeaderOf } from '../auth.ts';
import { formatOf, type PlanTables } from '../files/read-tables.ts';
import { TableRows } from '../files/table.ts';
import type { DataTable, NameValue } from '../plan.ts';
import type { Violation } from '../problems.ts';
import { scenarioSteps, stepsAt, type StepListKey } from '../draft/steps.ts';
import { textsIn, type PlacedTemplate } from '../raw-values.ts';
import { builtinVariables } from '../../syntax/template.ts';
import { branchOf, merge, type Scope, type SetColumns, type Sets } from './scope.ts';
import { TemplateChecker } from './step-templates.ts';
import { checkSteps, settersIn, type Setter } from './step-variables.ts';
import { metricTypeIn } from './metric-rules.ts';
import type { PlanDraft, ScenarioDraft } from '../draft/draft.ts';
import { timeColumnOf } from '../build/load-times.ts';

/** The positions of the sets that each scenario uses, also through general headers, `auth` and `pacing`. */
export type UsedSets = readonly (readonly number[])[];

export interface PlanVariables {
  readonly violations: readonly Violation[];
  /** All variables of the plan, apart from the columns of its sets. */
  readonly names: ReadonlySet<string>;
  readonly setsOfScenario: UsedSets;
  readonly usedColumns: TemplateChecker['usedColumns'];
  readonly usedRows: ReadonlySet<string>;
  readonly expressions: TemplateChecker['expressions'];
}

/**
 * Follows the flow of the setup, the scenarios and the teardown, and checks each template and expression against the
 * variables that are set where it stands.
 */
export function followVariables(plan: PlanDraft, data: PlanTables): PlanVariables {
  const checker = new TemplateChecker(setColumns(data), (name) => metricTypeIn(plan, name));
  const constants: readonly Setter[] = [
    ...builtinVariables.map((name): Setter => ({
      name,
      type: name === 'uuid' || name === 'newUuid' ? 'string' : 'int',
    })),
    ...Object.keys(plan.variables ?? {}).map((name) => ({ name, type: null })),
  ];
  const setup = stepsAt(plan, 'setup', []);
  const afterSetup = scopeOf(constants, settersIn(setup));
  checkSteps(setup, { ...afterSetup, part: 'hook' }, checker);
  const ofSetup = settersIn(setup).map(({ name, type }) => ({ name, type }));
  const startAfterSetup = (columns: readonly Setter[], own: readonly Setter[], table?: DataTable | null): Scope => ({
    ...scopeOf([...constants, ...columns], [...own, ...ofSetup], table),
    known: new Set(afterSetup.known),
    possible: new Set(afterSetup.possible),
  });
  const scenarios = (plan.scenarios ?? []).map((scenario, index) => {
    const position = data.ofScenario[index];
    const table = typeof position === 'number' ? data.tables[position] : position;
    const type = cellType(scenario.dataFile);
    const columns = (table?.columns ?? []).map((name): Setter => ({ name, type }));
    const own = settersIn(scenarioSteps(scenario, []));
    checkScenario(plan, index, table?.columns ?? [], startAfterSetup(columns, own, table), checker);
    // Like a general header, `auth` is left out until its variables are set.
    const atEnd = scopeOf([...constants, ...ofSetup, ...columns, ...own], [], table);
    const { auth } = scenario;
    for (const template of textsIn(auth, ['scenarios', index, 'auth'])) checker.template(template, atEnd);
    const replacesAuth = auth !== undefined && authHeaderOf(auth) === authHeaderOf(plan.config?.auth ?? null);
    return { setters: [...columns, ...own], sets: checker.takeUsedSets(), replacesAuth };
  });
  const teardown = stepsAt(plan, 'teardown', []);
  checkSteps(teardown, { ...startAfterSetup([], settersIn(teardown)), part: 'hook' }, checker);
  const all = [...constants, ...ofSetup, ...scenarios.flatMap(({ setters }) => setters), ...settersIn(teardown)];
  const anywhere = scopeOf(all, [], data.ofScenario.includes(null) ? null : undefined);
  const checkGeneral = (templates: readonly PlacedTemplate[]): readonly string[] => {
    for (const template of templates) checker.template(template, anywhere);
    return checker.takeUsedSets();
  };
  const ofHeaders = checkGeneral(customHeaderTemplates(plan.config));
  const ofAuth = checkGeneral(textsIn(plan.config?.auth, ['config', 'auth']));
  const setsOfScenario = scenarios.map(({ sets, replacesAuth }, index) => {
    // Each iteration takes the row whose time has started it, even if it reads no column.
    const followed = timeColumnOf(plan.scenarios![index]!.load ?? plan.load)?.set;
    const used = new Set([followed, ...sets, ...ofHeaders, ...(replacesAuth ? [] : ofAuth)]);
    return data.sets.flatMap(({ name }, position) => (used.has(name) ? [position] : []));
  });
  // The sets of a split are not added to any scenario, because a split draws no row.
  checkGeneral(splitTemplates(plan.config));
  return {
    violations: checker.violations,
    names: anywhere.known,
    setsOfScenario,
    usedColumns: checker.usedColumns,
    usedRows: checker.usedRows,
    expressions: checker.expressions,
  };
}

/** Checks the four lists of steps of a scenario, and its pacing. `columns` are those of its `dataFile`. */
function checkScenario(
  plan: PlanDraft,
  index: number,
  columns: readonly string[],
  shared: Scope,
  checker: TemplateChecker,
): void {
  const [scenario, path] = [plan.scenarios![index]!, ['scenarios', index]];
  const after = (key: StepListKey, before: Scope): Scope => {
    const scope = branchOf(before);
    checkSteps(stepsAt(scenario, key, path), scope, checker);
    return scope;
  };
  const started = after('onStart', { ...shared, known: new Set([...shared.known, ...columns]) });
  // An iteration may fail at any step, so nothing that its steps set is certain at its end.
  const ended: Scope = { ...branchOf(started), part: 'end' };
  merge(ended, after('steps', started), () => false);
  merge(ended, after('finally', ended), () => false);
  const [owner, ownerPath] = scenario.load === undefined ? [plan, []] : [scenario, path];
  checker.pause(owner.load?.pacing, [...ownerPath, 'load', 'pacing'], ended);
  const ofUser = new Set(settersIn(stepsAt(scenario, 'onStart', path)).map(({ name }) => name));
  const known = new Set([...started.known].filter((name) => shared.known.has(name) || ofUser.has(name)));
  const gone = new Set([...ended.known, ...ended.possible].filter((name) => !started.possible.has(name)));
  after('onStop', { ...started, known, gone, part: 'onStop' });
}

const cellType = (data: ScenarioDraft['dataFile']): Setter['type'] =>
  data?.rows === undefined && formatOf(data)?.format === 'csv' ? 'string' : null;

function setColumns({ sets, tables }: PlanTables): Sets {
  return new Map(
    sets.map(({ name, table, isPerUser, written }): [string, SetColumns] => {
      const read = table === null ? null : tables[table]!;
      if (read?.from !== undefined) {
        const declared = read.columns.length === 0 ? null : read.columns;
        return [name, { columns: declared, isPerUser, isText: false, belowTitle: () => [] }];
      }
      const columns = read?.columns.filter((column) => column !== '') ?? null;
      return [name, { columns, isPerUser, isText: cellType(written) !== null, belowTitle: namesBelowTitle(read) }];
    }),
  );
}

/** `table` is null if the data cannot be read. */
function scopeOf(given: readonly Setter[], later: readonly Setter[], table?: DataTable | null): Scope {
  const everSet = new Map<string, string | null>();
  for (const { name, row = null } of later) everSet.set(name, everSet.get(name) ?? row);
  const types = new Map<string, Setter['type']>();
  for (const { name, type } of [...given, ...later])
    types.set(name, types.has(name) && types.get(name) !== type ? null : type);
  return {
    known: new Set(given.map(({ name }) => name)),
    possible: new Set(),
    isOpen: table === null,
    everSet,
    typeOf: (name) => types.get(name) ?? null,
    belowTitle: namesBelowTitle(table),
  };
}

/**
 * Finds column names in the first row of a table with a single column. If a file is not separated by commas and has a
 * title above its column names, it is read as such a table.
 */
function namesBelowTitle(table: DataTable | null | undefined): () => readonly string[] {
  let names: readonly string[] | null = null;
  if (table?.columns.length !== 1 || table.large !== undefined) return () => [];
  return () => (names ??= new TableRows(table).row(0)[0]!.text.split(/\s*[;\t|]\s*/));
}

/** Returns the headers of `customHeaders` in either form, as far as they can be read. */
export function customHeaders(config: PlanDraft['config']): readonly (readonly [name: string, value: unknown])[] {
  const headers = config?.customHeaders ?? {};
  // The schema has turned a text into a list.
  return Array.isArray(headers) ? headers.map(({ name, value }: NameValue) => [name, value]) : Object.entries(headers);
}

/** A general header may use what any scenario extracts. Steps that do not have the value yet are sent without it. */
function customHeaderTemplates(config: PlanDraft['config']): readonly PlacedTemplate[] {
  const path = ['config', 'customHeaders'];
  const isText = Array.isArray(config?.customHeaders);
  return customHeaders(config).flatMap(([name, text]): readonly PlacedTemplate[] =>
    typeof text === 'string' ? [{ path: isText ? path : [...path, name], text }] : [],
  );
}

const splitTemplates = (config: PlanDraft['config']): readonly PlacedTemplate[] =>
  Object.entries(config?.splitBy ?? {}).flatMap(([name, text]) =>
    typeof text === 'string' ? [{ path: ['config', 'splitBy', name], text }] : [],
  );
