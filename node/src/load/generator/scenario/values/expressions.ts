import { ExpressionFailure, spend } from '../../../plan/expression/budget.ts';
import { compileProgram, programOf } from '../../../plan/expression/program.ts';
import type { Subject } from '../../../plan/expression/subject.ts';
import { maxValueLength, plainValue } from '../../../plan/expression/values.ts';
import type { NameValue, Plan } from '../../../plan/plan.ts';
import { templateExpressions } from '../../../plan/template/used-variables.ts';
import type { Binding } from '../../../plan/kinds/kind.ts';
import { JsonDocument } from '../response/json-document.ts';
import { JsonTemplate } from './json-template.ts';
import type { Value, Variables } from './variables.ts';

/**
 * The functions here throw for an expression that validation would refuse. What they return never throws: if it fails,
 * `problem` of the variables says why.
 */

/** Compiles the expressions in the templates of a plan, so that its first requests do not wait for the libraries. */
export function prepareExpressions(plan: Plan): void {
  templateExpressions(plan).forEach(programOf);
}

export interface Condition {
  /** What responses must keep for it. */
  readonly needsBody: boolean;
  readonly neededHeaders: readonly string[];
  /** Returns null if it fails. */
  test(variables: Variables, subject?: Subject): boolean | null;
}

/** Compiles a condition, which sees its subject under the name `binding`. */
export function compileCondition(source: string, binding?: Binding): Condition {
  const program = compileProgram(source, binding);
  const { needsBody, neededHeaders } = program;
  return {
    needsBody,
    neededHeaders,
    test: (variables, subject) => variables.evaluate(source, program, asBoolean, subject),
  };
}

function asBoolean(typed: unknown): boolean {
  if (typeof typed !== 'boolean') throw new ExpressionFailure('its value is neither true nor false');
  return typed;
}

/** Compiles the `in` of `forEach`. The result is the first `max` elements, or null if it fails. */
export function compileList(source: string, max = Infinity): (variables: Variables) => readonly Value[] | null {
  const program = compileProgram(source);
  const asList = (typed: unknown): readonly Value[] => {
    if (!Array.isArray(typed)) throw new ExpressionFailure('its value is not a list');
    spend(50 * Math.min(typed.length, max));
    return typed.slice(0, max).map(plainValue);
  };
  return (variables) => {
    const reads = variables.secretReads;
    const list = variables.evaluate(source, program, asList);
    return list === null || reads === variables.secretReads ? list : list.map((each) => variables.asSecret(each));
  };
}

/** Compiles a template of JSON that stands for one value. The result is null if it fails. */
export function compileValue(json: string): (variables: Variables) => Value | null {
  const template = new JsonTemplate(json);
  return (variables) => {
    const reads = variables.secretReads;
    const text = template.render(variables, maxValueLength);
    if (text === null) return null;
    const value = text.startsWith('"') ? { text: JSON.parse(text) as string, isJson: false } : { text, isJson: true };
    return reads === variables.secretReads ? value : variables.asSecret(value);
  };
}

/** Compiles the values of `set`. The result is false if one of them fails. */
export function compileSet(values: readonly NameValue[]): (variables: Variables) => boolean {
  const compiled = values.map(({ name, value }) => ({ name, compute: compileValue(value) }));
  return (variables) => {
    for (const { name, compute } of compiled) {
      const value = compute(variables);
      if (value === null) return false;
      variables.assign(name, value);
    }
    return true;
  };
}

/** An event or a message that a step has received, as conditions see it. */
export class Message implements Subject {
  readonly body: string;
  readonly type: string;
  readonly id: string;
  #json: JsonDocument | null | undefined = undefined;

  constructor(text: string, type = 'message', id = '') {
    this.body = text;
    this.type = type;
    this.id = id;
  }

  get json(): JsonDocument | null {
    if (this.#json === undefined) this.#json = JsonDocument.parse(this.body);
    return this.#json;
  }
}
