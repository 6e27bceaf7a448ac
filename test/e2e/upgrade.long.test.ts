import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { RunProgress } from '../../node/src/cluster/coordinator/run-service.ts';
import { byDepth } from '../support/depth.ts';
import { previousRelease, type Release, releaseOrSkip } from '../support/releases.ts';
import type { TestCluster } from './support/cluster.ts';
import { clusterForTest, recorderForTest } from './support/for-test.ts';
import { bucketStore, consulStore, fileStore, recordsIn, statusReader } from './support/plan-stores.ts';
import { tutti } from './support/tutti.ts';
import { deploymentOf, expectUpgrade, startTarget } from './support/upgrade.ts';

type Start = (id: string, program?: string) => void;

const remedy = /stop all nodes.*then start them with the new/;
/** A leader has read its plans and started its load by then. */
const quietMs = 4_000;
const soakOnly = <Row>(...rows: readonly Row[]): readonly Row[] => byDepth({ all: [], soak: rows });

function startAll(cluster: TestCluster, start: Start, program?: string): void {
  for (const { id } of cluster.members) start(id, program);
}

/** Does what the manual says for one's own machines. */
async function upgradeAll(cluster: TestCluster, start: Start, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
  for (const { id } of cluster.members) await cluster.processes.kill(id, signal);
  startAll(cluster, start);
}

async function statusOf(cluster: TestCluster, id: string): Promise<string> {
  const { stdout, stderr } = await tutti(['status', '--node', cluster.member(id).api]);
  return stdout + stderr;
}

const logsRemedy = (cluster: TestCluster, id: string): Promise<boolean> =>
  cluster.until(`${id} to log what to do`, () => cluster.log(id).some(({ msg }) => remedy.test(msg)));

const connectedTo = async (cluster: TestCluster, id: string): Promise<readonly (string | null)[]> =>
  (await cluster.health(id)).members.filter((member) => member.connected && member.id !== id).map(({ id }) => id);

it.for<Release>([previousRelease, ...soakOnly<Release>('first')])(
  'three nodes of the %s release keep their result and their history, and run the next plan',
  async (release, context) => {
    const released = await releaseOrSkip(context, release);
    const [cluster, recorder] = [await clusterForTest(3), await recorderForTest()];
    const start: Start = (id, program) => cluster.startNode(id, {}, {}, program);
    startAll(cluster, start, released);
    await expectUpgrade(deploymentOf(cluster, recorder), () => upgradeAll(cluster, start));
    expect(await statusOf(cluster, 'a')).not.toMatch(remedy);
  },
);

type Mix = [Release, Record<string, string>];

it.for<Mix>([
  [previousRelease, { CLUSTER_SECRET: 'the secret of this cluster' }],
  ...soakOnly<Mix>([previousRelease, {}], ['first', {}]),
])(
  'new nodes and those of the %s release refuse each other, until the manual makes the cluster whole: %j',
  async ([release, environment], context) => {
    const released = await releaseOrSkip(context, release);
    const [cluster, recorder] = [await clusterForTest(3), await recorderForTest()];
    const start: Start = (id, program) => cluster.startNode(id, {}, environment, program);
    // With a secret, only a connection that the old node opens shows its release for certain.
    const named = 'CLUSTER_SECRET' in environment ? /from \S+ runs tutti 0\.9\.0/ : /at \S+ runs tutti 0\.9\.0/;
    const replace = async (id: string): Promise<void> => {
      await cluster.processes.kill(id, 'SIGTERM');
      start(id);
      await cluster.until(`${id} to list what to do among its problems`, async () =>
        (await cluster.health(id)).problems.some(({ reason }) => remedy.test(reason)),
      );
      await logsRemedy(cluster, id);
      await cluster.until(`${id} to name the old release`, () => cluster.log(id).some(({ msg }) => named.test(msg)));
    };
    const expectSplit = (pair: readonly [string, string], single: string): Promise<unknown> =>
      cluster.until(`${pair.join(' and ')} to have a leader without ${single}`, async () => {
        expect(pair).toContain((await cluster.health(pair[0])).leader_id);
        expect([await connectedTo(cluster, pair[0]), await connectedTo(cluster, single)]).toEqual([[pair[1]], []]);
      });
    startAll(cluster, start, released);
    await expectUpgrade(deploymentOf(cluster, recorder), async () => {
      await replace('a');
      await expectSplit(['b', 'c'], 'a');
      for (const status of await Promise.all(['a', 'b'].map((id) => statusOf(cluster, id))))
        expect(status).toMatch(remedy);
      await replace('b');
      await expectSplit(['a', 'b'], 'c');
      for (const status of await Promise.all(['a', 'c'].map((id) => statusOf(cluster, id))))
        expect(status).toMatch(remedy);
      await upgradeAll(cluster, start);
    });
  },
);

