import type { Measurements, StepMeasurements } from '../../../measure/measurements.ts';
import type { SentCount } from '../../../measure/sent.ts';
import { nodesOf, wholeFlowOf } from '../../../plan/flow.ts';
import type { Plan, Scenario } from '../../../plan/plan.ts';
import { actionAt, fieldsOf, soleValueOf } from '../../../plan/steps.ts';
import { clausesIn, type Term, termsOf } from '../../../syntax/expression-text.ts';
import { hasVariableMethod } from '../../../syntax/values/methods.ts';
import type { DataSource, ScenarioData } from '../values/data-source.ts';
import type { NamedValue, Value, Variables } from '../values/variables.ts';
import { DistinctRecorder, StepRecorder } from './step-recorder.ts';

/** Returns a recorder for each scenario that has steps. `digestKey` is the run's, if this node has it. */
export function createRecorders(
  plan: Plan,
  { files, sets }: Record<'files' | 'sets', readonly ({ readonly id: number } | null)[]>,
  data: readonly ScenarioData[],
  { scenarios }: Measurements,
  digestKey: string | undefined,
): readonly (ScenarioRecorder | null)[] {
  return plan.scenarios.map((scenario, at) => {
    const { file, sets: own } = data[at]!;
    const ids = new Map(own.map((set, position) => [set, sets[scenario.sets![position]!]!.id]));
    if (file !== null) ids.set(file, files[at]!.id);
    const { steps } = scenarios[at]!;
    // Each step has its own key, so that the log does not even show whether two steps sent the same.
    const recorders = steps.map((step, row) => {
      const [planned, key] = [scenario.steps[row]!, digestKey === undefined ? null : `${digestKey} ${at} ${row}`];
      return new StepRecorder(step, key, 'method' in planned && hasVariableMethod(planned));
    });
    return steps.length === 0 ? null : new ScenarioRecorder(scenario, recorders, steps[0]!, ids);
  });
}

interface RecordedSource {
  /** Its place in `RowReads`. */
  readonly position: number;
  readonly rows: DistinctRecorder;
  readonly users: DistinctRecorder;
  readonly reads: SentCount;
}

/** Returns the argument if a term is a call of this function, and otherwise the term. */
const without = (name: string, term: Term): Term =>
  term.kind === 'call' && term.text === name ? term.inside[0]! : term;

/** Lists the divisors of `iteration`, and of the variables that `set` or `with` copies it to, as the plan writes them. */
function divisorsIn(scenario: Scenario): readonly string[] {
  const nodes = nodesOf(wholeFlowOf(scenario));
  const copies = new Set(['iteration']);
  const isCopy = ({ kind, text }: Term): boolean => kind === 'name' && copies.has(text);
  for (const { name, value } of nodes.flatMap((node) => (node.type === 'set' ? node.values : []))) {
    const terms = termsOf(soleValueOf(value) ?? '');
    if (terms.length === 1 && isCopy(without('int', terms[0]!))) copies.add(name);
    else copies.delete(name);
  }
  return nodes
    .flatMap((node) => fieldsOf(actionAt(scenario, node)).flatMap(({ placeholders }) => placeholders))
    .flatMap((source) => clausesIn(source))
    .flatMap((terms) =>
      terms.flatMap(({ text }, at) => {
        if (text !== '%') return [];
        // As in `a % 10`, `int(a) % count`, `(1 + a) % size(list)` and `a % list.size()`.
        const [left, divisor] = [terms[at - 1]!, without('size', terms[at + 1]!)];
        const dividend = left.text === '[' ? left : (left.inside.at(-1) ?? left);
        return isCopy(dividend) && (divisor.kind === 'name' || divisor.kind === 'number') ? divisor.text : [];
      }),
    );
}

