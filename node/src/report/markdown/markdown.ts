import { shownSplits } from '../../load/figures/split-rows.ts';
import { stepsOf } from '../../load/figures/steps.ts';
import { overviewOf, timeNotes } from '../../load/judgement.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { markdownText } from '../../lib/escape/markdown.ts';
import { clockTime, formatCount, formatCounted } from '../../lib/text/format-number.ts';
import {
  commentOf,
  folded,
  headlineBlocks,
  inLine,
  listOf,
  markdownTable,
  moreOf,
  section,
  sentenceOf,
} from './markdown-blocks.ts';
import { queryList } from '../content/queries.ts';
import { redirectList } from '../content/redirects.ts';
import { storyOf } from '../content/story.ts';
import { factsOf, keyFigures } from '../content/summary.ts';
import { titleOf } from '../title.ts';
import { phaseRowsOf } from '../content/phases.ts';
import { featureTables } from '../kinds/kinds.ts';
import { exampleTable, phaseTable, slowestTable } from '../tables/details.ts';
import { outcomeTable, regionTable, requestTable, statusTable, withTotal } from '../tables/requests.ts';
import { accountingTable, errorTable, nodeTable, thresholdTable } from '../tables/run.ts';
import { figure, type Table, tableOf } from '../tables/table.ts';
import { usageTable } from '../tables/usage.ts';
import { loadTable } from '../tables/loads.ts';
import { distanceBar, distanceLegend, distanceTable } from '../content/distance.ts';
import { metricProblems, metricTable } from '../tables/metrics.ts';
import { scenarioLabel } from '../tables/steps.ts';
import { shortSplitTable } from '../tables/split-details.ts';
import { gaugeTables } from '../tables/gauges.ts';
import { gaugedStages, stageGaugeTitle, stageTable } from '../tables/stages.ts';
import { arrange, type Content } from '../sections.ts';
import { notableSteps } from '../content/figures.ts';

/** Every Markdown report starts with this line, so a bot can use it to find its earlier comment. */
export const markdownStart = '<!-- tutti.report/1 -->\n';

/** Renders a pull request comment in GitHub's Markdown. Long tables are shortened until the comment fits. */
export function renderMarkdown(report: RunReport): string {
  return commentOf(markdownStart, (rows) => [...head(report, rows), ...body(report, rows)]);
}

function head(report: RunReport, rows: number): readonly string[] {
  const { headline, why, trust, details } = overviewOf(report);
  const facts = factsOf(report).map(([label, value]) => `${label}: ${inLine(value)}`);
  return [
    ...headlineBlocks(titleOf(report), headline),
    ...(why.length > 0 ? [`**Why:** ${why.map(sentenceOf).join(' ')}`] : []),
    `**Measurement:** ${markdownText(`${trust.answer} ${trust.verdict}.`)}`,
    ...listOf(trust.reasons.map(sentenceOf), rows),
    ...folded(formatCounted(details.length, 'more detail'), listOf(details.map(sentenceOf), rows)),
    facts.join(' · '),
  ];
}

function body(report: RunReport, rows: number): readonly string[] {
  const accounting = markdownTable(accountingTable(report), (report.loads?.length ?? 0) > 1 ? rows : Infinity);
  const blocks = (table: Table): readonly string[] =>
    table.rows.length === 0 ? [] : [...markdownTable(table, rows), ...(table.note === null ? [] : [table.note])];
  const open = (content: Content): readonly string[] =>
    section(content.title, 'items' in content ? listOf(content.items.map(markdownText), rows) : blocks(content));
  const closed = (table: Table): readonly string[] => folded(table.title, blocks(table));
  const figures = keyFigures(report).map(({ label, value }) => figure(label, () => value));
  const story = storyOf(report).map(({ atMs, text }) => `${clockTime(atMs)}: ${inLine(text)}`);
  const nodes = [...blocks(nodeTable(report)), ...markdownTable(usageTable(report), rows)];
  const isAborted = report.verdict.kind === 'aborted';
  return arrange('markdown', report, open, {
    figures: [...markdownTable(tableOf('Figures', [report], figures)), ...timeNotes(report)],
    thresholds: open(thresholdTable(report)),
    stages: [
      ...open(stageTable(report, rows)),
      ...gaugeTables(stageGaugeTitle, gaugedStages(report, rows)).flatMap(blocks),
    ],
    loads: open(loadTable(report)),
    steps: section('Steps', stepTable(report, rows)),
    splits: shownSplits(report).flatMap((split) => {
      const table = shortSplitTable(split, rows);
      return section(inLine(table.title), [...blocks(table), ...moreOf(split.rows.length - rows)]);
    }),
    metrics: [...open(metricTable(report)), ...listOf(metricProblems(report).map(inLine), rows)],
    queries: folded('Queries', listOf(queryList(report).items.map(inLine), rows)),
    endings: open(redirectList(report)),
    kinds: featureTables(report).flatMap(open),
    outcomes: open(outcomeTable(report)),
    errors: open(errorTable(report)),
    distance: open(distanceWithBars(report)),
    failures: closed(exampleTable(report)),
    phases: closed(phaseTable(phaseRowsOf(report, rows))),
    slowest: closed({ ...slowestTable(report), note: null }),
    statuses: closed(statusTable(report)),
    regions: closed(regionTable(report)),
    events: folded('Events', listOf(story, rows)),
    accounting: isAborted
      ? folded('Accounting', accounting)
      : folded('Nodes and accounting', [...nodes, ...accounting]),
  }).flat();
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
