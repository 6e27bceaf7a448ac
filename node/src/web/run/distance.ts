import { type ComponentChild, h } from 'preact';
import { formatMs } from '../../lib/text/format-number.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { distanceParts, type DistanceRow, distanceSegments, distanceTable } from '../../report/content/distance.ts';
import { Key } from '../charts/chart.ts';
import { card } from '../parts.ts';

export interface DistanceProps {
  readonly report: RunReport;
}

/** Draws the median of each region as its round trip and the rest. */
export function Distance({ report }: DistanceProps): ComponentChild {
  const { title, rows, note } = distanceTable(report);
  if (rows.length === 0) return null;
  const keys = distanceParts.map(({ name, color }) => h(Key, { name, color, value: '' }));
  const bars = rows.map(({ item }) => bar(item));
  return card(
    title,
    h('div', { class: 'distance' }, bars),
    h('div', { class: 'legend' }, keys),
    h('small', { class: 'footnote' }, note),
  );
}

function bar(row: DistanceRow): ComponentChild {
  const parts = distanceSegments(row).map(({ color, ...place }) =>
    h('rect', { ...place, height: '100%', fill: `var(--${color})` }),
  );
  const times = [row.roundTripMs, row.restMs].flatMap((ms) => (ms == null ? [] : formatMs(ms)));
  return [
    h('b', null, row.title),
    h('svg', { width: '100%', height: 14, 'aria-hidden': true }, parts),
    h('span', null, times.join(' + ') || '-'),
  ];
}
