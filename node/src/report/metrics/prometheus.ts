import { Registry } from 'prom-client';
import { errorCategories } from '../../load/measure/measurements.ts';
import { type Metric, type PageOptions, renderPage, type Sample } from './metrics-page.ts';
import { featureMetrics } from './feature-metrics.ts';
import { gaugeOf, type Labels, quantiles, samplesByStep } from './samples.ts';
import type { Percentiles, RunReport, StepReport, UsageReport } from '../../load/result/schema/report.ts';
import { stalledMs } from '../../load/judge/findings/stalls.ts';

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

/** The metrics of 500 steps in eight regions take 23 MB. */
const maxRunBytes = 32 * 1024 * 1024;
/** The longest tenant and run id of a plan. A cluster may hold the run of an earlier version, which had no such limit. */
const maxLabelLength = 200;

/**
 * Renders the metrics of a run and of this node as Prometheus text. The run's metrics are merged across the cluster, so
 * they are the same on every node. Each scrape builds them from the report, so there is no second set of counters that
 * could disagree with it. If the run's metrics exceed `maxBytes`, some are left out, and
 * `tutti_metrics_omitted` names them. Give a `pause` wherever the process has other work to do.
 */
export async function renderMetrics(
  report: RunReport | null,
  cluster: ClusterFigures | null,
  options: Partial<PageOptions> = {},
): Promise<{ contentType: string; text: string }> {
  const { maxBytes = maxRunBytes, pause = () => Promise.resolve() } = options;
  const pages = [
    ...(report === null ? [] : [await renderPage(runMetrics(report), { maxBytes, pause }, omittedMetrics)]),
    ...(cluster === null
      ? []
      : [await renderPage(clusterMetrics(cluster), { maxBytes: Infinity, pause }, omittedMetrics)]),
  ];
  return { contentType: Registry.PROMETHEUS_CONTENT_TYPE, text: pages.join('\n') };
}

