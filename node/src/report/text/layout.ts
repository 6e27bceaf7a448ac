import { paddingOf, shortenAll, startOf, widthOf } from './width.ts';
import type { Headline } from '../../load/judgement.ts';
import { formatCount } from '../../lib/text/format-number.ts';

export type TextLines = readonly string[];

/** Functions that colour text for the terminal, or return it unchanged if colours are off. */
export type Colors = Readonly<Record<'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan', (text: string) => string>>;

export function colorsFor(color: boolean): Colors {
  const code =
    (on: number, off = 39) =>
    (text: string): string =>
      color ? `\u001b[${on}m${text}\u001b[${off}m` : text;
  return { bold: code(1, 22), dim: code(2, 22), red: code(31), green: code(32), yellow: code(33), cyan: code(36) };
}

/**
 * Aligns rows in columns. The columns in `left` are left-aligned, and the first of these is shortened to fit `width`.
 * Cells must be plain text, because colour codes would count towards their width.
 */
export function alignColumns(rows: readonly (readonly string[])[], width: number, left = [0]): readonly string[] {
  const columns = Math.max(0, ...rows.map((row) => row.length));
  const widths = Array.from({ length: columns }, (_, column) =>
    Math.max(...rows.map((row) => widthOf(row[column] ?? ''))),
  );
  const [flexible = 0] = left;
  const longest = widths[flexible] ?? 0;
  const rest = widths.reduce((sum, each) => sum + each + 2, -2) - longest;
  widths[flexible] = Math.min(longest, Math.max(minNameWidth, width - rest));
  const names = shortenAll(
    rows.map((row) => row[flexible] ?? ''),
    widths[flexible],
  );
  return rows.map((row, index) =>
    row
      .map((whole, at) => {
        const cell = at === flexible ? names[index]! : whole;
        const padding = paddingOf(cell, widths[at]!);
        return left.includes(at) ? cell + padding : padding + cell;
      })
      .join('  ')
      .trimEnd(),
  );
}

/** Keeps the name of a step recognisable in a very narrow terminal, even if the line then wraps. */
const minNameWidth = 12;

/**
 * Wraps text at spaces. The first line keeps its own indent, and the other lines start with `indent`. Overlong words
 * are split, because the terminal would wrap them to the start of a line, where a name could pass for a verdict.
 */
export function wrap(text: string, width: number, indent: string): readonly string[] {
  const lines: string[] = [];
  let line = / */.exec(text)![0];
  let empty = true;
  const longest = Math.max(minNameWidth, width - indent.length);
  for (const word of wordsOf(text.trim(), longest).flatMap((each) => piecesOf(each, longest))) {
    if (!empty && widthOf(line) + 1 + widthOf(word) > width) {
      lines.push(line);
      line = indent;
      empty = true;
    }
    line += empty ? word : ` ${word}`;
    empty = false;
  }
  return [...lines, line];
}

/** An assertion that people are meant to paste into a plan counts as one word, if it fits on a line. */
function wordsOf(text: string, width: number): readonly string[] {
  const [, before, assertion = ''] = /^(.*) (\{ type: .* \})$/s.exec(text) ?? [];
  return before === undefined || widthOf(assertion) > width ? text.split(' ') : [...before.split(' '), assertion];
}

function piecesOf(word: string, width: number): readonly string[] {
  const pieces: string[] = [];
  let rest = word;
  do {
    pieces.push(startOf(rest, width));
    rest = rest.slice(pieces.at(-1)!.length);
  } while (rest !== '');
  return pieces;
}

const levels = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'] as const;

/**
 * Draws one character per second, scaled from zero to the highest value. If there are more seconds than columns, each
 * column shows the lowest of its seconds, so that a dip of one second stays visible.
 */
export function sparkline(series: readonly number[], width: number): string {
  const perColumn = Math.max(1, Math.ceil(series.length / Math.max(1, width)));
  const columns = Array.from({ length: Math.ceil(series.length / perColumn) }, (_, column) =>
    Math.min(...series.slice(column * perColumn, (column + 1) * perColumn)),
  );
  const top = Math.max(1, ...columns);
  return columns.map((value) => (value === 0 ? '_' : levels[Math.ceil((value / top) * 8) - 1]!)).join('');
}

export const toneColors = {
  good: 'green',
  warning: 'yellow',
  bad: 'red',
  neutral: undefined,
} as const satisfies Record<Headline['tone'], keyof Colors | undefined>;

/** Returns the outcome and its reason in bold and in the colour of their tone, followed by the notes. */
export function headlineLines({ outcome, reason, tone, notes }: Headline, colors: Colors, width: number): TextLines {
  const color = toneColors[tone];
  return [
    ...wrap(`${outcome.toUpperCase()}: ${reason}`, width, '  ').map((line) =>
      colors.bold(color ? colors[color](line) : line),
    ),
    ...notes.flatMap((note) => wrap(note, width, '  ')),
  ];
}

/** Returns a line that says how many entries a list leaves out, or no line if it shows all. */
export const moreLine = (count: number, what = ''): TextLines =>
  count > 0 ? [`  and ${formatCount(count)} more${what} (see the JSON result)`] : [];

const maxItemsShown = 30;

/** Returns a heading and the first items of a list, or no lines if the list is empty. */
export function listLines(heading: string, items: readonly string[], colors: Colors, width: number): TextLines {
  const lines = items.slice(0, maxItemsShown).flatMap((item) => wrap(`  ${item}`, width, '    '));
  return lines.length === 0 ? [] : [colors.bold(heading), ...lines, ...moreLine(items.length - maxItemsShown)];
}

/** Joins the sections that have lines, with an empty line between them. */
export const joinSections = (sections: readonly TextLines[]): string =>
  sections.flatMap((lines) => (lines.length === 0 ? [] : [lines.join('\n')])).join('\n\n');
