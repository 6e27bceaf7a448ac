import { planLimits } from '../limits.ts';
import { isVariableName } from '../template/template.ts';
import { clipWord, type ParseResult } from '../values/units.ts';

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

/** Short rows are filled with empty values, so a small file can stand for a table that no memory holds. */
export function cellsProblem(rows: number, columns: number): ReturnType<typeof refused> | null {
  if (rows * columns <= planLimits.cells) return null;
  return refused(
    `has more than ${planLimits.cells / 1e6} million values, counting the empty ones; remove rows or columns`,
  );
}

/** `First name` becomes `First_name`. */
function variableName(name: string): string {
  if (name === '' || isVariableName(name)) return name;
  const plain = name.replace(/[^A-Za-z0-9_-]+/g, '_');
  return isVariableName(plain) ? plain : `_${plain}`;
}

export const refused = (message: string): { readonly ok: false; readonly message: string } => ({ ok: false, message });
