import { buildReport, type ReportInput } from '../../../node/src/load/aggregate/build-report.ts';
import type { Metric } from '../../../node/src/report/metrics/metrics-page.ts';
import { allMetrics } from '../../../node/src/report/metrics/prometheus.ts';
import { featureInput } from '../../../test/unit/load/result/feature-sample.ts';
import { table } from './table.ts';
import { metricOf } from '../../../node/src/load/measure/extras.ts';
import { metricTypes } from '../../../node/src/load/plan/metrics.ts';

const runLabels = ['run_id', 'tenant'];
const node = { nodeId: '', region: '', state: '', isLeader: true };
const cluster = { ...node, term: 0, commitIndex: 0, appliedIndex: 0, members: 0, connectedPeers: 0 };

/** Returns the page of metrics, made from those of a run that uses every feature. */
export function metricsPage(): string {
  const input = withOwnMetrics(featureInput());
  const report = buildReport(input);
  const regions = report.regions.map((region) => ({ ...region, roundTripMs: 1 }));
  const metrics = allMetrics(
    { ...report, regions, loads: [], run: { ...report.run, rules: 2, target: '', profile: '', label: '' } },
    input,
    cluster,
  );
  const isOfRun = ({ labelNames }: Metric): boolean => labelNames.includes('run_id');
  return `# Metrics

Every node serves these metrics in the Prometheus format at \`GET /metrics\`. tutti can also [push them with OpenTelemetry](otlp.md).
[examples/deploy](../../examples/deploy) has alerting rules and a Grafana dashboard.

Without a cluster, \`tutti run\` serves the metrics of its run at \`METRICS_ADDR\`. If that port is in use, it prints a warning and runs
the test without serving metrics.

\`npm run docs\` generates this page from the source.

## The run

These metrics are already merged across the cluster. Every node reports the same values, so **do not sum them over the nodes**.

Besides the labels in the table, every metric has the labels \`run_id\` and \`tenant\`. For
[custom metrics and server timings](own-metrics.md), the \`metric\` label holds the name.

Some metrics appear only if the run has something to report for them. This applies to groups, retries, HTTP versions, streams,
WebSockets, conversations that ended early and [loads](reports.md#loads), and to the \`profile\` label.

Gauges with the label \`quantile\` cover the whole run so far, so they hardly move when the target slows down late in a run. Instead, plot
[percentiles over time](outputs.md#percentiles-over-time) from the histograms.

${tableOf(metrics.filter(isOfRun))}

## The node

${tableOf(metrics.filter((metric) => !isOfRun(metric)))}
`;
}

function withOwnMetrics(input: ReportInput): ReportInput {
  const step = input.regions[0]!.measurements.scenarios[0]!.steps[0]!;
  for (const type of metricTypes) metricOf(step, type).record(type, 1);
  metricOf(step, 'serverTiming.db').record('time', 1);
  return { ...input, plan: { ...input.plan, metrics: metricTypes.map((type) => ({ name: type, type })) } };
}

function tableOf(metrics: readonly Metric[]): string {
  const rows = metrics.map(({ name, type, labelNames, help }) => [
    `\`${name}\``,
    type,
    listed(labelNames.filter((label) => !runLabels.includes(label))),
    help,
  ]);
  return table(['metric', 'type', 'labels', 'meaning'], rows);
}

const listed = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');
