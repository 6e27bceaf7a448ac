import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, it, type TestContext } from 'vitest';
import { availableOrSkip } from '../support/available.ts';
import { chartFolder, manifestFile } from '../support/kubernetes/chart.ts';
import { type Kubernetes, startKubernetes } from '../support/kubernetes/cluster.ts';
import { loadTuttiImage } from '../support/kubernetes/images.ts';
import { createNamespace } from '../support/kubernetes/namespace.ts';
import { startTarget, type Target } from '../support/kubernetes/target.ts';
import { lockTimeoutMs } from '../support/machine-lock.ts';
import { previousRelease, releaseOrSkip } from '../support/releases.ts';
import { StandingCluster } from './support/standing-cluster.ts';
import { checkOutPrevious, type Deployment, expectUpgrade, folderForTest, upgradeCommands } from './support/upgrade.ts';

const timeout = lockTimeoutMs + 1_200_000;
/** The manual's names. */
const [oldImage, image] = ['registry.example/tutti:1', 'registry.example/tutti:2'];
const upgrade = `helm upgrade tutti ${chartFolder} --reuse-values --set`;
// All pods share a small, busy machine.
const install = `helm install tutti ${chartFolder} --set image=${image},resources.requests.cpu=200m,resources.requests.memory=100Mi,env.CLUSTER_TIMINGS=wan,env.CLUSTER_CONFIG_TIMEOUT_SECS=120`;

let started: Kubernetes | undefined;
afterAll(() => started?.stop());

async function prepare(
  context: TestContext,
): Promise<{ kubernetes: Kubernetes; cluster: StandingCluster; target: Target }> {
  if (started === undefined) {
    started = await availableOrSkip(context, startKubernetes);
    await loadTuttiImage(started.images, image);
  }
  const kubernetes = started;
  const [namespace, target] = await Promise.all([createNamespace(kubernetes), startTarget(kubernetes)]);
  context.onTestFinished(() => namespace.delete());
  context.onTestFinished(() => target.stop());
  return { kubernetes, cluster: new StandingCluster(namespace), target };
}

/** Waits until the latest requests come from exactly the pods that exist now, and all of them are members. */
async function expectSenders(cluster: StandingCluster, target: Target, count: number): Promise<void> {
  await cluster.until(`load from ${count} pods`, async () => {
    const pods = await cluster.shell(`kubectl get pods -o jsonpath='{.items[*].status.podIP}'`);
    const senders = new Set((await target.hits()).slice(-60).map(({ address }) => address));
    expect([senders.size, senders]).toEqual([count, new Set(pods.split(' '))]);
  });
  await cluster.hasMembers(count);
}

it(
  'a run loses nothing while the chart goes to five nodes and back, and loses a volume',
  { timeout },
  async (context) => {
    const { cluster, target } = await prepare(context);
    await cluster.shell(install);
    const { cluster_id } = await cluster.hasMembers(3);
    await cluster.call('/config', target.plan('20m', 20));
    await expectSenders(cluster, target, 3);
    for (const nodes of [5, 3]) {
      await cluster.shell(`${upgrade} nodes=${nodes}`);
      await expectSenders(cluster, target, nodes);
    }
    await cluster.replace('pvc/data-tutti-1 pod/tutti-1');
    await expectSenders(cluster, target, 3);
    await cluster.call('/stop', '');
    const { books, nodes } = await cluster.result();
    const paths = (await target.hits()).map(({ path }) => path);
    await context.annotate(`the target counted ${paths.length} of ${books.planned} requests`);
    expect(books).toMatchObject({
      fired: paths.length,
      answered: new Set(paths).size,
      lost: 0,
      notFired: 0,
      failed: 0,
    });
    // Scaling has restarted no node.
    expect(
      nodes
        .map(({ node }) => node.at(-1)!)
        .sort()
        .join(''),
    ).toBe('011234');
    expect(await cluster.hasMembers(3)).toMatchObject({ cluster_id });

    await expect(cluster.shell(`${upgrade} nodes=5,voters=5`)).rejects.toThrow('has 3 voters');
    await cluster.shell('helm uninstall tutti; kubectl delete pvc -l app.kubernetes.io/name=tutti');
    await cluster.until('an empty namespace', async () => expect(await cluster.namespace.objects()).toEqual([]));
  },
);

