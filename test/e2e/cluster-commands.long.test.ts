import { expect, it, onTestFinished } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { openServer } from '../integration/load/generator/run-iterations.ts';
import { availableOrSkip } from '../support/available.ts';
import { findFakeGcs } from '../support/gcs/find.ts';
import { FakeGcsServer } from '../support/gcs/server.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { collectorForTest } from './support/collector.ts';
import { clusterForTest } from './support/for-test.ts';
import { planFile, smallPlan } from './support/plan-file.ts';
import { tutti } from './support/tutti.ts';

const timeout = buildTimeoutMs + 240_000;

it('reload and capacity change only one of several loads', { timeout }, async (context) => {
  const gcs = await FakeGcsServer.start(await availableOrSkip(context, findFakeGcs));
  onTestFinished(() => gcs.stop());
  const paths: string[] = [];
  const { url, close } = await openServer((request, response) => response.end(String(paths.push(request.url!))));
  onTestFinished(close);
  const cluster = await clusterForTest(3);
  const planWith = (editors: number): string => `version: '1.0'
config: { baseUrl: '${url}', duration: 10m }
profiles: { night: { editors: ${editors} } }
scenarios:
  - { name: read, load: { model: rps, target: 10 }, steps: [request: { method: GET, path: /read }] }
  - name: edit
    load: { model: concurrent, users: '\${editors}', pacing: 1s }
    steps: [request: { method: GET, path: '/edit/\${user}' }]`;
  await gcs.upload('plan.yaml', planWith(1));
  const source = { 'gcs-config-bucket': 'plans', 'gcs-config-object': 'plan.yaml', 'gcs-api-endpoint': gcs.endpoint };
  for (const { id } of cluster.members)
    cluster.startNode(id, { ...source, 'config-source': 'gcs', 'config-profile': 'night' });
  const nodes = ['--node', cluster.members.map(({ api }) => api).join(), '--patience', '120', '--json'];
  const expectCounted = ({ loads }: RunReport): void =>
    expect(loads!.map(({ totals }) => totals.requests)).toEqual(
      loads!.map(({ name }) => paths.filter((path) => path.includes(name)).length),
    );

  await cluster.until('the first editor', () => paths.includes('/edit/0'));
  await gcs.upload('plan.yaml', planWith(4));
  const { stdout, stderr } = await tutti(['reload', ...nodes]);
  expect(stdout, stderr).toContain('"changed"');
  await cluster.until('all editors', () => new Set(paths).size === 5);
  const reloaded = await cluster.stopRun();
  expect(reloaded.loadChanges).toMatchObject([{ load: 'edit', workers: 4 }]);
  expectCounted(reloaded);

  const file = planFile(cluster.directory, planWith(4));
  const search = await tutti([
    'capacity',
    file,
    ...'--profile night --load edit --min 6 --max 6 --duration 5s'.split(' '),
    ...nodes,
  ]);
  const { run, loads } = await cluster.report();
  expect(search.stdout, search.stderr).toContain(run.id);
  const { runs } = JSON.parse(search.stdout) as { runs: { ratePerSecond: number }[] };
  expect(loads!.map(({ load }) => parseFloat(load))).toEqual([10, runs.at(-1)!.ratePerSecond]);
});

it('submit and watch say that the last push has failed', async () => {
  const { endpoint } = await collectorForTest((response) => response.writeHead(503, { 'retry-after': '1' }).end());
  const cluster = await clusterForTest(2);
  for (const { id } of cluster.members)
    cluster.startNode(id, {}, { OTLP_ENABLED: 'true', OTEL_EXPORTER_OTLP_ENDPOINT: endpoint });
  await cluster.formed();
  const follower = cluster.member((await cluster.leader()) === 'a' ? 'b' : 'a');
  for (const command of [['submit', planFile(cluster.directory, smallPlan), '--wait'], ['watch']]) {
    const { stderr } = await tutti([...command, '--node', follower.api, '--patience', '120', '--quiet']);
    expect(stderr).toMatch(/warning: could not push metrics .*503.*the last push/);
  }
});
