import { sumBy } from '../../lib/sum.ts';
import { formatCounted, formatMs } from '../../lib/text/format-number.ts';
import { type NamedStep, stepsOf } from '../../load/figures/steps.ts';
import { wordsOf } from '../../load/measure/kinds/kinds.ts';
import { type Phase, phases } from '../../load/measure/phases.ts';
import type { Breakdown, PhaseReport, RunReport } from '../../load/result/schema/report.ts';
import { formatTime } from './figures.ts';

/** Where the time of requests went. Every medium draws these rows as stacked bars. */

export const phaseNames = {
  blocked: 'blocked',
  lookup: 'lookup',
  connect: 'connecting',
  tls: 'TLS',
  send: 'sending',
  firstByte: 'first byte',
  download: 'download',
} as const satisfies Record<Phase, string>;

export interface PhaseRow {
  readonly title: string;
  readonly phases: NonNullable<Breakdown['phases']>;
  readonly totalMs: number;
  /** Names what went through the phases, such as "request" or "stream". */
  readonly noun: string;
}

/** Returns a row for each entry that has phases. */
export function phaseRows(
  entries: readonly (NamedStep | (Breakdown & { readonly title: string }))[],
): readonly PhaseRow[] {
  return entries.flatMap((entry) => {
    const { title, phases: had = {} } = entry;
    const noun = 'statuses' in entry ? wordsOf(entry).noun : 'request';
    const totalMs = sumBy(Object.values(had), ({ perRequest }) => perRequest);
    return totalMs === 0 ? [] : [{ title, phases: had, totalMs, noun }];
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

/** Returns the phases that occur in at least one row, in the order in which a request passes through them. */
export const phasesIn = (rows: readonly PhaseRow[]): readonly Phase[] =>
  phases.filter((phase) => rows.some((row) => phase in row.phases));

/** Returns, for example, "TLS: 1.20 ms per request; 40 requests had it, p50 28.0 ms, p95 41.0 ms". */
export const phaseText = (phase: Phase, times: PhaseReport, noun: string): string =>
  `${phaseNames[phase]}: ${formatMs(times.perRequest)} per ${noun}; ${formatCounted(times.count, noun)} had it, ` +
  `p50 ${formatTime(times, 'p50')}, p95 ${formatTime(times, 'p95')}`;

/** One segment of a stacked bar. `x` and `width` are SVG percentages, such as "12.50%". */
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
    return { phase, x, width: percent(times.perRequest), text: phaseText(phase, times, row.noun) };
  });
}
