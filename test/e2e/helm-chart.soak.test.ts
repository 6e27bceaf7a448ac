import { readFile } from 'node:fs/promises';
import { afterAll, expect, it, type TestContext } from 'vitest';
import { availableOrSkip } from '../support/available.ts';
import { chartFolder } from '../support/kubernetes/chart.ts';
import { type Kubernetes, startKubernetes } from '../support/kubernetes/cluster.ts';
import { loadTuttiImage } from '../support/kubernetes/images.ts';
import { createNamespace } from '../support/kubernetes/namespace.ts';
import { startTarget, type Target } from '../support/kubernetes/target.ts';
import { lockTimeoutMs } from '../support/machine-lock.ts';
import { StandingCluster } from './support/standing-cluster.ts';

const timeout = lockTimeoutMs + 1_200_000;
const image = 'localhost/tutti:test';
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
