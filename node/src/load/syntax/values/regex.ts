import type { RE2JS } from 're2js';
import { clip } from '../../../lib/text/clip.ts';
import { compileCounted } from '../../../lib/text/regex-search.ts';
import { type ParseResult, refused } from '../../../lib/text/units.ts';
import { planLimits } from '../../plan/limits.ts';
import { scanRegexTemplate, sampleText } from '../template.ts';

/**
 * Compiles the regular expression of an assertion or extraction. Like the Rust tool, tutti uses the RE2 dialect, which
 * has no lookaround and no backreferences, so that matching takes time linear in the size of the body. With RegExp, one
 * response from a hostile target could block a generator for hours. The message does not quote the expression, which
 * may contain part of a body.
 */
export function compileRegex(text: string): ParseResult<RE2JS> {
  if (text.length > planLimits.expressionLength) {
    return refused(`is longer than ${planLimits.expressionLength} characters; write a shorter expression`);
  }
  try {
    return { ok: true, value: compileCounted(text) };
  } catch (error) {
    const reason = (error as Error).message
      .replace(/^error parsing regexp: /, '')
      // Keep only short quotes of the expression, such as `\q` or `**`. The messages "missing closing" and "unexpected"
      // quote the whole expression, so their quote is always dropped.
      .replace(/^(missing closing .|unexpected .): .*$|: `.{7,}`$/s, '$1');
    return refused(`is not a valid RE2 regular expression: ${clip(reason)}`);
  }
}

const regexes = new Map<string, ParseResult<RE2JS>>();

/** Like `compileRegex`, for an expression that is known only during a run, and is likely to come again. */
export function cachedRegex(text: string): ParseResult<RE2JS> {
  if (regexes.size > planLimits.regexes) regexes.clear();
  const regex = regexes.get(text) ?? compileRegex(text);
  if (text.length <= planLimits.expressionLength) regexes.set(text, regex);
  return regex;
}

/** Returns why a text, which may contain variables, is not a regular expression, or null. */
export function regexProblem(text: string): string | null {
  const compiled = compileRegex(sampleText(scanRegexTemplate(text).parts));
  return compiled.ok ? null : compiled.message;
}
