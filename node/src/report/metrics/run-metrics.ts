import { groupsOf } from '../../load/figures/steps.ts';
import { stalledMs } from '../../load/judgement.ts';
import { errorCategories } from '../../load/measure/measurements.ts';
import { rulesOf } from '../../load/result/compat/counting-rules.ts';
import type {
  LoadReport,
  Percentiles,
  Rank,
  RunReport,
  StepReport,
  UsageReport,
} from '../../load/result/schema/report.ts';
import type { KindGauge, StepCounter } from '../kinds/kind.ts';
import { kindsIn } from '../kinds/kinds.ts';
import type { Labels, Metric, NumberMetric, Sample, TimeSample } from './metrics-page.ts';
import { type Measured, measuredMetrics } from './measured-metrics.ts';
import { customMetrics } from './custom-metrics.ts';

/** Plans limit the tenant and the run id to this length, but a cluster may still hold a run from before that limit. */
const maxLabelLength = 200;

/** Shortens a text from the plan, because every sample repeats it. */
const label = (text: string): string => text.slice(0, maxLabelLength).toWellFormed();

/**
 * Returns the metrics of a run, with phases and histograms if `measured` is given. Every name gets the prefix `tutti_`, and every
 * sample the run id and the tenant.
 */
export function runMetrics(report: RunReport, measured?: Measured): readonly Metric[] {
  const run = { run_id: label(report.run.id), tenant: label(report.run.tenant ?? '') };
  function* withRunLabels(samples: Metric['samples']): IterableIterator<Sample | TimeSample> {
    for (const sample of samples) yield { ...sample, labels: { ...run, ...sample.labels } };
  }
  const ofRun = <Each extends Metric>(metric: Each): Each => ({
    ...metric,
    name: `tutti_${metric.name}`,
    labelNames: [...Object.keys(run), ...metric.labelNames],
    samples: withRunLabels(metric.samples),
  });
  const kinds = kindsIn(report.totals);
  return [
    ...stepCounters.map((each) => stepCounter(report, each)),
    ...iterationMetrics(report),
    ...usageCounters.map(([name, help, valueOf]) => counter(name, help, byNode(report, 'usage', valueOf))),
    ...usageGauges.map(([name, help, valueOf]) => gauge(name, help, byNode(report, 'recentUsage', valueOf))),
    ...timeGauges.map((each) => gaugeOf(report, each)),
    ...runInfo(report),
    // Add new metrics last, because a page that is too large loses its end, and dashboards rely on the others.
    ...(rulesOf(report.run).hasDetails ? explanations(report) : []),
    ...groupMetrics(report),
    ...kinds.flatMap(({ counters }) => counters).map((each) => stepCounter(report, each)),
    ...kinds.flatMap(({ gauges = [] }) => gauges).map((each) => gaugeOf(report, each)),
    ...loadMetrics(report),
    ...roundTripMetrics(report),
    ...(measured === undefined
      ? []
      : histogramsLast([...measuredMetrics(measured), ...customMetrics(report, measured)])),
  ].map(ofRun);
}

const histogramsLast = (metrics: readonly Metric[]): readonly Metric[] =>
  metrics.toSorted((one, other) => Number(one.type === 'histogram') - Number(other.type === 'histogram'));

/** The samples of a metric, or its only value. */
type Values = Samples | number;
type Samples = Pick<NumberMetric, 'labelNames' | 'samples'>;

const metricOfType =
  (type: NumberMetric['type']) =>
  (name: string, help: string, values: Values): NumberMetric => ({
    type,
    name,
    help,
    ...(typeof values === 'number' ? { labelNames: [], samples: [{ labels: {}, value: values }] } : values),
  });

const counter = metricOfType('counter');
const gauge = metricOfType('gauge');

/** Every category starts at 0. If a counter appeared only with its first errors, rate() would miss them. */
const errorCounts = ({ errors }: StepReport): Readonly<Record<string, number>> =>
  Object.fromEntries(errorCategories.map((category) => [category, errors[category] ?? 0]));

const stepCounters: readonly StepCounter[] = [
  ['requests_total', 'Requests that ended', (it) => it.requests],
  ['requests_failed_total', 'Requests that failed', (it) => it.failed],
  [
    'requests_resent_total',
    'Requests sent again because the target had closed the connection or refused the first attempt',
    (it) => it.resent,
  ],
  ['requests_status_codes_total', 'Responses by status code', (it) => it.statuses, 'status_code'],
  ['request_errors_total', 'Failed requests by cause', errorCounts, 'category'],
  ['request_errors_by_category', 'Old name of tutti_request_errors_total', errorCounts, 'category'],
];

