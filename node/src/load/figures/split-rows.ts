import { visibleText } from '../../lib/escape/terminal.ts';
import { sumBy } from '../../lib/sum.ts';
import { isCacheHit } from '../plan/splits.ts';
import type { RunReport, SplitReport, SplitRowReport } from '../result/schema/report.ts';

/** Counts the answers in the rows of a cache's split, and those of them that the cache gave by itself. */
export function hitsIn(rows: readonly SplitRowReport[]): { readonly hits: number; readonly answers: number } {
  return {
    hits: sumBy(rows, ({ value = '', requests }) => (isCacheHit(value) ? requests : 0)),
    answers: sumBy(rows, ({ value, requests }) => (value === undefined ? 0 : requests)),
  };
}

/** Quotes a value that begins with a sign, so that none passes for the title of a row such as "(no value)". */
export const valueTitle = (value: string): string => (/^[\p{L}\p{N}*/]/u.test(value) ? value : `"${value}"`);

/** Returns `tenant acme`, `term "red shoes"`, `instance b (x-served-by)` or `server address 10.0.0.2`. */
export function valueWords({ name, isDefault, kind, header }: SplitReport, value: string): string {
  const shown = /^[\w.:-]+$/.test(value) ? value : `"${visibleText(value)}"`;
  if (!isDefault) return `${name} ${shown}`;
  if (header === undefined) return `server address ${shown}`;
  return `${kind === 'cache' ? 'cache status' : (kind ?? 'value')} ${shown} (${header})`;
}

/** Lists the splits that reports show. A default one with a single row is only there for later comparisons. */
export const shownSplits = ({ splits = [] }: RunReport): readonly SplitReport[] =>
  splits.filter(({ isDefault, rows }) => !isDefault || rows.length > 1);
