import { markdownCell, markdownText } from '../../lib/escape/markdown.ts';
import { clip } from '../../lib/text/clip.ts';
import type { Headline } from '../../load/judgement.ts';
import { formatCount, capitalized } from '../../lib/text/format-number.ts';
import type { Table } from '../tables/table.ts';

/** GitHub accepts 65,536 characters in a comment. This limit leaves room for text that a CI pipeline adds. */
const maxBytes = 60_000;
const maxRows = 64;
const maxTextLength = 300;

const icons = { good: '✅', warning: '⚠️', bad: '❌', neutral: '⏳' } as const;

/** Builds a pull request comment. It halves the number of rows in each table until the comment fits GitHub's limit. */
export function commentOf(start: string, blocksOf: (rows: number) => readonly string[]): string {
  for (let rows = maxRows; ; rows /= 2) {
    const text = `${start}\n${blocksOf(rows).join('\n\n')}\n`;
    if (rows === 1 || new TextEncoder().encode(text).length <= maxBytes) return text;
  }
}

export const inLine = (text: string): string => markdownText(clip(text, maxTextLength));

export const sentenceOf = (text: string): string => markdownText(clip(`${capitalized(text)}.`, 2 * maxTextLength));

export const headlineBlocks = (title: string, { outcome, reason, tone, notes }: Headline): readonly string[] => [
  `## ${icons[tone]} ${outcome}: ${inLine(title)}`,
  `**${inLine(reason)}**`,
  ...notes.map(sentenceOf),
];

export const section = (title: string, blocks: readonly string[]): readonly string[] =>
  blocks.length === 0 ? [] : [`### ${title}`, ...blocks];

export const folded = (title: string, blocks: readonly string[]): readonly string[] =>
  blocks.length === 0 ? [] : [`<details><summary>${title}</summary>`, ...blocks, '</details>'];

export const moreOf = (count: number): readonly string[] =>
  count > 0 ? [`The JSON result has ${formatCount(count)} more.`] : [];

export function listOf(items: readonly string[], most: number): readonly string[] {
  if (items.length === 0) return [];
  const lines = items.slice(0, most).map((item) => `- ${item}`);
  return [lines.join('\n'), ...moreOf(items.length - most)];
}

export function markdownTable({ columns, rows }: Table, most = Infinity): readonly string[] {
  if (rows.length === 0) return [];
  const lines = [
    columns.map(({ title }) => title),
    columns.map(({ kind }) => (kind === 'text' ? ':--' : '--:')),
    ...rows.slice(0, most).map(({ cells, tones, links }) =>
      cells.map((cell, column) => {
        const text = columns[column]!.kind === 'text' ? markdownCell(clip(cell, maxTextLength)) : unbroken(cell);
        if (links?.[column]) return `[${text}](<${links[column].replace(/[|\\`]/g, encodeURIComponent)}>)`;
        return tones[column] === null ? text : `**${text}**`;
      }),
    ),
  ];
  return [lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n'), ...moreOf(rows.length - most)];
}

/** Keeps a number and its unit on one line in a narrow column. */
const unbroken = (figure: string): string => figure.replace(/(?<=[\d≥]) (?!\()/g, '\u00a0');
