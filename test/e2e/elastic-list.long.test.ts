import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from './support/cluster.ts';
import { tutti } from './support/tutti.ts';

it('an elastic list admits unlisted learners, lets them leave, and is never founded twice', async () => {
  const cluster = await TestCluster.prepare(4);
  onTestFinished(() => cluster.stop());
  const nodes = cluster.members
    .slice(0, 3)
    .map(({ id, raft }) => `${id}=${raft}`)
    .join(',');
  const start = (ids: string, secret = 'the secret of this cluster'): void => {
    for (const id of ids) cluster.startNode(id, { nodes }, { CLUSTER_ELASTIC: 'true', CLUSTER_SECRET: secret });
  };
  const hasMembers = (expected: string): Promise<unknown> =>
    cluster.until(expected, async () => {
      const { members, cluster_formed, problems } = await cluster.health('a');
      expect(
        members
          .map(({ id, role }) => `${id} ${role}`)
          .sort()
          .join(', '),
      ).toBe(expected);
      expect(problems).toEqual([]);
      return cluster_formed;
    });
  const logs = (id: string, pattern: RegExp, from = 0): Promise<unknown> =>
    cluster.until(`${id} to log ${pattern}`, () =>
      cluster
        .log(id)
        .slice(from)
        .some(({ msg }) => pattern.test(msg)),
    );
  const voters = 'a voter, b voter, c voter';

  start('abc');
  for (let round = 0; round < 2; round++) {
    start('d');
    await hasMembers(`${voters}, d learner`);
    await cluster.hasJoined('d');
    await cluster.processes.kill('d', 'SIGTERM');
    await hasMembers(voters);
  }
  await logs('d', /^left the cluster/);
  expect(cluster.log('d').filter(({ msg }) => msg.includes('no place left'))).toEqual([]);
  start('d', 'the secret of another cluster');
  await logs('d', /secret/i, cluster.log('d').length);
  expect((await cluster.health('a')).peers).toBe(3);

  for (const id of 'abcd') await cluster.processes.kill(id, 'SIGKILL');
  for (const id of 'ab') rmSync(join(cluster.directory, id), { recursive: true });
  start('ab');
  await logs('a', /waiting for c, which may know of a cluster/, cluster.log('a').length);
  const { stderr } = await tutti(['recover', '--yes', '--data-dir', join(cluster.directory, 'c')]);
  start('c');
  await hasMembers(voters);
  expect(stderr).toContain((await cluster.health('a')).cluster_id);
});
