import { failedLabel, shareText, worstFailures } from '../../load/figures/undiluted.ts';
import { actualLoadText, runTimeText } from '../../load/figures/run.ts';
import { shortName } from '../../load/plan/limits.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { capitalized, formatCount, formatMs, formatRate } from '../../lib/text/format-number.ts';
import type { Fact } from '../kinds/kind.ts';
import { kindFacts } from '../kinds/kinds.ts';
import { connectionsText } from '../tables/usage.ts';
import { formatTime, servedLess } from './figures.ts';

export const planNameOf = ({ run }: RunReport): string => shortName(run.planName) ?? 'Unnamed plan';

/** Lists the facts at the top of a report, such as its target, start and load. */
export function factsOf(report: RunReport): readonly Fact[] {
  const { run, nodes, totals } = report;
  // Several regions have a table with their round trips.
  const roundTripMs = report.regions.length === 1 ? report.regions[0]!.roundTripMs : undefined;
  const nodeCount = new Set(nodes.map(({ node }) => node)).size;
  return Object.entries({
    Target: run.target ?? null,
    Profile: run.profile ?? null,
    Run: run.id,
    Label: run.label ?? null,
    Tenant: run.tenant,
    Started: run.startedAt?.replace('T', ' ').replace(/(\.\d+)?Z$/, ' UTC') ?? null,
    Duration: runTimeText(run),
    Load: actualLoadText(report) ?? null,
    Arrivals: run.arrivals ?? null,
    Nodes: nodeCount === 0 ? null : formatCount(nodeCount),
    Connections: totals.connections === undefined ? null : connectionsText(totals.connections),
    'Round trip': roundTripMs === undefined ? null : formatMs(roundTripMs),
    ...Object.fromEntries(
      [...hookFacts(report), ...kindFacts(report)].map(([label, text]) => [capitalized(label), text]),
    ),
  }).filter((fact): fact is [string, string] => fact[1] !== null);
}

/** Says how the setup and the teardown went, if the plan has them. */
export function hookFacts(report: RunReport): readonly Fact[] {
  return (['setup', 'teardown'] as const).flatMap((name) => {
    const hook = report[name];
    return hook === undefined ? [] : [[name, describeHook(hook)] as const];
  });
}

function describeHook({ state, node, durationMs, reason }: NonNullable<RunReport['setup']>): string {
  const time = durationMs === undefined ? '' : ` after ${formatMs(durationMs)}`;
  return `${state}${time}${node === undefined ? '' : ` on node ${node}`}${reason === undefined ? '' : `: ${reason}`}`;
}

export interface KeyFigure {
  readonly label: string;
  readonly value: string;
  readonly isBad?: boolean;
}

/** The figures that people look for first. */
export function keyFigures(report: RunReport): readonly KeyFigure[] {
  const { totals } = report;
  const { requests, failedRequests, requestsPerSecond, response } = totals;
  const failures = worstFailures(totals);
  return [
    { label: totals.only ? 'Steps' : 'Requests', value: formatCount(requests) },
    { label: servedLess(report) ? 'Sent per second' : 'Per second', value: formatRate(requestsPerSecond) },
    { label: failedLabel(failures), value: shareText(failures), isBad: failedRequests > 0 },
    ...(['p50', 'p95', 'p99'] as const).map((label) => ({ label, value: formatTime(response, label) })),
  ];
}
