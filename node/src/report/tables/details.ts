import { capitalized, clockTime, formatMs } from '../../lib/text/format-number.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import {
  bodiesNote,
  exampleReason,
  exampleResult,
  exampleTime,
  failedExamples,
  sentTime,
  slowestRequests,
  type StepExample,
  whichRequest,
} from '../content/examples.ts';
import { phaseNames, type PhaseRow, phasesIn } from '../content/phases.ts';
import { type Column, figure, type Table, tableOf, text, stepColumn } from './table.ts';

/** The tables that explain why a run was slow, and which responses failed. */

export const phasesNote =
  'The mean service time of a request, by phase. A request is blocked while it waits for a connection. Lookup, connecting and TLS apply only to requests that open a connection.';

export function phaseTable(rows: readonly PhaseRow[]): Table<PhaseRow> {
  const columns = [
    stepColumn,
    figure<PhaseRow>('Mean', ({ totalMs }) => formatMs(totalMs)),
    ...phasesIn(rows).map((phase) =>
      figure<PhaseRow>(capitalized(phaseNames[phase]), ({ phases }) =>
        phases[phase] ? formatMs(phases[phase].perRequest) : '-',
      ),
    ),
  ];
  return tableOf('Time by phase', rows, columns, phasesNote);
}

const rowsNote = 'Rows of test data count from 1, without the header.';

/** Omits the columns that no example has. */
function tableOfExamples(title: string, examples: readonly StepExample[], note: string | null): Table {
  const has = (field: keyof StepExample): boolean => examples.some((example) => example[field] !== undefined);
  const ifAny = (column: Column<StepExample>): Column<StepExample>[] => (examples.some(column.cell) ? [column] : []);
  const columns = [
    text<StepExample>('Step', ({ step }) => step, { id: 'step' }),
    figure('Time', exampleTime),
    text<StepExample>('Result', (example) => exampleResult(example, example.words)),
    ...ifAny(text('Reason', exampleReason)),
    ...(has('body') ? [text<StepExample>('Start of the body', ({ body = '' }) => body)] : []),
    ...ifAny(text('Request', whichRequest)),
    ...ifAny(text('Address', ({ url = '' }) => url)),
    ...ifAny(text('Sent (UTC)', sentTime, { isUnbroken: true })),
    figure<StepExample>('At', ({ atMs }) => clockTime(atMs)),
    text<StepExample>('Node', ({ node }) => node, { isUnbroken: true }),
    ...(has('traceId')
      ? [text<StepExample>('Trace id', ({ traceId = '' }) => traceId, { isUnbroken: true, link: ({ link }) => link })]
      : []),
  ];
  return tableOf(title, examples, columns, has('rows') ? `${note ?? ''} ${rowsNote}`.trim() : note);
}

export const exampleTable = (report: RunReport): Table =>
  tableOfExamples('Examples of failed requests', failedExamples(report), bodiesNote(report));

const maxSlowest = 10;

export const slowestTable = (report: RunReport): Table =>
  tableOfExamples('Slowest requests', slowestRequests(report, maxSlowest), 'Up to three for each step.');
