import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { parse } from 'csv-parse/sync';
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../node/src/lib/clock.ts';
import { pushByHttp } from '../../node/src/outputs/otlp/collector.ts';
import { readOtlpSettings } from '../../node/src/settings/outputs.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { Processes } from '../../scripts/lib/processes.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { openServer } from '../integration/load/generator/run-iterations.ts';
import { availableOrSkip } from '../support/available.ts';
import { endWithUs } from '../support/end-with-us.ts';
import { findDebianProgram } from '../support/find-program.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { freePorts } from '../support/ports.ts';
import { collectorForTest, findDecoder, type Point } from './support/collector.ts';
import { expectCompleted } from './support/completed-run.ts';
import { clusterForTest } from './support/for-test.ts';
import { askPrometheus, queriesOf } from './support/prometheus.ts';
import { tutti } from './support/tutti.ts';
import { tuttiPath } from '../support/tutti-path.ts';

type Row = Readonly<Record<string, string>>;
const waitMs = 120_000;
const withBuild = { timeout: buildTimeoutMs + 300_000 };
const alone = ['--generators', '1', '--metrics-addr', 'none', '--json', '--quiet'];

function folderForTest(): string {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-outputs-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function targetForTest(respond: Parameters<typeof openServer>[0]): Promise<string> {
  const { url, close } = await openServer(respond);
  onTestFinished(close);
  return url;
}

const rowsOf = (file: string): readonly Row[] => parse<Row>(gunzipSync(readFileSync(file)), { columns: true });
const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);
const total = (points: readonly Point[], name: string): number =>
  sumOf(points.filter((point) => point.name === name).map(({ value }) => value));

/** Expects that the points of one push have the counts and the times of the report. */
function expectAsReported(points: readonly Point[], { books, run, scenarios, totals }: RunReport): void {
  expect(total(points, 'tutti.requests')).toBe(totals.requests);
  expect(total(points, 'tutti.requests_failed')).toBe(totals.failedRequests);
  expect(points.find(({ attributes }) => attributes.outcome === 'fired')!.value).toBe(books.fired);
  expect(points.filter(({ startMs }) => startMs !== Date.parse(run.startedAt!))).toEqual([]);
  for (const { name, response } of scenarios.flatMap(({ steps }) => steps)) {
    const times = points.find((point) => point.name === 'tutti.response_time' && point.attributes.step === name)!;
    expect(times).toMatchObject({ type: 'ExponentialHistogram', temporality: 'Cumulative', unit: 's' });
    expect([times.value, times.zeroCount + sumOf(times.buckets)]).toEqual([response.count, response.count]);
    expect(times.sum * 1_000).toBeCloseTo(response.mean * response.count, 2);
    expect(times.buckets.length).toBeLessThanOrEqual(160);
    // By the specification, the bucket with index i holds the values from base^i to base^(i+1).
    let seen = times.zeroCount;
    const index = times.offset + times.buckets.findIndex((count) => (seen += count) >= response.count / 2);
    const base = 2 ** (2 ** -times.scale);
    expect(response.p50 / 1_000).toBeGreaterThan(base ** index * 0.995);
    expect(response.p50 / 1_000).toBeLessThan(base ** (index + 1) * 1.005);
  }
}

