// docs/reference/users.md and the setup in docs/reference/flow.md: what lasts from one iteration to the next.
import { check } from '../difference.ts';
import {
  dataOf,
  flatten,
  machineValues,
  mapValues,
  routeOf,
  runningScenarios,
  stepsOf,
  type DataSet,
  type Plan,
  type Scenario,
  type Step,
} from '../plan.ts';
import { describe, stepNameOf, type Exchange } from '../target.ts';
import { Strand } from './flow.ts';
import { checkIn, type Iteration, type Replay, type Take } from './iteration.ts';
import { isKeptByUser, renumbersUsers, startsWithRow } from './rows.ts';
import { Session, Sessions, startsAnew } from './sessions.ts';
import { fromOption, fromVariables, scalar, textOf, type Value } from './values.ts';

interface Circumstances {
  readonly toleranceMs: number;
  /** The variables of which a warning says that they stay text. */
  readonly textVariables: readonly string[];
}

/** What a user keeps for a scenario whose `onStart` has succeeded. */
interface Visit {
  readonly variables: Strand['variables'];
  readonly cookies: ReadonlyMap<string, string>;
}

const sentBy =
  (steps: readonly Step[]) =>
  ({ route }: Exchange): boolean =>
    steps.some(({ request }) => request && stepNameOf(routeOf(request.path)) === stepNameOf(route));

/** Explains each request by a step of the plan, and each step by its requests. Throws a `Difference` if it cannot. */
export function replay(
  plan: Plan,
  exchanges: readonly Exchange[],
  { toleranceMs, textVariables }: Circumstances,
): Replay {
  const run: Replay = {
    plan,
    toleranceMs,
    iterations: [],
    stops: [],
    variables: variablesOf(plan, textVariables),
    hasSetupFailed: false,
    hasLostHeader: false,
  };
  const setup = exchanges.filter(sentBy(flatten(plan.setup)));
  const teardown = exchanges.filter(sentBy(flatten(plan.teardown)));
  const load = exchanges.filter((each) => !setup.includes(each) && !teardown.includes(each));
  const isInOrder = [...setup, ...load, ...teardown].every((each, at) => each === exchanges[at]);
  check(isInOrder, 'the setup comes first and the teardown last', 'they overlap with the load');
  const ofHooks = new Session();
  run.hasSetupFailed = !runHook(run, 'setup', setup, ofHooks);
  if (run.hasSetupFailed) {
    check(load.length === 0, 'no load follows a failed setup', 'more requests arrived');
    checkPartialTeardown(plan, teardown);
    return run;
  }
  for (const ofUser of groupByUser(plan, load)) new User(run).live(ofUser);
  runHook(run, 'teardown', teardown, ofHooks);
  run.iterations.sort((one, other) => one.number - other.number);
  return run;
}

function variablesOf(
  { variables, profiles, profile = '', overrides = {} }: Plan,
  textVariables: readonly string[],
): Map<string, Value> {
  const values = new Map(
    Object.entries(mapValues({ ...machineValues, ...variables, ...profiles?.[profile] }, fromVariables)),
  );
  for (const [name, text] of Object.entries(overrides)) values.set(name, fromOption(text, values.get(name)!));
  for (const name of textVariables) values.set(name, scalar(textOf(values.get(name)!)));
  return values;
}

/** A user of a rate that only `cache` keeps has a new number in each iteration, but its cookies show who it is. */
function groupByUser(plan: Plan, exchanges: readonly Exchange[]): Iterable<Exchange[]> {
  const isRenumbered = sentBy(
    runningScenarios(plan)
      .filter((each) => renumbersUsers(plan, each))
      .flatMap(stepsOf)
      .filter(({ cache }) => !cache),
  );
  const firstNumbers = new Map<string, string>();
  const userOf = ({ marks }: Exchange): string => firstNumbers.get(marks['user']!) ?? marks['user']!;
  const all = Map.groupBy(exchanges, ({ marks }) => marks['user']!);
  for (const [number, own] of all) {
    if (!own.some(isRenumbered)) continue;
    const cookies = new Set(own.flatMap(({ message }) => Object.values(message.cookies)));
    firstNumbers.set(number, userOf(exchanges.find(({ answer }) => cookies.has(answer.token)) ?? own[0]!));
  }
  return Map.groupBy(exchanges, userOf).values();
}

function begin(run: Replay, scenario: Scenario, session: Session, exchanges: readonly Exchange[]): [Iteration, Strand] {
  const mark = (name: string): number => Number(exchanges.find(({ marks }) => name in marks)?.marks[name] ?? 0);
  const [user, number] = [mark('user'), mark('iteration')];
  const { plan, toleranceMs } = run;
  const progress = {
    unexplained: [...exchanges],
    attempts: [],
    takes: [],
    recorded: [],
    exhausted: [],
    hasFailed: false,
    endMs: 0,
  };
  const iteration = { plan, toleranceMs, scenario, session, user, number, exchanges, ...progress };
  const builtIn = new Map(Object.entries({ user, iteration: number, scenarioIteration: mark('number') }));
  return [
    iteration,
    new Strand(iteration, (name) => (builtIn.has(name) ? scalar(builtIn.get(name)!) : run.variables.get(name))),
  ];
}

function end(iteration: Iteration, strand: Strand, hasSucceeded: boolean): Iteration {
  const surplus = iteration.unexplained.map(({ message }) => describe(message));
  checkIn(iteration, surplus.length === 0, 'no other request arrives', `received ${surplus[0]!}`);
  return Object.assign(iteration, { hasFailed: !hasSucceeded, endMs: strand.nowMs });
}

