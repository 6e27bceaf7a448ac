import { compileProgram, type Program } from '../../../syntax/expression/program.ts';
import type { Binding, Subject } from '../../../syntax/expression/subject.ts';
import type { NameValue, Step } from '../../../plan/plan.ts';
import { namesIn } from '../../../syntax/expression-text.ts';
import { compileCondition, evaluateBetweenSteps } from '../values/expressions.ts';
import type { Value, Variables } from '../values/variables.ts';
import type { MetricSink } from './metric-sink.ts';
import { bindingOf } from '../../../plan/steps.ts';

export type RecordSink = Pick<MetricSink, 'record' | 'fail'>;

/** The compiled expressions of one `record` key. */
export class Records {
  /** Whether the expressions can see a response or a message. */
  readonly hasSubject: boolean;
  readonly needsBody: boolean;
  readonly neededHeaders: readonly string[];
  readonly #entries: readonly (NameValue & { readonly program: Program; readonly reads: readonly string[] })[];
  readonly #extracted: readonly string[];

  /** `extracted` are the variables that the same step extracts. Throws if an expression is invalid. */
  constructor(values: readonly NameValue[], binding?: Binding, extracted: readonly string[] = []) {
    this.#entries = values.map((each) => ({
      ...each,
      program: compileProgram(each.value, binding),
      reads: namesIn(each.value).variables,
    }));
    this.#extracted = extracted.filter((name) => this.#entries.some(({ reads }) => reads.includes(name)));
    this.hasSubject = binding !== undefined;
    this.needsBody = this.#entries.some(({ program }) => program.needsBody);
    this.neededHeaders = this.#entries.flatMap(({ program }) => program.neededHeaders);
  }

  /** Returns the values from before the step's extractions. A failed step, or a miss with `keep`, leaves such a value. */
  earlierValues(variables: Variables): readonly (Value | undefined)[] {
    return this.#extracted.map((name) => variables.own(name));
  }

  /** Records each expression, unless it fails or would record one of the `earlier` values again. Never throws. */
  run(sink: RecordSink, variables: Variables, subject?: Subject, earlier: readonly (Value | undefined)[] = []): void {
    const stale = this.#extracted.filter((name, at) => earlier[at] && earlier[at] === variables.own(name));
    let done = 0;
    evaluateBetweenSteps(() => {
      for (const { name, value: source, program, reads } of this.#entries) {
        const missing = stale.find((each) => reads.includes(each));
        const result = missing === undefined && variables.evaluate(source, program, (typed) => ({ typed }), subject);
        if (result) sink.record(name, result.typed);
        else sink.fail(name, missing ? `\${${missing}} was not extracted from this response` : variables.problem);
        done++;
      }
    }, variables);
    // The expressions share one limit on their work.
    for (; done < this.#entries.length; done++) sink.fail(this.#entries[done]!.name, variables.problem);
  }
}

/** Compiles the `record` of a step. Returns null if it has none, and throws if an expression is invalid. */
export function compileRecords(step: Step): Records | null {
  if (step.record === undefined) return null;
  const extracted = step.extract.map(({ name }) => name);
  return new Records(step.record, step.kind === 'send' ? undefined : bindingOf(step), extracted);
}

/** Records what `onMessage` asks for. Returns the reason if the message fails its conversation, and otherwise null. */
export type OnMessage = (sink: MetricSink, variables: Variables, message: Subject) => string | null;

/** Compiles the `onMessage` of a step. Returns null if it has none, and throws if an expression is invalid. */
export function compileOnMessage({ kind, onMessage }: Step): OnMessage | null {
  if (onMessage === undefined) return null;
  const binding = kind === 'request' ? 'event' : 'message';
  const entries = onMessage.map(({ when = 'true', record, fail = null }) => ({
    when: compileCondition(when, binding),
    records: record && new Records(record, binding),
    fail,
  }));
  return (sink, variables, message) => {
    // Other messages lack the fields that a condition reads, so an error only means that it does not hold.
    const matching = evaluateBetweenSteps(() => entries.filter(({ when }) => when.test(variables, message)), variables);
    if (matching === null) return `onMessage: ${variables.problem}`;
    for (const { records } of matching) records?.run(sink, variables, message);
    return matching.find(({ fail }) => fail !== null)?.fail ?? null;
  };
}
