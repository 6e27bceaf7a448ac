import { TableRows } from '../../plan/rows.ts';
import type { NameValue, Plan, Scenario } from '../../plan/plan.ts';
import { compileValue, evaluateBetweenSteps } from '../scenario/values/expressions.ts';
import { alphanumericBytes, type Random } from '../scenario/values/random.ts';
import { type NamedValue, type Value, Variables } from '../scenario/values/variables.ts';

/** The size of a value that is known only during the run. Most are ids. */
const assumedValueBytes = 32;
/** Any time does, if it has as many digits as the present. */
const sampleUnixMs = 1_800_000_000_000;
const uuidBytes = 36;

/**
 * The variables of an iteration that is never sent. A value that only a run can know gets a stand-in. Stand-ins are
 * marked as secrets, because that mark spreads to every value that is computed from them.
 */
export class SampleVariables extends Variables {
  readonly #random: Random;

  constructor(shared: readonly NamedValue[], random: Random) {
    super({ shared, unixMs: () => sampleUnixMs, uuid: () => alphanumericBytes(uuidBytes, random).toString() });
    this.#random = random;
  }

  standIn(bytes = assumedValueBytes): Value {
    return { text: alphanumericBytes(bytes, this.#random).toString(), isJson: false, isSecret: true, isStandIn: true };
  }

  override lookUp(text: string): Value {
    const value = super.lookUp(text);
    if (value === undefined) this.secretReads++;
    return value ?? this.standIn();
  }

  /** Grows whenever an evaluation reads a stand-in or fails. */
  get guesses(): number {
    return this.secretReads;
  }

  /** Evaluates within the limits of a run, and returns null if that fails. */
  attempt<Result>(evaluate: (variables: Variables) => Result | null): Result | null {
    const value = evaluateBetweenSteps(evaluate, this);
    if (value === null) this.secretReads++;
    return value;
  }

  /** Applies a `set`. If it may be skipped or repeated, a variable that has a value keeps the longer of the two. */
  apply(values: readonly NameValue[], runsOnce: boolean): void {
    for (const { name, value: template } of values) {
      const value = this.attempt(compileValue(template)) ?? this.standIn();
      const earlier = runsOnce ? undefined : super.lookUp(name);
      if (earlier === undefined) this.assign(name, value);
      else this.assign(name, { ...(earlier.text.length > value.text.length ? earlier : value), isSecret: true });
    }
  }
}

const goldenRatio = (1 + Math.sqrt(5)) / 2;

/** Chooses a position in a list for a sample. Any number of samples spreads evenly over the list. */
export const positionFor = (sample: number, length: number): number =>
  Math.floor(((sample * goldenRatio) % 1) * length);

export type AssignRows = (scenario: Scenario, variables: SampleVariables) => void;

/** Returns a function that gives a sample its rows. A large file is not read, so its cells all have the mean size. */
export function compileRows({ tables = [], sets = [], largeFiles = [] }: Plan): AssignRows {
  const rows = tables.map((table) => (table.rows === '' ? null : new TableRows(table)));
  function assignRow(table: number, set: string | null, variables: SampleVariables): void {
    const { columns, rowCount, large, hasWholeRows } = tables[table]!;
    const bytes = large && Math.floor(largeFiles[large.file]!.bytes / rowCount / columns.length);
    const cells =
      rows[table]?.row(positionFor(variables.iteration, rowCount)) ?? columns.map(() => variables.standIn(bytes));
    for (const [at, column] of columns.entries())
      variables.assign(set === null ? column : `${set}.${column}`, cells[at]!);
    if (set !== null && hasWholeRows)
      variables.assign(set, cells[columns.length] ?? variables.standIn(bytes && bytes * columns.length));
  }
  return ({ data, sets: used = [] }, variables) => {
    if (data !== undefined) assignRow(data.table, null, variables);
    for (const at of used) assignRow(sets[at]!.table, sets[at]!.name, variables);
  };
}