it('Prometheus draws a slowdown by the queries of the dashboard, while the quantiles of the whole run hide it', async (context) => {
  const prometheus = await availableOrSkip(context, () => findDebianProgram('prometheus', 'prometheus'));
  const folder = folderForTest();
  const processes = new Processes(folder);
  onTestFinished(() => processes.stopAll());
  let delayMs = 0;
  const url = await targetForTest((_request, response) => void setTimeout(() => response.end(), delayMs));
  const [metrics, api] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`) as [string, string];
  // Two jobs stand for two nodes, which serve the same totals.
  const jobs = ['a', 'b'].map((name) => ({ job_name: name, static_configs: [{ targets: [metrics] }] }));
  const config = join(folder, 'prometheus.yml');
  writeFileSync(config, JSON.stringify({ global: { scrape_interval: '1s' }, scrape_configs: jobs }));
  const flags = [`--config.file=${config}`, `--storage.tsdb.path=${folder}/data`, `--web.listen-address=${api}`];
  endWithUs(processes.start('prometheus', [prometheus, ...flags]));
  const run = ['run', url, '--users', '4', '--duration', '10m', '--generators', '1', '--metrics-addr', metrics];
  endWithUs(processes.start('tutti', [tuttiPath, ...run]));

  const ask = (expr: string): Promise<readonly number[]> => askPrometheus(api, expr, '8s');
  const drawn = (expr: string, from: number, to: number): Promise<unknown> => {
    const isDrawn = async (): Promise<true> => {
      const values = await ask(expr);
      if (values.length === 1 && values[0]! > from && values[0]! <= to) return true;
      throw new Error(`[${values.join()}]`);
    };
    return waitFor(`${expr} to lie between ${from} and ${to}`, waitMs, isDrawn, processes.firstDead);
  };
  const [p50, p95] = queriesOf('Response time,') as [string, string];

  await drawn('max(tutti_requests_total)', 2_000, Infinity);
  await drawn(p50, 0, 0.3);
  delayMs = 800;
  for (const query of [p50, p95, ...queriesOf('Service time')]) await drawn(query, 0.75, 1);
  await drawn(queriesOf('Lateness')[0]!, 0, 0.5);
  await drawn('max(tutti_response_seconds{quantile="0.5"})', 0, 0.3);
  for (const query of queriesOf('')) await ask(query);
});

it(
  "the Collector's decoder reads what three nodes pushed while their leader was killed",
  withBuild,
  async (context) => {
    const decode = await availableOrSkip(context, findDecoder);
    const { endpoint, pushed } = await collectorForTest();
    const url = await targetForTest((request, response) => response.writeHead(request.url === '/' ? 200 : 503).end());
    const cluster = await clusterForTest(3);
    const samplesOf = (id: string): string => join(cluster.directory, `samples-${id}`);
    for (const { id } of cluster.members) {
      cluster.startNode(
        id,
        { 'samples-dir': samplesOf(id) },
        {
          OTLP_ENABLED: 'true',
          OTEL_EXPORTER_OTLP_ENDPOINT: endpoint,
          OTEL_EXPORTER_OTLP_HEADERS: `x-node=${id},x-key=hunter2`,
          OTEL_METRIC_EXPORT_INTERVAL: '1000',
          OTEL_RESOURCE_ATTRIBUTES: `host.name=${id}`,
        },
      );
    }
    await cluster.formed();
    const steps = ['/', '/fails'].map((path) => ({ name: path, request: { method: 'GET', path } }));
    const load = { config: { baseUrl: url, duration: '10m' }, load: { model: 'rps', target: 30 } };
    await cluster.submit(JSON.stringify({ version: '1.0', ...load, scenarios: [{ name: 'visit', steps }] }), 'one');
    const sendersOf = (from: number): readonly string[] =>
      pushed.slice(from).map(({ headers }) => headers['x-node'] as string);
    await cluster.until(
      'requests to be pushed',
      () => pushed.length > 2 && total(decode(pushed.at(-1)!), 'tutti.requests') > 0,
    );
    const killed = await cluster.leader();
    await cluster.processes.kill(killed, 'SIGKILL');
    const before = pushed.length;
    await cluster.until('a new leader to push', () => sendersOf(before).filter((id) => id !== killed).length > 2);
    const report = await cluster.stopRun();
    const hasEnd = (): boolean => (decode(pushed.at(-1)!)[0]!.timeMs - Date.parse(report.run.startedAt!)) % 1_000 === 1;
    await cluster.until('the last push', hasEnd);

    const pushes = pushed.map(decode).sort(([one], [other]) => one!.timeMs - other!.timeMs);
    expectAsReported(pushes.at(-1)!, report);
    expect(report.totals.failedRequests).toBeGreaterThan(0);
    expect(new Set(pushes.flat().map(({ resource }) => JSON.stringify(resource))).size).toBe(1);
    const latest = new Map<string, number>();
    for (const { name, attributes, temporality, value } of pushes.flat()) {
      const series = `${name}${JSON.stringify(attributes)}`;
      if (temporality === 'Cumulative') expect(value, series).toBeGreaterThanOrEqual(latest.get(series) ?? 0);
      latest.set(series, value);
    }
    // Only a leader pushes.
    const leaders = cluster.members.filter(({ id }) =>
      cluster.log(id).some(({ msg }) => msg.startsWith('elected leader')),
    );
    expect(leaders.map(({ id }) => id)).toEqual(expect.arrayContaining([...new Set(sendersOf(0))]));

    for (const { id } of cluster.members) {
      expect(JSON.stringify(cluster.log(id))).not.toContain('hunter2');
      if (id !== killed)
        await cluster.until('the samples', () => cluster.log(id).some(({ msg }) => / samples$/.test(msg)));
      const rows = readdirSync(samplesOf(id)).flatMap((name) => rowsOf(join(samplesOf(id), name)));
      const { books } = report.nodes.find(({ node }) => node === id)!;
      expect(rows.filter(({ node }) => node !== id)).toEqual([]);
      // Each iteration ends with its failed request.
      if (id !== killed) expect(rows.filter(({ error }) => error !== '')).toHaveLength(books.failed);
    }

    // The next leader cannot know whether the last push was sent, so it repeats it.
    const count = pushed.length;
    cluster.startNode(killed, {}, { OTLP_ENABLED: 'true', OTEL_EXPORTER_OTLP_ENDPOINT: endpoint });
    await cluster.formed();
    await cluster.processes.kill(await cluster.leader(), 'SIGKILL');
    await cluster.until('the last push again', () => pushed.length > count);
    expect(decode(pushed.at(-1)!)).toEqual(pushes.at(-1));
  },
);

it('tutti run pushes, and writes a row for each request that its report counts', withBuild, async (context) => {
  const decode = await availableOrSkip(context, findDecoder);
  const { endpoint, pushed } = await collectorForTest();
  const url = await targetForTest((request, response) => {
    if (request.url!.startsWith('/moved')) response.writeHead(302, { location: '/' }).end();
    else if (request.url !== '/hangs') response.writeHead(request.url === '/' ? 200 : 503).end('body');
  });
  const get = (path: string): object => ({ request: { method: 'GET', path }, onFailure: 'continue' });
  const steps = [
    { name: '=1+1, "x"', ...get('/moved/${iteration}?token=hunter2') },
    { name: 'fails', ...get('/fails') },
  ];
  const config = { baseUrl: url, duration: '3s', timeout: '1m', gracefulStop: '2s', traceparent: true };
  const [plan, samples] = ['plan.json', 'samples.csv.gz'].map((name) => join(folderForTest(), name)) as [
    string,
    string,
  ];
  const load = { model: 'rps', target: 10 };
  const scenarios = [
    { name: 'visit', config: { retryCount: 1, retryDelay: '10ms' }, steps },
    { name: 'wait', steps: [{ name: 'hangs', ...get('/hangs') }] },
  ];
  writeFileSync(plan, JSON.stringify({ version: '1.0', config, load, scenarios }));
  const ended = await tutti(['run', plan, ...alone, '--otlp', '--samples', samples], {
    OTEL_EXPORTER_OTLP_ENDPOINT: endpoint,
    OTEL_EXPORTER_OTLP_HEADERS: 'Authorization=Bearer%20key',
    OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
    OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
  });
  expect(ended.stdout, ended.stderr).not.toBe('');
  const report = JSON.parse(ended.stdout) as RunReport;
  const headers = { authorization: 'Bearer key', 'content-type': 'application/json', 'content-encoding': 'gzip' };
  expect(pushed.at(-1)).toMatchObject({ url: '/v1/metrics', headers });
  expectAsReported(decode(pushed.at(-1)!), report);

  const rows = rowsOf(samples);
  const sumOfColumn = (name: string, of = rows): number => sumOf(of.map((row) => Number(row[name])));
  const { bytesReceived, requests } = report.totals;
  expect(rows.filter(({ error }) => error !== 'unanswered')).toHaveLength(requests);
  expect(rows).toHaveLength(report.totals.response.count);
  expect(ended.stderr).not.toContain(`${rows.length} samples`);
  expect(sumOfColumn('bytes_received')).toBe(bytesReceived);
  const [moved, fails, hangs] = [`'=1+1, "x"`, 'fails', 'hangs'].map((name) =>
    rows.filter(({ step }) => step === name),
  );
  const { count, mean } = report.scenarios[0]!.steps[1]!.response;
  expect(sumOfColumn('response_ms', fails)).toBeCloseTo(count * mean, 2);
  const common = { run_id: report.run.id, node: 'standalone', scenario: 'visit', method: 'GET' };
  const first = moved![0]!;
  expect(first).toMatchObject({ ...common, url: `${url}/moved/${first.user}?token=***`, status: '200', error: '' });
  expect(first.trace_id).toMatch(/^[\da-f]{32}$/);
  expect(Number(first.run_ms)).toBeCloseTo(Number(first.user) * 100, 1);
  expect(Math.abs(Date.parse(first.time!) - Date.parse(report.run.startedAt!) - Number(first.run_ms))).toBeLessThan(
    1_000,
  );
  expect(Number(hangs![0]!.bytes_sent)).toBeGreaterThan(100);
  expect(fails![0]).toMatchObject({ status: '503', error: 'server_error' });
  expect(hangs![0]).toMatchObject({ status: '', error: 'unanswered', reason: 'the run ended first' });
});

