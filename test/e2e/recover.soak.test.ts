import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { ClusterHealth } from '../../node/src/server/api/health.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { startConsul } from './support/consul.ts';
import { TestCluster } from './support/cluster.ts';
import { ConsulCluster, ownService } from './support/consul-cluster.ts';
import { tutti } from './support/tutti.ts';

it(
  'a recovered node founds its cluster in Consul again, and the others join it with new disks',
  { timeout: buildTimeoutMs + 240_000 },
  async (context) => {
    const consul = await startConsul(context);
    const service = ownService();
    const cluster = await ConsulCluster.prepare(consul, 3, service);
    try {
      cluster.start();
      const before = await cluster.formed();
      await Promise.all(cluster.ids.map((id) => cluster.nodes.processes.kill(id, 'SIGKILL')));
      const dataOf = (id: string): string => join(cluster.nodes.directory, id);
      for (const id of ['a', 'b']) rmSync(dataOf(id), { recursive: true });
      const { code, stderr } = await tutti(['recover', '--data-dir', dataOf('c'), '--yes']);
      expect(code, stderr).toBe(0);

      const key = `${service['consul-service-name']}/default/founders`;
      await consul.cli(['kv', 'delete', key]);
      cluster.start(['c']);
      await cluster.leader(['c']);
      cluster.start(['a', 'b']);
      const after = await cluster.formed();
      expect(after).not.toBe(before);
      expect(await consul.cli(['kv', 'get', key])).toContain(after);
    } catch (error) {
      throw new Error(`${String(error)}\n${cluster.nodes.processes.lastWords()}`, { cause: error });
    } finally {
      await cluster.stop();
      await consul.stop();
    }
  },
);

it('a learner keeps the cluster if no disk of a voter is left', async () => {
  const cluster = await TestCluster.prepare(4);
  const voters = cluster.members.map(({ id, raft }) => `${id}=${raft}`).join(',');
  const dataOf = (id: string): string => join(cluster.directory, id);
  try {
    for (const { id } of cluster.members) cluster.startNode(id, { nodes: `${voters}/learner` });
    const { cluster_id: before } = await cluster.wellFormed();
    await cluster.hasJoined('d');
    await Promise.all(cluster.members.map(({ id }) => cluster.processes.kill(id, 'SIGTERM')));
    for (const id of ['a', 'b', 'c']) rmSync(dataOf(id), { recursive: true });
    expect((await tutti(['recover', '--data-dir', dataOf('d')])).stderr).toContain('It was not a voter');
    const { code, stderr } = await tutti(['recover', '--data-dir', dataOf('d'), '--yes']);
    expect(code, stderr).toBe(0);
    expect(stderr).toContain('make it a voter');

    cluster.startNode('d');
    expect(await cluster.leader()).toBe('d');
    for (const id of ['a', 'b', 'c']) {
      cluster.startNode(id);
      await cluster.until(`${id} to vote`, async () => {
        const { members } = await cluster.client.get<ClusterHealth>('/health/cluster');
        return members.some((member) => member.id === id && member.role === 'voter' && member.connected);
      });
    }
    expect((await cluster.wellFormed()).cluster_id).not.toBe(before);
  } catch (error) {
    throw new Error(`${String(error)}\n${cluster.processes.lastWords()}`, { cause: error });
  } finally {
    await cluster.stop();
  }
});
