import { type Phase, phases } from '../../load/measure/phases.ts';
import type { Breakdown, PhaseReport, RunReport } from '../../load/result/schema/report.ts';
import { formatCounted, formatMs } from '../../lib/text/format-number.ts';
import { alignColumns, type Colors, type TextLines, wrap } from '../text/layout.ts';
import { stepsOf } from '../../load/result/steps.ts';
import { firstRulesNote, formatTime } from '../../load/result/times.ts';
import { paddingOf, widthOf } from '../text/width.ts';

/** Where the time of requests went: the rows of the stacked bars in every medium, and the bars of the terminal. */

export const phaseNames = {
  blocked: 'blocked',
  lookup: 'lookup',
  connect: 'connecting',
  tls: 'TLS',
  send: 'sending',
  firstByte: 'first byte',
  download: 'download',
} as const satisfies Record<Phase, string>;

export const phasesNote =
  'The mean service time of a request, in parts. A request is blocked while it waits for a connection. Only those that open one have lookup, connecting and TLS.';

export interface PhaseRow {
  readonly title: string;
  readonly phases: NonNullable<Breakdown['phases']>;
  readonly totalMs: number;
}

/** Returns a row for each entry that has phases. */
export function phaseRows(entries: readonly (Breakdown & { readonly title: string })[]): readonly PhaseRow[] {
  return entries.flatMap(({ title, phases: had = {} }) => {
    const totalMs = Object.values(had).reduce((sum, { perRequest }) => sum + perRequest, 0);
    return totalMs === 0 ? [] : [{ title, phases: had, totalMs }];
  });
}

/** Returns a row for each of the slowest steps, in the order of the plan, and for each region if there are several. */
export function phaseRowsOf(report: RunReport, maxSteps = Infinity): readonly PhaseRow[] {
  const steps = phaseRows(stepsOf(report));
  const slowest = new Set(steps.toSorted((one, other) => other.totalMs - one.totalMs).slice(0, maxSteps));
  const regions = report.regions.length > 1 ? report.regions : [];
  return [
    ...steps.filter((row) => slowest.has(row)),
    ...phaseRows(regions.map(({ region, totals }) => ({ ...totals, title: `region ${region}` }))),
  ];
}

/** Returns the phases that any of the rows has, in their order. */
export const phasesIn = (rows: readonly PhaseRow[]): readonly Phase[] =>
  phases.filter((phase) => rows.some((row) => phase in row.phases));

/** Returns, for example, "TLS: 1.20 ms per request; 40 requests had it, p50 28.0 ms, p95 41.0 ms". */
export const phaseText = (phase: Phase, times: PhaseReport): string =>
  `${phaseNames[phase]}: ${formatMs(times.perRequest)} per request; ${formatCounted(times.count, 'request')} had it, ` +
  `p50 ${formatTime(times, 'p50')}, p95 ${formatTime(times, 'p95')}`;

/** A part of a stacked bar. `x` and `width` are percentages, as SVG takes them. */
export interface PhaseSegment {
  readonly phase: Phase;
  readonly x: string;
  readonly width: string;
  readonly text: string;
}

/** Returns the parts of a row's bar, on a scale that ends at `longestMs`. */
export function phaseSegments(row: PhaseRow, longestMs: number): readonly PhaseSegment[] {
  const percent = (ms: number): string => `${((100 * ms) / longestMs).toFixed(2)}%`;
  let endMs = 0;
  return phasesIn([row]).map((phase) => {
    const times = row.phases[phase]!;
    const x = percent(endMs);
    endMs += times.perRequest;
    return { phase, x, width: percent(times.perRequest), text: phaseText(phase, times) };
  });
}

/** The phases differ in shape, because a terminal may have no colours. */
export const phaseGlyphs = {
  blocked: '·',
  lookup: '○',
  connect: '░',
  tls: '▒',
  send: '»',
  firstByte: '█',
  download: '▄',
} as const satisfies Record<Phase, string>;

/** Draws the phases side by side. The ends are rounded instead of the lengths, so that the errors do not add up. */
export function phaseBar(msOf: (phase: Phase) => number, columnsPerMs: number): string {
  let [bar, ms] = ['', 0];
  for (const phase of phases) {
    ms += msOf(phase);
    bar = bar.padEnd(Math.round(ms * columnsPerMs), phaseGlyphs[phase]);
  }
  return bar;
}

/** The JSON result has all steps. */
const maxStepsDrawn = 20;

/** The section of the text report. All bars have the same scale. */
export function phaseSection(report: RunReport, colors: Colors, width: number): TextLines {
  const note = firstRulesNote(report);
  if (note !== null) return wrap(note, width, '').map(colors.dim);
  const rows = phaseRowsOf(report, maxStepsDrawn);
  if (rows.length === 0) return [];
  const msIn =
    (row: PhaseRow) =>
    (phase: Phase): number =>
      row.phases[phase]?.perRequest ?? 0;
  const cells = rows.map((row) => {
    const [most] = phases.toSorted((one, other) => msIn(row)(other) - msIn(row)(one));
    const share = Math.round((100 * msIn(row)(most!)) / row.totalMs);
    return [`  ${row.title}`, formatMs(row.totalMs), `${share} % ${phaseNames[most!]}`];
  });
  const [head, ...table] = alignColumns([['time by phase', 'mean', 'largest part'], ...cells], Math.floor(width * 0.7));
  const tableWidth = widthOf(head!);
  const columnsPerMs = Math.min(60, width - tableWidth - 2) / Math.max(...rows.map(({ totalMs }) => totalMs));
  const lines = table.map((line, at) =>
    `${line}${paddingOf(line, tableWidth)}  ${phaseBar(msIn(rows[at]!), columnsPerMs)}`.trimEnd(),
  );
  // A no-break space keeps a glyph beside its name.
  const legend = phasesIn(rows).map((phase) => `${phaseGlyphs[phase]} ${phaseNames[phase]}`.replaceAll(' ', '\u00a0'));
  return [colors.bold(head!), ...lines, ...wrap(`  ${legend.join('  ')}`, width, '  ').map(colors.dim)];
}
