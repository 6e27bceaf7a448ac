import { clip } from '../../../lib/text/clip.ts';
import { checkExpression, type CheckedExpression, type Place } from '../../syntax/expression/check.ts';
import type { Reading } from '../../syntax/expression/readings.ts';
import { namesIn, referencesIn } from '../../syntax/expression-text.ts';
import { planLimits } from '../limits.ts';
import { expressionAdvice } from '../other-tools/words.ts';
import { type Violation, type Path, allowingBuild } from '../problems.ts';
import {
  scanRegexTemplate,
  isExpression,
  isSecretName,
  placeholdersOf,
  scanTemplate,
  splitColumnName,
} from '../../syntax/template.ts';
import type { PlacedTemplate } from '../raw-values.ts';
import { columnProblem, nextRowProblem, unsetMessage, type Scope, type SetColumns, type Sets } from './scope.ts';
import type { PlacedExpression } from './spelling-rules.ts';
import type { MetricType } from '../metrics.ts';
import type { StepDraft } from '../draft/draft.ts';

/** Checks the templates and expressions of one plan. */
export class TemplateChecker {
  readonly violations: Violation[] = [];
  /** The columns that the plan reads, by the name of their set. */
  readonly usedColumns = new Map<string, Set<string>>();
  /** The sets whose whole rows the plan reads. */
  readonly usedRows = new Set<string>();
  /** The valid expressions, each once for each kind of field. */
  readonly expressions: PlacedExpression[] = [];
  readonly metricTypeOf: (name: string) => MetricType | undefined;
  readonly #checked = new Map<string, CheckedExpression>();
  readonly #sets: Sets;
  readonly #usedSets = new Set<string>();

  constructor(sets: Sets, metricTypeOf: TemplateChecker['metricTypeOf']) {
    this.metricTypeOf = metricTypeOf;
    this.#sets = sets;
  }

