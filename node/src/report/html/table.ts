import { type Markup, markup, type MarkupPart } from '../../lib/escape/markup.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import type { Heading, Row, Table, Tone } from '../tables/table.ts';

export const note = (text: string | null): Markup | null =>
  text === null ? null : markup`<p class="note">${text}</p>\n`;

interface TableExtras {
  readonly maxRows?: number;
  /** A bar for each row, after its first cell. */
  readonly bars?: readonly Markup[];
  /** Stands above the bars. */
  readonly axis?: Markup;
}

/** Renders a table and its note. Returns null if the table has no rows. */
export function table(content: Table, { maxRows = 200, bars, axis }: TableExtras = {}): Markup | null {
  const { columns, rows } = content;
  if (rows.length === 0) return null;
  const head = bars ? headCells(columns).toSpliced(1, 0, markup`<td>${axis ?? null}</td>`) : headCells(columns);
  const body = rows.slice(0, maxRows).map((row, index) => {
    const cells = bodyCells(columns, row);
    return markup`<tr>${bars ? cells.toSpliced(1, 0, markup`<td class="bar">${bars[index]!}</td>`) : cells}</tr>\n`;
  });
  const titles = columns.map(({ title }) => title);
  const more = rows.length > maxRows ? `The JSON result has ${formatCount(rows.length - maxRows)} more.` : null;
  return markup`${frame(content.title, bars ? titles.toSpliced(1, 0, '') : titles, head, markup`<tbody>${body}</tbody>`)}${note(more)}${note(content.note)}`;
}

/** Renders the first rows of a table, and folds the others. Returns null if the table has no rows. */
export function shortTable(content: Table, shown: number): Markup | null {
  const { rows } = content;
  // A fold for a single row would take as much room as the row.
  if (rows.length <= shown + 1) return table(content);
  const rest = table({ ...content, title: `${content.title}, continued`, rows: rows.slice(shown) });
  const first = table({ ...content, rows: rows.slice(0, shown), note: null });
  return markup`${first}<details class="rest"><summary>${formatCount(rows.length - shown)} more</summary>${rest}</details>\n`;
}

/**
 * A table that is wider than the screen scrolls, and the keyboard must be able to reach it. On a phone, the style sheet
 * wraps each row instead, and labels its cells with `headings`.
 */
export function frame(
  title: string,
  headings: readonly string[],
  head: MarkupPart,
  bodies: MarkupPart,
  classes = 'table',
): Markup {
  const labels = headings.map((heading, at) => `--label${at + 1}:${JSON.stringify(heading)}`).join(';');
  return markup`<div class="${classes}" style="${labels}" tabindex="0" role="group" aria-label="${title}"><table>
<thead><tr>${head}</tr></thead>
${bodies}</table></div>\n`;
}

export const headCells = (columns: readonly Heading[]): readonly Markup[] =>
  columns.map((column) => markup`<th${attributes(column, column.title)}>${column.title}</th>`);

/** With `isSortable`, each figure also carries its exact value. */
export const bodyCells = (
  columns: readonly Heading[],
  { cells, tones, values, links }: Row,
  isSortable = false,
): readonly Markup[] =>
  columns.map((column, at) => {
    const [cell, link, value] = [cells[at]!, links?.[at], isSortable ? values?.[at] : null];
    const data = value == null ? null : markup` data-value="${Number(value.toFixed(4))}"`;
    const content = link ? markup`<a href="${link}" rel="noreferrer">${cell}</a>` : cell;
    return markup`<td${attributes(column, cell, tones[at])}${data}>${content}</td>`;
  });

function attributes({ kind, isUnbroken }: Heading, text: string, tone?: Tone): Markup | null {
  const names = [
    ...(kind === 'figure' ? ['n'] : text.length > 18 && !isUnbroken ? ['long'] : []),
    ...(tone ? [tone] : []),
  ];
  return names.length === 0 ? null : markup` class="${names.join(' ')}"`;
}
