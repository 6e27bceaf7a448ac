import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { ClusterHealth } from '../../node/src/server/api/health.ts';
import { FakeGoogle } from '../unit/integrations/google/storage/fake-google.ts';
import { clusterForTest } from './support/for-test.ts';

/** cluster.test.ts tests this with a static list of voters. */
it.each(['that changes', 'with a learner'])(
  'a node that lost its log, in a list %s, is admitted again after its data directory is emptied',
  { timeout: 300_000 },
  async (which) => {
    const google = await FakeGoogle.start();
    onTestFinished(() => google.stop());
    const cluster = await clusterForTest(which === 'with a learner' ? 4 : 3);
    const list = cluster.members.map(({ id, raft }) => `${id}=${raft}${id === 'd' ? '/learner' : ''}`).join(',');
    google.setAttribute('cluster-nodes', list);
    google.onRequest = (asked) => asked.give(1, list);
    const start = (id: string): void => {
      if (which === 'with a learner') return cluster.startNode(id, { nodes: list });
      const environment = { GCE_METADATA_HOST: google.host, GCS_API_ENDPOINT: `http://${google.host}` };
      cluster.startNode(id, { nodes: '', 'discovery-mode': 'gce', founders: 'gs://plans/founders.txt' }, environment);
    };
    const formed = (ids: string): Promise<ClusterHealth> =>
      cluster.until(`a cluster of ${ids}`, async () => {
        const health = await cluster.client.get<ClusterHealth>('/health/cluster');
        const voters = health.members.filter(({ role, connected }) => role === 'voter' && connected);
        const there = voters.map(({ id }) => id).sort();
        return health.cluster_formed && there.join('') === ids && health;
      });
    for (const { id } of cluster.members) start(id);
    const { cluster_id: founded, leader_id: leader } = await formed('abc');
    const lost = cluster.members.find(({ id }) => id !== leader)!.id;
    const data = join(cluster.directory, lost);
    await cluster.hasJoined(lost);
    await cluster.processes.kill(lost, 'SIGKILL');
    rmSync(join(data, 'wal'), { recursive: true });
    start(lost);
    const refusal = await cluster.endOfNode();
    expect(refusal).toContain('empty this data directory, and no other');
    await cluster.processes.kill(lost, 'SIGTERM');
    for (const name of readdirSync(data)) rmSync(join(data, name), { recursive: true });
    start(lost);
    const isAdmission = ({ msg }: { readonly msg: string }): boolean => msg.includes(`"${lost}" becomes a voter`);
    // The leader may have changed, so any node may have logged it.
    await cluster.until('a leader to admit it', () =>
      cluster.members.some(({ id }) => id !== lost && cluster.log(id).some(isAdmission)),
    );
    expect((await formed('abc')).cluster_id).toBe(founded);
  },
);
