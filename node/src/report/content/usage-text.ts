import type { Connections, UsageReport } from '../../load/result/schema/report.ts';
import { formatCount, formatMs, formatShare } from '../../lib/text/format-number.ts';

/** The figures of a node's usage as text, the same in all reports, on the page and in the terminal. */
export const usageColumns = {
  Generators: ({ generators }) => formatCount(generators),
  Processor: ({ cpuMs, elapsedMs }) => (elapsedMs === 0 ? '-' : `${formatCount((cpuMs / elapsedMs) * 100)} %`),
  Saturated: ({ saturatedMs, elapsedMs }) => formatShare(Math.min(saturatedMs, elapsedMs), elapsedMs),
  'Loop delay': ({ loopDelay }) => formatMs(loopDelay.mean),
  'Max delay': ({ loopDelay }) => formatMs(loopDelay.max),
  Connections: ({ connections }) => formatCount(connections.opened),
  'Most open': ({ connections }) => formatCount(connections.mostOpen),
} as const satisfies Record<string, (usage: UsageReport) => string>;

export const usageNote =
  'Processor is the share of one core that each generator used on average. Loop delay is how long due work waited for a generator.';

export const connectionsText = ({ opened, mostOpen }: Connections): string =>
  `${formatCount(opened)} opened, at most ${formatCount(mostOpen)} open at once`;