function stepCounter({ regions }: RunReport, [name, help, count, labelName]: StepCounter): NumberMetric {
  function* samples(): IterableIterator<Sample> {
    for (const { region, scenarios } of regions) {
      for (const { name: scenario, steps } of scenarios) {
        for (const step of steps) {
          const labels = { region, scenario, step: step.name };
          const counts = count(step) ?? {};
          if (typeof counts === 'number') yield { labels, value: counts };
          else
            for (const [key, value] of Object.entries(counts))
              yield { labels: { ...labels, [labelName!]: key }, value };
        }
      }
    }
  }
  const labelNames = ['region', 'scenario', 'step', ...(labelName === undefined ? [] : [labelName])];
  return counter(name, help, { labelNames, samples: samples() });
}

const outcomes = ['fired', 'dropped', 'notFired', 'lost', 'answered', 'failed'] as const;

function iterationMetrics({ regions, books }: RunReport): readonly NumberMetric[] {
  const executions = regions.flatMap(({ region, scenarios }) =>
    scenarios.flatMap(({ name: scenario, succeeded, failed }) => [
      { labels: { region, scenario, status: 'success' }, value: succeeded },
      { labels: { region, scenario, status: 'failed' }, value: failed },
    ]),
  );
  return [
    counter('scenario_executions_total', 'Iterations that ended', {
      labelNames: ['region', 'scenario', 'status'],
      samples: executions,
    }),
    counter('iterations_total', 'Iterations by outcome', {
      labelNames: ['outcome'],
      samples: outcomes.map((outcome) => ({ labels: { outcome }, value: books[outcome] })),
    }),
    counter(
      'users_held_seconds_total',
      'Total time that users were held back (model concurrent)',
      books.heldUserMs / 1_000,
    ),
  ];
}

