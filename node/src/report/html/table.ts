import { type Markup, markup } from '../../lib/escape/markup.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import type { Table, Tone } from '../tables/table.ts';

export const note = (text: string | null): Markup | null =>
  text === null ? null : markup`<p class="note">${text}</p>\n`;

interface TableExtras {
  readonly maxRows?: number;
  /** Whether the last row sums up the others. */
  readonly hasTotal?: boolean;
  /** A chart for each row. */
  readonly trends?: readonly (Markup | null)[];
  /** A bar for each row, after its first cell. */
  readonly bars?: readonly Markup[];
}

/** Renders a table and its note. Returns null if the table has no rows. */
export function table(content: Table, { maxRows = 200, hasTotal, trends = [], bars }: TableExtras = {}): Markup | null {
  const { columns, rows } = content;
  if (rows.length === 0) return null;
  const hasTrends = trends.some((trend) => trend !== null);
  // On a phone, the style sheet hides the key columns and shows copies of them after the first column.
  const usual = [...columns.keys()].map((column) => ({ column, isCopy: false }));
  const copies = usual.filter(({ column }) => columns[column]!.isKey).map(({ column }) => ({ column, isCopy: true }));
  const places = usual.toSpliced(1, 0, ...copies);
  const attributes = ({ column, isCopy }: (typeof places)[number], text: string, tone?: Tone): Markup | null => {
    const { kind, isKey = false, isUnbroken = false } = columns[column]!;
    const names = [
      ...(kind === 'figure' ? ['n'] : text.length > 18 && !isUnbroken ? ['long'] : []),
      ...(tone ? [tone] : []),
      ...(isKey ? [isCopy ? 'early' : 'minor'] : []),
    ];
    return names.length === 0 ? null : markup` class="${names.join(' ')}"${isCopy ? markup` hidden` : null}`;
  };
  const head = places.map((place) => {
    const { title } = columns[place.column]!;
    return markup`<th${attributes(place, title)}>${title}</th>`;
  });
  if (bars) head.splice(1, 0, markup`<td></td>`);
  const body = rows.slice(0, maxRows).map(({ cells, tones }, index) => {
    const data = places.map((place) => {
      const cell = cells[place.column]!;
      return markup`<td${attributes(place, cell, tones[place.column])}>${cell}</td>`;
    });
    if (bars) data.splice(1, 0, markup`<td class="bar">${bars[index]!}</td>`);
    const total = hasTotal === true && index === rows.length - 1 ? markup` class="total"` : null;
    return markup`<tr${total}>${data}${hasTrends ? markup`<td>${trends[index] ?? null}</td>` : null}</tr>\n`;
  });
  const more = rows.length > maxRows ? `The JSON result has ${formatCount(rows.length - maxRows)} more.` : null;
  // A table that is wider than the screen scrolls, and the keyboard must be able to reach it.
  return markup`<div class="table" tabindex="0" role="group" aria-label="${content.title}"><table>
<thead><tr>${head}${hasTrends ? markup`<th class="n">p95 over time</th>` : null}</tr></thead>
<tbody>${body}</tbody></table></div>\n${note(more)}${note(content.note)}`;
}
