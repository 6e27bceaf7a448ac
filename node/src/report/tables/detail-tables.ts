import type { RunReport } from '../../load/result/schema/report.ts';
import { exampleResult, exampleTime, failedExamples, slowestRequests, type StepExample } from '../content/examples.ts';
import { capitalized, formatMs, formatRunTime } from '../../lib/text/format-number.ts';
import { phaseNames, type PhaseRow, phasesIn } from '../content/phase-text.ts';
import { type Column, figures, type Table, texts } from './tables.ts';

/** The tables that say why a run was slow, and what its failing responses were. */

export function phaseTable(rows: readonly PhaseRow[]): Table {
  const shown = phasesIn(rows);
  return {
    columns: [...texts('Step'), ...figures('Mean', ...shown.map((phase) => capitalized(phaseNames[phase])))],
    rows: rows.map(({ title, phases, totalMs }) => ({
      cells: [
        title,
        formatMs(totalMs),
        ...shown.map((phase) => (phases[phase] ? formatMs(phases[phase].perRequest) : '-')),
      ],
    })),
  };
}

type ExampleColumn = Column & { readonly cell: (example: StepExample) => string | undefined };

const exampleColumns: readonly ExampleColumn[] = [
  { title: 'Step', kind: 'text', cell: ({ step }) => step },
  { title: 'Time', kind: 'figure', cell: exampleTime },
  { title: 'Result', kind: 'text', cell: exampleResult },
  { title: 'Start of the body', kind: 'text', cell: ({ body }) => body },
  { title: 'At', kind: 'figure', cell: ({ atMs }) => formatRunTime(atMs) },
  { title: 'Node', kind: 'text', isUnbroken: true, cell: ({ node }) => node },
  { title: 'Trace id', kind: 'text', isUnbroken: true, cell: ({ traceId }) => traceId },
];

/** Leaves out the columns that no example has. */
function tableOf(examples: readonly StepExample[]): Table {
  const columns = exampleColumns.filter(({ cell }) => examples.some((example) => cell(example) !== undefined));
  return { columns, rows: examples.map((example) => ({ cells: columns.map(({ cell }) => cell(example) ?? '') })) };
}

export const exampleTable = (report: RunReport): Table => tableOf(failedExamples(report));

const maxSlowest = 10;

export const slowestTable = (report: RunReport): Table => tableOf(slowestRequests(report, maxSlowest));

export const slowestNote = 'Up to three of each step.';
