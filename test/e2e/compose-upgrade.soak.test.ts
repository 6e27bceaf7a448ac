import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'vitest';
import { ClusterClient } from '../../node/src/cli/cluster/client.ts';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { availableOrSkip } from '../support/available.ts';
import { hostAddress, openEngine } from '../support/docker/engine.ts';
import { cloneParts, openProject } from '../support/docker/open-project.ts';
import { standInImages } from '../support/docker/stand-ins.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { previousRelease, releaseOrSkip } from '../support/releases.ts';
import {
  checkOutPrevious,
  type Deployment,
  expectUpgrade,
  folderForTest,
  planFor,
  startTarget,
  upgradeCommands,
} from './support/upgrade.ts';

const timeout = buildTimeoutMs + 1_200_000;

it.for<[string, string[]]>([
  ['consul', ['tutti']],
  ['static', ['node-a', 'node-b', 'node-c']],
  ['gcs', ['gcs-a', 'gcs-b', 'gcs-c']],
  ['heal', []],
])('the manual upgrades the profile %s of the previous release', { timeout }, async ([profile, services], test) => {
  await releaseOrSkip(test, previousRelease);
  const engine = await availableOrSkip(test, openEngine);
  test.onTestFinished(() => engine.close(), timeout);
  const directory = folderForTest();
  const images = engine.isOurs ? await standInImages(engine) : null;
  const project = await openProject(engine, { profiles: [], images, directory, signal: test.signal });
  test.onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail')
      process.stderr.write(await project.run('--profile', profile, 'logs', '--tail=30'));
    await project.down();
  }, timeout);
  const emptyClone = (): void => {
    for (const part of cloneParts) rmSync(join(directory, part), { recursive: true });
  };
  emptyClone();
  await checkOutPrevious(directory, cloneParts);
  await project.run('--profile', profile, 'up', '--detach', '--build');

  const { baseUrl, paths } = await startTarget(await hostAddress(engine));
  const client = async (): Promise<ClusterClient> => {
    const containers = await (profile === 'heal' ? project.nodesOfApiServer() : project.containers(services));
    const nodes = containers.map(({ ports }) => `http://127.0.0.1:${ports.get('8080/tcp')!}`);
    return new ClusterClient({ nodes, token: null, patienceMs: 30_000 });
  };
  const deployment: Deployment = {
    size: 3,
    get: async (path) => (await client()).get(path),
    until: (what, check) => waitFor(what, 240_000, check),
    async submit(duration) {
      const plan = planFor(baseUrl.replace(/\/\/.*:/, '//host.docker.internal:'), duration);
      const headers = { 'content-type': 'application/yaml', 'idempotency-key': duration };
      if (profile !== 'consul') return (await client()).post('/config', headers, plan);
      writeFileSync(join(directory, 'plan.yaml'), plan);
      return project.shell('docker compose exec -T consul consul kv put loadtest/config - <plan.yaml');
    },
    received: () => Promise.resolve(paths.length),
  };
  const commands =
    profile === 'heal'
      ? upgradeCommands('The api-server')
      : upgradeCommands('Docker Compose')
          .replace('kill tutti', `kill ${services.join(' ')}`)
          .replaceAll('docker compose', profile === 'consul' ? '$&' : `$& --profile ${profile}`);
  await expectUpgrade(deployment, () => {
    emptyClone();
    for (const part of cloneParts) cpSync(part, join(directory, part), { recursive: true });
    return project.shell(commands);
  });
});
