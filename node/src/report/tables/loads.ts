import { clockSpan, clockTime, formatCount } from '../../lib/text/format-number.ts';
import { isDoubtful, isLimitedByTarget } from '../../load/judgement.ts';
import { shortRate } from '../../load/figures/run.ts';
import type { IterationReport, LoadReport, RunReport } from '../../load/result/schema/report.ts';
import { type Column, figure, type Table, tableOf, text, type Tone } from './table.ts';

/** The tables with a row for each load. */

const hasBegun = ({ fromMs, toMs }: LoadReport): boolean => toMs > fromMs;
const dueText = ({ afterScenario, afterMs }: LoadReport): string =>
  afterScenario === undefined ? `due at ${clockTime(afterMs)}` : `after ${afterScenario}`;

function verdictText(load: LoadReport, report: RunReport): string {
  if (!hasBegun(load)) return 'not begun';
  if (isDoubtful(load.verdict) && isLimitedByTarget(report, load)) return 'target-limited';
  return load.verdict.kind === 'running' ? 'valid so far' : load.verdict.kind;
}

export const loadTone = (load: LoadReport): Tone => (hasBegun(load) && isDoubtful(load.verdict) ? 'warning' : null);

export const loadColumns = {
  name: text('Load', ({ name }) => name),
  amount: text('Rate or users', ({ load, regions }) =>
    regions ? `${load} (${regions.map(({ name, weight }) => `${name}: ${weight}`).join(', ')})` : load,
  ),
  time: figure('When', (load) => (hasBegun(load) ? clockSpan(load.fromMs, load.toMs) : dueText(load))),
  started: figure('Started', ({ books }) => formatCount(books.fired)),
  rate: figure('Per s', (load) => (hasBegun(load) ? shortRate(load.iterationsPerSecond) : '-')),
  missed: figure('Missed', ({ books }) => formatCount(books.dropped + books.notFired + books.lost)),
  overruns: figure('Overruns', ({ overruns }) => (overruns === undefined ? '-' : formatCount(overruns)), {
    tone: ({ overruns }) => (overruns ? 'warning' : null),
  }),
} as const satisfies Record<string, Column<LoadReport>>;

/** Says when each load was active, and what it reached. Has no rows if the result has no `loads`. */
export function loadTable(report: RunReport): Table<LoadReport> {
  const { loads = [] } = report;
  const isPaced = loads.some(({ overruns }) => overruns !== undefined);
  const columns = Object.values(loadColumns).filter((column) => isPaced || column !== loadColumns.overruns);
  const note = `Missed = dropped + not started + lost.${isPaced ? ' Overruns are iterations that took longer than their pacing.' : ''}`;
  const verdict = text<LoadReport>('Measurement', (load) => verdictText(load, report), {
    isUnbroken: true,
    tone: loadTone,
  });
  return tableOf('Loads', loads, [...columns, verdict], note);
}

const counts = {
  Planned: 'planned',
  Dropped: 'dropped',
  'Not started': 'notFired',
  Lost: 'lost',
  Started: 'fired',
  Succeeded: 'answered',
  Failed: 'failed',
  Unanswered: 'unanswered',
  'Cut short': 'cutShort',
} as const satisfies Record<string, keyof IterationReport>;

export function loadAccountingTable(loads: readonly LoadReport[]): Table {
  const columns = Object.entries(counts).map(([title, count]) =>
    figure<LoadReport>(title, ({ books }) => (books[count] == null ? '-' : formatCount(books[count]))),
  );
  const note =
    'Planned = started + dropped + not started + lost. Started = succeeded + failed + unanswered, which includes cut short.';
  return tableOf('Accounting', loads, [loadColumns.name, ...columns], note);
}
