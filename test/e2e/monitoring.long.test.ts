import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { exitCodes } from '../../node/src/lib/exit-codes.ts';
import type { RunProgress } from '../../node/src/load/result/progress.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { availableOrSkip } from '../support/available.ts';
import { endWithUs } from '../support/end-with-us.ts';
import { findDebianProgram } from '../support/find-program.ts';
import { freePorts } from '../support/ports.ts';
import type { TestCluster } from './support/cluster.ts';
import { clusterForTest } from './support/for-test.ts';
import { planFile } from './support/plan-file.ts';
import { bucketStore } from './support/plan-stores.ts';
import { askPrometheus } from './support/prometheus.ts';
import { Started } from './support/started.ts';
import { tutti } from './support/tutti.ts';
import { tuttiPath } from '../support/tutti-path.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-monitoring-'));
const target = { requests: 0, setups: 0, failsScrapes: false, onRequest: (): void => {} };
/** While this is pending, the front of Prometheus holds back its answers, as a source with a delay would. */
let held: Promise<unknown> | undefined;
let prometheus: { readonly address: string; readonly child: ChildProcess } | undefined;

const server = createServer(({ url = '' }, response) => {
  if (url.startsWith('/api/')) {
    void Promise.resolve(held).then(async () => {
      const answer = await fetch(`http://${prometheus!.address}${url}`);
      response.writeHead(answer.status).end(await answer.text());
    });
    return;
  }
  if (url === '/setup') target.setups++;
  if (url === '/') target.requests++;
  if (url === '/') target.onRequest();
  response.writeHead(url === '/metrics' && target.failsScrapes ? 503 : 200, {
    'content-type': 'text/plain; version=0.0.4',
  });
  response.end(`served{kind="all"} ${target.requests}\nserved{kind="none"} 0\n`);
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;

beforeEach(async (context) => {
  const program = await availableOrSkip(context, () => findDebianProgram('prometheus', 'prometheus'));
  Object.assign(target, { requests: 0, setups: 0, failsScrapes: false, onRequest: () => {} });
  held = undefined;
  if (prometheus === undefined) {
    const [address, config] = [`127.0.0.1:${(await freePorts(1))[0]}`, join(directory, 'prometheus.yml')];
    writeFileSync(
      config,
      `scrape_configs: [{ job_name: a, scrape_interval: 2s, static_configs: [targets: ['${host}']] }]`,
    );
    const flags = [
      `--config.file=${config}`,
      `--storage.tsdb.path=${directory}/data`,
      `--web.listen-address=${address}`,
    ];
    prometheus = { address, child: spawn(program, flags, { stdio: 'ignore' }) };
    endWithUs(prometheus.child);
  }
  await waitFor('a scrape', 60_000, async () => (await askPrometheus(prometheus!.address, 'sum(served)', ''))[0] === 0);
}, 90_000);
afterAll(async () => {
  server.closeAllConnections();
  server.close();
  if (prometheus?.child.kill('SIGKILL')) await once(prometheus.child, 'exit');
  rmSync(directory, { recursive: true, force: true });
});

const planText = ({ query = 'served', limit = 20, delay = '2m' } = {}): string => `
config: { baseUrl: 'http://${host}', duration: 4s }
load: { model: rps, target: 5 }
monitoring: { prometheus: 'http://${host}', delay: ${delay} }
metrics: { served: { query: '${query}' } }
setup: [request: { path: /setup }]
scenarios: [{ name: s, steps: [request: { path: / }] }]
thresholds: [{ metric: served, expect: max < ${limit} }]
`;
const runOf = (text: string): readonly string[] => [
  'run',
  planFile(directory, text),
  '--json',
  '--metrics-addr',
  'none',
  '--generators',
  '1',
];

/** From the first request of the load on, Prometheus answers only after a call of the returned function. */
function holdAnswers(): () => void {
  const { promise, resolve } = Promise.withResolvers<null>();
  target.onRequest = () => void (held = promise);
  onTestFinished(() => resolve(null));
  return () => resolve(null);
}

const waitsForMetrics = (cluster: TestCluster): Promise<unknown> =>
  cluster.until(
    'the wait for the metrics',
    async () => 'metricsDueInMs' in (await cluster.client.get<RunProgress>('/run')),
  );

const ended = { passed: false, missing: 'the wait for its values was ended' };

it('fails by a value that only the scrape after the load has', async () => {
  const { code, stdout } = await tutti(runOf(planText()));
  const report = JSON.parse(stdout) as RunReport;
  expect(report.thresholds).toMatchObject([{ actual: 20, series: 'served{kind="all"}', passed: false }]);
  expect([code, report.thresholds![0]!.missing]).toEqual([exitCodes.thresholdsFailed, undefined]);
});

it('does not pass if the target stops serving its metrics under load', async () => {
  target.onRequest = () => void (target.failsScrapes = true);
  const report = JSON.parse((await tutti(runOf(planText({ limit: 100, delay: '3s' })))).stdout) as RunReport;
  expect(report).toMatchObject({
    totals: { requests: 20 },
    thresholds: [{ passed: false, missing: expect.any(String) as string }],
  });
});

it('refuses a wrong query before the setup, and `try` says so', async () => {
  const text = planText({ query: 'sum(served' });
  const { code, stderr } = await tutti(runOf(text));
  expect([code === 0, target.setups, target.requests]).toEqual([false, 0, 0]);
  expect(stderr).toMatch(/the metric served cannot be read: .*parse error/s);
  const tried = await tutti(['try', planFile(directory, text)]);
  expect([tried.code, tried.stdout]).toEqual([exitCodes.unexpected, expect.stringContaining('parse error')]);
});

it('keeps the result after Ctrl-C during the wait', async () => {
  holdAnswers();
  const started = new Started([
    tuttiPath,
    ...runOf(planText({ limit: 100 })).filter((each) => each !== '--json'),
    '--out',
    join(directory, 'r.json'),
  ]);
  onTestFinished(() => started.killGroup());
  await started.says("waiting for the target's metrics");
  started.signalGroup('SIGINT');
  expect(await started.closed).toBe(exitCodes.thresholdsFailed);
  expect(started.stdout).toContain(ended.missing);
});

it('in a cluster: a refusal, a stop during the wait, and the death of the leader', { timeout: 240_000 }, async () => {
  const cluster = await clusterForTest(3);
  for (const { id } of cluster.members) cluster.startNode(id);
  await cluster.formed();

  await cluster.submit(planText({ query: 'sum(served' }), 'wrong');
  expect((await cluster.runReaches('aborted')).reason).toContain('parse error');
  expect([target.setups, target.requests]).toEqual([0, 0]);

  let release = holdAnswers();
  await cluster.submit(planText({ limit: 100 }), 'stopped');
  await waitsForMetrics(cluster);
  expect(await cluster.stopRun()).toMatchObject({
    run: { ended: 'completed' },
    totals: { requests: 20 },
    thresholds: [ended],
  });
  release();

  release = holdAnswers();
  await cluster.submit(planText({ limit: 40 }), 'killed');
  await waitsForMetrics(cluster);
  const leader = await cluster.leader();
  await cluster.processes.kill(leader, 'SIGKILL');
  release();
  await cluster.runReaches('finished');
  const report = await cluster.report();
  expect(report.thresholds).toMatchObject([{ actual: 40, passed: false }]);
  expect(report.thresholds![0]).not.toHaveProperty('missing');
  cluster.startNode(leader);
  for (const { id, api } of cluster.members) {
    // Each node builds this view from its own replica.
    const shown = await cluster.until(`the result on ${id}`, async () => {
      const { run } = (await (await fetch(`http://${api}/live`)).json()) as { run: { report: RunReport } };
      return run.report.run.id === report.run.id && run.report.run.state === 'finished' && run.report;
    });
    expect([shown.metrics, shown.thresholds]).toEqual([report.metrics, report.thresholds]);
  }
});

it('saves the result if all nodes shut down during the wait', { timeout: 240_000, tags: 'soak' }, async (context) => {
  const [cluster, store] = [await clusterForTest(3), await bucketStore(context)];
  for (const { id } of cluster.members) cluster.startNode(id, store.flags, { CLUSTER_SHUTDOWN_SECS: '60' });
  await cluster.formed();
  holdAnswers();
  await store.put('plan.yaml', planText({ limit: 100 }));
  await waitsForMetrics(cluster);
  await Promise.all(cluster.members.map(({ id }) => cluster.processes.kill(id, 'SIGTERM')));
  const results = (await store.gcs.results()).map((text) => JSON.parse(text) as RunReport);
  const thresholds = [{ passed: false, missing: expect.stringContaining('shut down') as string }];
  expect(results).toMatchObject([{ run: { ended: 'completed' }, totals: { requests: 20 }, thresholds }]);
});
