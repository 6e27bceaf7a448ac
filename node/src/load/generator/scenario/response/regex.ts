import { RE2JS } from 're2js';
import type { ParseResult } from '../../../../lib/text/units.ts';
import { planLimits } from '../../../plan/limits.ts';
import { compileRegex, regexProblem } from '../../../syntax/values/regex.ts';
import { scanRegexTemplate } from '../../../syntax/template.ts';
import { TuttiError } from '../../../../lib/errors.ts';
import type { Variables } from '../values/variables.ts';

/**
 * Compiles a regular expression that may contain variables, whose values match literally. The result is null if a
 * variable is not set. Throws PLAN_INVALID if the expression is invalid.
 */
export function compileRegexTemplate(text: string): (variables: Variables) => ParseResult<RE2JS> | null {
  const problem = regexProblem(text);
  if (problem !== null) throw new TuttiError('PLAN_INVALID', problem);
  const template = scanRegexTemplate(text).parts;
  let last: { readonly text: string; readonly regex: ParseResult<RE2JS> } | null = null;
  return (variables) => {
    const rendered = variables.render(template, quote);
    if (rendered === null) return null;
    if (last?.text !== rendered) last = { text: rendered, regex: compileRegex(rendered) };
    return last.regex;
  };
}

/**
 * Escapes a value for a regular expression. A long value is cut first, because its start alone already makes the
 * expression too long to compile.
 */
const quote = (value: string): string => RE2JS.quote(value.slice(0, planLimits.expressionLength + 1));