it('a collector with mutual TLS is reached with the certificates that the variables name', async (context) => {
  const openssl = await availableOrSkip(context, () => findDebianProgram('openssl', 'openssl'));
  const [cert, key] = ['cert.pem', 'key.pem'].map((name) => join(folderForTest(), name)) as [string, string];
  const create = 'req -x509 -nodes -newkey ed25519 -subj /CN=test -addext subjectAltName=IP:127.0.0.1'.split(' ');
  execFileSync(openssl, [...create, '-out', cert, '-keyout', key], { stdio: 'pipe' });
  const tls = { ca: readFileSync(cert), cert: readFileSync(cert), key: readFileSync(key), requestCert: true };
  const server = createServer(tls, (_request, response) => response.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const endpoint = { OTEL_EXPORTER_OTLP_ENDPOINT: `https://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const push = (variables: Record<string, string>): Promise<unknown> => {
    const settings = readOtlpSettings({ ...endpoint, OTEL_EXPORTER_OTLP_TIMEOUT: String(waitMs), ...variables });
    return pushByHttp(settings, systemClock)({}, new AbortController().signal);
  };
  const client = { OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE: cert, OTEL_EXPORTER_OTLP_CLIENT_KEY: key };
  expect(await push(client)).toMatchObject({ why: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
  expect(await push({ OTEL_EXPORTER_OTLP_CERTIFICATE: cert })).not.toBeNull();
  expect(await push({ OTEL_EXPORTER_OTLP_CERTIFICATE: cert, ...client })).toBeNull();
});

it('the variables alone send nothing, and a collector that never responds costs only warnings', async () => {
  const { endpoint, pushed } = await collectorForTest(() => undefined);
  const url = await targetForTest((_request, response) => response.end());
  const run = ['run', url, '--rate', '10', '--duration', '3s', ...alone];
  const environment = { OTEL_EXPORTER_OTLP_ENDPOINT: endpoint, OTEL_METRIC_EXPORT_INTERVAL: '1000' };
  expectCompleted(await tutti(run, { ...environment, OTEL_EXPORTER_OTLP_TIMEOUT: 'for another program' }));
  expect(pushed).toEqual([]);

  const ended = await tutti(run, { ...environment, OTEL_EXPORTER_OTLP_TIMEOUT: '500', OTLP_ENABLED: 'true' });
  expectCompleted(ended);
  expect(ended.stderr.match(/WARN: could not push metrics.*no response.*the last push/g)).toHaveLength(1);
});
