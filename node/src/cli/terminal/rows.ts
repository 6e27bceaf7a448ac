import { visibleText } from '../../lib/escape/terminal.ts';
import { sumBy } from '../../lib/sum.ts';
import type { Colors } from '../../report/text/layout.ts';
import { clip, widthOf } from '../../report/text/width.ts';

export type Style = keyof Colors;

/** Text in one style. Colours are added last, so that they do not affect the widths. */
export interface Span {
  readonly text: string;
  readonly style: Style | undefined;
}

export type Row = readonly Span[];

/** Creates a span, and escapes the control characters in its text. */
export const span = (text: string, style?: Style): Span => ({ text: visibleText(text), style });

export const rowWidth = (row: Row): number => sumBy(row, ({ text }) => widthOf(text));

/** Shortens a row to `width` columns. */
function clipRow(row: Row, width: number): Row {
  if (rowWidth(row) <= width) return row;
  const kept: Span[] = [];
  let left = width;
  for (const { text, style } of row) {
    if (widthOf(text) >= left) return [...kept, { text: clip(`${text}…`, left), style }];
    kept.push({ text, style });
    left -= widthOf(text);
  }
  return kept;
}

/** Puts two blocks of rows next to each other. The right one starts after `leftWidth` columns and a gap. */
export function sideBySide(left: readonly Row[], leftWidth: number, gap: number, right: readonly Row[]): Row[] {
  return Array.from({ length: Math.max(left.length, right.length) }, (_, index) => {
    const start = clipRow(left[index] ?? [], leftWidth);
    return [...start, span(' '.repeat(leftWidth + gap - rowWidth(start))), ...(right[index] ?? [])];
  });
}

/** Returns the text of a row with its colours, in at most `width` columns. */
export function paint(row: Row, width: number, colors: Colors): string {
  const joined: Span[] = [];
  for (const each of clipRow(row, width)) {
    const last = joined.at(-1);
    if (last === undefined || last.style !== each.style) joined.push(each);
    else joined[joined.length - 1] = { text: last.text + each.text, style: last.style };
  }
  return joined
    .map(({ text, style }) => (style === undefined ? text : colors[style](text)))
    .join('')
    .trimEnd();
}
