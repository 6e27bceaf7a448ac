import { planLimits } from '../limits.ts';
import { isVariableName } from '../template.ts';
import { clipWord, type ParseResult } from '../units.ts';

/**
 * Converts the names of columns to names of variables. Returns an empty name for a column without one.
 */
export function columnsOf(names: readonly string[]): ParseResult<readonly string[]> {
  if (names.length > planLimits.columns) return refused(`has more than ${planLimits.columns} columns; remove some`);
  const columns = names.map((name) => variableName(name.trim()));
  const twice = columns.find((name, index) => name !== '' && columns.indexOf(name) !== index);
  if (twice !== undefined) return refused(`has two columns for \${${clipWord(twice)}}; rename one of them`);
  return columns.every((name) => name === '') ? refused('has no names of columns') : { ok: true, value: columns };
}

/** `First name` becomes `First_name`. */
function variableName(name: string): string {
  if (name === '' || isVariableName(name)) return name;
  const plain = name.replace(/[^A-Za-z0-9_-]+/g, '_');
  return isVariableName(plain) ? plain : `_${plain}`;
}

export const refused = (message: string): { readonly ok: false; readonly message: string } => ({ ok: false, message });
