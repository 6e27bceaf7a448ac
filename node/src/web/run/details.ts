import { type ComponentChild, Fragment, h } from 'preact';
import { exampleTable, slowestNote, slowestTable } from '../../load/results/formats/detail-tables.ts';
import { assertionTable, outcomeTable, statusTable } from '../../load/results/formats/tables.ts';
import type { RunReport } from '../../load/results/report.ts';
import { phaseColors } from '../../load/results/series-colors.ts';
import { bodiesNote } from '../../load/results/text/examples.ts';
import { formatMs } from '../../load/results/text/format.ts';
import {
  phaseNames,
  type PhaseRow,
  phaseRowsOf,
  phaseSegments,
  phasesIn,
  phasesNote,
} from '../../load/results/text/phase-text.ts';
import { type Column, sharedTable, Table } from './table.ts';

/** The tables that say why a run is slow, and what its responses were. */

interface Props {
  readonly report: RunReport;
}

export const Outcomes = ({ report }: Props): ComponentChild =>
  sharedTable('Successful and failed requests', outcomeTable(report));

/** A stacked bar for each step and region, all on the same scale. */
export function Phases({ report }: Props): ComponentChild {
  const rows = phaseRowsOf(report);
  if (rows.length === 0) return null;
  const longestMs = Math.max(...rows.map(({ totalMs }) => totalMs));
  const bar = (row: PhaseRow): ComponentChild =>
    h(
      'svg',
      { class: 'phases', 'aria-hidden': true },
      phaseSegments(row, longestMs).map(({ phase, x, width, text }) =>
        h('rect', { x, width, height: '100%', fill: `var(--${phaseColors[phase]})` }, h('title', null, text)),
      ),
    );
  const columns: Column<PhaseRow>[] = [
    { name: 'Step', isText: true, cell: ({ title }) => h('div', { class: 'name' }, title) },
    { name: 'Phases', isText: true, cell: bar },
    { name: 'Mean', cell: ({ totalMs }) => formatMs(totalMs) },
    ...phasesIn(rows).map((phase) => ({
      name: phaseNames[phase],
      cell: ({ phases }: PhaseRow) => (phases[phase] ? formatMs(phases[phase].perRequest) : '-'),
    })),
  ];
  const keys = phasesIn(rows).map((phase) =>
    h('span', { class: 'key', style: { '--key': `var(--${phaseColors[phase]})` } }, phaseNames[phase]),
  );
  return h(Table<PhaseRow>, { title: 'Time by phase', rows, columns, legend: keys, note: phasesNote });
}

/** What the responses were: their status codes, the assertions that they failed, and single ones as examples. */
export function Responses({ report }: Props): ComponentChild {
  return h(
    Fragment,
    null,
    h(
      'div',
      { class: 'halves' },
      sharedTable('Status codes', statusTable(report)),
      sharedTable('Failed assertions', assertionTable(report)),
    ),
    sharedTable('Examples of failed requests', exampleTable(report), bodiesNote(report)),
    sharedTable('Slowest requests', slowestTable(report), slowestNote),
  );
}
