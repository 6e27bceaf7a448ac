import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { clusterForTest, recorderForTest } from './support/for-test.ts';
import { bucketStore, consulStore, statusReader } from './support/plan-stores.ts';
import { Started } from './support/started.ts';

it('submit --wait outlasts a restart of all nodes if the run may resume', async () => {
  const [cluster, target] = [await clusterForTest(1), await recorderForTest()];
  const flags = { 'resume-within-secs': '300' };
  cluster.startNode('a', flags);
  await cluster.formed();
  const plan = join(cluster.directory, 'plan.yaml');
  writeFileSync(plan, target.plan('10m'));
  const command = new Started([
    'node/bin/tutti',
    'submit',
    plan,
    '--wait',
    '--json',
    '--node',
    cluster.member('a').api,
  ]);
  onTestFinished(() => command.killGroup());
  await cluster.runReaches('running', 3_000);
  await cluster.processes.kill('a', 'SIGKILL');
  await command.says('the run resumes if the nodes are back within 5m');
  const before = (await target.hits()).numbers.length;
  cluster.startNode('a', flags);
  await cluster.until('more load', async () => (await target.hits()).numbers.length > before);
  const { books } = await cluster.stopRun();
  expect([await command.closed, (JSON.parse(command.stdout) as RunReport).books]).toEqual([105, books]);
});

it.for([
  ['Consul', 'waits', consulStore],
  ['the bucket', 'shuts down', bucketStore],
] as const)('%s gets the record of a survivor that %s, and later the real end', async ([, action, open], context) => {
  const [store, cluster, target] = [await open(context), await clusterForTest(3), await recorderForTest()];
  const start = (id: string): void =>
    cluster.startNode(id, { ...store.flags, 'resume-within-secs': '300' }, store.environment);
  const next = statusReader(cluster, store);
  for (const { id } of cluster.members) start(id);
  await cluster.formed();
  await store.put('plan.yaml', target.plan('10m'));
  const { run } = await next('started');
  await cluster.until('measurements', async () => (await cluster.report()).totals.requests >= 60);
  await Promise.all(['b', 'c'].map((id) => cluster.processes.kill(id, 'SIGKILL')));
  if (action === 'shuts down') await cluster.processes.kill('a', 'SIGTERM');
  const record = await next('interrupted');
  expect([record.run, record.exitCode, record.message]).toEqual([run, undefined, expect.stringMatching(/^Incomplete/)]);

  for (const id of ['b', 'c']) start(id);
  await cluster.leader();
  await cluster.until('new shares', async () => (await cluster.report()).nodes.length > 3);
  await cluster.stopRun();
  expect(await next('ended')).toMatchObject({ run, exitCode: 105 });
});
