import { clip } from '../../../lib/text/clip.ts';
import { type ParseFailure, refused } from '../../../lib/text/units.ts';
import { withDetail } from '../../../lib/text/with-detail.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import { ExpressionFailure, withBudget } from '../../syntax/expression/budget.ts';
import { type CheckedExpression, checkExpression } from '../../syntax/expression/check.ts';
import { compileProgram } from '../../syntax/expression/program.ts';
import { type Reading, readingsIn } from '../../syntax/expression/readings.ts';
import { plainValue, typedValue, type Value } from '../../syntax/expression/values.ts';
import { planLimits } from '../limits.ts';
import { spellingAdvice } from '../rules/spelling-rules.ts';
import { namesIn } from '../../syntax/expression-text.ts';
import { isExpression, isSecretName, scanTemplate } from '../../syntax/template.ts';
import { hasYamlSpelling } from '../../syntax/values/spelling.ts';

/** The value of a template. `needsRun` means that it is not wrong, but has no value before the run. */
export type Computed = { readonly ok: true; readonly value: Value } | (ParseFailure & { readonly needsRun?: true });

const needsRun = (message: string): Computed => ({ ok: false, message, needsRun: true });

class NeedsRun extends Error {}

function unknownBeforeRun(): never {
  throw new NeedsRun();
}

/** Evaluates templates before the run, with the variables that have a value by then. */
export class Constants {
  readonly values = new Map<string, Value>();
  readonly #ofProfiles: ReadonlySet<string>;
  readonly #checked = new Map<string, CheckedExpression>();

  /** `ofProfiles` are the variables that any profile sets. */
  constructor(ofProfiles: ReadonlySet<string>) {
    this.#ofProfiles = ofProfiles;
  }

  /** A single `${...}` keeps its type. With `keepsSecrets`, `${env.NAME}` stays in the text for the nodes to fill in. */
  render(template: string, keepsSecrets = false): Computed {
    const { parts, problems } = scanTemplate(template);
    if (problems.length > 0) return refused(problems[0]!.message);
    let text = '';
    for (const part of parts) {
      if (typeof part === 'string') text += part.replaceAll('${', () => (keepsSecrets ? '$${' : '${'));
      else if (keepsSecrets && isSecretName(part.variable)) text += `\${${part.variable}}`;
      else {
        const computed = this.#compute(part.variable, parts.length === 1 ? 'typed' : 'sent');
        if (!computed.ok || parts.length === 1) return computed;
        text += computed.value.text;
      }
      if (text.length > planLimits.pathLength)
        return refused(`is longer than ${planLimits.pathLength} characters; shorten its variables`);
    }
    return { ok: true, value: { text, isJson: false } };
  }

  #compute(source: string, ofResult: Reading): Computed {
    if (!isExpression(source))
      return this.values.has(source) ? { ok: true, value: this.values.get(source)! } : this.#unknown(source);
    if (!this.#checked.has(source) && this.#checked.size === planLimits.expressions)
      return refused(`the plan has more than ${planLimits.expressions} different expressions; remove some`);
    const checked = this.#checked.get(source) ?? checkExpression(source, { typeOf: () => null });
    this.#checked.set(source, checked);
    if (checked.problems.length > 0) return refused(checked.problems[0]!.message);
    const names = [...checked.variables.map(({ name }) => name), ...namesIn(source).variables.filter(isSecretName)];
    const unknown = names.find((name) => !this.values.has(name));
    if (unknown !== undefined) return this.#unknown(unknown);
    return this.#ambiguity(source, ofResult) ?? this.#evaluate(source, names);
  }

  #ambiguity(source: string, ofResult: Reading): Computed | null {
    for (const { name, reading } of readingsIn(source, ofResult)) {
      const value = this.values.get(name);
      if (reading !== 'typed' && value !== undefined && hasYamlSpelling(value))
        return refused(`the expression may use ${clip(name)} as text, but ${spellingAdvice(value)}`);
    }
    return null;
  }

  #evaluate(source: string, names: readonly string[]): Computed {
    const typed = (name: string): unknown => typedValue(this.values.get(name) ?? unknownBeforeRun());
    const scope = { typed, whyUnset: unknownBeforeRun, random: unknownBeforeRun, unixMs: unknownBeforeRun };
    try {
      const program = compileProgram(source);
      return { ok: true, value: withBudget(() => plainValue(program.evaluate(scope))) };
    } catch (error) {
      if (error instanceof NeedsRun)
        return needsRun('is fixed before the run, so it cannot depend on chance or the time; use "variables"');
      if (!(error instanceof ExpressionFailure)) throw error;
      const text = names.find((name) => !this.values.get(name)!.isJson);
      const remedy = text === undefined ? 'check the values of its variables' : `${clip(text)} is text, not a number`;
      return refused(`${withDetail('the expression fails', error.mayQuoteValues ? '' : error.message)}; ${remedy}`);
    }
  }

  #unknown(name: string): Computed {
    const shown = `\${${clip(name)}}`;
    if (this.#ofProfiles.has(name))
      return needsRun(`${shown} has no value; choose a profile that sets it, or add it to "variables"`);
    if (isSecretName(name))
      return needsRun(`${shown} may differ between nodes; use one of the plan's "variables", which --var can set`);
    const near = nearest(clip(name), [...this.values.keys()].slice(0, planLimits.itemsPerList));
    const remedy = near === null ? 'use a value from "variables"' : `did you mean \${${clip(near)}}?`;
    return needsRun(`${shown} has no value before the run; ${remedy}`);
  }
}
