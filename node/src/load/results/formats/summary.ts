import type { RunReport } from '../report.ts';
import { formatCount, formatCounted, formatMs, formatRate, formatShare } from '../text/format.ts';
import { connectionsText } from '../text/usage-text.ts';
import { runTimeText } from '../text/verdict-text.ts';

export const titleOf = ({ run }: RunReport): string => run.planName ?? 'Unnamed plan';

/** Lists what identifies the run, as labels and values. */
export function factsOf({ run, nodes, totals }: RunReport): readonly (readonly [label: string, value: string])[] {
  const nodeCount = new Set(nodes.map(({ node }) => node)).size;
  return Object.entries({
    Run: run.id,
    Tenant: run.tenant,
    Started: run.startedAt?.replace('T', ' ').replace(/(\.\d+)?Z$/, ' UTC') ?? null,
    Duration: runTimeText(run),
    Load: run.load ?? null,
    Nodes: nodeCount === 0 ? null : formatCount(nodeCount),
    Connections: totals.connections === undefined ? null : connectionsText(totals.connections),
  }).filter((fact): fact is [string, string] => fact[1] !== null);
}

export interface KeyFigure {
  readonly label: string;
  readonly value: string;
  readonly isBad?: boolean;
}

/** The figures that people look for first. */
export function keyFigures({ totals }: RunReport): readonly KeyFigure[] {
  const { requests, failedRequests, requestsPerSecond, response } = totals;
  return [
    { label: 'Requests', value: formatCount(requests) },
    { label: 'Per second', value: formatRate(requestsPerSecond) },
    { label: 'Failed', value: formatShare(failedRequests, requests), isBad: failedRequests > 0 },
    ...(['p50', 'p95', 'p99'] as const).map((label) => ({
      label,
      value: response.count === 0 ? '-' : formatMs(response[label]),
    })),
  ];
}

/** Says what has no response time, because the percentiles look better without it. Returns null if nothing is missing. */
export function missingTimesNote({ run, totals, books }: RunReport): string | null {
  const withoutResponse = totals.requests - totals.response.count;
  const parts = [
    ...(withoutResponse > 0 ? [`${formatCounted(withoutResponse, 'request')} without a response`] : []),
    ...(books.unanswered > 0 && run.ended !== null ? [formatCounted(books.unanswered, 'unanswered iteration')] : []),
  ];
  return parts.length === 0 ? null : `The response times do not include ${parts.join(' and ')}.`;
}
