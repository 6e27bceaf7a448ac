import type { PlanDraft } from '../draft/draft.ts';
import type { Plan } from '../plan.ts';
import type { PlanTables } from './read-tables.ts';
import { TableRows } from './table.ts';
import { type Mistake, placeOfTable } from '../mistake.ts';

type Row = readonly string[];

const sampledRows = 50;
/** A title and its subtitles take at most this many rows above the header. */
const maxTitleRows = 3;

/** Checks the files with `columns`. This needs the draft, because a built plan does not say which files have it. */
export function headersAsData(
  plan: Plan,
  { scenarios }: PlanDraft,
  { sets, ofScenario }: PlanTables,
): readonly Mistake[] {
  const headless = new Set([
    ...sets.filter(({ written }) => written?.columns).map(({ table }) => table),
    ...ofScenario.filter((_, at) => scenarios?.[at]?.dataFile?.columns),
  ]);
  return (plan.tables ?? []).flatMap((table, at) =>
    headless.has(at) && table.rows !== '' ? headerAsData(plan, at) : [],
  );
}

/** Finds a header or a title at the top of a file with `columns`. `position` is that of its table. */
function headerAsData(plan: Plan, position: number): readonly Mistake[] {
  const table = plan.tables![position]!;
  const rows = new TableRows(table);
  const sample = Array.from({ length: Math.min(table.rowCount, sampledRows) }, (_, at) =>
    rows.row(at).map(({ text }) => text.slice(0, 100).trim()),
  );
  const found = describeTop(sample, table.columns);
  if (found === null) return [];
  const message = `${table.name} seems to begin with ${found}, but with "columns" every row is sent as data; remove what is not data from the file, or, if all of it is data, add a header and remove "columns"`;
  return [{ ...placeOfTable(plan, position), message }];
}

function describeTop(rows: readonly Row[], names: Row): string | null {
  for (const [at, row] of rows.slice(0, Math.min(maxTitleRows + 1, rows.length - 1)).entries()) {
    if (isHeader(row, rows.slice(at + 1), names)) return at === 0 ? 'a header' : 'a title and a header';
    // In a single column, only the spaces tell a title from a value.
    if (filled(row).length > 1 || (row.length === 1 && !/\s/.test(row[0]!))) break;
  }
  return rows.length > 2 && isTitle(rows[0]!, rows.slice(1)) ? 'a title' : null;
}

/** In several columns, one sign is not enough, because `admin,password` is a common account. */
function isHeader(row: Row, below: readonly Row[], names: Row): boolean {
  if (row.some((cell) => dataForm.test(cell)) || filled(row).length * 2 <= row.length - Number(row[0] === ''))
    return false;
  const signs = row.map((cell, at) => {
    const values = columnOf(below, at);
    const isName = (text: string): boolean => isColumnName(text) || lettersOf(text) === lettersOf(names[at]!);
    // Joined files repeat their header, but a column of many such words is data.
    const standsOut = cell !== '' && isName(cell) && values.filter(isName).length * 5 <= values.length;
    return Number(standsOut) + Number(breaksForm(cell, values));
  });
  return signs[0] === 2 || signs.filter((count) => count > 0).length >= Math.min(2, filled(row).length);
}

/** Spreadsheets pad a title with empty values. */
function isTitle(row: Row, below: readonly Row[]): boolean {
  const [title = '', ...rest] = filled(row);
  if (rest.length > 0) return false;
  const values = columnOf(below, row.indexOf(title));
  const isOnly = (pattern: RegExp): boolean => pattern.test(title) && !values.some((each) => pattern.test(each));
  if (isOnly(/^(?:#|\/\/).*\s/)) return true;
  if (row.length === 1) return isOnly(/\p{L}{3}\s/u) && values.every((each) => /[\d@/]/.test(each));
  return (
    below.every((each) => filled(each).length > 1) && (isOnly(/\s/) || isColumnName(title) || breaksForm(title, values))
  );
}

const filled = (row: Row): Row => row.filter((cell) => cell !== '');
const columnOf = (rows: readonly Row[], at: number): Row => filled(rows.map((row) => row[at] ?? ''));
const lettersOf = (text: string): string => text.toLowerCase().replace(/[^\p{L}\d]/gu, '');

/** Matches numbers, dates, email addresses, UUIDs and URLs, none of which names a column. */
const dataForm = /^(?:[^\p{L}\d]*\d[^\p{L}]*|\d{4}-\d\d-\d\dT.*|\S+@\S+|[\da-f-]{32,}|(?:https?:\/)?\/\S*)$/iu;

/** Sites accept these words in place of an id, a date or an address. */
export const standIn =
  /^(?:me|self|admin|root|guest|latest|current|today|now|default|all|any|none|null|unknown|invalid)$/i;

const breaksForm = (cell: string, values: Row): boolean =>
  /^\D*\p{L}{2}\D*$/u.test(cell) &&
  !dataForm.test(cell) &&
  !standIn.test(cell) &&
  values.length > 1 &&
  values.every((each) => dataForm.test(each));

const commonWords =
  'user login account customer first last full sur name e?mail address pass(?:wor[dt]|wd)? pwd? pin api key token ' +
  '(?:uu)?id sku code number product item order coupon search term query keyword url path city country zip role title ' +
  'price amount quantity date benutzer kennwort vor nach kunden? artikel nummer nom prénom utilisateur identifiant motdepasse ' +
  'usu[aá]rio nombre correo contraseña senha';
const commonName = new RegExp(`^(?:${commonWords.replaceAll(' ', '|')}){1,3}s?$`);

const isColumnName = (text: string): boolean =>
  !dataForm.test(text) && (commonName.test(lettersOf(text)) || /^\D+(?:[_ ](?:id|ID|Id)|[a-z]I[dD])$/.test(text));
