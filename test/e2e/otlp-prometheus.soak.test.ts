import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { Processes } from '../../scripts/lib/processes.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { openServer } from '../integration/load/generator/run-iterations.ts';
import { availableOrSkip } from '../support/available.ts';
import { endWithUs } from '../support/end-with-us.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { freePorts } from '../support/ports.ts';
import { askPrometheus, findOtlpPrometheus, queriesOf } from './support/prometheus.ts';
import { tutti } from './support/tutti.ts';

const planFor = (url: string): string => `version: '1.0'
config: { baseUrl: '${url}', duration: 12s }
load: { model: rps, target: 20 }
metrics: { busy: { type: share }, items: { type: count }, level: { type: gauge }, size: { type: value } }
scenarios:
  - name: visit
    steps:
      - request: { method: GET, path: / }
        record: { busy: response.status == 503, items: 2, level: -1.5, size: 7 }`;

it.for([
  // The last column is the largest ratio of a bucket's bounds.
  ['', 'histogram_count(tutti_response_time_seconds)', 1.1],
  ['explicit_bucket_histogram', 'tutti_response_time_seconds_bucket{le="+Inf"}', 1.5],
] as const)(
  'the dashboard and the alerts work on a Prometheus that receives OTLP, with the aggregation %j',
  { timeout: buildTimeoutMs + 300_000 },
  async ([aggregation, countOfTimes, width], context) => {
    const prometheus = await availableOrSkip(context, findOtlpPrometheus);
    const folder = mkdtempSync(join(tmpdir(), 'tutti-otlp-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const processes = new Processes(folder);
    onTestFinished(() => processes.stopAll());
    const api = `127.0.0.1:${(await freePorts(1))[0]}`;
    const config = join(folder, 'prometheus.yml');
    const rules = resolve('examples/deploy/prometheus/rules.yml');
    writeFileSync(config, JSON.stringify({ global: { evaluation_interval: '1s' }, rule_files: [rules] }));
    const flags = [`--config.file=${config}`, `--storage.tsdb.path=${folder}/data`, `--web.listen-address=${api}`];
    endWithUs(processes.start('prometheus', [prometheus, ...flags, '--web.enable-otlp-receiver']));
    const ask = (expr: string): Promise<readonly number[]> => askPrometheus(api, expr, '10m');
    const until = (expr: string): Promise<unknown> =>
      waitFor(expr, 120_000, async () => (await ask(expr)).length > 0, processes.firstDead);
    await until('vector(1)');

    let served = 0;
    const target = await openServer((_request, response) => {
      const status = ++served % 4 === 0 ? 503 : 200;
      setTimeout(() => response.writeHead(status, { 'server-timing': 'db;dur=12.5' }).end(), 800);
    });
    onTestFinished(target.close);
    const plan = join(folder, 'plan.yaml');
    writeFileSync(plan, planFor(target.url));
    const options = '--generators 1 --metrics-addr none --json --quiet --otlp'.split(' ');
    const { stdout, stderr } = await tutti(['run', plan, ...options], {
      OTEL_EXPORTER_OTLP_ENDPOINT: `http://${api}/api/v1/otlp`,
      OTEL_EXPORTER_OTLP_METRICS_DEFAULT_HISTOGRAM_AGGREGATION: aggregation,
      OTEL_EXPORTER_OTLP_TIMEOUT: '60000',
    });
    expect(stderr).not.toContain('could not push');
    const { totals } = JSON.parse(stdout) as RunReport;

    await until(`tutti_requests_total == ${served}`);
    expect(await ask(countOfTimes)).toEqual([served]);
    expect(await ask('tutti_requests_failed_total')).toEqual([Math.floor(served / 4)]);
    expect(await ask(countOfTimes.replace('response_time', 'server_timing'))).toEqual([served]);
    expect(await ask('tutti_custom_share_total{value="true"}')).toEqual([Math.floor(served / 4)]);
    expect(await ask('tutti_custom_counter_total{metric="items"}')).toEqual([2 * served]);
    expect(await ask('tutti_custom_gauge')).toEqual([-1.5]);
    expect(await ask('tutti_custom_value_amount / tutti_custom_values_total')).toEqual([7]);
    const [p50] = await ask(queriesOf('Response time,')[0]!);
    expect(p50! * 1_000).toBeGreaterThan(totals.response.p50 / width);
    expect(p50! * 1_000).toBeLessThan(totals.response.p50 * width);
    for (const query of queriesOf('').filter((each) => each.includes('$run'))) {
      // One panel shows only values above zero, and this run has none.
      const values = await ask(query.replace(/ > 0$/, ''));
      expect(values.filter(Number.isFinite), query).not.toEqual([]);
    }
    for (const alert of ['TuttiTargetIsSlow', 'TuttiRequestsFail']) await until(`ALERTS{alertname="${alert}"}`);
    expect(await ask('ALERTS{severity="critical"}')).toEqual([]);
  },
);
