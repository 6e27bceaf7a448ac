import { clip } from '../../../../lib/text/clip.ts';
import { convertInPieces, ExpressionFailure, spend, withBudget } from '../../../syntax/expression/budget.ts';
import type { Scope } from '../../../syntax/expression/frame.ts';
import { programOf, type Program } from '../../../syntax/expression/program.ts';
import type { Subject } from '../../../syntax/expression/subject.ts';
import { isList, plainValue, typedValue, type Value } from '../../../syntax/expression/values.ts';
import { maskExpression } from '../../../secrets/mask-expression.ts';
import type { SecretValues } from '../../../plan/secrets.ts';
import { inExpression, listAsText } from '../../../plan/steps.ts';
import { isExpression, placeholdersOf, type Template } from '../../../syntax/template.ts';
import { spellsBoolean } from '../../../syntax/values/spelling.ts';
import { IterationRandom } from './random.ts';

export type { Value };

/** What an iteration holds under a name. An entry with `isUnset` hides any value from outside a loop, the plan or the setup. */
export interface Entry extends Value {
  readonly isUnset?: true;
  /** The position of the row of test data, on its first column. So it follows the value into loops and later iterations. */
  readonly row?: number;
}

const valueIn = (entry: Entry | undefined): Entry | undefined => (entry?.isUnset ? undefined : entry);

export interface NamedValue extends Value {
  readonly name: string;
}

/** Supplies the values that change from call to call. Tests replace this. */
export interface VariableSources {
  readonly unixMs: () => number;
  readonly uuid: () => string;
  /** The `env` and `secret` values that the plan reads. Absent if it reads none. */
  readonly secrets?: SecretValues;
  readonly runSecrets?: { holdsSecret(name: string): boolean };
  /** This seed and the number of the iteration determine the random values. */
  readonly seed?: number;
  /** The plan's `variables`, then the setup's values. The list is cached: replace it instead of changing it. */
  readonly shared?: readonly NamedValue[];
}

/** The longest body from a template, just below the longest text that JavaScript can hold. */
export const maxBodyLength = 500 * 1024 * 1024;
/** The longest other text from a template. It may still be encoded, which makes it up to nine times as long. */
export const maxTextLength = 50 * 1024 * 1024;

/** Throws ExpressionFailure if a text that is being rendered would be longer than `maxLength`. */
export function checkLength(length: number, maxLength: number): void {
  if (length > maxLength) throw new ExpressionFailure(`its text would be longer than ${maxLength / 1024 / 1024} MiB`);
}

const builtinNumbers = new Set(['iteration', 'scenarioIteration', 'user', 'timestamp']);
const sharedByName = new WeakMap<readonly NamedValue[], ReadonlyMap<string, Value>>();
/** How many computed secrets an iteration remembers. A single step computes far fewer. */
const maxDerivedSecrets = 100;

/**
 * The variables of an iteration. The built-in ones are `timestamp` (Unix time in milliseconds, at each use),
 * `iteration` (a number that no other iteration of the run has), `user` (a number that no other user of the
 * run has), and `uuid` and `newUuid` (a new one at each use). A variable that a step or a data row has set hides a
 * built-in one of the same name.
 */
export class Variables implements Scope {
  iteration = 0;
  /** Null unless the scenario reads the built-in variable of this name. */
  scenarioIteration: number | null = null;
  user = 0;
  /** Why the last variable, expression or template that failed has no value. It is not masked yet. */
  problem = '';
  /** Why the last expression failed, without the expression itself. */
  expressionProblem = '';
  /** Counts the reads of secrets. If it grows while a value is computed, that value is a secret too. */
  secretReads = 0;
  /** Hears of each variable that is read, until the next `begin`. */
  listener: { onRead(name: string): void } | null = null;
  /** Each `${...}` that was a list or null since the current request began to be rendered. */
  listsAndNulls: Map<string, 'lists' | 'nulls'> | null = null;
  readonly #sources: VariableSources;
  readonly #values = new Map<string, Entry>();
  #shared: ReadonlyMap<string, Value> | null = null;
  /** For each variable whose extraction failed, what the extraction found instead, if that is known. */
  readonly #problems = new Map<string, string>();
  #random: IterationRandom | null = null;
  #derivedSecrets: string[] | null = null;
  /** In a round of a parallel loop, the variables around the loop, and the names that the round has read there. */
  #outer: { readonly variables: Variables; readonly read: Set<string> } | null = null;
  #isPeeking = false;

