import { readFileSync } from 'node:fs';
import { clip } from '../../../lib/text/clip.ts';
import { type IndexedTable, indexTable, TableRows } from '../../plan/rows.ts';
import { columnVariables } from '../../plan/flow.ts';
import type { DataTable, Plan, Step } from '../../plan/plan.ts';
import { scanTemplate } from '../../syntax/template.ts';
import { formatCount } from '../../../lib/text/format-number.ts';
import { headerOf, resultsOf, sentFields } from '../../plan/steps.ts';
import { distinctWarnings, type Warning, warning } from '../../plan/warning.ts';

/**
 * The characters that matter at each place. Requests encode spaces and non-ASCII text themselves, and also `#` unless
 * the path is a complete URL (generator/protocols/request/target.ts). A valid escape such as %20 is assumed to be
 * intentional.
 */
const harmful = {
  path: { relative: /[/?]|%(?![\da-f]{2})/i, complete: /[/?#\\]|%(?![\da-f]{2})/i },
  query: { relative: /[&+]|%(?![\da-f]{2})/i, complete: /[&+#]|%(?![\da-f]{2})/i },
} as const;

/** Clients and servers resolve the path segments `.` and `..`, even if they are percent-encoded. */
const dotSegment = /^\.\.?$/;

/** A variable in the path of a step, or in its form-encoded body. */
interface Use {
  readonly step: string;
  readonly variable: string;
  readonly place: keyof typeof harmful | 'segment' | 'body';
  readonly pattern: RegExp;
}

/**
 * Lists the paths and form-encoded bodies whose meaning a value of the test data would change. It reads the first
 * `maxCells` values of each table, and skips large files that are not on this machine.
 */
export function urlWarnings(plan: Plan, maxCells: number): readonly Warning[] {
  return (plan.tables ?? []).flatMap((table, position) => {
    const uses = plan.scenarios.flatMap(({ data, sets = [], steps }) => {
      const ofSets = columnVariables(
        plan,
        sets.filter((set) => plan.sets![set]!.table === position),
      );
      // A name without a dot is a whole row.
      const columns = [...ofSets]
        .filter((name) => name.includes('.'))
        .concat(data?.table === position ? table.columns : []);
      return columns.length === 0 ? [] : usesOfColumns(steps, columns, plan);
    });
    const rows = uses.length === 0 ? null : rowsOf(table, plan);
    if (rows === null) return [];
    const found = firstHarms(table, rows, uses, maxCells / table.columns.length);
    return distinctWarnings(uses.flatMap((use) => describeHarm(use, table, found.get(keyOf(use)))));
  });
}

function usesOfColumns(steps: readonly Step[], columns: readonly string[], plan: Plan): readonly Use[] {
  const fromData = new Set(columns);
  return steps.flatMap((step) => {
    const all = sentFields(step).flatMap(({ place, syntax, value }) => {
      if (place === 'path') return usesInPath(step.name, value);
      return place === 'body' && syntax === 'template' && sendsForm(step, plan) ? usesInForm(step.name, value) : [];
    });
    const uses = all.filter(({ variable }) => fromData.has(variable));
    for (const name of resultsOf(step)) fromData.delete(name);
    return uses;
  });
}

function usesInPath(name: string, path: string): readonly Use[] {
  const kind = /^https?:\/\//i.test(path) ? 'complete' : 'relative';
  let before = '';
  return scanTemplate(path).parts.flatMap((part, at, parts): readonly Use[] => {
    const place = before.includes('?') ? 'query' : 'path';
    // A variable at the start of the path, in the host or in place of a whole parameter is meant to be a part of a URL.
    const isValue = place === 'query' ? /=[^&]*$/.test(before) : !/^(?:https?:\/\/[^/]*)?$/i.test(before);
    const next = parts[at + 1] ?? '/';
    const isSegment = place === 'path' && before.endsWith('/') && typeof next === 'string' && /^[/?#]/.test(next);
    before += typeof part === 'string' ? part : '1';
    if (typeof part === 'string' || !isValue) return [];
    const use = { step: name, variable: part.variable, place, pattern: harmful[place][kind] } as const;
    return isSegment ? [use, { ...use, place: 'segment', pattern: dotSegment }] : [use];
  });
}

const sendsForm = (step: Step, plan: Plan): boolean =>
  /^application\/x-www-form-urlencoded/i.test(headerOf(plan, step, 'content-type'));

function usesInForm(name: string, body: string): readonly Use[] {
  let before = '';
  return scanTemplate(body).parts.flatMap((part): readonly Use[] => {
    const isValue = /=[^&]*$/.test(before);
    before += typeof part === 'string' ? part : '1';
    if (typeof part === 'string' || !isValue) return [];
    return [{ step: name, variable: part.variable, place: 'body', pattern: harmful.query.relative }];
  });
}

/** Returns null for a large file that is not on this machine. */
export function rowsOf(table: DataTable, { largeFiles }: Plan): Pick<IndexedTable, 'row' | 'gaps'> | null {
  if (table.from !== undefined) return null;
  if (table.large === undefined) return new TableRows(table);
  const { location } = largeFiles![table.large.file]!;
  const read = location === undefined ? null : indexTable(readFileSync(location), table.large, true);
  return read?.ok === true ? read.value : null;
}

const keyOf = ({ variable, pattern }: Use): string => `${variable} ${pattern.source}`;

/** Finds the first harmful row of each use, counted from 1. Reads the rows only once, however many steps use them. */
function firstHarms(
  { columns, rowCount }: DataTable,
  rows: Pick<IndexedTable, 'row'>,
  uses: readonly Use[],
  maxRows: number,
): ReadonlyMap<string, number> {
  const open = new Map(
    uses.map((use) => [keyOf(use), { column: columns.indexOf(use.variable.split('.').at(-1)!), use }]),
  );
  const found = new Map<string, number>();
  for (let index = 0; index < Math.min(rowCount, maxRows) && open.size > 0; index++) {
    const cells = rows.row(index);
    for (const [key, { column, use }] of open) {
      if (!use.pattern.test(cells[column]!.text)) continue;
      found.set(key, index + 1);
      open.delete(key);
    }
  }
  return found;
}

/** Does not say which character it found, because the value may be a password. */
function describeHarm(
  { step, variable, place, pattern }: Use,
  table: DataTable,
  row: number | undefined,
): readonly Warning[] {
  if (row === undefined) return [];
  const characters = ['/', '?', '&', '+', '#', '\\', '%'].filter((each) => pattern.test(each));
  const remedy = {
    path: 'unless that is intended, percent-encode the values, with urlEncode() or in the data',
    segment: 'remove that row, or send the value in "queryParams"',
    query: 'move the parameter from "path" to "queryParams", which encodes its value',
    body: 'write the fields under "form" instead of "body", which encodes their values',
  }[place];
  const problem =
    place === 'segment'
      ? 'is "." or "..", which leads to another path'
      : `has one of the characters ${characters.join(' ')}, which have a meaning there`;
  return [
    warning(
      'value_not_encoded',
      `step:*/${step}#${variable},${place},${table.name}`,
      `"${step}" puts \${${clip(variable)}} into its ${place === 'body' ? 'form-encoded body' : 'URL'} as it is, but row ${formatCount(row)} of ${clip(table.name, 200)} ${problem}; ${remedy}`,
      { row },
    ),
  ];
}
