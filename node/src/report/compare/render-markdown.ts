import { commentOf, headlineBlocks, inLine, markdownTable } from '../markdown/markdown-blocks.ts';
import { capitalized } from '../../lib/text/format-number.ts';
import type { ComparedStep, Comparison } from '../../load/judge/compare/comparison.ts';
import {
  headlineOfComparison,
  methodNote,
  notableChanges,
  runText,
  titleOf,
  figureColumns,
  figureRows,
} from './words.ts';
import { type Table, tableOf, text } from '../tables/table.ts';

/** Every Markdown comparison starts with this line, so a bot can use it to find its earlier comment. */
export const comparisonMarkdownStart = '<!-- tutti.comparison/1 -->\n';

/** Renders a comparison as a pull request comment, with as many steps as fit. */
export function renderComparisonMarkdown(comparison: Comparison): string {
  const headline = headlineOfComparison(comparison);
  return commentOf(comparisonMarkdownStart, (count) => {
    const { steps, leftOut } = notableChanges(comparison, count);
    return [
      ...headlineBlocks(titleOf(comparison), { ...headline, reason: capitalized(headline.reason) }),
      ...markdownTable(tableOfSteps(steps)),
      ...leftOut,
      `- Before: ${inLine(runText(comparison.before))}\n- After: ${inLine(runText(comparison.after))}`,
      `<sub>${methodNote}</sub>`,
    ];
  });
}

/** Puts all steps into one table. Only the first row of a step has its name. */
function tableOfSteps(steps: readonly ComparedStep[]): Table {
  const rows = steps.flatMap((step) =>
    figureRows(step).map((row, at) => ({ ...row, step: at === 0 ? step.title : '' })),
  );
  return tableOf('Steps', rows, [text('Step', ({ step }) => step), ...figureColumns]);
}