  constructor(sources: VariableSources) {
    this.#sources = sources;
  }

  begin(iteration: number, user: number, scenarioIteration: number | null = null): void {
    this.scenarioIteration = scenarioIteration;
    this.iteration = iteration;
    this.user = user;
    this.listener = this.#random = this.#derivedSecrets = null;
    if (this.#values.size > 0) this.#values.clear();
    if (this.#problems.size > 0) this.#problems.clear();
    const { shared } = this.#sources;
    if (shared === undefined) return;
    if (!sharedByName.has(shared)) sharedByName.set(shared, new Map(shared.map((each) => [each.name, each])));
    this.#shared = sharedByName.get(shared)!;
  }

  noteProblem(name: string, found: string): void {
    this.#problems.set(name, found);
  }

  get problems(): ReadonlyMap<string, string> {
    return this.#problems;
  }

  whyUnset(name: string): string {
    const found = this.#problems.get(name);
    return `\${${name}} is not set${found === undefined ? '' : `, because its extraction found ${found}`}`;
  }

  /** Sets `problem` for an unusable template value, and returns null. `why` is like "contains a line break". */
  refuse(template: Template, why: string): null {
    const names = [...new Set(placeholdersOf(template))].map((text) => `\${${shown(text)}}`);
    this.problem = `the value of ${names.join(' or ')} ${why}`;
    return null;
  }

  /** Returns whether one of these `${...}` was a list or null since `listsAndNulls` was reset, and then sets `problem`. */
  refusesAsText(placeholders: readonly string[]): boolean {
    const { listsAndNulls } = this;
    const found = listsAndNulls === null ? undefined : placeholders.find((text) => listsAndNulls.has(text));
    if (found === undefined) return false;
    const value = inExpression(shown(found));
    this.problem =
      listsAndNulls!.get(found) === 'lists'
        ? listAsText('the step', shown(found))
        : `\${${shown(found)}} is null; give its extraction a "default", skip the step with "if: ${value} != null", or write \${toJson(${value})} to send that word`;
    return true;
  }

  /** `isJson` means that the value is a number, true, false, null, a list or an object of a JSON document. */
  set(name: string, text: string, isJson = false): void {
    this.#values.set(name, { text, isJson });
  }

  assign(name: string, value: Entry): void {
    this.#values.set(name, value);
  }

  unset(name: string): void {
    this.#values.set(name, { text: '', isJson: false, isUnset: true });
  }

  /** Like `assign`, but a round that has read the variable from outside its loop changes it there, for all rounds. */
  update(name: string, value: Value): void {
    if (this.#outer?.read.has(name) && !this.#values.has(name)) this.#outer.variables.update(name, value);
    else this.assign(name, value);
  }

  /** Returns the value of a variable if a step or a data row has set it. */
  own(name: string): Entry | undefined {
    return valueIn(this.#values.get(name) ?? this.#outer?.variables.own(name));
  }

  /** Returns a child scope that inherits these variables and their random numbers. Its assignments stay local. */
  fork(): Variables {
    const copy = new Variables(this.#sources);
    copy.begin(this.iteration, this.user, this.scenarioIteration);
    copy.listener = this.listener;
    copy.#random = this.#randomNumbers();
    copy.#derivedSecrets = this.#derivedSecrets && [...this.#derivedSecrets];
    copy.#outer = { variables: this, read: new Set() };
    for (const [name, found] of this.#problems) copy.#problems.set(name, found);
    return copy;
  }

  /** The variables that were assigned or unset here, without those around a fork. */
  get changes(): ReadonlyMap<string, Entry> {
    return this.#values;
  }

  /** Returns the variables that steps or a data row have set, as plain data. */
  export(): readonly NamedValue[] {
    return this.entries().filter(({ isUnset }) => !isUnset);
  }

  /** Like `export`, but also lists the variables that have been unset. */
  entries(): readonly (NamedValue & Entry)[] {
    return [...this.#visible()].map(([name, { row: _row, ...value }]) => ({ ...value, name }));
  }

  #visible(): ReadonlyMap<string, Entry> {
    return this.#outer === null ? this.#values : new Map([...this.#outer.variables.#visible(), ...this.#values]);
  }

  /** Returns the value of the name or expression in a `${...}`. If there is no value, `problem` says why. */
  lookUp(text: string): Value | undefined {
    const value = this.read(text) ?? this.#computed(text);
    if (value?.isJson === true && (isList(value) || value.text === 'null'))
      (this.listsAndNulls ??= new Map()).set(text, isList(value) ? 'lists' : 'nulls');
    return value;
  }

  #computed(text: string): Value | undefined {
    if (!isExpression(text)) {
      this.problem = this.whyUnset(text);
      return undefined;
    }
    const reads = this.secretReads;
    const computed = this.evaluate(text, programOf(text), plainValue) ?? undefined;
    return computed === undefined || reads === this.secretReads ? computed : this.asSecret(computed);
  }

  get(text: string): string | undefined {
    return this.lookUp(text)?.text;
  }

  /** Renders a template. Returns null if a value is missing or a limit is exceeded. `write` escapes each value. */
  render(template: Template, write?: (value: string) => string, maxLength = maxTextLength): string | null {
    return this.bounded(() => {
      let text = '';
      for (const part of template) {
        let value = typeof part === 'string' ? part : this.get(part.variable);
        if (value === undefined) return null;
        spend(value.length);
        if (write !== undefined && typeof part !== 'string') value = convertInPieces(value, write);
        if (typeof part !== 'string' && part.encode !== undefined) value = part.encode(value);
        checkLength(text.length + value.length, maxLength);
        text += value;
      }
      return text;
    });
  }

  /** Renders a template that no request depends on. Returns null if it fails, or gives no text or null. */
  peek(template: Template): string | null {
    // Most are a single variable with a text, which needs none of the rest.
    const only = template.length === 1 && typeof template[0] !== 'string' ? template[0]!.variable : '';
    const plain = valueIn(this.#values.get(only));
    if (plain?.isJson === false && !plain.isSecret) return plain.text || null;
    const { listener, problem, expressionProblem, listsAndNulls, secretReads } = this;
    this.listener = this.listsAndNulls = null;
    this.#isPeeking = true;
    try {
      const text = this.render(template);
      if (!text || (text === 'null' && this.#hasReadNull)) return null;
      if (this.secretReads > secretReads) this.hide(text);
      return text;
    } finally {
      this.#isPeeking = false;
      this.listener = listener;
      this.problem = problem;
      this.expressionProblem = expressionProblem;
      this.listsAndNulls = listsAndNulls;
      this.secretReads = secretReads;
    }
  }

  get #hasReadNull(): boolean {
    return this.listsAndNulls !== null;
  }

  /** Runs `render` within one work budget. Returns null if it throws ExpressionFailure or exceeds a limit. */
  bounded<Result>(render: () => Result): Result | null {
    try {
      return withBudget(render);
    } catch (error) {
      if (!(error instanceof ExpressionFailure)) throw error;
      this.problem = `a template failed: ${error.message}`;
      return null;
    }
  }

  /** Evaluates the program of `source`. Returns null if it fails, or if `convert` throws ExpressionFailure. */
  evaluate<Result>(
    source: string,
    program: Program,
    convert: (typed: unknown) => Result,
    subject?: Subject,
  ): Result | null {
    const reads = this.secretReads;
    try {
      return withBudget(() => convert(program.evaluate(this, subject)));
    } catch (error) {
      if (!(error instanceof ExpressionFailure)) throw error;
      // Some messages quote values, and the expression may have transformed a secret so that no mask recognizes it.
      const isSafe = reads === this.secretReads || !error.mayQuoteValues;
      const why = isSafe ? error.message : 'the reason is hidden, because it uses a secret';
      this.expressionProblem = why;
      this.problem = `the expression ${shown(source)} failed: ${why}`;
      return null;
    }
  }

  /** Marks a value that was computed while `secretReads` grew, and hides it for the rest of the iteration. */
  asSecret(value: Value): Value {
    const { text } = value;
    // Do not hide `true`, `false` or `null`: that would hide these words everywhere, and they give nothing away.
    if (text === 'true' || text === 'false' || text === 'null' || (value.isJson && spellsBoolean(text))) return value;
    this.hide(text);
    return { ...value, isSecret: true };
  }

  /** Adds a text to `secrets()` for the rest of the iteration. */
  hide(text: string): void {
    const hidden = (this.#derivedSecrets ??= []);
    if (!hidden.includes(text) && hidden.push(text) > maxDerivedSecrets) hidden.shift();
  }

  /** Lists the secrets of this machine, and the values that were computed from them. */
  secrets(): readonly string[] {
    const values = [...(this.#shared?.values() ?? []), ...this.#visible().values()];
    const marked = values.flatMap(({ text, isSecret }) => (isSecret ? [text] : []));
    return [...new Set([...Object.values(this.#sources.secrets ?? {}), ...marked, ...(this.#derivedSecrets ?? [])])];
  }

  typed(name: string): unknown {
    const value = this.read(name);
    if (value === undefined) return undefined;
    const isNumber = builtinNumbers.has(name) && !this.own(name);
    return isNumber ? BigInt(value.text) : typedValue(value);
  }

  written(name: string): Value | undefined {
    return valueIn(this.#inherited(name) ?? this.#shared?.get(name));
  }

  /** Returns the next number in [0, 1) of this iteration's own sequence. */
  random(): number {
    return this.#randomNumbers().next();
  }

  /** Takes back numbers of `random` that were not used, so that they come next. */
  returnRandom(numbers: readonly number[]): void {
    if (numbers.length > 0) this.#randomNumbers().takeBack(numbers);
  }

  #randomNumbers(): IterationRandom {
    return (this.#random ??= new IterationRandom(this.#sources.seed ?? 0, this.iteration));
  }

  unixMs(): number {
    return this.#sources.unixMs();
  }

  /** Returns the value of a variable, and counts that as a read of it. */
  read(name: string): Value | undefined {
    this.listener?.onRead(name);
    const value = this.written(name) ?? this.#builtin(name);
    if (value !== undefined && (value.isSecret || this.#sources.runSecrets?.holdsSecret(name))) this.secretReads++;
    return value;
  }

  #inherited(name: string, isPeeking = this.#isPeeking): Entry | undefined {
    const own = this.#values.get(name);
    if (own !== undefined || this.#outer === null) return own;
    // A read decides where a later `update` goes, which a split must not change.
    if (!isPeeking) this.#outer.read.add(name);
    const value = this.#outer.variables.#inherited(name, isPeeking);
    // Another round may replace the value while a request of this round still carries it.
    if (value?.isSecret) this.hide(value.text);
    return value;
  }

  #builtin(name: string): Value | undefined {
    switch (name) {
      case 'timestamp':
        return { text: String(this.#sources.unixMs()), isJson: false };
      case 'iteration':
        return { text: String(this.iteration), isJson: false };
      case 'scenarioIteration':
        return this.scenarioIteration === null ? undefined : { text: String(this.scenarioIteration), isJson: false };
      case 'user':
        return { text: String(this.user), isJson: false };
      case 'uuid':
      case 'newUuid':
        return { text: this.#sources.uuid(), isJson: false };
      default: {
        const text = this.#sources.secrets?.[name];
        return typeof text === 'string' ? { text, isJson: false, isSecret: true } : undefined;
      }
    }
  }
}

const shown = (source: string): string => clip(maskExpression(source.trim()), 100);

export function isStatic(template: Template): boolean {
  return template.every((part) => typeof part === 'string');
}
