import { type Metric, type PageOptions, renderPage, type Labels } from './metrics-page.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { runMetrics } from './run-metrics.ts';
import type { Measured } from './measured-metrics.ts';

/** A node's view of the cluster. */
export interface ClusterFigures {
  readonly nodeId: string;
  readonly region: string;
  readonly state: string;
  readonly isLeader: boolean;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** Voters and learners, including listed ones that have not connected yet. 0 before the cluster exists. */
  readonly members: number;
  readonly connectedPeers: number;
}

/** The metrics of 500 steps in eight regions take 23 MB without their histograms. */
const maxRunBytes = 32 * 1024 * 1024;

/**
 * Renders the metrics of a run and of this node as Prometheus text. The run's metrics are merged across the cluster, so
 * they are the same on every node. Each scrape derives them from the report, so they cannot disagree with it. If the
 * run's metrics exceed `maxBytes`, some are omitted, and `tutti_metrics_omitted` names them. Pass `pause` if the
 * process has other work to do, and `measured` for the phases and the histograms.
 */
export async function renderMetrics(
  report: RunReport | null,
  cluster: ClusterFigures | null,
  options: Partial<PageOptions> & { readonly measured?: Measured } = {},
): Promise<{ contentType: string; text: string }> {
  const { maxBytes = maxRunBytes, pause = () => Promise.resolve() } = options;
  const pages: string[] = [];
  if (report !== null)
    pages.push(await renderPage(runMetrics(report, options.measured), { maxBytes, pause }, omittedMetrics));
  if (cluster !== null)
    pages.push(await renderPage(clusterMetrics(cluster), { maxBytes: Infinity, pause }, omittedMetrics));
  return { contentType: 'text/plain; version=0.0.4; charset=utf-8', text: pages.join('\n') };
}

/** Returns all metrics for this run and this node. The reference documentation is generated from them. */
export function allMetrics(report: RunReport, measured: Measured, cluster: ClusterFigures): readonly Metric[] {
  return [...runMetrics(report, measured), ...clusterMetrics(cluster), omittedMetrics([])];
}

function omittedMetrics(names: readonly string[]): Metric {
  return {
    type: 'gauge',
    name: 'tutti_metrics_omitted',
    help: 'Always 1; the metric is left out because the page would be too large: use fewer steps, shorter names or fewer regions',
    labelNames: ['metric'],
    samples: names.map((metric) => ({ labels: { metric }, value: 1 })),
  };
}

function clusterMetrics(cluster: ClusterFigures): readonly Metric[] {
  const common = { node_id: cluster.nodeId, region: cluster.region };
  const gauge = (name: string, help: string, value: number, extra: Labels = {}): Metric => {
    const labels = { ...common, ...extra };
    return {
      type: 'gauge',
      name: `tutti_${name}`,
      help,
      labelNames: Object.keys(labels),
      samples: [{ labels, value }],
    };
  };
  return [
    gauge('cluster_node_info', 'Always 1; the state is a label', 1, { state: cluster.state }),
    gauge('raft_is_leader', '1 on the leader', cluster.isLeader ? 1 : 0),
    gauge('raft_term', 'Current term', cluster.term),
    gauge('raft_commit_index', 'Last committed entry', cluster.commitIndex),
    gauge('raft_applied_index', 'Last applied entry', cluster.appliedIndex),
    gauge('cluster_members', 'Members of the cluster known to this node, including itself', cluster.members),
    gauge('cluster_connected_peers', 'Other members with an open connection to this node', cluster.connectedPeers),
  ];
}
