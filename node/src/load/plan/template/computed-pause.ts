import { parseDurationMs, type ParseResult, refused } from '../../../lib/text/units.ts';
import { scanTemplate } from '../../syntax/template.ts';

/** A `thinkTime` or a `pacing` such as `${wait}` or `${wait}ms`. */
export interface ComputedPause {
  /** The name or the expression between the braces. */
  readonly placeholder: string;
  /** The length of the unit after the braces, or null if there is none. */
  readonly unitMs: number | null;
}

export const isComputedPause = (value: unknown): value is string => typeof value === 'string' && value.includes('${');

/** Refuses any text but a single `${...}` with an optional unit. It does not check the expression. */
export function parseComputedPause(text: string): ParseResult<ComputedPause> {
  const { parts, problems } = scanTemplate(text.trim());
  const [first, unit] = parts;
  if (problems.length === 0 && typeof first === 'object' && parts.length <= 2) {
    if (unit === undefined) return { ok: true, value: { placeholder: first.variable, unitMs: null } };
    const one = typeof unit === 'string' && /^[a-z]+$/.test(unit) ? parseDurationMs(`1${unit}`) : null;
    if (one?.ok === true) return { ok: true, value: { placeholder: first.variable, unitMs: one.value } };
  }
  return refused('must be a single ${...} with an optional unit; write, for example, ${wait} or ${wait * 2}ms');
}
