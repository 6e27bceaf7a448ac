import { sum } from '../../lib/sum.ts';
import type { FlowKey, FlowNode, Plan, Scenario, Step } from './plan.ts';
import { actionAt, resultsOf } from './template/fields.ts';
import { builtinVariables } from '../syntax/template.ts';

/** Returns the flow of a scenario, which is a plain sequence if it has no `flow`. */
export function flowOf({ flow, steps }: Scenario): readonly FlowNode[] {
  return flow ?? steps.map((_, step) => ({ type: 'step', step }));
}

/** The flows of a scenario, in the order in which a user runs them. */
export const flowKeys: readonly FlowKey[] = ['onStart', 'flow', 'finally', 'onStop'];

/** Returns all that a user with a single iteration runs, from `onStart` to `onStop`. */
export const wholeFlowOf = (scenario: Scenario): readonly FlowNode[] =>
  flowKeys.flatMap((key) => (key === 'flow' ? flowOf(scenario) : (scenario[key] ?? [])));

/** Returns what every iteration runs: the steps, and then `finally`. */
export const iterationFlowOf = (scenario: Scenario): readonly FlowNode[] => [
  ...flowOf(scenario),
  ...(scenario.finally ?? []),
];

/** Returns whether the users of a scenario have something of their own, so that they return even under a rate. */
export const hasLastingUsers = ({ sets = [] }: Pick<Plan, 'sets'>, scenario: Scenario): boolean =>
  scenario.onStart !== undefined ||
  scenario.onStop !== undefined ||
  (scenario.sets ?? []).some((set) => sets[set]!.per === 'user');

/** Returns whether a scenario has a `nextRow` for the set at this position. */
export const hasNextRow = (scenario: Scenario, set: number): boolean =>
  nodesOf(wholeFlowOf(scenario)).some((node) => node.type === 'nextRow' && node.set === set);

export const clearsCookies = (flow: readonly FlowNode[]): boolean =>
  nodesOf(flow).some(({ type }) => type === 'clearCookies');

/** Lists all nodes of a flow in the order of the document. */
export function nodesOf(flow: readonly FlowNode[]): readonly FlowNode[] {
  return flow.flatMap((node) => [node, ...nodesOf(childrenOf(node))]);
}

/** Lists the positions of all steps in a flow. */
export const rowsIn = (flow: readonly FlowNode[] = []): readonly number[] =>
  nodesOf(flow).flatMap((node) => ('step' in node ? node.step : []));

/** Lists the nodes directly inside a node, including both branches of an `if`. */
export const childrenOf = (node: FlowNode): readonly FlowNode[] =>
  node.type === 'if' ? [...node.steps, ...node.else] : 'steps' in node ? node.steps : [];

const roundsAtOnce = (node: FlowNode): number => (node.type === 'forEach' ? Math.min(node.parallel ?? 1, node.max) : 1);

/** Returns how many steps of a flow run at the same time at most. */
export function stepsAtOnce(flow: readonly FlowNode[], isParallel = false): number {
  const widths = flow.map(
    (node) =>
      Math.max('step' in node ? 1 : 0, stepsAtOnce(childrenOf(node), node.type === 'parallel')) * roundsAtOnce(node),
  );
  return isParallel ? sum(widths) : Math.max(0, ...widths);
}

/** Lists the positions of the steps with which a flow begins: one, or several if they are parallel. */
export function firstSteps(flow: readonly FlowNode[]): readonly number[] {
  for (const node of flow) {
    if ('step' in node) return [node.step];
    const children = childrenOf(node);
    const first = node.type === 'parallel' ? children.flatMap((each) => firstSteps([each])) : firstSteps(children);
    if (first.length > 0) return first;
  }
  return [];
}

/** Returns whether a `repeat` belongs to a single step rather than to a block. */
export const isRepeatedStep = (node: Extract<FlowNode, { type: 'repeat' }>): boolean => node.group !== null;

/** Lists the setup, the scenarios and the teardown. */
export const sequencesOf = ({ setup, scenarios, teardown }: Plan): readonly Scenario[] =>
  [setup ?? [], scenarios, teardown ?? []].flat();

