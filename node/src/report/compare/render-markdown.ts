import { commentOf, icons, inLine, tableOf } from '../markdown/markdown-blocks.ts';
import { type Table, texts } from '../tables/tables.ts';
import { capitalized } from '../../lib/text/format-number.ts';
import type { ComparedStep, Comparison } from '../../load/judge/compare/comparison.ts';
import { headlineOfComparison, leftOutNote, methodNote, notableChanges, runText, stepTable, titleOf } from './words.ts';

/** How every such file begins. A bot can find its earlier comment by this line. */
export const comparisonMarkdownStart = '<!-- tutti.comparison/1 -->\n';

/** Renders a comparison as a comment for a pull request, with as many steps as fit into one. */
export function renderComparisonMarkdown(comparison: Comparison): string {
  const { outcome, reason, tone, notes } = headlineOfComparison(comparison);
  return commentOf(comparisonMarkdownStart, (count) => {
    const steps = notableChanges(comparison, count);
    return [
      `## ${icons[tone]} ${outcome}: ${inLine(titleOf(comparison))}`,
      `**${inLine(capitalized(reason))}**`,
      ...notes.map((note) => inLine(`${capitalized(note)}.`)),
      ...tableOf(tableOfSteps(steps)),
      ...leftOutNote(comparison, steps.length),
      `- Before: ${inLine(runText(comparison.before))}\n- After: ${inLine(runText(comparison.after))}`,
      `<sub>${methodNote}</sub>`,
    ];
  });
}

function tableOfSteps(steps: readonly ComparedStep[]): Table {
  const tables = steps.map(stepTable);
  return {
    columns: [...texts('Step'), ...(tables[0]?.columns ?? [])],
    rows: tables.flatMap(({ rows }, step) =>
      rows.map(({ cells, badColumn, goodColumn }, at) => ({
        cells: [at === 0 ? steps[step]!.title : '', ...cells],
        ...(badColumn && { badColumn: badColumn + 1 }),
        ...(goodColumn && { goodColumn: goodColumn + 1 }),
      })),
    ),
  };
}
