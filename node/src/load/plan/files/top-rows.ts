import { fileAt, type FileSummary, isSameFormat, type PlanFiles } from '../plan-files.ts';
import type { DataTable, Plan } from '../plan.ts';
import { packTable } from './table.ts';

/** Returns the first rows of a table in a large file, if this process has read that file. */
export function topOf({ large }: DataTable, plan: Plan, files: PlanFiles): FileSummary['tables'][number]['top'] {
  const file = large && fileAt(files, plan.largeFiles![large.file]!.path);
  return typeof file === 'object' ? file?.tables.find((each) => isSameFormat(each, large!))?.top : undefined;
}

/** Gives each large table its first rows, so that the rules on mistakes read it like a small one. Such a plan must not run. */
export function withTopRows(plan: Plan, files: PlanFiles): Plan {
  const tables = plan.tables?.map((table) => {
    const top = topOf(table, plan, files);
    return top ? { ...table, rows: packTable(table.name, { ...table, ...top }).rows } : table;
  });
  return { ...plan, ...(tables && { tables }) };
}
