import { formatCount } from '../../lib/text/format-number.ts';
import { type NamedStep, stepsOf } from '../../load/figures/steps.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { figure, stepColumn, type Table, tableOf, text } from './table.ts';

// The tables of what a run really sent.

const distinctText = (distinct: NamedStep['distinctRequests']): string =>
  distinct === undefined ? '' : `${distinct.count}${distinct.isLowerBound ? '+' : ''}`;

const notesOf = ({ neverRan, redirectedToGet, cutOff = {} }: NamedStep): string =>
  [
    ...(neverRan ? ['never ran'] : []),
    ...(redirectedToGet ? [`${formatCount(redirectedToGet)} redirected to GET`] : []),
    ...Object.entries(cutOff).map(
      ([what, count]) => `${what === 'serverTimings' ? 'timings' : what} cut off: ${formatCount(count)}`,
    ),
  ].join(', ');

/** `requests` lacks the requests that are still open, or were open on a lost node. The other two counts include them. */
const sentCount = ({ requests, duringLoad, distinctRequests }: NamedStep): number =>
  Math.max(requests, duringLoad?.begun ?? 0, distinctRequests?.count ?? 0);

export function sentTable(report: RunReport): Table {
  const all = stepsOf(report);
  // Some media fold a long table, so the steps with notes come first.
  const steps = [...all.filter(notesOf), ...all.filter((step) => step.distinctRequests && !notesOf(step))];
  const hasOpen = report.run.ended === null || steps.some((step) => sentCount(step) > step.requests);
  return tableOf('What was sent', steps, [
    stepColumn,
    figure('Sent', (step) => formatCount(sentCount(step))),
    ...(hasOpen ? [figure('Ended', ({ requests }: NamedStep) => formatCount(requests))] : []),
    figure('Different', ({ distinctRequests }) => distinctText(distinctRequests)),
    ...(steps.some(notesOf) ? [text('Notes', notesOf)] : []),
  ]);
}

export const dataTable = ({ data = [] }: RunReport): Table =>
  tableOf('Test data', data, [
    text('Data', ({ name }) => name),
    text('Scenarios', ({ scenarios }) => scenarios.join(', ')),
    figure('Iterations', ({ iterations }) => formatCount(iterations)),
    figure('Rows', ({ rows }) => formatCount(rows)),
    figure('Used', ({ usedRows }) => distinctText(usedRows)),
  ]);