interface Sequences<Sequence> {
  readonly scenarios: readonly Sequence[];
  readonly setup?: Sequence;
  readonly teardown?: Sequence;
}

/** Returns a plan in which the setup, the scenarios and the teardown are converted. */
export function mapSequences<Whole, From, To>(
  plan: Whole & Sequences<From>,
  convert: (sequence: From) => To,
): Omit<Whole, keyof Sequences<To>> & Sequences<To> {
  const { scenarios, setup, teardown } = plan;
  return {
    ...(plan as Omit<Whole, keyof Sequences<To>>),
    scenarios: scenarios.map(convert),
    ...(setup && { setup: convert(setup) }),
    ...(teardown && { teardown: convert(teardown) }),
  };
}

/** Lists the variables of all data sets, or of those at the given positions. They have names such as `account.name`. */
export function columnVariables(
  { sets = [], tables = [] }: Pick<Plan, 'sets' | 'tables'>,
  positions: readonly number[] = [...sets.keys()],
): ReadonlySet<string> {
  const chosen = positions.map((position) => sets[position]!);
  return new Set(
    chosen.flatMap(({ name, table }) => {
      const { columns, hasWholeRows } = tables[table]!;
      const names = columns.filter((column) => column !== '').map((column) => `${name}.${column}`);
      return hasWholeRows ? [...names, name] : names;
    }),
  );
}

/** Lists the variables that a scenario gets from its data or sets itself, optionally only those that one step can see. */
export function variablesSetIn(plan: Plan, scenario: Scenario, before?: Step): readonly string[] {
  const { data, sets = [], onStart = [], onStop = [] } = scenario;
  if (rowsIn(onStop).some((row) => scenario.steps[row] === before)) {
    const ofUser = sets.filter((set) => plan.sets![set]!.per === 'user');
    return [...columnVariables(plan, ofUser), ...variablesSetBy(scenario, [...onStart, ...onStop], before)];
  }
  return [
    ...(data === undefined ? [] : plan.tables![data.table]!.columns),
    ...columnVariables(plan, sets),
    ...variablesSetBy(scenario, wholeFlowOf(scenario), before),
  ];
}

/** Lists the variables that a flow of a scenario sets, optionally only before one step. */
export function variablesSetBy(scenario: Scenario, flow: readonly FlowNode[], before?: Step): readonly string[] {
  const names: string[] = [];
  for (const node of nodesOf(flow)) {
    const action = actionAt(scenario, node);
    if (action === before) break;
    names.push(...resultsOf(action));
  }
  return names;
}

/** Lists the variables that a scenario, the setup or the teardown starts with, apart from its data. */
export function sharedVariables(plan: Plan, sequence: Scenario | undefined): readonly string[] {
  const { setup, variables = [] } = plan;
  const ofSetup = setup === undefined || sequence === setup ? [] : variablesSetIn(plan, setup);
  return [...builtinVariables, ...variables.map(({ name }) => name), ...ofSetup];
}

/** Lists all variables of a scenario, the setup or the teardown, optionally only those that one step can see. */
export const variablesKnownIn = (plan: Plan, sequence: Scenario, before?: Step): readonly string[] => [
  ...sharedVariables(plan, sequence),
  ...variablesSetIn(plan, sequence, before),
];

/**
 * Lists the variables that only later steps or other scenarios have. A general header or `auth` with such a variable is
 * left out: before the login there is no token to send.
 */
export function variablesUnsetAt(plan: Plan, step: Step): ReadonlySet<string> {
  const sequences = sequencesOf(plan);
  const own = sequences.find(({ steps }) => steps.includes(step));
  const unset = new Set([...columnVariables(plan), ...sequences.flatMap((each) => variablesSetIn(plan, each))]);
  for (const name of own ? variablesKnownIn(plan, own, step) : sharedVariables(plan, own)) unset.delete(name);
  return unset;
}

/** Lists the JSONPaths of a step's extractions and assertions. */
export const jsonPathsOf = ({ extract, assertions }: Step): readonly string[] => [
  ...extract.flatMap((each) => (each.type === 'jsonPath' ? each.jsonPath : [])),
  ...assertions.flatMap((each) => (each.type === 'jsonPath' ? each.path : [])),
];
