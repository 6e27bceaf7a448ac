import { readdirSync, readFileSync } from 'node:fs';
import { reportTables } from './report-tables.ts';
import { stackTables } from './stack-tables.ts';

const tables: Readonly<Record<string, () => string>> = { ...reportTables, ...stackTables };
const place = /(<!-- table: (\S+) -->)[^]*?(<!-- end -->)/g;

/**
 * Returns the hand-written pages of the reference that hold generated tables, by their paths. Each table replaces what stands
 * between `<!-- table: NAME -->` and `<!-- end -->`. Throws if a page names an unknown table, or if no page has one of the tables.
 */
export function pagesWithTables(): Record<string, string> {
  const unused = new Set(Object.keys(tables));
  const pages: Record<string, string> = {};
  for (const file of readdirSync('docs/reference').map((name) => `docs/reference/${name}`)) {
    const text = readFileSync(file, 'utf8');
    if (!text.includes('<!-- table: ')) continue;
    pages[file] = text.replace(place, (_all, start: string, name: string, end: string) => {
      const write = tables[name];
      if (write === undefined) throw new Error(`${file} names the unknown table "${name}"`);
      unused.delete(name);
      return `${start}\n\n${write()}\n\n${end}`;
    });
  }
  if (unused.size > 0) throw new Error(`No page has a place for these tables: ${[...unused].join(', ')}`);
  return pages;
}
