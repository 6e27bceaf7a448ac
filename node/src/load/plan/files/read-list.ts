import { parse } from 'lossless-json';
import { clipWord } from '../../../lib/text/clip.ts';
import { isNestedDeeper } from '../../../lib/text/json-depth.ts';
import { type ParseResult, refused } from '../../../lib/text/units.ts';
import { isList, type Value } from '../../syntax/expression/values.ts';
import { planLimits } from '../limits.ts';
import type { Plan } from '../plan.ts';
import { cellOf } from './read-json.ts';
import { type Cell, type IndexedTable, variableName } from './table.ts';
import { isObject } from './json-objects.ts';

/**
 * Reads the list in a variable as rows with these columns. The fields of objects are columns, and any other list has a
 * single column. A refusal completes a sentence about the variable, and quotes no value.
 */
export function readList(
  list: Value | undefined,
  columns: readonly string[],
  hasWholeRows = false,
): ParseResult<IndexedTable> {
  if (list === undefined) return refused('is not set; check its extraction with "tutti try --verbose"');
  if (!isList(list)) return refused('is not a list; add "pick: all" to its extraction');
  if (isNestedDeeper(list.text, planLimits.jsonDepth))
    return refused(`is nested more than ${planLimits.jsonDepth} levels deep; extract only the values that you need`);
  const items = parse(list.text, null, { onDuplicateKey: ({ newValue }) => newValue }) as readonly unknown[];
  if (items.length === 0) return refused('is an empty list; a set needs at least one row');
  const cell = (value: unknown): Cell => ({ ...cellOf(value), ...(list.isSecret && { isSecret: true }) });
  const tableOf = (row: IndexedTable['row']): ParseResult<IndexedTable> => ({
    ok: true,
    value: {
      columns,
      rowCount: items.length,
      row: hasWholeRows ? (index) => [...row(index), cell(items[index])] : row,
    },
  });
  if (!items.some(isObject)) {
    if (items.length === 1 && Array.isArray(items[0]))
      return refused('is a list with a single list inside; end its JSONPath with [*], or remove "pick: all"');
    if (columns.length <= 1) return tableOf((index) => [cell(items[index])]);
    return refused(`holds no objects, so it has only one column, not ${listed(columns)}; extract whole objects`);
  }
  if (!items.every(isObject)) return refused('mixes objects with other values; extract only the objects');
  const fields = new Map(
    [...new Set(items.flatMap((item) => Object.keys(item)))].map((key) => [variableName(key), key]),
  );
  const lacking = columns.find((column) => !fields.has(column));
  if (lacking !== undefined)
    return refused(
      `has no object with the field "${clipWord(lacking)}"; check its spelling with "tutti try --verbose"`,
    );
  const keys = columns.map((column) => fields.get(column)!);
  return tableOf((index) => keys.map((key) => cell(Object.hasOwn(items[index]!, key) ? items[index]![key] : '')));
}

const listed = (columns: readonly string[]): string =>
  columns
    .slice(0, 2)
    .map((each) => clipWord(each))
    .join(' and ');

/** Returns why the values of a setup do not give every set with `from` its rows, or null. */
export function foundRowsProblem(
  { tables = [] }: Plan,
  values: readonly (Value & { readonly name: string })[],
): string | null {
  for (const { name, from, columns } of tables) {
    if (from === undefined) continue;
    const list = values.find((each) => each.name === from);
    const read = readList(list, columns);
    if (!read.ok) return `${name} takes its rows from \${${clipWord(from)}}, which ${read.message}`;
  }
  return null;
}