/** Records what the iterations of one scenario use and send. */
export class ScenarioRecorder {
  readonly steps: readonly StepRecorder[];
  readonly sources = new Map<DataSource, RecordedSource>();
  readonly sourcesByVariable = new Map<string, RecordedSource>();
  readonly #measured: StepMeasurements;
  /** The divisors, as the plan writes them, whose values are not known yet. */
  readonly #unresolved: Set<string>;
  readonly #remainders = new Map<number, { readonly values: DistinctRecorder; readonly count: SentCount }>();

  constructor(
    scenario: Scenario,
    steps: readonly StepRecorder[],
    measured: StepMeasurements,
    ids: ReadonlyMap<DataSource, number>,
  ) {
    this.steps = steps;
    this.#measured = measured;
    for (const [source, id] of ids) {
      const recorded: RecordedSource = {
        position: this.sources.size,
        rows: new DistinctRecorder(measured, `rows${id}`),
        users: new DistinctRecorder(measured, `users${id}`),
        reads: `reads${id}`,
      };
      this.sources.set(source, recorded);
      for (const name of source.variables) this.sourcesByVariable.set(name, recorded);
    }
    this.#unresolved = new Set(divisorsIn(scenario));
  }

  /** Records the remainders of an iteration that has ended. A divisor keeps the first value that its variable had. */
  ended(variables: Variables, shared: readonly NamedValue[] | undefined): void {
    if (this.#unresolved.size + this.#remainders.size === 0) return;
    for (const text of this.#unresolved) {
      const value = /^\d/.test(text)
        ? { text, isJson: false }
        : (variables.own(text) ?? shared?.findLast(({ name }) => name === text));
      if (value === undefined) continue;
      this.#unresolved.delete(text);
      const divisor = divisorOf(value);
      if (Number.isSafeInteger(divisor) && divisor > 1)
        this.#remainders.set(divisor, {
          values: new DistinctRecorder(this.#measured, `remainders${divisor}`),
          count: `divided${divisor}`,
        });
    }
    for (const [divisor, { values, count }] of this.#remainders) {
      values.add(variables.iteration % divisor);
      this.steps[0]!.count(count);
    }
  }
}

/** Returns the size of a list, a number that is no secret, or NaN. */
function divisorOf(value: Value): number {
  if (value.isJson && value.text.startsWith('[')) return (JSON.parse(value.text) as readonly unknown[]).length;
  return value.isSecret ? NaN : Number(value.text);
}

const nothingToRecord = -1;

/** The rows of one iteration. A row counts as used only once a column is read, since a branch may never read it. */
export class RowReads {
  #recorder: ScenarioRecorder | null = null;
  #user = 0;
  #rows: number[] = [];
  /** For each source, whether the iteration has read any of its rows. */
  #hasRead: boolean[] = [];

  begin(recorder: ScenarioRecorder | null, user: number): void {
    this.#recorder = recorder;
    this.#user = user;
    for (let at = 0; at < (recorder?.sources.size ?? 0); at++) {
      this.#rows[at] = nothingToRecord;
      this.#hasRead[at] = false;
    }
  }

  setRow(source: DataSource, row: number): void {
    if (this.#recorder !== null) this.#rows[this.#recorder.sources.get(source)!.position] = row;
  }

  /** Returns a copy with a further row, because other rounds of a parallel loop may still have the earlier row. */
  withRow(source: DataSource, row: number): RowReads {
    const copy = new RowReads();
    copy.#recorder = this.#recorder;
    copy.#user = this.#user;
    copy.#rows = [...this.#rows];
    copy.#hasRead = this.#hasRead;
    copy.setRow(source, row);
    return copy;
  }

  onRead(variable: string): void {
    const source = this.#recorder?.sourcesByVariable.get(variable);
    if (source === undefined || this.#rows[source.position] === nothingToRecord) return;
    source.rows.add(this.#rows[source.position]!);
    source.users.add(this.#user);
    if (!this.#hasRead[source.position]) this.#recorder!.steps[0]!.count(source.reads);
    this.#hasRead[source.position] = true;
    this.#rows[source.position] = nothingToRecord;
  }
}
