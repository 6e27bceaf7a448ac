import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import { colorsFor, wrap, headlineLines, joinSections } from '../text/layout.ts';
import type { TextOptions } from '../text/render-report.ts';
import { clip } from '../text/width.ts';
import type { Comparison } from '../../load/judge/compare/comparison.ts';
import { headlineOfComparison, methodNote, notableChanges, runText, titleOf, stepTable } from './words.ts';
import { titleColumn } from '../tables/table.ts';
import { tableLines } from '../text/table.ts';

const maxSteps = 30;

/** Renders a comparison for a terminal, with its headline last. Control characters in names are escaped. */
export function renderComparisonText(given: Comparison, { color, width }: TextOptions): string {
  const comparison = mapTexts(given, visibleText);
  const colors = colorsFor(color);
  const { steps, leftOut } = notableChanges(comparison, maxSteps);
  const tables = steps.map(stepTable);
  // All steps are laid out as one table, so that their columns line up.
  const columns = tables[0]?.columns.with(0, titleColumn('')) ?? [];
  const all = { title: 'Steps', columns, rows: tables.flatMap(({ rows }) => rows), note: null };
  const [head = '', ...lines] = tableLines(all, colors, width);
  const table = tables.flatMap(({ title, rows }) => [colors.bold(clip(title, width)), ...lines.splice(0, rows.length)]);
  const isJudged = comparison.outcome !== 'notComparable' && comparison.outcome !== 'notJudged';
  return joinSections([
    [
      colors.bold(clip(titleOf(comparison), width)),
      ...wrap(`before  ${runText(comparison.before)}`, width, ' '.repeat(8)),
      ...wrap(`after   ${runText(comparison.after)}`, width, ' '.repeat(8)),
    ],
    steps.length === 0 ? [] : [head, ...table, ...leftOut],
    isJudged ? wrap(methodNote, width, '').map(colors.dim) : [],
    headlineLines(headlineOfComparison(comparison), colors, width),
  ]);
}