  /** Lists the data sets that were used since the last call. */
  takeUsedSets(): readonly string[] {
    const used = [...this.#usedSets];
    this.#usedSets.clear();
    return used;
  }

  /** Checks the name under `nextRow`, which counts as a use of that set. */
  nextRow(set: string, path: Path, scope: Scope): void {
    const message = nextRowProblem(set, scope, this.#sets);
    if (message === null) this.#usedSets.add(set);
    else this.violations.push({ path, message });
  }

  /** Checks a `thinkTime` or a `pacing` if it is computed. */
  pause(pause: StepDraft['thinkTime'], path: Path, scope: Scope): void {
    if (typeof pause !== 'object' || pause?.placeholder == null) return;
    const { placeholder, unitMs } = pause;
    if (!isExpression(placeholder)) this.template({ path, text: `\${${placeholder}}` }, scope);
    else this.expression(placeholder, { path }, scope, { result: unitMs === null ? 'pause' : 'amount' }, '}');
  }

  template(template: PlacedTemplate, scope: Scope): void {
    if (!template.text.includes('${')) return;
    const before = this.violations.length;
    this.#template(template, scope);
    if (mayMeanText(template.path)) this.violations.push(...this.violations.splice(before).map(allowingBuild));
  }

  #template({ path, text, at = 'value', syntax }: PlacedTemplate, scope: Scope): void {
    const { parts, problems } = syntax === 'regex' ? scanRegexTemplate(text) : scanTemplate(text);
    for (const { fragment, message } of problems.slice(0, planLimits.problems))
      this.violations.push({ path, at, fragment, message });
    const limit = this.violations.length + planLimits.problems;
    for (const name of new Set(placeholdersOf(parts))) {
      if (this.violations.length >= limit) return;
      const before = this.violations.length;
      const named = this.#columnOf(name);
      // A name that is not a column may still be an expression, as `row.count-1` is.
      if (named !== null && (named.columns?.includes(named.column) ?? !/-\d+$/.test(name)))
        for (const message of this.#useColumn(named.set, named.column, scope))
          this.violations.push({ path, at, fragment: `\${${name}}`, message });
      else if (isExpression(name) || this.#sets.has(name)) {
        this.expression(name, { path, at }, scope, {}, '}');
        if (mayMeanText(path) && /^[\d\s*+-]+$/.test(name)) {
          const message = `\${${clip(name)}} has no variable; write its result`;
          this.violations.push({ path, at, fragment: `\${${name}}`, message });
        }
        const [first] = mayMeanText(path) ? this.violations.splice(before) : [];
        if (first)
          this.violations.push({ ...first, message: `${first.message} (for text, write $\${ instead of \${)` });
      } else if (!scope.known.has(name) && !scope.isOpen && !isSecretName(name)) {
        const asText = mayMeanText(path) ? ` (for text, write $\${${clip(name)}})` : '';
        const message = unsetMessage(name, path, scope, this.#sets, (each) => `\${${each}}`, asText);
        this.violations.push({ path, at, fragment: `\${${name}}`, message });
      }
      const advice = this.violations.length > before ? expressionAdvice(name) : null;
      if (advice === null) continue;
      const message = `this is the syntax of another tool; ${advice}`;
      this.violations.splice(before, Infinity, { path, at, fragment: `\${${name}}`, message });
    }
  }

  /** Checks an expression, and returns the variables that it tests for being set. `end` is what follows it in the text. */
  expression(
    source: string,
    where: Pick<Violation, 'path' | 'at'>,
    scope: Scope,
    place: Omit<Place, 'typeOf'>,
    end = '',
  ): readonly string[] {
    const add = (at: number, message: string): void => {
      // Cut the fragment at the first quote or backslash, because the YAML text may spell these differently.
      const [fragment] = /^[^'"\\\n]*/.exec(source.slice(at) + end)!;
      this.violations.push({ ...where, fragment, message });
    };
    const typeOf: Place['typeOf'] = (name) => {
      if (this.#columnOf(name)?.isText === true) return 'string';
      return this.#sets.get(name)?.isText === true ? 'map<string, string>' : scope.typeOf(name);
    };
    const hyphenatedColumn = this.#hyphenatedColumnIn(source);
    if (hyphenatedColumn !== undefined) {
      const [set, column] = hyphenatedColumn.split('.');
      add(source.indexOf(hyphenatedColumn), `a hyphen subtracts in an expression; write ${set!}['${clip(column!)}']`);
      return [];
    }
    const checked = this.#check(source, { ...place, typeOf });
    for (const { at, message } of checked.problems) add(at, message);
    const tested = checked.variables.filter(({ isTest }) => isTest).map(({ name }) => name);
    for (const { name, key, at } of checked.variables) {
      if (this.#sets.has(name) && !scope.known.has(name)) {
        for (const message of this.#useColumn(name, key, scope)) add(at, message);
        continue;
      }
      const mayBeSet = scope.possible.has(name) || (scope.everSet.has(name) && scope.gone?.has(name) !== true);
      if (scope.known.has(name) || scope.isOpen || (tested.includes(name) && mayBeSet)) continue;
      const hyphenated = [...scope.known].find(
        (each) => each.includes('-') && each.split('-').includes(name) && source.includes(each),
      );
      if (hyphenated !== undefined)
        add(source.indexOf(hyphenated), `a hyphen subtracts in an expression; write vars['${clip(hyphenated)}']`);
      else if (Object.hasOwn(subjectPlaces, name) && !scope.everSet.has(name))
        add(at, `there is no ${name} here; it exists only in ${subjectPlaces[name]!}`);
      else
        add(
          at,
          unsetMessage(name, where.path, scope, this.#sets, (each) => each, ''),
        );
    }
    return tested;
  }

  /** Splits a name such as `account.name`. Returns null unless it begins with the name of a set. */
  #columnOf(name: string): (SetColumns & { readonly set: string; readonly column: string }) | null {
    const parts = splitColumnName(name);
    const found = parts && this.#sets.get(parts.set);
    return found ? { ...found, ...parts } : null;
  }

  #hyphenatedColumnIn(source: string): string | undefined {
    const references = referencesIn(source.slice(0, planLimits.expressionLength));
    return references
      .flatMap(({ at }) => /^\w+\.\w+-[\w-]+/.exec(source.slice(at))?.[0] ?? [])
      .find((name) => {
        const named = this.#columnOf(name);
        return named?.columns?.includes(named.column);
      });
  }

  /** Notes that a set is used, and returns the problem with that use if there is one. */
  #useColumn(set: string, column: string | undefined, scope: Scope): readonly string[] {
    const problem = columnProblem(set, column, scope, this.#sets);
    if (scope.part !== 'hook') this.#usedSets.add(set);
    if (problem !== null) return [problem];
    if (column === undefined) this.usedRows.add(set);
    else this.usedColumns.set(set, (this.usedColumns.get(set) ?? new Set<string>()).add(column));
    return [];
  }

  #check(source: string, place: Place): CheckedExpression {
    const types = namesIn(source.slice(0, planLimits.expressionLength)).variables.map(place.typeOf);
    const key = JSON.stringify([source.slice(0, planLimits.expressionLength + 1), place.binding, place.result, types]);
    const known = this.#checked.get(key);
    if (known !== undefined) return known;
    if (this.#checked.size > planLimits.expressions) return { problems: [], variables: [] };
    const message = `the plan has more than ${planLimits.expressions} different expressions; remove some`;
    const isOneTooMany = this.#checked.size === planLimits.expressions;
    const checked = isOneTooMany ? { problems: [{ at: 0, message }], variables: [] } : checkExpression(source, place);
    this.#checked.set(key, checked);
    if (checked.problems.length === 0) this.expressions.push({ source, ofResult: resultReading(place) });
    return checked;
  }
}

/** Pages are full of texts such as `${user.name}` and `${7*7}`, and rust_loadtest takes these fields as text. */
const mayMeanText = (path: Path): boolean =>
  path[1] === 'customHeaders' ||
  (/^(?:assertions|extract)$/.test(String(path.at(-3))) && /^(?:text|regex|path|jsonPath)$/.test(String(path.at(-1))));

function resultReading({ result }: Place): Reading {
  if (result === undefined) return 'sent';
  // Each element of the list of a loop becomes a variable, which a step may send as text.
  return result === 'list' ? 'text' : 'typed';
}

const subjectPlaces: Readonly<Record<string, string>> = {
  response:
    'the "expect" of an assertion, the "record" of a request and the "until" of a repeated request; extract the value, and use its variable',
  event: 'the "until", "where" and "onMessage" of "stream", and in a "receive" inside a stream',
  message: 'the "until" of "grpc", the "when" of "reply", "onMessage", and in a "receive" outside a stream',
};