function runHook(run: Replay, name: 'setup' | 'teardown', exchanges: readonly Exchange[], session: Session): boolean {
  const steps = run.plan[name] ?? [];
  const [iteration, strand] = begin(run, { name, steps }, session, exchanges);
  const { hasFailed } = end(iteration, strand, strand.completes(steps));
  for (const [variable, value] of strand.variables) if (value !== undefined) run.variables.set(variable, value);
  return !hasFailed;
}

/** Checks only that no step runs without a value from the setup's responses, and not that all steps with one do. */
function checkPartialTeardown(plan: Plan, exchanges: readonly Exchange[]): void {
  const derived = new Set(flatten(plan.setup).flatMap(({ extract = [] }) => extract.map(({ name }) => name)));
  const usesOne = (part: unknown): boolean =>
    JSON.stringify(part)
      .match(/\w+/g)
      ?.some((word) => derived.has(word)) === true;
  for (const step of [...flatten(plan.setup), ...flatten(plan.teardown)]) {
    for (const [name, value] of Object.entries({ ...step.set, ...step.with })) if (usesOne(value)) derived.add(name);
    if (step.forEach && usesOne(step.forEach.in)) derived.add(step.forEach.as);
    if (!step.request || !exchanges.some(sentBy([step]))) continue;
    check(
      usesOne({ ...step.request, headers: null }),
      'a failed setup is undone only by its values',
      step.request.path,
    );
    for (const { name } of step.extract ?? []) derived.add(name);
  }
}

class User {
  readonly #run: Replay;
  readonly #sessions: Sessions;
  readonly #visits = new Map<Scenario, Visit>();
  readonly #rows = new Map<DataSet, Take>();
  readonly #images = new Set<string>();
  #freeAtMs = 0;

  constructor(run: Replay) {
    this.#run = run;
    this.#sessions = new Sessions(run.plan);
  }

  live(exchanges: readonly Exchange[]): void {
    const scenarios = runningScenarios(this.#run.plan);
    const stopping = exchanges.filter(sentBy(scenarios.flatMap(({ onStop }) => flatten(onStop))));
    const iterating = exchanges.filter((each) => !stopping.includes(each));
    for (const sent of Map.groupBy(iterating, ({ marks }) => marks['iteration']).values()) {
      const scenario = scenarios.find((each) => sent.every(sentBy(stepsOf(each))));
      check(scenario !== undefined, 'an iteration runs one scenario that is on', sent.map(({ route }) => route).join());
      this.#iterate(scenario, sent);
    }
    const stops = Map.groupBy(stopping, (each) => scenarios.find(({ onStop }) => sentBy(flatten(onStop))(each))!);
    for (const scenario of new Set([...stops.keys(), ...this.#visits.keys()]))
      if (scenario.onStop) this.#stop(scenario, stops.get(scenario) ?? []);
  }

  #begin(scenario: Scenario, exchanges: readonly Exchange[]): [Iteration, Strand] {
    const { plan, toleranceMs } = this.#run;
    const [session, visit] = [this.#sessions.of(scenario), this.#visits.get(scenario)];
    const [iteration, strand] = begin(this.#run, scenario, session, exchanges);
    const earlyMs = this.#freeAtMs - (exchanges[0]?.atMs ?? Infinity);
    checkIn(iteration, earlyMs <= toleranceMs, 'a user does one thing at a time', `it began ${earlyMs} ms early`);
    if (startsAnew(plan, scenario)) session.cookies = new Map(visit?.cookies);
    session.images = startsAnew(plan, scenario) ? new Set() : this.#images;
    strand.variables = new Map(visit?.variables);
    for (const [prefix, set] of dataOf(plan, scenario)) {
      if (!startsWithRow(scenario, prefix)) continue;
      const take = this.#rows.get(set) ?? { set, row: null };
      if (!this.#rows.has(set)) iteration.takes.push(take);
      if (isKeptByUser(scenario, set)) this.#rows.set(set, take);
      strand.rows.set(prefix, take);
    }
    return [iteration, strand];
  }

  #iterate(scenario: Scenario, exchanges: readonly Exchange[]): void {
    const [iteration, strand] = this.#begin(scenario, exchanges);
    const { session } = iteration;
    if (!this.#visits.has(scenario)) {
      session.received = 0;
      if (strand.completes(scenario.onStart))
        this.#visits.set(scenario, { variables: new Map(strand.variables), cookies: new Map(session.cookies) });
      else if (session.received > 0) session.clear();
    }
    const visit = this.#visits.get(scenario);
    const outcomes = visit ? [strand.completes(scenario.steps), strand.completes(scenario.finally)] : [false];
    if (outcomes[1] === false) iteration.isCutShort = false;
    const kept = flatten(scenario.onStart).flatMap(({ set = {}, extract = [] }) => [
      ...Object.keys(set),
      ...extract.map(({ name }) => name),
    ]);
    for (const [name, value] of strand.variables) if (kept.includes(name)) visit?.variables.set(name, value);
    const { auth, customHeaders } = this.#run.plan.config;
    const inHeaders: readonly string[] = JSON.stringify([scenario.auth ?? auth, customHeaders]).match(/\w+/g)!;
    for (const [name, value] of visit?.variables ?? [])
      if (value === undefined && inHeaders.includes(name)) this.#run.hasLostHeader = true;
    this.#run.iterations.push(end(iteration, strand, !outcomes.includes(false)));
    this.#freeAtMs = iteration.endMs;
  }

  #stop(scenario: Scenario, exchanges: readonly Exchange[]): void {
    const [iteration, strand] = this.#begin(scenario, exchanges);
    this.#run.stops.push(end(iteration, strand, this.#visits.has(scenario) && strand.completes(scenario.onStop)));
  }
}
