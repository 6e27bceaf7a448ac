import { afterEach, expect, it } from 'vitest';
import type { ClusterHealth } from '../../node/src/server/api/health.ts';
import { TestCluster } from './support/cluster.ts';
import { FakeApiServer } from './support/fake-api-server.ts';
import { recorderForTest } from './support/for-test.ts';

const server = new FakeApiServer();
let cluster: TestCluster;
afterEach(async () => {
  await cluster.stop();
  server.stop();
});

it('nodes that stop at the same moment leave the others a majority, and the last one keeps the cluster', async () => {
  cluster = await TestCluster.prepare(3);
  const baseUrl = await server.start();
  server.hosts = cluster.members.map(({ raft }) => raft);
  const start = (id: string): void =>
    cluster.startNode(
      id,
      {
        nodes: '',
        'discovery-mode': 'api-server',
        'api-server-base-url': baseUrl,
        'host-name': cluster.member(id).raft,
      },
      { BOOTSTRAP_HOST: String(id === 'a'), CLUSTER_LEAVE_ON_STOP: 'true' },
    );
  /** Waits until these nodes are the only members, and all of them vote. Returns the id of their cluster. */
  const formed = (ids: string): Promise<string> =>
    cluster.until(`a cluster of ${ids}`, async () => {
      const health = await cluster.client.get<ClusterHealth>('/health/cluster');
      const voters = health.members.filter(({ role, connected }) => role === 'voter' && connected).map(({ id }) => id);
      const isWhole = health.members.every(({ role }) => role === null || role === 'voter');
      return health.cluster_formed && isWhole && voters.sort().join('') === ids && (health.cluster_id ?? false);
    });

  for (const id of ['a', 'b', 'c']) start(id);
  const founded = await formed('abc');
  const { run_id: runId } = await cluster.submit((await recorderForTest()).plan('1s'), 'before');
  await cluster.runReaches('finished');
  await Promise.all(['a', 'b'].map((id) => cluster.processes.kill(id, 'SIGTERM')));
  expect(await formed('c')).toBe(founded);
  await cluster.processes.kill('c', 'SIGTERM');
  for (const id of ['a', 'b', 'c']) start(id);
  expect(await formed('abc')).toBe(founded);
  expect((await cluster.report()).run.id).toBe(runId);

  // A restart is no departure.
  await cluster.processes.kill('a', 'SIGABRT');
  const restarting = await cluster.until('the others to notice that a has ended', async () => {
    const { members } = await cluster.client.get<ClusterHealth>('/health/cluster');
    const member = members.find(({ id }) => id === 'a');
    return member?.connected !== true && member;
  });
  expect(restarting).toMatchObject({ role: 'voter', connected: false });
}, 240_000);
