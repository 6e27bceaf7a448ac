import { type Phase, phases } from '../../load/measure/phases.ts';
import { missingDetailsNote } from '../../load/result/compat/notes.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { formatMs } from '../../lib/text/format-number.ts';
import { alignColumns, type Colors, type TextLines, wrap } from './layout.ts';
import { paddingOf, widthOf } from './width.ts';
import { phaseNames, type PhaseRow, phaseRowsOf, phasesIn } from '../content/phases.ts';

/** Draws the phases of requests as bars of characters. */

/** Each phase has its own character, because a terminal may have no colours. */
export const phaseGlyphs = {
  blocked: '·',
  lookup: '○',
  connect: '░',
  tls: '▒',
  send: '»',
  firstByte: '█',
  download: '▄',
} as const satisfies Record<Phase, string>;

/** Draws the phases side by side. It rounds where each phase ends, not its length, so rounding errors do not add up. */
export function phaseBar(msOf: (phase: Phase) => number, columnsPerMs: number): string {
  let [bar, ms] = ['', 0];
  for (const phase of phases) {
    ms += msOf(phase);
    bar = bar.padEnd(Math.round(ms * columnsPerMs), phaseGlyphs[phase]);
  }
  return bar;
}

/** Returns the section "time by phase" of the text report, for the slowest steps. All bars have the same scale. */
export function phaseSection(report: RunReport, colors: Colors, width: number, maxSteps: number): TextLines {
  const note = missingDetailsNote(report);
  if (note !== null) return wrap(note, width, '').map(colors.dim);
  const rows = phaseRowsOf(report, maxSteps);
  if (rows.length === 0) return [];
  const msIn = (row: PhaseRow, phase: Phase): number => row.phases[phase]?.perRequest ?? 0;
  const cells = rows.map((row) => {
    const [most] = phases.toSorted((one, other) => msIn(row, other) - msIn(row, one));
    const share = Math.round((100 * msIn(row, most!)) / row.totalMs);
    return [`  ${row.title}`, formatMs(row.totalMs), `${share} % ${phaseNames[most!]}`];
  });
  const [head, ...table] = alignColumns([['time by phase', 'mean', 'largest part'], ...cells], Math.floor(width * 0.7));
  const tableWidth = widthOf(head!);
  const columnsPerMs = Math.min(60, width - tableWidth - 2) / Math.max(...rows.map(({ totalMs }) => totalMs));
  const lines = table.map((line, at) =>
    `${line}${paddingOf(line, tableWidth)}  ${phaseBar((phase) => msIn(rows[at]!, phase), columnsPerMs)}`.trimEnd(),
  );
  // A no-break space keeps a glyph beside its name.
  const legend = phasesIn(rows).map((phase) => `${phaseGlyphs[phase]} ${phaseNames[phase]}`.replaceAll(' ', '\u00a0'));
  return [colors.bold(head!), ...lines, ...wrap(`  ${legend.join('  ')}`, width, '  ').map(colors.dim)];
}
