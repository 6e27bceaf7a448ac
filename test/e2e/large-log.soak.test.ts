import { once } from 'node:events';
import { cpSync, statSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { assertReplayed, importLog } from '../support/imported-log.ts';
import { expectCompleted } from './support/completed-run.ts';
import { clusterForTest } from './support/for-test.ts';
import { tutti } from './support/tutti.ts';

it('a log whose data cannot travel with its plan runs on a cluster, in the way that the import names', async () => {
  const received: string[] = [];
  const server = createServer((request, response) => response.end(String(received.push(request.url!))));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const cluster = await clusterForTest(3);
  const { planFile, dataFile, printed, paths } = await importLog({
    name: 'large',
    folder: cluster.directory,
    baseUrl: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    seconds: 60,
    query: `?q=${'red+lamp+'.repeat(280)}`,
  });
  expect(statSync(dataFile).size).toBeGreaterThan(4 * 1024 * 1024);
  expect(printed).toContain('CLUSTER_FILES_DIR');

  for (const { id } of cluster.members) {
    const folder = join(cluster.directory, `files-${id}`);
    cpSync(dataFile, join(folder, basename(dataFile)));
    cluster.startNode(id, {}, { CLUSTER_FILES_DIR: folder });
  }
  await cluster.formed();
  await cluster.makeLeader('a');
  const options = ['--var', 'speed=6', '--wait', '--json', '--node', cluster.member('b').api];
  const report = expectCompleted(await tutti(['submit', planFile, ...options]));
  assertReplayed(paths, received, report);
  expect(report.run.plannedDurationMs).toBe(10_000);
});
