import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { closeAll, http } from '../integration/load/generator/a-client.ts';
import { line } from '../unit/import/logs.ts';
import { expectCompleted } from './support/completed-run.ts';
import { availableOrSkip } from '../support/available.ts';
import { findFakeGcs } from '../support/gcs/find.ts';
import { FakeGcsServer } from '../support/gcs/server.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { TestCluster } from './support/cluster.ts';
import { startConsul } from './support/consul.ts';
import { type Ended, tutti } from './support/tutti.ts';

afterEach(closeAll);

const requests = 1_000;

describe.each([
  ['too large for Consul', 600],
  ['too large to travel with the plan', 5_000],
])('the advice for a data file that is %s', { timeout: buildTimeoutMs + 120_000 }, (advice, pathLength) => {
  it.for(['tutti run', 'Consul', 'a bucket'])('works with %s', async (way, context) => {
    const received: string[] = [];
    const port = await http(({ url }, response) => response.end(String(received.push(url!))));
    const cluster = await TestCluster.prepare(3);
    onTestFinished(() => cluster.stop());
    const folder = join(cluster.directory, 'plans');
    const [log, plan] = [join(folder, 'access.log'), join(folder, 'plan.yaml')];
    const paths = Array.from({ length: requests }, (_, n) => `/items/${n}?q=${'a'.repeat(pathLength)}`);
    mkdirSync(folder);
    writeFileSync(log, paths.map((path, n) => line(n % 5, path)).join(''));
    const imported = await tutti(['import', log, '--base-url', `http://127.0.0.1:${port}`, '--out', plan]);
    expect(imported.stderr).toContain(advice);

    async function runOnNodes(flags: Record<string, string>, upload: () => Promise<unknown>): Promise<Ended> {
      for (const { id } of cluster.members) cluster.startNode(id, flags);
      await cluster.formed();
      await upload();
      return tutti(['reload', '--wait', '--json', '--node', `http://${cluster.members[0]!.api}`]);
    }
    let ended: Ended;
    if (way === 'Consul') {
      const consul = await startConsul(context);
      onTestFinished(() => consul.stop());
      // Compose mounts PLAN_DIR as this folder.
      const flags = { 'config-source': 'consul-kv', 'consul-addr': consul.address, 'files-dir': folder };
      ended = await runOnNodes(flags, () => consul.cli(['kv', 'put', 'loadtest/config', `@${plan}`]));
    } else if (way === 'a bucket') {
      const gcs = await FakeGcsServer.start(await availableOrSkip(context, findFakeGcs));
      onTestFinished(() => gcs.stop());
      const flags = {
        'config-source': 'gcs',
        'gcs-config-bucket': 'plans',
        'gcs-config-object': 'plan.yaml',
        'gcs-api-endpoint': gcs.endpoint,
      };
      await gcs.upload('plan.csv', readFileSync(join(folder, 'plan.csv'), 'utf8'));
      ended = await runOnNodes(flags, () => gcs.upload('plan.yaml', readFileSync(plan, 'utf8')));
    } else ended = await tutti(['run', plan, '--json', '--metrics-addr', 'none']);

    // On a busy machine, generators drop iterations and the cluster can lose its leader. The result counts both.
    const { dropped, notFired } = expectCompleted(ended).books;
    expect(dropped + notFired).toBeLessThan(requests);
    expect(received.length).toBe(requests - dropped - notFired);
    expect(paths.filter((path) => received.includes(path)).length).toBe(received.length);
  });
});
