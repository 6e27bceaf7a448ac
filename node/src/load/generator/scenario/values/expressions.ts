import { whyEvaluationFailed, withWorkLimit } from '../../../../lib/work-limit.ts';
import { ExpressionFailure, spend } from '../../../syntax/expression/budget.ts';
import { compileProgram, programOf } from '../../../syntax/expression/program.ts';
import type { Binding, Subject } from '../../../syntax/expression/subject.ts';
import { maxValueLength, plainValue } from '../../../syntax/expression/values.ts';
import type { NameValue, Plan } from '../../../plan/plan.ts';
import { templateExpressions } from '../../../plan/steps.ts';
import { responseFieldsIn, tokensOf } from '../../../syntax/expression-text.ts';
import { keptBodyBytes } from '../../response.ts';
import { JsonDocument } from '../response/json-document.ts';
import { JsonTemplate } from './json-template.ts';
import type { Value, Variables } from './variables.ts';

/**
 * Compiles the CEL expressions of a scenario. Compiling throws if an expression is invalid. A compiled function never
 * throws: if it fails, `Variables.problem` says why.
 */

/** Compiles the expressions in the templates of a plan, so that its first requests do not wait for the libraries. */
export function prepareExpressions(plan: Plan): void {
  templateExpressions(plan).forEach(programOf);
}

/** Evaluates within a limit on the work. Returns null if `evaluate` throws, and `problem` then says why. */
export function evaluateBetweenSteps<Result>(
  evaluate: (variables: Variables) => Result,
  variables: Variables,
): Result | null {
  try {
    return withWorkLimit(() => evaluate(variables));
  } catch (error) {
    variables.problem = whyEvaluationFailed(error);
    return null;
  }
}

export interface Condition {
  /** The parts of a response that the client must keep for this condition. */
  readonly needsBody: boolean;
  readonly neededHeaders: readonly string[];
  /** Returns null if the evaluation fails. */
  test(variables: Variables, subject?: Subject): boolean | null;
}

/** Compiles a condition, which refers to its subject as `binding`. */
export function compileCondition(source: string, binding?: Binding): Condition {
  const program = compileProgram(source, binding);
  const { needsBody, neededHeaders } = program;
  const readsBody = binding === 'response' && responseFieldsIn(source).includes('body');
  const onlySearches = readsBody && onlySearchesBody(source);
  const ofCutBody = (typed: unknown): boolean => {
    if (onlySearches && typed === true) return true;
    throw new ExpressionFailure(
      `it depends on a body that is longer than the ${keptBodyBytes / 2 ** 20} MiB that it sees`,
    );
  };
  return {
    needsBody,
    neededHeaders,
    test: (variables, subject) =>
      variables.evaluate(source, program, readsBody && subject?.isBodyCut ? ofCutBody : asBoolean, subject),
  };
}

/** Returns whether a condition that holds for the beginning of a body is certain to hold for all of it. */
function onlySearchesBody(source: string): boolean {
  const texts = tokensOf(source).map(({ text }) => text);
  const isSearch = (at: number): boolean => ['contains', 'startsWith'].includes(texts[at + 2] ?? '');
  const mayNegate = texts.some((text) => ['!', '?', 'false'].includes(text));
  return !mayNegate && texts.every((text, at) => text !== 'body' || isSearch(at));
}

function asBoolean(typed: unknown): boolean {
  if (typeof typed !== 'boolean') throw new ExpressionFailure('its value is neither true nor false');
  return typed;
}

/**
 * Compiles the `in` of `forEach`. The compiled function returns null if it fails, or else up to one element more than
 * `max`, which shows whether the list is cut.
 */
export function compileList(
  source: string,
  max = Infinity,
  mayCut = true,
): (variables: Variables) => readonly Value[] | null {
  const program = compileProgram(source);
  const asList = (list: unknown): readonly Value[] => {
    if (!Array.isArray(list)) throw new ExpressionFailure('its value is not a list');
    if (list.length > max && !mayCut)
      throw new ExpressionFailure(
        `its list has more than ${max} elements; set "max" to the number that the loop may handle`,
      );
    spend(50 * Math.min(list.length, max));
    return list.slice(0, max + 1).map(plainValue);
  };
  return (variables) => {
    const reads = variables.secretReads;
    const list = variables.evaluate(source, program, asList);
    return list === null || reads === variables.secretReads ? list : list.map((each) => variables.asSecret(each));
  };
}

/** Compiles a JSON template for one value. The compiled function returns null if it fails. */
export function compileValue(json: string): (variables: Variables) => Value | null {
  const template = new JsonTemplate(json);
  return (variables) => {
    const reads = variables.secretReads;
    const used: Value[] = [];
    const text = template.render(variables, maxValueLength, used);
    if (text === null) return null;
    // A copy of a number or a boolean keeps its spelling, such as True.
    const original = used[0]?.isJson === true && !/^["[{]/.test(text) ? used[0] : undefined;
    const value: Value = text.startsWith('"')
      ? { text: JSON.parse(text) as string, isJson: false }
      : { text: original?.text ?? text, isJson: true };
    return reads === variables.secretReads ? value : variables.asSecret(value);
  };
}

/** Compiles the values of `set`. The compiled function assigns them, and returns false if one fails. */
export function compileSet(values: readonly NameValue[]): (variables: Variables) => boolean {
  const compiled = values.map(({ name, value }) => ({ name, compute: compileValue(value) }));
  return (variables) => {
    for (const { name, compute } of compiled) {
      const value = compute(variables);
      if (value === null) return false;
      variables.update(name, value);
    }
    return true;
  };
}

/** An event or a message that a step has received, as conditions see it. */
export class Message implements Subject {
  readonly body: string;
  readonly type: string;
  readonly id: string;
  readonly #bytes: Uint8Array | undefined;
  #json: JsonDocument | null | undefined = undefined;

  constructor(text: string, type = 'message', id = '', bytes?: Uint8Array) {
    this.#bytes = bytes;
    this.body = text;
    this.type = type;
    this.id = id;
  }

  /** Returns a message whose `text` is the JSON of `value`. */
  static ofJson(text: string, value: unknown): Message {
    const message = new Message(text);
    message.#json = new JsonDocument(text, value);
    return message;
  }

  get bytes(): Uint8Array {
    return this.#bytes ?? Buffer.from(this.body);
  }

  get json(): JsonDocument | null {
    if (this.#json === undefined) this.#json = JsonDocument.parse(this.body);
    return this.#json;
  }
}
