import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { HealingCluster } from '../../scripts/lib/healing-cluster.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { outputOf } from '../apps/support/install.ts';
import { availableOrSkip } from '../support/available.ts';
import { endWithUs } from '../support/end-with-us.ts';
import { freePortRange } from '../support/ports.ts';
import { previousRelease, releaseOrSkip } from '../support/releases.ts';
import { findSystemd, SystemdMachine } from '../support/systemd/machine.ts';
import {
  type Deployment,
  expectUpgrade,
  folderForTest,
  planFor,
  startTarget,
  upgradeCommands,
} from './support/upgrade.ts';

const timeout = 900_000;
const until: Deployment['until'] = (what, check) => waitFor(what, 180_000, check);

it(
  'a new api-server brings back the cluster of the previous release, with the same hosts',
  { timeout },
  async (context) => {
    const released = await releaseOrSkip(context, previousRelease);
    const [port, { baseUrl, paths }] = [await freePortRange(21), await startTarget()];
    const cluster = new HealingCluster(`127.0.0.1:${port}`);
    context.onTestFinished(() => cluster.stop());
    const settings = {
      API_SERVER_FIRST_CLUSTER_PORT: String(port + 1),
      API_SERVER_FIRST_API_PORT: String(port + 11),
      CLUSTER_CONFIG_TIMEOUT_SECS: '120',
    };
    const headers = { 'content-type': 'application/yaml' };
    const deployment: Deployment = {
      size: 3,
      until,
      get: async (path) => (await cluster.nodes()).get(path),
      submit: async (duration) =>
        (await cluster.nodes()).post(
          '/config',
          { ...headers, 'idempotency-key': duration },
          planFor(baseUrl, duration),
        ),
      received: () => Promise.resolve(paths.length),
    };
    endWithUs(cluster.launch(settings, released));
    await expectUpgrade(deployment, async () => {
      await cluster.processes.kill('api-server', 'SIGTERM');
      endWithUs(cluster.launch(settings));
    });
    expect(cluster.stored().map(({ id }) => id)).toEqual(['node-1', 'node-2', 'node-3']);
  },
);

it('the manual upgrades a node under systemd', { timeout }, async (context) => {
  await availableOrSkip(context, findSystemd);
  const released = await releaseOrSkip(context, previousRelease);
  const clone = folderForTest();
  const parts = ['package.json', 'node', 'node_modules', 'proto'];
  const install = async (source: string): Promise<void> => {
    for (const part of parts) rmSync(join(clone, part), { recursive: true, force: true });
    await outputOf(['cp', '--archive', ...parts.map((part) => join(source, part)), clone]);
  };
  await outputOf(['cp', '--archive', '--parents', 'examples/shop', clone]);
  await outputOf(['chmod', 'a+rx', clone]);
  await install(join(released, '../../..'));
  const settings = readFileSync('examples/deploy/systemd/tutti.env', 'utf8')
    .replace(/^(CLUSTER_NODES=[^,]*).*$/m, '$1')
    .replaceAll('10.0.0.1', '127.0.0.1');
  const token = 'another sixteen characters';
  const etc = {
    'tutti/tutti.env': `${settings}CLUSTER_CONFIG_TIMEOUT_SECS=120\n`,
    'tutti/cluster-secret': 'sixteen characters and more',
    'tutti/api-token': token,
  };
  const machine = await SystemdMachine.boot(readFileSync('examples/deploy/systemd/tutti.service', 'utf8'), etc, clone);
  context.onTestFinished(() => machine.turnOff());
  const curl = async <Answer>(...args: readonly string[]): Promise<Answer> =>
    JSON.parse(await machine.run('curl', '--silent', '--fail', '--noproxy', '*', ...args)) as Answer;
  const shop = 'http://127.0.0.1:18080';
  await until('the node', () => curl('http://127.0.0.1:8080/health'));
  const startShop = '/opt/tutti/node_modules/.bin/node /opt/tutti/examples/shop/server.ts 127.0.0.1:18080';
  await machine.run('sh', '-c', `${startShop} >/dev/null 2>&1 &`);
  await until('the shop', () => curl(`${shop}/stats`));
  const authorized = ['--header', `Authorization: Bearer ${token}`];
  const post = [...authorized, '--header', 'Content-Type: application/yaml'];
  const deployment: Deployment = {
    size: 1,
    until,
    get: (path) => curl(...authorized, `http://127.0.0.1:8080${path}`),
    submit: (duration) => curl(...post, '--data-binary', planFor(shop, duration), 'http://127.0.0.1:8080/config'),
    received: async () => (await curl<Record<string, number>>(`${shop}/stats`))['GET /products']!,
  };
  const [stop, start] = upgradeCommands('Your own machines').trimEnd().split('\n');
  await expectUpgrade(deployment, async () => {
    await machine.run('sh', '-ec', stop!);
    await install('.');
    await machine.run('sh', '-ec', start!);
  });
});