it.for<[string, string, NodeJS.Signals, number]>([
  ['run', '10m', 'SIGTERM', 1],
  ['standby load', '1s', 'SIGTERM', 1],
  ...soakOnly<[string, string, NodeJS.Signals, number]>(
    ['run', '10m', 'SIGTERM', 3],
    ['run', '10m', 'SIGKILL', 3],
    ['standby load', '1s', 'SIGKILL', 3],
  ),
])(
  'a %s (plan of %s, %s, %i nodes) of the previous release keeps its result, and sends nothing after the upgrade',
  async ([load, duration, signal, size], context) => {
    const released = await releaseOrSkip(context, previousRelease);
    const [cluster, { baseUrl, paths }] = [await clusterForTest(size), await startTarget()];
    const start: Start = (id, program) => cluster.startNode(id, { 'resume-within-secs': '300' }, {}, program);
    const plan = {
      config: { baseUrl, duration },
      load: { model: 'rps', target: 30 },
      standby: { rps: 30 },
      scenarios: [{ name: 'hit', steps: [{ request: { path: '/hit' } }] }],
      teardown: [{ request: { path: '/tidy' } }],
    };
    startAll(cluster, start, released);
    await cluster.formed();
    await cluster.submit(JSON.stringify(plan), 'old');
    if (load === 'run') await cluster.until('counted load', async () => (await cluster.report()).books.answered > 0);
    else await cluster.until('standby load', () => paths.includes('/'));
    const old = await cluster.report();
    await Promise.all(cluster.members.map(({ id }) => cluster.processes.kill(id, signal)));
    // The generators of a killed node end a moment after it.
    if (signal === 'SIGKILL') await delay(quietMs);
    const sent = [...paths];

    startAll(cluster, start);
    await cluster.formed();
    await cluster.runReaches(load === 'run' ? 'aborted' : 'finished');
    await delay(quietMs);
    const { run, books } = await cluster.report();
    expect(paths.slice(sent.length)).toEqual([]);
    expect([run.id, run.rules]).toEqual([old.run.id, old.run.rules]);
    expect(books.answered).toBeGreaterThanOrEqual(old.books.answered);
    expect(books.answered).toBeLessThanOrEqual(sent.filter((path) => path === '/hit').length);
    if (load === 'run') expect(run.ended).toMatch(/earlier release/);
  },
);

type Fate = 'has run' | 'was refused' | 'was cancelled';

it.for<[string, Fate]>([
  ['Consul', 'was refused'],
  ...soakOnly<[string, Fate]>(['Consul', 'has run'], ['Consul', 'was cancelled']),
  ...soakOnly<[string, Fate]>(['a bucket', 'has run'], ['a bucket', 'was refused'], ['a bucket', 'was cancelled']),
])('a plan in %s that %s does not run after the upgrade', async ([kind, fate], context) => {
  const released = await releaseOrSkip(context, previousRelease);
  const [cluster, recorder] = [await clusterForTest(1), await recorderForTest()];
  const store = await (kind === 'Consul' ? consulStore : bucketStore)(context);
  const environment = { ...store.environment, ...(fate === 'was refused' && { CLUSTER_ON_RELOAD: 'refuse' }) };
  const start: Start = (id, program) => cluster.startNode(id, store.flags, environment, program);
  const next = statusReader(cluster, store);
  await store.put('plan.yaml', recorder.plan(fate === 'has run' ? '1s' : '10m'));
  start('a', released);
  await next('started');
  if (fate !== 'has run') {
    // This plan is valid, so only the old cluster's decision keeps it from running.
    await cluster.runReaches('running');
    await store.put('plan.yaml', recorder.plan('1s').replace('name: hit', 'name: other'));
    await next(fate === 'was refused' ? 'refused' : 'queued');
    await store.put('plan.yaml.stop', 'stop all');
  }
  await cluster.until('the last record', async () => (await recordsIn(store)).some(({ state }) => state === 'ended'));
  await cluster.processes.kill('a', 'SIGTERM');
  const [records, { numbers }] = [await recordsIn(store), await recorder.hits()];

  start('a');
  await cluster.formed();
  await delay(quietMs);
  const { runId } = await cluster.client.get<RunProgress>('/run');
  expect([runId, await recordsIn(store)]).toEqual([records[0]!.run, records]);
  await store.put('plan.yaml', recorder.plan('2s'));
  const { books } = await cluster.reportAfter(runId);
  expect((await recorder.hits()).numbers).toHaveLength(numbers.length + books.answered);
});

