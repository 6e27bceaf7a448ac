import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { renderMetrics } from '../../../node/src/report/metrics/prometheus.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { input } from '../load/result/sample.ts';

interface Panel {
  readonly type: string;
  readonly title: string;
  readonly datasource?: { readonly uid: string };
  readonly targets?: readonly { readonly expr: string }[];
}
interface Rules {
  readonly groups: readonly { readonly rules: readonly { readonly expr: string; readonly record?: string }[] }[];
}
const read = (file: string): string => readFileSync(`examples/deploy/${file}`, 'utf8');
const dashboard = JSON.parse(read('grafana/dashboards/tutti.json')) as {
  readonly panels: readonly Panel[];
  readonly templating: { readonly list: readonly (Pick<Panel, 'type' | 'datasource'> & { readonly query: string })[] };
};
const rules = (parse(read('prometheus/rules.yml')) as Rules).groups.flatMap((group) => group.rules);
const recorded = new Map(rules.map(({ record, expr }) => [record, expr]));
const withoutRules = (query: string): string =>
  query.replace(/\btutti:[\w:]+/g, (name) => (recorded.has(name) ? withoutRules(recorded.get(name)!) : name));
const queries = [
  ...rules.map(({ expr }) => expr),
  ...dashboard.panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr)),
  ...dashboard.templating.list.filter(({ type }) => type === 'query').map(({ query }) => query),
];
/** The labels of each metric that a node exports, and of the one that Prometheus adds, by the name of the metric. */
const metrics = new Map([['up', new Set(['job', 'instance'])]]);

beforeAll(async () => {
  const cluster = {
    nodeId: 'a',
    region: 'eu',
    state: 'leader',
    isLeader: true,
    term: 1,
    commitIndex: 2,
    appliedIndex: 2,
  };
  const measured = input({ run: { ...input().run, rules: 2 } });
  const figures = { ...cluster, members: 3, connectedPeers: 2 };
  const { text } = await renderMetrics(buildReport(measured), figures, { measured });
  for (const [, family, name = family, labels = ''] of text.matchAll(/^# TYPE (\w+) \w+\n(?:(\w+)\{(.*)\} )?/gm))
    metrics.set(name!, new Set([...labels.matchAll(/(\w+)="/g)].map((match) => match[1]!)));
  // A histogram that arrives by OTLP is a single series without a suffix.
  for (const [name, labels] of metrics) if (name.endsWith('_bucket')) metrics.set(name.replace('_bucket', ''), labels);
});

describe('the queries of Prometheus and Grafana', () => {
  it('are found', () => {
    expect(queries.length).toBeGreaterThan(20);
    expect(metrics.size).toBeGreaterThan(10);
  });

  it.each(['tutti_stalled_seconds', 'tutti_response_is_lower_bound'])('tell when the times flatter: %s', (metric) => {
    expect(queries).toContainEqual(expect.stringContaining(metric));
  });

  it('draw no times from the quantiles of the whole run, which hide a slowdown', () => {
    const ofWholeRun = [...metrics].filter(([name, labels]) => name.endsWith('_seconds') && labels.has('quantile'));
    expect(ofWholeRun.length).toBeGreaterThan(2);
    expect(queries.filter((query) => ofWholeRun.some(([name]) => query.includes(name)))).toEqual([]);
  });

  it('draw each percentile from native histograms too', () => {
    for (const query of queries) {
      const name = /(\w+)_bucket/.exec(query)?.[1];
      if (name !== undefined) expect(query).toMatch(new RegExp(` or histogram_quantile.*${name}\\b`));
    }
  });

  it.each(queries)('use existing metrics and labels: %s', (query) => {
    const whole = withoutRules(query);
    const names = whole.match(/\btutti[_:][\w:]+|\bup\b/g) ?? [];
    // A metric without a sample in the report would hide its labels.
    expect(names.filter((name) => !metrics.get(name)?.size)).toEqual([]);
    const known = new Set(names.flatMap((name) => [...metrics.get(name)!]));
    const lists = [
      ...whole.matchAll(/\b(?:by|on|without) ?\(([^)]+)\)|label_values\(\w+, (\w+)\)|(\w+) ?(?:=~?|!=|!~) ?"/g),
    ];
    const asked = lists.flatMap(([, list, value, selected]) => (list ?? value ?? selected!).split(/, ?/));
    expect(asked.filter((label) => !known.has(label))).toEqual([]);
  });

  it('use the Prometheus that the viewer chooses, which may be the provisioned one', () => {
    const sources = parse(read('grafana/provisioning/datasources/prometheus.yml')) as {
      readonly datasources: readonly [{ readonly type: string; readonly url: string }];
    };
    const [{ type, url }] = sources.datasources;
    const [choice, ...variables] = dashboard.templating.list;
    expect(choice).toMatchObject({ name: 'datasource', type: 'datasource', query: type });
    const users = [...dashboard.panels.filter((panel) => panel.type !== 'row'), ...variables];
    expect(new Set(users.map(({ datasource }) => datasource?.uid))).toEqual(new Set(['${datasource}']));
    expect(url).toBe('http://prometheus:9090');
  });

  it('are in the folder that docker-compose.yml mounts for Grafana', () => {
    const compose = readFileSync('docker-compose.yml', 'utf8');
    const providers = parse(read('grafana/provisioning/dashboards/tutti.yml')) as {
      readonly providers: readonly [{ readonly options: { readonly path: string } }];
    };
    expect(compose).toContain(`./examples/deploy/grafana/dashboards:${providers.providers[0].options.path}:ro`);
  });
});