/** Returns every metric that the page of this run and node can have, for the documentation. */
export function allMetrics(report: RunReport, cluster: ClusterFigures): readonly Metric[] {
  return [...runMetrics(report), ...clusterMetrics(cluster), omittedMetrics([])];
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

function runMetrics(report: RunReport): readonly Metric[] {
  const run = { run_id: label(report.run.id), tenant: label(report.run.tenant ?? '') };
  const counter = (name: string, help: string, labelNames: readonly string[], samples: Iterable<Sample>): Metric => ({
    type: 'counter',
    name: `tutti_${name}`,
    help,
    labelNames: [...Object.keys(run), ...labelNames],
    samples,
  });
  const byStep = (
    name: string,
    help: string,
    samplesOf: (step: StepReport) => Iterable<readonly [value: number, labels?: Labels]>,
    labelNames: readonly string[] = [],
  ): Metric =>
    counter(name, help, ['region', 'scenario', 'step', ...labelNames], samplesByStep(report, run, samplesOf));
  // Start each counter at 0. If it appeared only with the first errors, rate() would miss them.
  const errors = (step: StepReport): readonly (readonly [number, Labels])[] =>
    errorCategories.map((category) => [step.errors[category] ?? 0, { category }]);
  const outcomes = ['fired', 'dropped', 'notFired', 'lost', 'answered', 'failed'] as const;
  return [
    byStep('requests_total', 'Requests that ended', (step) => [[step.requests]]),
    byStep('requests_failed_total', 'Requests that failed', (step) => [[step.failed]]),
    byStep(
      'requests_resent_total',
      'Requests sent again because the target had closed the kept-alive connection',
      (step) => [[step.resent]],
    ),
    byStep(
      'requests_status_codes_total',
      'Responses by status code',
      (step) => Object.entries(step.statuses).map(([code, count]) => [count, { status_code: code }]),
      ['status_code'],
    ),
    byStep('request_errors_total', 'Failed requests by cause', errors, ['category']),
    byStep('request_errors_by_category', 'Old name of tutti_request_errors_total', errors, ['category']),
    counter(
      'scenario_executions_total',
      'Iterations that ended',
      ['region', 'scenario', 'status'],
      executions(report, run),
    ),
    counter(
      'iterations_total',
      'Iterations by outcome',
      ['outcome'],
      outcomes.map((outcome) => ({ labels: { ...run, outcome }, value: report.books[outcome] })),
    ),
    counter(
      'users_held_seconds_total',
      'Total time that users were held back (model concurrent)',
      [],
      [{ labels: run, value: report.books.heldUserMs / 1_000 }],
    ),
    ...usageMetrics(report, run),
    ...durations(report, run),
    ...runInfo(report, run),
    // These come last, so that a page that is too large keeps the metrics of earlier releases.
    ...(report.run.rules === undefined
      ? []
      : [
          ...explanations(report, run),
          byStep('requests_unanswered_total', 'Requests that timed out, or were unanswered at the end', (step) => [
            [step.response.unanswered ?? 0],
          ]),
          byStep('request_phase_seconds_total', 'Time that requests spent in each phase', phaseSeconds, ['phase']),
        ]),
    ...featureMetrics(report, run),
  ];
}

/** Whole microseconds, because the error of the product could make the counter fall. */
const phaseSeconds = ({ phases = {} }: StepReport): readonly (readonly [number, Labels])[] =>
  Object.entries(phases).map(([phase, { mean, count }]) => [Math.round(mean * count * 1_000) / 1e6, { phase }]);

function runInfo({ run: { target } }: RunReport, run: Labels): readonly Metric[] {
  if (target === undefined) return [];
  const samples = [{ labels: { ...run, target: label(target) }, value: 1 }];
  return [gaugeOf(run, 'run_info', 'Always 1; the target is a label', ['target'], samples)];
}

function explanations(report: RunReport, run: Labels): readonly Metric[] {
  const byQuantile = ['scenario', 'step', 'quantile'];
  function* byOutcome(): IterableIterator<Sample> {
    yield* quantiles(report, { ...run, outcome: 'succeeded' }, (step) => step.outcomes?.succeeded ?? step.response);
    yield* quantiles(report, { ...run, outcome: 'failed' }, (step) => step.outcomes?.failed);
  }
  return [
    gaugeOf(
      run,
      'stalled_seconds',
      'Time for which the target has stalled',
      [],
      [{ labels: run, value: stalledMs(report) / 1_000 }],
    ),
    gaugeOf(
      run,
      'response_is_lower_bound',
      '1 if this quantile of tutti_response_seconds falls among requests without an answer',
      byQuantile,
      quantiles(
        report,
        run,
        (step) => step.response,
        ({ atLeast = [] }, rank) => Number(atLeast.includes(rank)),
      ),
    ),
    gaugeOf(
      run,
      'response_by_outcome_seconds',
      'Response times of successful and of failed requests',
      ['outcome', ...byQuantile],
      byOutcome(),
    ),
  ];
}

type UsageMetric = readonly [name: string, help: string, valueOf: (usage: UsageReport) => number];

const usageCounters: readonly UsageMetric[] = [
  ['generator_seconds_total', 'Time that passed, added up over the generators', (it) => it.elapsedMs / 1_000],
  ['generator_cpu_seconds_total', 'Processor time of the generators', (it) => it.cpuMs / 1_000],
  [
    'generator_saturated_seconds_total',
    'Time in which a generator had more work than it could do',
    (it) => it.saturatedMs / 1_000,
  ],
  ['connections_opened_total', 'Connections that were established', (it) => it.connections.opened],
];
const usageGauges: readonly UsageMetric[] = [
  ['generator_loop_delay_seconds', 'Mean event-loop delay in the last second', (it) => it.loopDelay.mean / 1_000],
  ['generator_loop_delay_max_seconds', 'Longest event-loop delay in the last second', (it) => it.loopDelay.max / 1_000],
  ['connections_open', 'The most connections that were open in the last second', (it) => it.connections.mostOpen],
];

/** A node that restarts has a second entry in the report, so the session is a label too. */
function usageMetrics({ nodes }: RunReport, run: Labels): readonly Metric[] {
  const metrics = (type: Metric['type'], all: readonly UsageMetric[], period: 'usage' | 'recentUsage'): Metric[] =>
    all.map(([name, help, valueOf]) => ({
      type,
      name: `tutti_${name}`,
      help,
      labelNames: [...Object.keys(run), 'region', 'node', 'session'],
      samples: nodes.flatMap(({ region, node, session, [period]: usage }) =>
        usage === undefined ? [] : [{ labels: { ...run, region, node, session }, value: valueOf(usage) }],
      ),
    }));
  return [...metrics('counter', usageCounters, 'usage'), ...metrics('gauge', usageGauges, 'recentUsage')];
}

function* executions({ regions }: RunReport, run: Labels): IterableIterator<Sample> {
  for (const { region, scenarios } of regions) {
    for (const { name: scenario, succeeded, failed } of scenarios) {
      yield { labels: { ...run, region, scenario, status: 'success' }, value: succeeded };
      yield { labels: { ...run, region, scenario, status: 'failed' }, value: failed };
    }
  }
}

function durations(report: RunReport, run: Labels): readonly Metric[] {
  const gauge = (name: string, help: string, percentilesOf: (step: StepReport) => Percentiles): Metric =>
    gaugeOf(run, name, help, ['scenario', 'step', 'quantile'], quantiles(report, run, percentilesOf));
  return [
    gauge(
      'response_seconds',
      'From the planned start to the last byte of the response, merged across the cluster',
      (step) => step.response,
    ),
    gauge('service_seconds', 'From sending the request to the last byte of the response', (step) => step.service),
    gauge('lateness_seconds', 'From the planned start to sending the request', (step) => step.lateness),
  ];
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

/** Shortens a text that comes from a plan, because every line of the page repeats it. */
const label = (text: string): string => text.slice(0, maxLabelLength).toWellFormed();
