import { capitalized, clockTime, formatMs } from '../../lib/text/format-number.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import {
  bodiesNote,
  exampleResult,
  exampleTime,
  failedExamples,
  slowestRequests,
  type StepExample,
} from '../content/examples.ts';
import { phaseNames, type PhaseRow, phasesIn } from '../content/phases.ts';
import { figure, type Table, tableOf, text, stepColumn } from './table.ts';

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

/** Omits the columns of bodies and trace ids if no example has them. */
function tableOfExamples(title: string, examples: readonly StepExample[], note: string | null): Table {
  const has = (field: 'body' | 'traceId'): boolean => examples.some((example) => example[field] !== undefined);
  const columns = [
    text<StepExample>('Step', ({ step }) => step, { id: 'step' }),
    figure('Time', exampleTime),
    text<StepExample>('Result', (example) => exampleResult(example, example.words)),
    ...(has('body') ? [text<StepExample>('Start of the body', ({ body = '' }) => body)] : []),
    figure<StepExample>('At', ({ atMs }) => clockTime(atMs)),
    text<StepExample>('Node', ({ node }) => node, { isUnbroken: true }),
    ...(has('traceId')
      ? [text<StepExample>('Trace id', ({ traceId = '' }) => traceId, { isUnbroken: true, link: ({ link }) => link })]
      : []),
  ];
  return tableOf(title, examples, columns, note);
}

export const exampleTable = (report: RunReport): Table =>
  tableOfExamples('Examples of failed requests', failedExamples(report), bodiesNote(report));

const maxSlowest = 10;

export const slowestTable = (report: RunReport): Table =>
  tableOfExamples('Slowest requests', slowestRequests(report, maxSlowest), 'Up to three for each step.');
