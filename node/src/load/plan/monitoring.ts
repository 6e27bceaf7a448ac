import type { Plan } from './plan.ts';

// The target's own metrics, which a plan reads from Prometheus or Cloud Monitoring after the load.

export type Monitoring = NonNullable<Plan['monitoring']>;
export type MetricQuery = Monitoring['queries'][number];

export const monitoringLimits = {
  /** Each series gets a line in a chart. */
  series: 10,
  queryLength: 4_000,
  delayMs: 1_800_000,
  /** A capacity search has a dozen runs or more, so only a threshold makes it wait longer than this after each. */
  delayInSearchMs: 120_000,
};

/** Returns the query of a metric, or undefined if steps record it. */
export const queryOf = ({ monitoring }: Pick<Plan, 'monitoring'>, metric: string): MetricQuery | undefined =>
  monitoring?.queries.find(({ name }) => name === metric);

/** Returns how long a run may wait for the target's metrics after its load. */
export const metricsDelayMsOf = ({ monitoring }: Pick<Plan, 'monitoring'>): number => monitoring?.delayMs ?? 0;

/** By default, scrapes come once a minute and may take ten seconds, and VictoriaMetrics hides the last 30 seconds. */
export const prometheusDelayMs = 105_000;
/** Google samples once a minute, and then takes up to four minutes to show the sample. */
export const googleDelayMs = 300_000;
/** How long new nodes wait for Google to apply their new role. */
export const googleRoleWaitSecs = 600;

interface Preset {
  /** A minute until the next sample, and the time that Google states until that sample is visible. */
  readonly delayMs: number;
  readonly labels: (project: string, name: string, region?: string) => Readonly<Record<string, string>>;
  /** `{}` stands for the labels. */
  readonly queries: Readonly<Record<string, string>>;
  /** Google writes no sample of these metrics while nothing happens, so they are 0 while another one has values. */
  readonly zeroWith?: Readonly<Record<string, string>>;
}

const busiest = (resource: string): string =>
  `histogram_quantile(0.95, sum by (le) (rate(run_googleapis_com:container_${resource}_utilizations_bucket{}[2m])))`;

/** The metrics that the keys `cloudRun` and `cloudSql` stand for. */
export const presets: Readonly<Record<'cloudRun' | 'cloudSql', Preset>> = {
  cloudRun: {
    delayMs: 180_000,
    labels: (project, name, region) => ({
      monitored_resource: 'cloud_run_revision',
      project_id: project,
      service_name: name,
      ...(region !== undefined && { location: region }),
    }),
    queries: {
      // Without a window, Google would repeat the last count of a replaced revision for five minutes.
      instances: 'sum(last_over_time(run_googleapis_com:container_instance_count{}[2m]))',
      coldStarts: 'sum(increase(run_googleapis_com:container_startup_latencies_count{}[2m]))',
      cpu: busiest('cpu'),
      memory: busiest('memory'),
    },
    zeroWith: { coldStarts: 'instances' },
  },
  cloudSql: {
    delayMs: 225_000,
    labels: (project, name) => ({
      monitored_resource: 'cloudsql_database',
      project_id: project,
      database_id: `${project}:${name}`,
    }),
    queries: {
      cpu: 'max(cloudsql_googleapis_com:database_cpu_utilization{})',
      memory: 'max(cloudsql_googleapis_com:database_memory_utilization{})',
      connections:
        'sum(cloudsql_googleapis_com:database_postgresql_num_backends{}) or sum(cloudsql_googleapis_com:database_network_connections{})',
    },
  },
};

export type PresetKey = keyof typeof presets;
export const presetKeys = Object.keys(presets) as readonly PresetKey[];

/** Lists the names of a preset's metrics, such as `cloudRun.cpu`. */
export const presetMetrics = (key: PresetKey): readonly string[] =>
  Object.keys(presets[key].queries).map((metric) => `${key}.${metric}`);

/** Returns the queries of a preset. PromQL has the escapes of JSON, so the names stay text whatever they contain. */
export function presetQueries(key: PresetKey, project: string, name: string, region?: string): readonly MetricQuery[] {
  const { labels, queries, zeroWith = {} } = presets[key];
  const matchers = Object.entries(labels(project, name, region)).map(
    ([label, value]) => `${label}=${JSON.stringify(value)}`,
  );
  return Object.entries(queries).map(([metric, query]) => ({
    name: `${key}.${metric}`,
    query: query.replaceAll('{}', () => `{${matchers.join(',')}}`),
    ...(metric in zeroWith && { zeroWith: `${key}.${zeroWith[metric]!}` }),
  }));
}
