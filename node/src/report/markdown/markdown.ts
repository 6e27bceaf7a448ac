import type { RunReport } from '../../load/result/schema/report.ts';
import { bodiesNote } from '../content/examples.ts';
import { capitalized, formatCount, formatRunTime } from '../../lib/text/format-number.ts';
import { headlineOf } from '../../load/judge/findings/headline.ts';
import { phaseRowsOf, phasesNote } from '../content/phase-text.ts';
import { notableSteps, stepsOf } from '../../load/result/steps.ts';
import { timeNotes } from '../../load/result/times.ts';
import { verdictText } from '../../load/judge/findings/verdict-text.ts';
import { exampleTable, phaseTable, slowestTable } from '../tables/detail-tables.ts';
import { featureTables } from '../tables/feature-tables.ts';
import { commentOf, folded, icons, inLine, listOf, noted, section, tableOf } from './markdown-blocks.ts';
import { storyOf } from '../content/story.ts';
import { factsOf, keyFigures, titleOf } from '../content/summary.ts';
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
} from '../tables/tables.ts';

/** How every such file begins. A bot can find its earlier comment by this line. */
export const markdownStart = '<!-- tutti.report/1 -->\n';

/** Renders a comment for a pull request, in GitHub's Markdown. Long tables are shortened until it fits into one. */
export function renderMarkdown(report: RunReport): string {
  return commentOf(markdownStart, (rows) => [...head(report, rows), ...body(report, rows)]);
}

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
    ...featureTables(report).flatMap((each) => section(each.title, noted(table(each.table), each.note))),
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
