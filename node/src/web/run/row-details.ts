import { type ComponentChild, Fragment, h } from 'preact';
import { visibleText } from '../../lib/escape/terminal.ts';
import { formatMs } from '../../lib/text/format-number.ts';
import { stepsOf } from '../../load/figures/steps.ts';
import type { Period, RunReport } from '../../load/result/schema/report.ts';
import { phaseNames, type PhaseRow, phaseSegments, phasesIn } from '../../report/content/phases.ts';
import { phaseColors } from '../../report/series-colors.ts';
import { phasesNote } from '../../report/tables/details.ts';
import { detailsOf } from '../../report/tables/row-details.ts';
import { scopeOf, type StepRow } from '../../report/tables/steps.ts';
import { Key } from '../charts/chart.ts';
import { RowCharts } from '../charts/charts.ts';
import { muted } from '../parts.ts';
import { TableCard } from './table.ts';
import type { WholeReport } from './whole-report.ts';
import { timingCharts } from '../../report/metric-charts.ts';
import { drawCharts } from './explanations.ts';

export interface RowDetailsProps {
  readonly row: StepRow;
  readonly report: RunReport;
  readonly whole: WholeReport;
  readonly lastMs: number;
}

/** What an open row shows: its charts, statuses, phases and examples. */
export function RowDetails({ row, report, whole, lastMs }: RowDetailsProps): ComponentChild {
  const { lines, phases, tables } = detailsOf(row, report);
  // The charts of the total, and of a plan's only step, are those of the run.
  const hasCharts = row.kind === 'region' || (row.kind === 'step' && stepsOf(report).length > 1);
  const charts = (): ComponentChild => {
    if (whole === null) return muted('Loading the charts');
    if (typeof whole === 'string') return muted(`The charts did not load: ${whole}.`);
    const timeline = timelineOf(row, whole);
    return [
      h(RowCharts, { report: whole, name: row.kind, scope: scopeOf(row), timeline, lastMs }),
      drawCharts(timingCharts(row.step?.metrics, timeline), { report: whole, lastMs }),
    ];
  };
  return h(
    Fragment,
    null,
    hasCharts && charts(),
    lines.map((line) => h('p', null, line)),
    phases && h(Phases, { phases, hasNote: row.kind === 'total' }),
    tables.map((table) => h(TableCard, { key: table.title, table })),
  );
}

/** A region is found by its name, because one that joins moves the others in the list. */
const timelineOf = ({ kind, name, position }: StepRow, whole: RunReport): readonly Period[] | undefined =>
  (kind === 'region' ? whole.regions.find(({ region }) => visibleText(region) === name) : stepsOf(whole)[position!])
    ?.timeline;

function Phases({ phases, hasNote }: { readonly phases: PhaseRow; readonly hasNote: boolean }): ComponentChild {
  const segments = phaseSegments(phases, phases.totalMs).map(({ phase, x, width, text }) =>
    h('rect', { x, width, height: '100%', fill: `var(--${phaseColors[phase]})` }, h('title', null, text)),
  );
  const keys = phasesIn([phases]).map((phase) =>
    h(Key, { name: phaseNames[phase], color: phaseColors[phase], value: formatMs(phases.phases[phase]!.perRequest) }),
  );
  return h(
    'section',
    { class: 'card' },
    h('div', { class: 'title' }, h('h2', null, 'Time by phase')),
    h('svg', { class: 'phases', 'aria-hidden': true }, segments),
    h('div', { class: 'legend' }, keys),
    hasNote && h('small', { class: 'footnote' }, phasesNote),
  );
}