/** The label is the first scenario of a load, because the list of all its scenarios can be very long. */
function loadMetrics({ loads, run }: RunReport): readonly NumberMetric[] {
  if (loads === undefined) return [];
  const byLoad = (valueOf: (load: LoadReport) => number): Samples => ({
    labelNames: ['load'],
    samples: loads.map((load) => ({ labels: { load: load.scenarios[0]! }, value: valueOf(load) })),
  });
  const latest = (level: 'users' | 'inFlight'): Samples =>
    byLoad(({ timeline }) => (run.ended === null ? (timeline.at(-1)?.[level] ?? 0) : 0));
  return [
    counter('load_iterations_total', 'Iterations by outcome for each load, which is named after its first scenario', {
      labelNames: ['load', 'outcome'],
      samples: loads.flatMap(({ scenarios, books }) =>
        outcomes.map((outcome) => ({ labels: { load: scenarios[0]!, outcome }, value: books[outcome] })),
      ),
    }),
    counter(
      'load_overruns_total',
      'Iterations that took longer than their pacing',
      byLoad(({ overruns = 0 }) => overruns),
    ),
    gauge(
      'load_active_seconds',
      'Time for which a load has been active',
      byLoad(({ fromMs, toMs }) => (toMs - fromMs) / 1_000),
    ),
    gauge('load_users', 'Virtual users that were active in the last second', latest('users')),
    gauge('load_iterations_in_flight', 'Iterations that were in flight in the last second', latest('inFlight')),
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

/** A node that restarts has a second entry in the report, so the node session is a label too. */
function byNode({ nodes }: RunReport, period: 'usage' | 'recentUsage', valueOf: UsageMetric[2]): Values {
  const samples = nodes.flatMap(({ region, node, session, [period]: usage }) =>
    usage === undefined ? [] : [{ labels: { region, node, session }, value: valueOf(usage) }],
  );
  return { labelNames: ['region', 'node', 'session'], samples };
}

const ranks = [
  ['0.5', 'p50'],
  ['0.95', 'p95'],
  ['0.99', 'p99'],
  ['1', 'max'],
] as const;

const inSeconds = (times: Percentiles, rank: Rank): number => times[rank] / 1_000;

/** Returns a sample for each quantile, or no samples if nothing was measured. */
function quantiles(labels: Labels, times: Percentiles | undefined, valueOf = inSeconds): readonly Sample[] {
  if (times === undefined || times.count === 0) return [];
  return ranks.map(([quantile, rank]) => ({ labels: { ...labels, quantile }, value: valueOf(times, rank) }));
}

const timeGauges = (
  [
    ['response', 'From the planned start to the last byte of the response, over the whole run so far'],
    ['service', 'From sending the request to the last byte of the response, over the whole run so far'],
    ['lateness', 'From the planned start to sending the request, over the whole run so far'],
  ] as const
).map(([time, help]): KindGauge => ({ name: `${time}_seconds`, help, times: (step) => step[time] }));

type TimesOf = (step: StepReport) => Percentiles | undefined;

function stepQuantiles(report: RunReport, timesOf: TimesOf, valueOf = inSeconds, labels: Labels = {}): Samples {
  function* samples(): IterableIterator<Sample> {
    for (const { name: scenario, steps } of report.scenarios)
      for (const step of steps) yield* quantiles({ ...labels, scenario, step: step.name }, timesOf(step), valueOf);
  }
  return { labelNames: [...Object.keys(labels), 'scenario', 'step', 'quantile'], samples: samples() };
}

function* runInfo({ run: { target, profile, label: own } }: RunReport): Iterable<NumberMetric> {
  const info = (name: string, help: string, labels: Labels): NumberMetric =>
    gauge(name, `Always 1; ${help}`, { labelNames: Object.keys(labels), samples: [{ labels, value: 1 }] });
  const ofProfile = profile !== undefined && { profile: label(profile) };
  if (target !== undefined) yield info('run_info', 'the target is a label', { target: label(target), ...ofProfile });
  if (own !== undefined) yield info('run_label_info', 'present if the run has a label', { label: label(own) });
}

const unansweredCounter: StepCounter = [
  'requests_unanswered_total',
  'Requests that timed out, or were unanswered at the end',
  (it) => it.response.unanswered ?? 0,
];

/** Returns the metrics that explain the response times: stalls, unanswered requests and outcomes. */
function explanations(report: RunReport): readonly NumberMetric[] {
  const isLowerBound = ({ atLeast = [] }: Percentiles, rank: Rank): number => Number(atLeast.includes(rank));
  const lowerBounds = stepQuantiles(report, (it) => it.response, isLowerBound);
  const succeeded = stepQuantiles(report, (it) => it.outcomes?.succeeded ?? it.response, inSeconds, {
    outcome: 'succeeded',
  });
  function* byOutcome(): IterableIterator<Sample> {
    yield* succeeded.samples;
    yield* stepQuantiles(report, (it) => it.outcomes?.failed, inSeconds, { outcome: 'failed' }).samples;
  }
  return [
    gauge('stalled_seconds', 'Time for which the target has stalled', stalledMs(report) / 1_000),
    gauge(
      'response_is_lower_bound',
      '1 if this quantile of tutti_response_seconds falls among requests that got no response',
      lowerBounds,
    ),
    gauge('response_by_outcome_seconds', 'Response times of successful and of failed requests', {
      ...succeeded,
      samples: byOutcome(),
    }),
    stepCounter(report, unansweredCounter),
  ];
}

function roundTripMetrics({ regions }: RunReport): readonly NumberMetric[] {
  const samples = regions.flatMap(({ region, roundTripMs }) =>
    roundTripMs === undefined ? [] : [{ labels: { region }, value: roundTripMs / 1_000 }],
  );
  const help = 'The fastest TCP handshake with the target';
  return samples.length === 0 ? [] : [gauge('target_round_trip_seconds', help, { labelNames: ['region'], samples })];
}

function groupMetrics(report: RunReport): readonly NumberMetric[] {
  const groups = groupsOf(report);
  if (groups.length === 0) return [];
  return [
    counter('groups_total', 'Groups and repeated steps that ended', {
      labelNames: ['scenario', 'group', 'outcome'],
      samples: groups.flatMap(({ scenario, name: group, succeeded, failed }) => [
        { labels: { scenario, group, outcome: 'succeeded' }, value: succeeded },
        { labels: { scenario, group, outcome: 'failed' }, value: failed },
      ]),
    }),
    gauge('group_seconds', 'Total time of a group or a repeated step', {
      labelNames: ['scenario', 'group', 'quantile'],
      samples: groups.flatMap(({ scenario, name: group, duration }) => quantiles({ scenario, group }, duration)),
    }),
  ];
}

const gaugeOf = (report: RunReport, each: KindGauge): NumberMetric =>
  gauge(each.name, each.help, 'times' in each ? stepQuantiles(report, each.times) : each.value(report));