it.for<[string, Release]>([
  ['a file', previousRelease],
  ['a file', 'first'],
  ['Consul', 'second'],
  ['a bucket', 'second'],
])(
  'a plan in %s that the %s release has run does not run again',
  { tags: 'soak' },
  async ([kind, release], context) => {
    const released = await releaseOrSkip(context, release);
    const [cluster, recorder] = [await clusterForTest(1), await recorderForTest()];
    const store =
      kind === 'a file' ? fileStore(cluster) : await (kind === 'Consul' ? consulStore : bucketStore)(context);
    const start: Start = (id, program) => cluster.startNode(id, store.flags, store.environment, program);
    await store.put('plan.yaml', recorder.plan('1s'));
    start('a', released);
    const { run, books } = await cluster.reportAfter('');
    await upgradeAll(cluster, start);
    await cluster.formed();
    await delay(quietMs);
    expect((await cluster.report()).run.id).toBe(run.id);
    expect((await recorder.hits()).numbers).toHaveLength(books.answered);
  },
);

it.for([1, ...soakOnly(3)])(
  'new nodes with empty disks found no second cluster beside %i old ones in Consul, and join after the upgrade',
  async (size, context) => {
    const released = await releaseOrSkip(context, previousRelease);
    const [cluster, recorder, store] = [
      await clusterForTest(2 * size),
      await recorderForTest(),
      await consulStore(context),
    ];
    const flags = { ...store.flags, nodes: '', 'discovery-mode': 'consul', 'expect-nodes': String(size) };
    const start: Start = (id, program) => cluster.startNode(id, flags, store.environment, program);
    const ids = cluster.members.map(({ id }) => id);
    const [old, added] = [ids.slice(0, size), ids.slice(size)];
    await store.put('plan.yaml', recorder.plan('1s'));
    for (const id of old) start(id, released);
    const { run, books } = await cluster.reportAfter('');
    const { cluster_id } = await cluster.health('a');

    // These are enough to found a cluster, which would run the plan again.
    for (const id of added) start(id);
    for (const id of added) await logsRemedy(cluster, id);
    await delay(quietMs);
    for (const id of added) expect(await cluster.health(id)).toMatchObject({ cluster_formed: false, leader_id: null });
    const { members } = await cluster.health('a');
    const takingPart = members.filter(({ connected, role }) => connected || role === 'voter');
    expect(takingPart.map(({ id }) => id)).toEqual(old);

    await upgradeAll(cluster, start);
    for (const id of ids) await cluster.hasJoined(id);
    for (const id of ids) expect(await cluster.health(id)).toMatchObject({ cluster_id });
    expect((await cluster.report()).run.id).toBe(run.id);
    expect((await recorder.hits()).numbers).toHaveLength(books.answered);
  },
);

it('nodes that leave when they stop keep their cluster after SIGABRT', { tags: 'soak' }, async (context) => {
  const released = await releaseOrSkip(context, previousRelease);
  const [cluster, recorder, { consul }] = [
    await clusterForTest(3),
    await recorderForTest(),
    await consulStore(context),
  ];
  const flags = { nodes: '', 'discovery-mode': 'consul', 'consul-addr': consul.address, 'expect-nodes': '3' };
  const start: Start = (id, program) => cluster.startNode(id, flags, { CLUSTER_LEAVE_ON_STOP: 'true' }, program);
  startAll(cluster, start, released);
  await expectUpgrade(deploymentOf(cluster, recorder), () => upgradeAll(cluster, start, 'SIGABRT'));
});

it('a copy of the data is the way back', { tags: 'soak' }, async (context) => {
  const released = await releaseOrSkip(context, previousRelease);
  const [cluster, recorder] = [await clusterForTest(3), await recorderForTest()];
  const start: Start = (id, program) => cluster.startNode(id, {}, {}, program);
  const ids = cluster.members.map(({ id }) => id);
  const stopAll = (): Promise<unknown> => Promise.all(ids.map((id) => cluster.processes.kill(id, 'SIGTERM')));
  const dataOf = (id: string): string => join(cluster.directory, id);
  let oldRunId = '';
  startAll(cluster, start, released);
  await expectUpgrade(deploymentOf(cluster, recorder), async () => {
    oldRunId = (await cluster.report()).run.id;
    await stopAll();
    for (const id of ids) cpSync(dataOf(id), `${dataOf(id)}-copy`, { recursive: true });
    startAll(cluster, start);
  });
  await stopAll();
  // The old nodes read the newer entries once they have a leader.
  startAll(cluster, start, released);
  expect(await cluster.endOfNode()).toMatch(/exit code 104[^]*written by a newer version/);
  await stopAll();

  for (const id of ids) {
    rmSync(dataOf(id), { recursive: true });
    renameSync(`${dataOf(id)}-copy`, dataOf(id));
  }
  startAll(cluster, start, released);
  await cluster.wellFormed();
  expect((await cluster.report()).run.id).toBe(oldRunId);
});
