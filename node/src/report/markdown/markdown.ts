import { headlineOf, notableSteps, type RunReport, stepsOf, timeNotes, verdictText } from '../../load/results.ts';
import { markdownText } from '../../lib/escape/markdown.ts';
import { formatCount, formatRunTime } from '../../lib/text/format-number.ts';
import { commentOf, folded, headlineBlocks, inLine, listOf, markdownTable, section } from './markdown-blocks.ts';
import { storyOf } from '../content/story.ts';
import { factsOf, keyFigures } from '../content/summary.ts';
import { titleOf } from '../title.ts';
import { phaseRowsOf } from '../content/phases.ts';
import { featureTables } from '../kinds/kinds.ts';
import { exampleTable, phaseTable, slowestTable } from '../tables/details.ts';
import { assertionTable, outcomeTable, regionTable, requestTable, statusTable, withTotal } from '../tables/requests.ts';
import { accountingTable, errorTable, nodeTable, thresholdTable } from '../tables/run.ts';
import { figure, type Table, tableOf } from '../tables/table.ts';
import { usageTable } from '../tables/usage.ts';
import { loadTable } from '../tables/loads.ts';
import { distanceBar, distanceLegend, distanceTable } from '../content/distance.ts';
import { metricProblems, metricTable } from '../tables/metrics.ts';
import { scenarioLabel } from '../tables/steps.ts';

/** Every Markdown report starts with this line, so a bot can use it to find its earlier comment. */
export const markdownStart = '<!-- tutti.report/1 -->\n';

/** Renders a pull request comment in GitHub's Markdown. Long tables are shortened until the comment fits. */
export function renderMarkdown(report: RunReport): string {
  return commentOf(markdownStart, (rows) => [...head(report, rows), ...body(report, rows)]);
}

function head(report: RunReport, rows: number): readonly string[] {
  const { sentence, reasons } = verdictText(report);
  const facts = factsOf(report).map(([label, value]) => `${label}: ${inLine(value)}`);
  return [
    ...headlineBlocks(titleOf(report), headlineOf(report)),
    `Measurement ${sentence}.`,
    ...listOf(reasons.map(inLine), rows),
    facts.join(' · '),
    ...section('Warnings', listOf((report.warnings ?? []).map(markdownText), rows)),
  ];
}

function body(report: RunReport, rows: number): readonly string[] {
  const accounting = markdownTable(accountingTable(report), (report.loads?.length ?? 0) > 1 ? rows : Infinity);
  if (report.verdict.kind === 'aborted') return folded('Accounting', accounting);
  const blocks = (table: Table): readonly string[] =>
    table.rows.length === 0 ? [] : [...markdownTable(table, rows), ...(table.note === null ? [] : [table.note])];
  const open = (table: Table): readonly string[] => section(table.title, blocks(table));
  const closed = (table: Table): readonly string[] => folded(table.title, blocks(table));
  const figures = keyFigures(report).map(({ label, value }) => figure(label, () => value));
  const story = storyOf(report).map(({ atMs, text }) => `${formatRunTime(atMs)}: ${inLine(text)}`);
  return [
    ...markdownTable(tableOf('Figures', [report], figures)),
    ...timeNotes(report),
    ...open(thresholdTable(report)),
    ...open(loadTable(report)),
    ...section('Steps', stepTable(report, rows)),
    ...open(metricTable(report)),
    ...listOf(metricProblems(report).map(inLine), rows),
    ...[...featureTables(report), outcomeTable(report), errorTable(report), assertionTable(report)].flatMap(open),
    ...open(distanceWithBars(report)),
    ...closed(exampleTable(report)),
    ...closed(phaseTable(phaseRowsOf(report, rows))),
    ...closed({ ...slowestTable(report), note: null }),
    ...closed(statusTable(report)),
    ...closed(regionTable(report)),
    ...folded('Story of the run', listOf(story, rows)),
    ...folded('Nodes and accounting', [
      ...blocks(nodeTable(report)),
      ...markdownTable(usageTable(report), rows),
      ...accounting,
    ]),
  ];
}

const barWidth = 20;

function distanceWithBars(report: RunReport): Table {
  const table = distanceTable(report);
  const rows = table.rows.map((row) => ({
    ...row,
    cells: [...row.cells, distanceBar(row.item, barWidth)],
    tones: [...row.tones, null],
  }));
  return { ...table, columns: [...table.columns, { title: distanceLegend, kind: 'text' }], rows };
}

function stepTable(report: RunReport, rows: number): readonly string[] {
  const steps = stepsOf(report);
  const shown = notableSteps(steps, rows).map((step) => ({
    ...step,
    title: scenarioLabel({ ...step, name: step.title }),
  }));
  const note = `Of ${formatCount(steps.length)} steps, these failed most often or were the slowest.`;
  const table = markdownTable(requestTable(report, 'Step', withTotal(report, shown)));
  return shown.length < steps.length ? [note, ...table] : table;
}
