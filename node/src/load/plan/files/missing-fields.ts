import { clip } from '../../../lib/text/clip.ts';
import type { Plan } from '../plan.ts';
import { variablesReadBy } from '../template/used-variables.ts';
import { type Warning, warning } from '../warning.ts';
import { type Gaps, tableSubject } from './table.ts';

/** Warns of the fields that the plan reads although some rows lack them. `position` is that of their table. */
export function missingFieldWarnings(plan: Plan, position: number, gaps: Gaps = new Map()): readonly Warning[] {
  if (gaps.size === 0) return [];
  const table = plan.tables![position]!;
  const ofSets = (plan.sets ?? []).filter((set) => set.table === position).map(({ name }) => `${name}.`);
  const readers = plan.scenarios.map((scenario) => ({
    reads: variablesReadBy(plan, scenario),
    prefixes: scenario.data?.table === position ? ['', ...ofSets] : ofSets,
  }));
  return [...gaps]
    .filter(([column]) => readers.some(({ reads, prefixes }) => prefixes.some((prefix) => reads.has(prefix + column))))
    .map(([column, row]) =>
      warning(
        'field_missing_in_row',
        `${tableSubject(plan, table)}#${column}`,
        `row ${row} of ${table.name} has no field "${clip(column)}", so its value is an empty text, which JSON gets as ""; give each row a value, such as null or "", or send whole rows with json: '\${SET}'`,
        { row },
      ),
    );
}
