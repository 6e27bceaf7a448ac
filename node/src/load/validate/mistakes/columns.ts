import { clip } from '../../../lib/text/clip.ts';
import { type Cell, TableRows } from '../../plan/rows.ts';
import type { DataTable, Plan, Scenario } from '../../plan/plan.ts';
import { clausesIn } from '../../syntax/expression-text.ts';
import { planLimits } from '../../plan/limits.ts';
import type { SequenceUses } from '../variable-uses.ts';
import type { Mistake } from '../../plan/mistake.ts';

const operators = ['<', '<=', '>', '>=', '+'];
/** Digits with a leading zero are a code, such as a part of a telephone number. */
const number = /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/;

/** Finds CSV columns with numbers that are compared or added as text, which is no type error. */
export function columnMistakes(plan: Plan, uses: readonly SequenceUses[]): readonly Mistake[] {
  const holdsNumbers = (sequence: Scenario, name: string): boolean => {
    const cells = sampleOf(plan, sequence, name);
    return cells.length > 0 && cells.every(({ text, isJson }) => !isJson && number.test(text));
  };
  return uses.flatMap(({ sequence, all }) => {
    const written = new Set(all.flatMap(({ writes }) => writes));
    return [...new Set(all.flatMap(({ placeholders }) => placeholders))]
      .flatMap((source) => clausesIn(source, '==', '!=', 'in').map((terms) => ({ source, terms })))
      .flatMap(({ source, terms }) => {
        // Only names are compared or added, as in `a < b` or `a + b + c`.
        const names = terms.flatMap(({ kind, text }) => (kind === 'name' ? text : []));
        const signs = terms.filter(({ kind }) => kind !== 'name').map(({ text }) => text);
        if (names.length < 2 || !signs.every((sign) => operators.includes(sign))) return [];
        if (!names.every((name) => !written.has(name) && holdsNumbers(sequence, name))) return [];
        const effect = signs.includes('+') ? '9 + 10 is 910' : '9 is greater than 10';
        return {
          sequence,
          fragment: source,
          message: `an expression in "${sequence.name}" uses the columns ${clip(names[0]!)} and ${clip(names[1]!)} as text, where ${effect}; put int() or double() around each, or string() if you mean text`,
        };
      });
  });
}

const samples = new WeakMap<DataTable, readonly (readonly Cell[])[]>();

/** Returns the first values of a column, or none if `name` is no column or its rows are not known. */
export function sampleOf(plan: Plan, { data }: Scenario, name: string): readonly Cell[] {
  const set = plan.sets?.find((each) => name.startsWith(`${each.name}.`));
  const table = plan.tables?.[(set ?? data)?.table ?? -1];
  const column = table?.columns.indexOf(set === undefined ? name : name.slice(set.name.length + 1)) ?? -1;
  if (table === undefined || column === -1 || table.rows === '') return [];
  if (!samples.has(table)) {
    const rows = new TableRows(table);
    samples.set(
      table,
      Array.from({ length: Math.min(table.rowCount, planLimits.sampledRows) }, (_, index) => rows.row(index)),
    );
  }
  return samples.get(table)!.flatMap((row) => row[column] ?? []);
}
