import { clipWord } from '../../../lib/text/clip.ts';
import { type ParseResult, refused } from '../../../lib/text/units.ts';
import { planLimits } from '../limits.ts';
import type { DataFormat, DataTable, Scenario } from '../plan.ts';
import { type Violation, type Path, atKey } from '../problems.ts';
import { at } from '../raw-values.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { columnsOf, columnsOfKeys, gapsIn, packTable, withWholeRows, type Cell, type ReadTable } from './table.ts';
import { encodingProblem, textOfData } from './file-text.ts';
import { type FileSummary, type GivenFiles, isSameFormat, missingFileAt, normalized } from '../plan-files.ts';
import { readCsv } from './index-table.ts';
import { readJson } from './read-json.ts';
import { type PlanDraft, type ScenarioDraft, type DraftedDocument, notAMapping, keysIn } from '../draft/draft.ts';
import { variableValue } from '../build/values.ts';

/** The test data of a plan. */
export interface PlanTables {
  /** Each table once, even if several scenarios use it. */
  readonly tables: readonly DataTable[];
  /** The unpacked form of each table that travels with the plan. */
  readonly contents: readonly (ReadTable | undefined)[];
  /**
   * The position in `tables` for each scenario. It is undefined if the scenario has no data, and null if its data
   * cannot be read, in which case `violations` says why.
   */
  readonly ofScenario: readonly (number | null | undefined)[];
  readonly sets: readonly NamedSet[];
  readonly violations: readonly Violation[];
}

/** An entry of `data`. */
interface NamedSet {
  readonly name: string;
  /** The position in `tables`, or null if the data cannot be read. */
  readonly table: number | null;
  readonly isPerUser: boolean;
  readonly written: DataDraft;
}

type DataDraft = NonNullable<PlanDraft['data']>[string];

interface Loaded {
  readonly table: DataTable;
  readonly content?: ReadTable;
}

const sources = ['path', 'rows', 'content', 'from'] as const;

/** Reads the data of all scenarios and sets, from the files that came with the plan or from the plan itself. */
export function readTables(document: DraftedDocument, files: GivenFiles): PlanTables {
  const tables: DataTable[] = [];
  const contents: (ReadTable | undefined)[] = [];
  const violations: Violation[] = [];
  const known = new Map<string, number | null>();
  const positionOf = (data: ScenarioDraft['dataFile'], path: Path): number | null => {
    const file = data?.path;
    const key =
      typeof file === 'string'
        ? JSON.stringify([normalized(file), data?.format, data?.encoding, data?.columns])
        : path.join();
    const earlier = known.get(key);
    if (earlier !== undefined) return earlier;
    const read = readTable(data, path, document, files);
    if ('table' in read) {
      tables.push(read.table);
      contents.push(read.content);
    } else violations.push(...read.violations);
    const position = 'table' in read ? tables.length - 1 : null;
    known.set(key, position);
    return position;
  };
  const ofScenario = (document.draft.scenarios ?? []).map((scenario, index) => {
    const data = scenario.dataFile;
    return data === undefined ? undefined : positionOf(data, ['scenarios', index, 'dataFile']);
  });
  const sets = Object.entries(document.draft.data ?? {})
    .slice(0, planLimits.itemsPerList)
    .map(([name, written]) => {
      // The schema reports a set that is not a mapping.
      const table = written ? positionOf(written, ['data', name]) : null;
      return { name, table, isPerUser: written?.per === 'user', written };
    });
  return { tables, contents, ofScenario, sets, violations };
}

/** Returns the part of the plan that says which data a scenario uses. */
export function dataOf(
  data: PlanTables,
  scenario: number,
  strategy: NonNullable<Scenario['data']>['strategy'] | undefined,
): Pick<Scenario, 'data'> {
  const table = data.ofScenario[scenario];
  return table == null || strategy === undefined ? {} : { data: { table, strategy } };
}

