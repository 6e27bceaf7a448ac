// What the readers of small and large CSV files have in common.

const separators = [',', ';', '\t', '|'];

/** Returns the separator of a first line like `sep=;`, or null. */
export const declaredSeparator = (firstLine: string): string | null =>
  /^"?sep=(.)"?[^\S\n]*$/im.exec(firstLine)?.[1] ?? null;

/** Returns the separator that occurs most often in the first row, outside of quotes. */
export function separatorOf(text: string): string {
  const first = text
    .trimStart()
    .replaceAll(/"[^"]*"/g, '')
    .split(/[\r\n]/, 1)[0]!;
  const counts = separators.map((separator) => first.split(separator).length);
  return separators[counts.indexOf(Math.max(...counts))]!;
}

/** What both readers say about a file that they refuse. */
export const csvProblems = {
  noHeader: 'is empty; the first row must name the columns',
  noRows: 'has no rows below its header',
  strayQuote: (line: number): string =>
    `has a quotation mark in line ${line} that does not enclose a whole value; put the value in quotes and double each quotation mark in it`,
};

/** Returns the position of the first value of a row whose column has no name, or -1. */
export const unnamedCell = (cells: readonly string[], columns: readonly string[]): number =>
  cells.findIndex((cell, index) => cell !== '' && (columns[index] ?? '') === '');

/** Spreadsheets are exported with at most a few rows above the names of the columns. */
const maxTitleRows = 5;

/** Returns the message for a value whose column has no name. `row` is 0 for the first row below the header. */
export function unnamedValue(line: number, position: number, row: number, columns: readonly string[]): string {
  const remedy = 'name the column, or put text that contains a separator in quotes';
  const withoutTitle = 'remove it, so that the names of the columns come first';
  const isEarly = row < maxTitleRows;
  if (isEarly && columns.filter((name) => name !== '').length === 1)
    return `seems to begin with a title, because its first row has one value and line ${line} has more; ${withoutTitle}; if it is not a title, ${remedy}`;
  const problem = `has a value in line ${line}, column ${position + 1}, which has no name in the first row; ${remedy}`;
  return isEarly ? `${problem}; if the first row is a title, ${withoutTitle}` : problem;
}
