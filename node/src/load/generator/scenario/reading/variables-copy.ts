import { Variables, type NamedValue, type Value, type VariableSources } from '../values/variables.ts';

// An iteration may hold whole responses in its variables, so the reading thread gets only those that a step reads. The
// thread itself finds out which these are: a reading that lacked something is discarded, and repeated with it.

/** What the readings of a step have used so far. */
export interface VariableNeeds {
  readonly names: readonly string[];
  readonly randomNumbers: number;
}

export interface VariablesCopy extends Pick<Variables, 'iteration' | 'user' | 'scenarioIteration'> {
  readonly own: readonly NamedValue[];
  readonly shared: readonly NamedValue[];
  readonly secretNames: readonly string[];
  readonly problems: ReadonlyMap<string, string>;
  readonly random: readonly number[];
}

/** What a reading has done with a copy. */
export interface VariableChanges {
  readonly used: VariableNeeds;
  readonly assigned: readonly (readonly [string, Value])[];
  readonly problems: ReadonlyMap<string, string>;
  readonly secrets: readonly string[];
}

/** Draws random numbers from the iteration, which `applyChanges` or `Variables.returnRandom` must settle. */
export function copyVariables(
  variables: Variables,
  { shared = [], secrets = {}, runSecrets }: VariableSources,
  { names, randomNumbers }: VariableNeeds,
): VariablesCopy {
  const { iteration, user, scenarioIteration, problems } = variables;
  const ofMachine = Object.entries(secrets).map(([name, text]): NamedValue => ({
    name,
    text,
    isJson: false,
    isSecret: true,
  }));
  return {
    iteration,
    user,
    scenarioIteration,
    problems,
    own: variables.entries().filter(({ name }) => names.includes(name)),
    shared: [...ofMachine, ...shared].filter(({ name }) => names.includes(name)),
    secretNames: names.filter((name) => runSecrets?.holdsSecret(name)),
    random: Array.from({ length: randomNumbers }, () => variables.random()),
  };
}

export const covers = (given: VariableNeeds, used: VariableNeeds): boolean =>
  used.randomNumbers <= given.randomNumbers && used.names.every((name) => given.names.includes(name));

export const joinNeeds = (one: VariableNeeds, other: VariableNeeds): VariableNeeds => ({
  names: [...new Set([...one.names, ...other.names])],
  randomNumbers: Math.max(one.randomNumbers, other.randomNumbers),
});

/** Leaves the variables as if the reading had used them instead of their copy. */
export function applyChanges(variables: Variables, copy: VariablesCopy, changes: VariableChanges): void {
  variables.returnRandom(copy.random.slice(changes.used.randomNumbers));
  for (const name of changes.used.names) variables.read(name);
  for (const [name, value] of changes.assigned) variables.assign(name, value);
  for (const [name, found] of changes.problems) variables.noteProblem(name, found);
  for (const secret of changes.secrets) variables.hide(secret);
}

/** The variables of one reading on the thread. */
export class CopiedVariables extends Variables {
  readonly #copy: VariablesCopy;
  readonly #names = new Set<string>();
  #randomNumbers = 0;

  constructor(copy: VariablesCopy, sources: Pick<VariableSources, 'unixMs' | 'uuid'>) {
    super({ ...sources, shared: copy.shared, runSecrets: { holdsSecret: (name) => copy.secretNames.includes(name) } });
    this.#copy = copy;
    this.begin(copy.iteration, copy.user, copy.scenarioIteration);
    this.listener = { onRead: (name) => void this.#names.add(name) };
    for (const value of copy.own) this.assign(value.name, value);
    for (const [name, found] of copy.problems) this.noteProblem(name, found);
  }

  override random(): number {
    return this.#copy.random[this.#randomNumbers++] ?? super.random();
  }

  toChanges(): VariableChanges {
    return {
      used: { names: [...this.#names], randomNumbers: this.#randomNumbers },
      assigned: [...this.changes].filter(([, value]) => !this.#copy.own.some((each) => each === value)),
      problems: this.problems,
      secrets: this.secrets(),
    };
  }
}
