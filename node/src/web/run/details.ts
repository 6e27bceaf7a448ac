import { type ComponentChild, Fragment, h } from 'preact';
import { exampleTable, slowestNote, slowestTable } from '../../report/tables/detail-tables.ts';
import { featureTables } from '../../report/tables/feature-tables.ts';
import { assertionTable, outcomeTable, statusTable } from '../../report/tables/tables.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { phaseColors } from '../../report/series-colors.ts';
import { bodiesNote } from '../../report/content/examples.ts';
import { capitalized, formatMs } from '../../lib/text/format-number.ts';
import {
  phaseNames,
  type PhaseRow,
  phaseRowsOf,
  phaseSegments,
  phasesIn,
  phasesNote,
} from '../../report/content/phase-text.ts';
import { type Column, SharedTable, Table } from './table.ts';

/** The tables that say why a run is slow, and what its responses were. */

interface Props {
  readonly report: RunReport;
}

export const Outcomes = ({ report }: Props): ComponentChild =>
  h(SharedTable, { title: 'Successful and failed requests', table: outcomeTable(report) });

/** Groups, retries, streams and WebSockets, as far as the plan has them. */
export const FeatureTables = ({ report }: Props): ComponentChild =>
  featureTables(report).map((each) => h(SharedTable, { key: each.title, ...each }));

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
      name: capitalized(phaseNames[phase]),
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
      h(SharedTable, { title: 'Status codes', table: statusTable(report) }),
      h(SharedTable, { title: 'Failed assertions', table: assertionTable(report) }),
    ),
    h(SharedTable, { title: 'Examples of failed requests', table: exampleTable(report), note: bodiesNote(report) }),
    h(SharedTable, { title: 'Slowest requests', table: slowestTable(report), note: slowestNote }),
  );
}
