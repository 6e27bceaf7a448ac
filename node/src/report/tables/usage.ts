import { formatCount, formatMs, formatShare } from '../../lib/text/format-number.ts';
import type { Connections, NodeReport, RunReport, UsageReport } from '../../load/result/schema/report.ts';
import { type Column, columnsOfPart, figure, inGroup, type Table, tableOf, text } from './table.ts';

/** How busy the generators of each node were, which shows whether they limited the load. */

export const usageColumns = {
  generators: figure('Generators', ({ generators }) => formatCount(generators), { minWidth: 70 }),
  processor: figure('CPU', ({ cpuMs, elapsedMs }) =>
    elapsedMs === 0 ? '-' : `${formatCount((cpuMs / elapsedMs) * 100)} %`,
  ),
  saturated: figure('Saturated', (it) => formatShare(Math.min(it.saturatedMs, it.elapsedMs), it.elapsedMs), {
    minWidth: 58,
  }),
  loopDelay: figure('Loop delay', ({ loopDelay }) => formatMs(loopDelay.mean)),
  maxDelay: figure('Max delay', ({ loopDelay }) => formatMs(loopDelay.max)),
  opened: figure('Connections', ({ connections }) => formatCount(connections.opened), { minWidth: 96 }),
  mostOpen: figure('Most open', ({ connections }) => formatCount(connections.mostOpen), { minWidth: 96 }),
} as const satisfies Record<string, Column<UsageReport>>;

const note =
  'CPU is the share of one core that each generator used on average. Loop delay is how long scheduled work had to wait for a busy generator.';

/** Omits the nodes that do not report their usage. `isLive` adds the figures of the last second. */
export function usageTable({ nodes }: RunReport, isLive = false): Table {
  const { processor, loopDelay, mostOpen } = usageColumns;
  const whole = columnsOfPart(({ usage }: NodeReport) => usage, Object.values(usageColumns));
  const recent = columnsOfPart(({ recentUsage }: NodeReport) => recentUsage, [processor, loopDelay, mostOpen]);
  const figures = isLive ? [...inGroup('Last second', recent), ...inGroup('Whole run', whole)] : whole;
  const reporting = nodes.filter(({ usage }) => usage !== undefined);
  return tableOf('Usage', reporting, [text('Node', ({ node }) => node), ...figures], note);
}

export const connectionsText = ({ opened, mostOpen }: Connections): string =>
  `${formatCount(opened)} opened, at most ${formatCount(mostOpen)} open at once`;
