import { afterEach, expect, it } from 'vitest';
import type { ClusterHealth } from '../../node/src/server/api/health.ts';
import { TestCluster } from './support/cluster.ts';

let cluster: TestCluster;
afterEach(() => cluster.stop());

function healthOnce(id: string, what: string, holds: (health: ClusterHealth) => boolean): Promise<ClusterHealth> {
  return cluster.until(`${id} to report ${what}`, async () => {
    const response = await fetch(`http://${cluster.member(id).api}/health/cluster`);
    const health = (await response.json()) as ClusterHealth;
    if (!holds(health)) throw new Error(JSON.stringify(health));
    return health;
  });
}

const cannotElect = ({ problems }: ClusterHealth): boolean =>
  problems.some(({ no_quorum = '' }) => /^no leader can be elected: .*only "a" can/.test(no_quorum));

it('a node without a majority names the members that are missing, until one is back', async () => {
  cluster = await TestCluster.prepare(3);
  for (const id of ['a', 'b']) cluster.startNode(id);
  const bound = ({ leader_id, members }: ClusterHealth): boolean =>
    leader_id !== null && members.filter((member) => member.bound).length === 2;
  for (const id of ['a', 'b']) await healthOnce(id, 'a leader of two', bound);

  await cluster.processes.kill('b', 'SIGKILL');
  const { problems } = await healthOnce('a', 'what is missing', cannotElect);
  expect(problems.at(-1)?.reason).toContain('not connected: "b"');
  expect(problems.at(-1)?.address).toBe(cluster.member('b').raft);

  // c cannot vote, because without a leader it does not become a member.
  cluster.startNode('c');
  const met = ({ members }: ClusterHealth): boolean => members.some(({ id, connected }) => id === 'c' && connected);
  await healthOnce('a', 'that c is there, which changes nothing', (health) => met(health) && cannotElect(health));

  cluster.startNode('b');
  await cluster.wellFormed();
});
