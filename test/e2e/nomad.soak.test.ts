import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'vitest';
import { waitFor } from '../../scripts/lib/wait-for.ts';
import { availableOrSkip } from '../support/available.ts';
import { openEngine } from '../support/docker/engine.ts';
import { cloneParts } from '../support/docker/open-project.ts';
import { standInImages } from '../support/docker/stand-ins.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { clients, startNomad } from '../support/nomad/cluster.ts';
import { findNomad } from '../support/nomad/find.ts';
import { previousRelease, releaseOrSkip } from '../support/releases.ts';
import { Unsupported } from '../support/unavailable.ts';
import {
  checkOutPrevious,
  type Deployment,
  expectUpgrade,
  folderForTest,
  planFor,
  upgradeCommands,
} from './support/upgrade.ts';

const timeout = buildTimeoutMs + 1_200_000;
const jobFile = 'examples/deploy/tutti.nomad.hcl';
/** The manual's names. */
const [oldImage, image] = ['registry.example/tutti:1', 'registry.example/tutti:2'];
const shop = 'http://127.0.0.1:18080';

it("the manual upgrades Nomad's job, whose plan in Consul does not run again", { timeout }, async (test) => {
  await releaseOrSkip(test, previousRelease);
  await availableOrSkip(test, findNomad);
  const engine = await availableOrSkip(test, openEngine);
  test.onTestFinished(() => engine.close(), timeout);
  await availableOrSkip(test, () =>
    engine.isOurs ? Promise.resolve() : Promise.reject(new Unsupported('Nomad gets only a Docker engine of its own')),
  );
  const [folder, oldClone] = [folderForTest(), folderForTest()];
  await checkOutPrevious(oldClone, cloneParts);
  const base = `NODE_IMAGE=${(await standInImages(engine)).NODE_IMAGE}`;
  for (const [name, clone] of Object.entries({ [oldImage]: oldClone, [image]: '.' }))
    await engine.docker('build', '--network=host', '--build-arg', base, '--tag', name, clone);
  const startShop = ['--entrypoint=node', image, '/app/examples/shop/server.ts', new URL(shop).host];
  const container = (await engine.docker('run', '--detach', '--network=none', '--no-healthcheck', ...startShop)).trim();
  const nomad = await startNomad(engine, container, folder);
  test.onTestFinished(async ({ task }) => {
    if (task.result?.state === 'fail') process.stderr.write(`${nomad.lastWords()}\n`);
    await nomad.stop();
    const left = (await engine.docker('ps', '--all', '--quiet')).split('\n').filter(Boolean);
    await engine.docker('rm', '--force', '--volumes', ...left);
  }, timeout);

  // The shop's container stands in for the clients' hosts, and all share the cores of a small machine.
  const writeJob = (source: string): void =>
    writeFileSync(
      join(folder, 'tutti.nomad.hcl'),
      readFileSync(source, 'utf8')
        .replace(/(network_mode += )"host"/, `$1"container:${container}"`)
        .replace(/^ *ports += .*\n/m, '')
        .replace(/cores += 2/, 'cpu = 500')
        .replace(
          /^ *env \{\n/m,
          '$&GENERATORS = "1"\nCLUSTER_CONFIG_TIMEOUT_SECS = "120"\nCONSUL_CONFIG_WATCH = "true"\n',
        ),
    );
  const get = async <Answer>(request: string): Promise<Answer> =>
    JSON.parse(await nomad.shell(`curl --silent --show-error --fail --noproxy '*' ${request}`)) as Answer;
  const deployment: Deployment = {
    size: 3,
    get: (path) =>
      get(`--oauth2-bearer "$(nomad var get -item=api_token nomad/jobs/tutti)" http://${clients.a}:8080${path}`),
    until: (what, check) => waitFor(what, 240_000, check),
    submit(duration) {
      writeFileSync(join(folder, 'plan.yaml'), planFor(shop, duration));
      return nomad.shell('consul kv put loadtest/config @plan.yaml');
    },
    received: async () => (await get<Record<string, number>>(`${shop}/stats`))['GET /products']!,
  };
  writeJob(join(oldClone, jobFile));
  await nomad.shell(/nomad var put .*/.exec(readFileSync(jobFile, 'utf8'))![0]);
  await nomad.shell(`nomad job run -var image=${oldImage} tutti.nomad.hcl`);
  await expectUpgrade(deployment, () => {
    writeJob(jobFile);
    return nomad.shell(upgradeCommands('Nomad'));
  });
});
