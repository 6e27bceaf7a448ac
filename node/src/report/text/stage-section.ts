import type { RunReport } from '../../load/result/schema/report.ts';
import { gaugedStages, remarksOf, stageGaugeTitle, stageTable } from '../tables/stages.ts';
import { withoutColumn } from '../tables/table.ts';
import { gaugeLines } from './gauge-lines.ts';
import { type Colors, type TextLines, wrap } from './layout.ts';
import { alignTable, tableLines, withoutMinorColumns } from './table.ts';
import { widthOf } from './width.ts';

/** Shows up to `most` stages, and explains the figures if there is no such limit. Remarks are never cut off. */
export function stageSection(report: RunReport, colors: Colors, width: number, most: number): TextLines {
  const { stages = [] } = report;
  const isBrief = most < Infinity;
  // The figures of a single stage are those of the run.
  if (most === 0 || stages.length < (isBrief ? 2 : 1)) return [];
  const table = stageTable(report, most);
  const figures = withoutMinorColumns(withoutColumn(table, 'state'), width, ['range', 'p50', 'p99']);
  const [head = '', ...lines] = tableLines(figures, colors, width);
  const room = width - widthOf(alignTable(figures, width)[0]!);
  const rows = lines.flatMap((line, at) => {
    const remarks = remarksOf(table.rows[at]!.item);
    if (remarks === '') return [line];
    if (remarks.length + 2 <= room) return [`${line}  ${colors.yellow(remarks)}`];
    return [line, ...wrap(`     ${remarks}`, width, '     ').map((each) => colors.yellow(each))];
  });
  const more = stages.length > most ? [`--verbose shows all ${stages.length} stages`] : [];
  return [
    head,
    ...rows,
    ...(isBrief ? more : wrap(table.note!, width, '')).map((line) => colors.dim(line)),
    ...(isBrief ? [] : gaugeLines(stageGaugeTitle, gaugedStages(report), colors, width)),
  ];
}
