import { sumBy } from '../../lib/sum.ts';
import { formatCount, formatCounted, formatShare } from '../../lib/text/format-number.ts';
import type { Features } from '../../load/result/schema/report.ts';
import { figure, tableOf, titleColumn } from '../tables/table.ts';
import type { KindReport } from './kind.ts';

/** Plain requests add these parts to the reports if the plan uses retries or chooses an HTTP version. */

const retriesText = ({ requests, steps }: NonNullable<Features['retries']>): string =>
  `${formatCounted(requests, 'request')}, for ${formatCounted(steps, 'step')} that needed a retry`;

export const retries: KindReport = {
  field: 'retries',
  table: (steps) =>
    tableOf(
      'Retries',
      steps.flatMap(({ title, retries: counts }) => (counts ? [{ title, ...counts }] : [])),
      [
        titleColumn('Retried step'),
        figure('Needed a retry', (it) => formatCount(it.steps)),
        figure('Retries', (it) => formatCount(it.requests)),
      ],
      'Every attempt counts as a request, and every failed attempt as a failed request.',
    ),
  fact: ({ totals }) => ['retries', retriesText(totals.retries!)],
  lines: (step) => [`retries: ${retriesText(step.retries!)}`],
  brief: (step) => `${formatCount(step.retries!.steps)} retried`,
  csvColumns: [
    { name: 'retries', value: (it) => it.retries?.requests },
    { name: 'retried_steps', value: (it) => it.retries?.steps },
  ],
  counters: [
    ['retries_total', 'Requests that repeated a failed attempt', (it) => it.retries?.requests],
    ['retried_steps_total', 'Steps that needed at least one retry', (it) => it.retries?.steps],
  ],
};

/** Returns "HTTP/2", or the share of each version if there are several. */
export function httpVersionsText(versions: NonNullable<Features['httpVersions']>): string {
  const all = Object.entries(versions);
  const total = sumBy(all, ([, count]) => count);
  return all
    .map(([version, count]) => `HTTP/${version}${count < total ? ` (${formatShare(count, total)})` : ''}`)
    .join(', ');
}

export const httpVersions: KindReport = {
  field: 'httpVersions',
  fact: ({ totals }) => ['protocol', httpVersionsText(totals.httpVersions!)],
  lines: (step) => [`protocol: ${httpVersionsText(step.httpVersions!)}`],
  csvColumns: [
    { name: 'http1_responses', value: (it) => it.httpVersions?.['1.1'] },
    { name: 'http2_responses', value: (it) => it.httpVersions?.['2'] },
  ],
  counters: [['http_versions_total', 'Responses by HTTP version', (it) => it.httpVersions, 'version']],
};
