import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { clusterForTest, recorderForTest } from './support/for-test.ts';
import { bucketStore, statusReader } from './support/plan-stores.ts';
import { tutti } from './support/tutti.ts';

const fingerprint = (folder: string): readonly unknown[] =>
  ['.', ...readdirSync(folder, { recursive: true, encoding: 'utf8' })].map((name) => {
    const [path, stats] = [join(folder, name), statSync(join(folder, name))];
    return [name, stats.mtimeMs, stats.isFile() && createHash('sha1').update(readFileSync(path)).digest('hex')];
  });

it('one node of three gives the incomplete result: live, in the bucket, from its disk and after a restart', async (context) => {
  const [store, cluster, target] = [await bucketStore(context), await clusterForTest(3), await recorderForTest()];
  const inFolder = (name: string): string => join(cluster.directory, name);
  const start = (id: string): void => cluster.startNode(id, { ...store.flags, storage: id === 'b' ? 'level' : 'wal' });
  for (const { id } of cluster.members) start(id);
  await cluster.formed();
  const node = ['--node', cluster.member('a').api];
  const plan = `${target.plan('10m')}thresholds: [{ metric: responseTime, expect: p95 < 60s }]\n`;
  writeFileSync(inFolder('plan.yaml'), plan);
  const submitted = tutti(['submit', inFolder('plan.yaml'), '--wait', '--out', inFolder('result.json'), ...node]);
  await cluster.until('measurements', async () => (await cluster.report()).totals.requests >= 60);
  await Promise.all(['b', 'c'].map((id) => cluster.processes.kill(id, 'SIGKILL')));

  const { code, stdout, stderr } = await submitted;
  expect([code, stderr]).toEqual([122, expect.stringContaining('tutti recover')]);
  expect(stdout).toContain('INCOMPLETE: node a');
  expect(stdout).not.toMatch(/passed/i);
  const received = (await target.hits()).numbers.length;
  const expectIncomplete = (json: string): number => {
    const { run, books, thresholds, totals } = JSON.parse(json) as RunReport;
    expect([run.incomplete, books.balanced, thresholds?.[0]?.passed]).toEqual([true, true, null]);
    expect(totals.requests).toBeGreaterThan(0);
    expect(totals.requests).toBeLessThanOrEqual(received);
    return totals.requests;
  };
  const live = expectIncomplete(readFileSync(inFolder('result.json'), 'utf8'));
  const { reports = [] } = await statusReader(cluster, store)('interrupted');
  expect(reports[0]).toMatch(/^gs:\/\/results\/incomplete\/.*s\.json$/);
  expect((await store.gcs.results()).map(expectIncomplete)).toEqual([live]);

  await cluster.processes.kill('a', 'SIGKILL');
  const fromDisk = async (id: string): Promise<number> => {
    const before = fingerprint(inFolder(id));
    const read = await tutti(['result', '--json', '--data-dir', inFolder(id)]);
    expect([read.code, read.stderr, fingerprint(inFolder(id))]).toEqual([0, '', before]);
    return expectIncomplete(read.stdout);
  };
  const [stored] = await Promise.all([fromDisk('a'), fromDisk('b')]);
  expect(stored).toBeGreaterThanOrEqual(live);

  start('a');
  await cluster.until('a to respond', () => cluster.health('a'));
  const restarted = await tutti(['result', '--json', '--patience=0', ...node]);
  expect([restarted.code, expectIncomplete(restarted.stdout)]).toEqual([122, stored]);
});
