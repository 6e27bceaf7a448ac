/** Reading the rows of test data. */

export { indexTable } from './files/index-table.ts';
export { foundRowsProblem, readList } from './files/read-list.ts';
export { type Cell, type IndexedTable, TableRows, tableSubject } from './files/table.ts';