function readTable(
  data: DataDraft,
  path: Path,
  document: PlanDocument,
  files: GivenFiles,
): Loaded | { readonly violations: readonly Violation[] } {
  const given = keysIn(data, sources);
  const [source] = given;
  if (source === undefined || given.length > 1) {
    const message =
      source === undefined
        ? 'needs a "path", or the data itself in "rows" or "content"'
        : `has both ${given.join(' and ')}; remove one of them`;
    return { violations: [atKey(path, message)] };
  }
  const place = [...path, source];
  const inlineName =
    path[0] === 'data' ? `the set "${clipWord(String(path[1]))}"` : `the data of scenario ${Number(path[1]) + 1}`;
  const declared = declaredColumns(data);
  if (declared?.ok === false) return { violations: [atKey([...path, 'columns'], declared.message)] };
  if (source === 'from') {
    if (data?.from == null) return { violations: [] };
    const from = data.from.trim().replace(/^\$\{(.*)\}$/, '$1');
    return { table: { name: inlineName, columns: declared?.value ?? [], rowCount: 0, rows: '', from } };
  }
  if (declared !== null && (source === 'rows' || (formatOf(data)?.format ?? 'csv') !== 'csv'))
    return {
      violations: [atKey([...path, 'columns'], 'is only for CSV, because these rows name their columns; remove it')],
    };
  if (source === 'rows') {
    // Read only a list of mappings. The schema reports any other value.
    if (data?.rows == null || data.rows.includes(notAMapping)) return { violations: [] };
    const read = rowsOf(data.rows, place, document);
    return read.ok
      ? { table: packTable(inlineName, read.value), content: read.value }
      : { violations: [atKey(place, read.message)] };
  }
  const value = data?.[source];
  if (value == null || value.trim() === '') return { violations: [] };
  const isPath = source === 'path';
  const content = isPath ? files.at(value) : Buffer.from(value);
  if (content === null) return { violations: [missingFileAt(place)] };
  const format = formatOf(data);
  if (format === null) return { violations: [] };
  const name = isPath ? value : inlineName;
  const read = Buffer.isBuffer(content) ? packedTable(name, content, format) : largeTable(name, content, format);
  if (read.ok) return read.value;
  const message = isPath ? `the file ${read.message}` : read.message;
  return { violations: [{ path: place, at: isPath ? 'value' : 'key', message }] };
}

/** Returns how a `dataFile` or a set is read, or null if it names an unknown encoding, which the schema reports. */
export function formatOf(data: ScenarioDraft['dataFile']): DataFormat | null {
  const encoding = data?.encoding ?? null;
  if (encoding !== null && encodingProblem(encoding) !== null) return null;
  const format = data?.format ?? formatOfPath(data?.path ?? '');
  const declared = declaredColumns(data);
  return { format, encoding, ...(declared?.ok === true && { columns: declared.value }) };
}

export function formatOfPath(path: string): DataFormat['format'] {
  if (/\.(?:jsonl|ndjson)$/i.test(path)) return 'jsonl';
  return /\.json$/i.test(path) ? 'json' : 'csv';
}

/** Returns null without `columns`, and for a value that the schema refuses. */
function declaredColumns(data: DataDraft): ParseResult<readonly string[]> | null {
  const names = data?.columns ?? [];
  return names.length > 0 && names.every((name) => name !== undefined) ? columnsOf(names) : null;
}

/** Gives each set with `from` and without `columns` the columns that the plan reads, which are listed by set. */
export function withUsedColumns(data: PlanTables, used: ReadonlyMap<string, ReadonlySet<string>>): PlanTables {
  const tables = data.tables.map((table, position) => {
    const set = table.columns.length === 0 ? data.sets.find((each) => each.table === position) : undefined;
    return set === undefined ? table : { ...table, columns: [...(used.get(set.name) ?? [])] };
  });
  return { ...data, tables };
}

/** Adds the whole rows to the tables of the sets that the plan uses without a column. */
export function withUsedRows(data: PlanTables, used: ReadonlySet<string>): PlanTables {
  const tables = data.tables.map((table, position): DataTable => {
    if (!data.sets.some((set) => set.table === position && used.has(set.name))) return table;
    const content = data.contents[position];
    return { ...(content ? packTable(table.name, withWholeRows(content)) : table), hasWholeRows: true };
  });
  return { ...data, tables };
}

function packedTable(name: string, bytes: Buffer, { format, encoding, columns }: DataFormat): ParseResult<Loaded> {
  const text = textOfData(bytes, encoding);
  if (!text.ok) return text;
  const read = format === 'csv' ? readCsv(text.value, columns) : readJson(text.value, format);
  return read.ok ? { ok: true, value: { table: packTable(name, read.value), content: read.value } } : read;
}

function largeTable(
  name: string,
  { tables, position }: FileSummary & { readonly position: number },
  wanted: DataFormat,
): ParseResult<Loaded> {
  const read = tables.find((each) => isSameFormat(each, wanted))?.read;
  if (read === undefined) return refused('was not read in this format; run the command again');
  if (!read.ok) return read;
  return { ok: true, value: { table: { name, ...read.value, rows: '', large: { file: position, ...wanted } } } };
}

/** Reads rows that are written in the plan. Numbers keep their spelling. */
function rowsOf(rows: readonly object[], path: Path, document: PlanDocument): ParseResult<ReadTable> {
  const names = [...new Set(rows.flatMap((row) => Object.keys(row)))];
  const columns = columnsOfKeys(names);
  if (!columns.ok) return columns;
  const cellOf = (row: object, index: number, name: string): Cell => {
    const value = at(row, name);
    return value === undefined ? { text: '', isJson: false } : variableValue(value, [...path, index, name], document);
  };
  return {
    ok: true,
    value: {
      columns: columns.value,
      rows: rows.map((row, index) => names.map((name) => cellOf(row, index, name))),
      gaps: gapsIn(rows, names, columns.value),
      wholeRow: (index) => variableValue(rows[index], [...path, index], document),
    },
  };
}
