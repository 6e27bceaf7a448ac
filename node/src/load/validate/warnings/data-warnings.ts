import { readFileSync } from 'node:fs';
import { type IndexedTable, indexTable, TableRows, tableSubject } from '../../plan/rows.ts';
import type { DataTable, Plan } from '../../plan/plan.ts';
import { oddRows } from './odd-rows.ts';
import { type Warning, warning } from '../../plan/warning.ts';
import { formatOfPath } from '../../plan/text.ts';
import { rowShortages } from '../row-shortages.ts';

/** Lists what may be wrong with the test data of a plan. It quotes no value, since any may be a password. */
export const dataWarnings = (plan: Plan): readonly Warning[] => [
  ...rowsThatAreNoData(plan),
  ...rowShortages(plan)
    .filter(({ isCertain }) => !isCertain)
    .map(({ table, text, figures }) =>
      warning('too_few_unique_rows', tableSubject(plan, plan.tables![table]!), text, figures),
    ),
];

function rowsThatAreNoData(plan: Plan): Warning[] {
  return (plan.tables ?? []).flatMap((table) => {
    const { name, rowCount } = table;
    const rows = formatOfPath(name) === 'csv' ? rowsOf(table, plan) : null;
    if (rows === null) return [];
    return oddRows({ rowCount, row: (index) => rows.row(index) }).map(({ place, looksLike }) =>
      warning(
        'row_is_not_data',
        `${tableSubject(plan, table)}#${place}`,
        `the ${place} row of ${name}${place === 'first' ? ' below any header' : ''} is unlike the others and looks like ${looksLike}, but it is sent as data; remove it if it is not data`,
        { row: place === 'first' ? 1 : rowCount },
      ),
    );
  });
}

/** Returns null for a large file that is not on this machine. */
function rowsOf(table: DataTable, { largeFiles }: Plan): Pick<IndexedTable, 'row'> | null {
  if (table.from !== undefined) return null;
  if (table.large === undefined) return new TableRows(table);
  const { location } = largeFiles![table.large.file]!;
  const read = location === undefined ? null : indexTable(readFileSync(location), table.large, true);
  return read?.ok === true ? read.value : null;
}
