import { markdownCell, markdownText } from '../../../lib/escape/markdown.ts';
import { clip } from '../../plan/units.ts';
import type { RunReport } from '../report.ts';
import { bodiesNote } from '../text/examples.ts';
import { capitalized, formatCount, formatRunTime } from '../text/format.ts';
import { headlineOf } from '../text/headline.ts';
import { phaseRowsOf, phasesNote } from '../text/phase-text.ts';
import { notableSteps, stepsOf } from '../text/steps.ts';
import { timeNotes } from '../text/times.ts';
import { verdictText } from '../text/verdict-text.ts';
import { exampleTable, phaseTable, slowestTable } from './detail-tables.ts';
import { storyOf } from './story.ts';
import { factsOf, keyFigures, titleOf } from './summary.ts';
import {
  accountingTable,
  assertionTable,
  errorTable,
  nodeTable,
  outcomeTable,
  regionTable,
  requestsOfRun,
  requestTable,
  statusTable,
  type Table,
  thresholdTable,
  usageTable,
} from './tables.ts';

/** How every such file begins. A bot can find its earlier comment by this line. */
export const markdownStart = '<!-- tutti.report/1 -->\n';

/** GitHub accepts 65,536 characters in a comment. The rest is left for what a pipeline adds. */
const maxBytes = 60_000;
const maxRows = 64;
const maxTextLength = 300;

const icons = { good: '✅', warning: '⚠️', bad: '❌', neutral: '⏳' } as const;

/** Renders a comment for a pull request, in GitHub's Markdown. Long tables are shortened until it fits into one. */
export function renderMarkdown(report: RunReport): string {
  for (let rows = maxRows; ; rows /= 2) {
    const text = `${markdownStart}\n${[...head(report, rows), ...body(report, rows)].join('\n\n')}\n`;
    if (rows === 1 || new TextEncoder().encode(text).length <= maxBytes) return text;
  }
}

const inLine = (text: string): string => markdownText(clip(text, maxTextLength));

function head(report: RunReport, rows: number): readonly string[] {
  const { outcome, reason, tone, notes } = headlineOf(report);
  const { sentence, reasons } = verdictText(report);
  const facts = factsOf(report).map(([label, value]) => `${label}: ${inLine(value)}`);
  return [
    `## ${icons[tone]} ${outcome}: ${inLine(titleOf(report))}`,
    `**${inLine(reason)}**`,
    ...notes.map((note) => inLine(`${capitalized(note)}.`)),
    `Measurement ${sentence}.`,
    ...listOf(reasons.map(inLine), rows),
    facts.join(' · '),
  ];
}

function body(report: RunReport, rows: number): readonly string[] {
  const table = (content: Table): readonly string[] => tableOf(content, rows);
  if (report.verdict.kind === 'aborted') return folded('Accounting', tableOf(accountingTable(report)));
  const figures = keyFigures(report);
  const story = storyOf(report).map(({ atMs, text }) => `${formatRunTime(atMs)}: ${inLine(text)}`);
  return [
    ...tableOf({
      columns: figures.map(({ label }) => ({ title: label, kind: 'figure' })),
      rows: [{ cells: figures.map(({ value }) => value) }],
    }),
    ...timeNotes(report),
    ...section('Thresholds', table(thresholdTable(report))),
    ...section('Steps', stepTable(report, rows)),
    ...section('Successful and failed requests', table(outcomeTable(report))),
    ...section('Errors', table(errorTable(report))),
    ...section('Failed assertions', table(assertionTable(report))),
    ...folded('Examples of failed requests', noted(table(exampleTable(report)), bodiesNote(report))),
    ...folded('Time by phase', noted(table(phaseTable(phaseRowsOf(report, rows))), phasesNote)),
    ...folded('Slowest requests', table(slowestTable(report))),
    ...folded('Status codes', table(statusTable(report))),
    ...folded('Regions', report.regions.length > 1 ? table(regionTable(report)) : []),
    ...folded('Story of the run', listOf(story, rows)),
    ...folded('Nodes and accounting', [
      ...table(nodeTable(report)),
      ...table(usageTable(report)),
      ...tableOf(accountingTable(report)),
    ]),
  ];
}

function stepTable(report: RunReport, rows: number): readonly string[] {
  const steps = stepsOf(report);
  const shown = notableSteps(steps, rows);
  const total = steps.length > 1 ? [{ title: 'All steps', ...requestsOfRun(report) }] : [];
  const note = `Of ${formatCount(steps.length)} steps, these failed most often or were the slowest.`;
  return [
    ...(shown.length < steps.length ? [note] : []),
    ...tableOf(requestTable(report, 'Step', [...shown, ...total])),
  ];
}

const section = (title: string, blocks: readonly string[]): readonly string[] =>
  blocks.length === 0 ? [] : [`### ${title}`, ...blocks];

const folded = (title: string, blocks: readonly string[]): readonly string[] =>
  blocks.length === 0 ? [] : [`<details><summary>${title}</summary>`, ...blocks, '</details>'];

const noted = (blocks: readonly string[], note: string | null): readonly string[] =>
  blocks.length === 0 || note === null ? blocks : [...blocks, note];

const moreOf = (count: number): readonly string[] =>
  count > 0 ? [`The JSON result has ${formatCount(count)} more.`] : [];

function listOf(items: readonly string[], most: number): readonly string[] {
  if (items.length === 0) return [];
  const lines = items.slice(0, most).map((item) => `- ${item}`);
  return [lines.join('\n'), ...moreOf(items.length - most)];
}

function tableOf({ columns, rows }: Table, most = Infinity): readonly string[] {
  if (rows.length === 0) return [];
  const lines = [
    columns.map(({ title }) => title),
    columns.map(({ kind }) => (kind === 'text' ? ':--' : '--:')),
    ...rows.slice(0, most).map(({ cells, badColumn }) =>
      cells.map((cell, column) => {
        const text = columns[column]!.kind === 'text' ? markdownCell(clip(cell, maxTextLength)) : unbroken(cell);
        return column === badColumn ? `**${text}**` : text;
      }),
    ),
  ];
  return [lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n'), ...moreOf(rows.length - most)];
}

/** Keeps a number and its unit on one line in a narrow column. */
const unbroken = (figure: string): string => figure.replace(/(?<=[\d≥]) (?!\()/g, '\u00a0');
