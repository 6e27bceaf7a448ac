import { RE2JS } from 're2js';
import { planLimits } from '../limits.ts';
import { scanRegexTemplate } from '../template/regex-template.ts';
import { clip, type ParseResult } from './units.ts';

/**
 * Compiles the regular expression of an assertion or extraction. Like the Rust tool, tutti uses the RE2 dialect, which
 * has no lookaround and no backreferences, so that matching takes time linear in the size of the body. With RegExp, one
 * response from a hostile target could block a generator for hours. The message does not quote the expression, which may
 * contain part of a body.
 */
export function compileRegex(text: string): ParseResult<RE2JS> {
  if (text.length > planLimits.expressionLength) {
    return {
      ok: false,
      message: `is longer than ${planLimits.expressionLength} characters; write a shorter expression`,
    };
  }
  try {
    return { ok: true, value: RE2JS.compile(text) };
  } catch (error) {
    const reason = messageOf(error)
      .replace(/^error parsing regexp: /, '')
      // Keep only short quotes, such as `\q` or `**`. The first two kinds quote the whole expression.
      .replace(/^(missing closing .|unexpected .): .*$|: `.{7,}`$/s, '$1');
    return { ok: false, message: `is not a valid RE2 regular expression: ${clip(reason)}` };
  }
}

/** Returns why a text, which may contain variables, is not a regular expression, or null. */
export function regexProblem(text: string): string | null {
  const { parts } = scanRegexTemplate(text);
  const compiled = compileRegex(parts.map((part) => (typeof part === 'string' ? part : '1')).join(''));
  return compiled.ok ? null : compiled.message;
}

function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}