it('a run outlives all pods, and the manual recovers its result from the last volume', { timeout }, async (context) => {
  const { cluster, target } = await prepare(context);
  await cluster.shell(install);
  await cluster.hasMembers(3);
  await cluster.call('/config', target.plan('20m', 20));
  await expectSenders(cluster, target, 3);
  await cluster.replace('pods tutti-0 tutti-1 tutti-2');
  await expectSenders(cluster, target, 3);
  await cluster.call('/stop', '');
  const { books, run, verdict } = await cluster.result();
  const paths = (await target.hits()).map(({ path }) => path);
  await context.annotate(`the target counted ${paths.length} of ${books.planned}: ${verdict.reasons.join('; ')}`);
  expect([run.ended, verdict.kind, books.balanced]).toEqual(['stopped', 'degraded', true]);
  expect(new Set(paths).size).toBe(paths.length);
  expect(paths.length).toBeGreaterThanOrEqual(books.fired);
  expect(paths.length).toBeLessThanOrEqual(books.fired + books.lost);

  await cluster.replace('pvc/data-tutti-0 pvc/data-tutti-1 pod/tutti-0 pod/tutti-1');
  await cluster.shell(/^kubectl debug [^`]*/m.exec(await readFile('docs/reference/operation.md', 'utf8'))![0]);
  await cluster.hasMembers(3);
  expect((await cluster.result()).books).toEqual(books);
});

it('a node knows the limits of its container', { timeout }, async (context) => {
  const { cluster, target } = await prepare(context);
  await cluster.shell(
    `${install},nodes=1,voters=1,resources.limits.cpu=200m,resources.limits.memory=200Mi,env.GENERATORS=2`,
  );
  await cluster.until('a refusal', async () =>
    expect(await cluster.shell('kubectl logs tutti-0')).toMatch(/limit is 200 MiB, .* or lower GENERATORS/),
  );
  await cluster.shell(`${upgrade} resources.limits.memory=512Mi,env.GENERATORS=`);
  await cluster.replace('pod/tutti-0');
  await cluster.hasMembers(1);
  const users = target
    .plan('10s')
    .replace(/^load: .*/m, 'load: { model: concurrent }')
    .replace('duration', 'workers: 50000, duration');
  await cluster.call('/config', users);
  expect((await cluster.result()).run.ended).toMatch(/limit is 512 MiB, .* or add nodes/);
  await cluster.call('/config', target.plan('10s', 5_000));
  const { nodes, verdict } = await cluster.result();
  await context.annotate(JSON.stringify(verdict));
  expect(nodes[0]!.usage).toMatchObject({ generators: 1, throttling: { limitCores: 0.2 } });
  expect(JSON.stringify(verdict)).toContain("throttled by its container's CPU limit of 0.2 cores");
});

/** Loads the image of the previous release, and writes its examples into `folder`. */
async function prepareUpgrade(
  context: TestContext,
  size: number,
): Promise<{ cluster: StandingCluster; deployment: Deployment; folder: string }> {
  const released = await releaseOrSkip(context, previousRelease);
  const { kubernetes, cluster, target } = await prepare(context);
  await loadTuttiImage(kubernetes.images, oldImage, released);
  const folder = folderForTest();
  await checkOutPrevious(folder, [chartFolder, manifestFile]);
  const deployment: Deployment = {
    size,
    get: (path) => cluster.call(path),
    until: (what, check) => cluster.until(what, check),
    submit: (duration) => cluster.call('/config', target.plan(duration)),
    received: async () => (await target.hits()).length,
  };
  return { cluster, deployment, folder };
}

it('the manual upgrades a chart of the previous release, with its learner', { timeout }, async (context) => {
  const { cluster, deployment, folder } = await prepareUpgrade(context, 4);
  await cluster.shell(`cd ${folder}; ${install.replace(image, oldImage)},nodes=4`);
  await expectUpgrade(deployment, () => cluster.shell(upgradeCommands('Helm').replace('nodes=3', 'nodes=4')));
});

it('the manual upgrades the manifest, also after a rolling update has got stuck', { timeout }, async (context) => {
  const { cluster, deployment, folder } = await prepareUpgrade(context, 3);
  const adapt = async (source: string, name: string): Promise<void> =>
    writeFile(
      join(folder, 'kubernetes.yaml'),
      (await readFile(source, 'utf8'))
        .replace(/image: .*/, `image: ${name}`)
        .replace(/cpu: '?1'?/, 'cpu: 200m')
        .replace(/^( *)env:\n/m, '$&$1  - { name: CLUSTER_TIMINGS, value: wan }\n'),
    );
  const apply = `cd ${folder}; kubectl apply -f kubernetes.yaml`;
  await cluster.shell(/kubectl create secret .*/.exec(await readFile(manifestFile, 'utf8'))![0]);
  await adapt(join(folder, manifestFile), oldImage);
  await cluster.shell(apply);
  await expectUpgrade(deployment, async () => {
    await adapt(manifestFile, image);
    await cluster.shell(apply);
    await cluster.until('the first new pod to say what to do', async () =>
      expect(await cluster.shell('kubectl logs tutti-2')).toContain('stop all nodes'),
    );
    await cluster.shell(`cd ${folder}\n${upgradeCommands('The Kubernetes manifest')}`);
  });
});
