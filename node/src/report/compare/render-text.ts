import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import { type Colors, colorsFor, wrap, headlineLines, joinSections, type TextLines } from '../text/layout.ts';
import type { TextOptions } from '../text/render-report.ts';
import { clip, shortenAll } from '../text/width.ts';
import type { Comparison } from '../../load/comparisons.ts';
import { comparedMetricTable, headlineOfComparison, methodNote, runText, titleOf, stepTable } from './words.ts';
import { whatChanged } from './changes.ts';
import { titleColumn } from '../tables/table.ts';
import { tableLines } from '../text/table.ts';

const maxSteps = 30;
const maxMetricRows = 12;

/**
 * Renders a comparison for a terminal, with its headline last. `verbose` adds every statistic of each step. Control
 * characters in names are escaped.
 */
export function renderComparisonText(given: Comparison, { color, width, verbose }: TextOptions): string {
  const comparison = mapTexts(given, visibleText);
  const colors = colorsFor(color);
  const { table, sentences } = whatChanged(comparison, maxSteps);
  const isJudged = comparison.outcome !== 'notComparable' && comparison.outcome !== 'notJudged';
  return joinSections([
    [
      colors.bold(clip(titleOf(comparison), width)),
      ...wrap(`before  ${runText(comparison.before)}`, width, ' '.repeat(8)),
      ...wrap(`after   ${runText(comparison.after)}`, width, ' '.repeat(8)),
    ],
    table.rows.length === 0 ? [] : tableLines(table, colors, width),
    sentences.map((sentence) => clip(sentence, width)),
    metrics(comparison, colors, width, verbose === true),
    verbose ? allFigures(comparison, colors, width) : [],
    verbose && isJudged ? wrap(methodNote, width, '').map(colors.dim) : [],
    !verbose && comparison.steps.length > 0 ? [colors.dim('--verbose shows every statistic of each step.')] : [],
    headlineLines(headlineOfComparison(comparison), colors, width),
  ]);
}

function metrics(comparison: Comparison, colors: Colors, width: number, verbose: boolean): TextLines {
  const table = comparedMetricTable(comparison, verbose);
  const rows = table.rows.slice(0, verbose ? Infinity : maxMetricRows);
  const more = (comparison.metrics ?? []).length - rows.length;
  if (rows.length === 0) return more > 0 ? [`${formatCounted(more, 'gauge')} changed by less than a quarter.`] : [];
  return [
    ...tableLines({ ...table, rows }, colors, width),
    ...(more > 0 ? [`  and ${more} more, which --verbose shows`] : []),
  ];
}

function allFigures({ steps }: Comparison, colors: Colors, width: number): TextLines {
  if (steps.length === 0) return [];
  const tables = steps.map(stepTable);
  // All steps are laid out as one table, so that their columns line up.
  const columns = tables[0]!.columns.with(0, titleColumn(''));
  const all = { title: 'Steps', columns, rows: tables.flatMap(({ rows }) => rows), note: null };
  const [head = '', ...lines] = tableLines(all, colors, width);
  const titles = shortenAll(
    tables.map(({ title }) => title),
    width,
  );
  return [head, ...tables.flatMap(({ rows }, at) => [colors.bold(titles[at]!), ...lines.splice(0, rows.length)])];
}
