import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import { alignColumns, colorsFor, wrap } from '../text/layout.ts';
import { type TextOptions, toneColors } from '../text/render-report.ts';
import { clip } from '../text/width.ts';
import type { Comparison } from '../../load/judge/compare/comparison.ts';
import { headlineOfComparison, leftOutNote, methodNote, notableChanges, runText, stepTable, titleOf } from './words.ts';

const maxSteps = 30;

/** Renders a comparison for a terminal, with its headline last. Names in it cannot control the terminal or add lines. */
export function renderComparisonText(given: Comparison, { color, width }: TextOptions): string {
  const comparison = mapTexts(given, visibleText);
  const colors = colorsFor(color);
  const steps = notableChanges(comparison, maxSteps).map((step) => ({ title: step.title, ...stepTable(step) }));
  const headings = steps[0]?.columns.map(({ title }, at) => (at === 0 ? '' : title.toLowerCase())) ?? [];
  const cells = steps.flatMap(({ rows }) => rows.map(({ cells: [name = '', ...rest] }) => [`  ${name}`, ...rest]));
  const [head = '', ...lines] = alignColumns([headings, ...cells], width);
  const table = steps.flatMap(({ title, rows }) => [
    colors.bold(clip(title, width)),
    ...rows.map(({ badColumn, goodColumn }) => {
      const line = lines.shift()!;
      return badColumn ? colors.red(line) : goodColumn ? colors.green(line) : line;
    }),
  ]);
  const { outcome, reason, tone, notes } = headlineOfComparison(comparison);
  const paint = colors[toneColors[tone] ?? 'bold'];
  const isJudged = comparison.outcome !== 'notComparable' && comparison.outcome !== 'notJudged';
  const sections = [
    [
      colors.bold(clip(titleOf(comparison), width)),
      ...wrap(`before  ${runText(comparison.before)}`, width, ' '.repeat(8)),
      ...wrap(`after   ${runText(comparison.after)}`, width, ' '.repeat(8)),
    ],
    steps.length === 0 ? [] : [colors.bold(head), ...table, ...leftOutNote(comparison, steps.length)],
    isJudged ? wrap(methodNote, width, '').map(colors.dim) : [],
    [
      ...wrap(`${outcome.toUpperCase()}: ${reason}`, width, '  ').map((line) => colors.bold(paint(line))),
      ...notes.flatMap((note) => wrap(note, width, '  ')),
    ],
  ];
  return sections.flatMap((section) => (section.length === 0 ? [] : [section.join('\n')])).join('\n\n');
}
