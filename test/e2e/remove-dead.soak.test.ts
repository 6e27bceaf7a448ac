import { expect, it } from 'vitest';
import type { ClusterHealth } from '../../node/src/server/api/health.ts';
import { TestCluster } from './support/cluster.ts';

const afterSecs = 10;

it(`a voter that was killed is removed after CLUSTER_REMOVE_DEAD_AFTER_SECS=${afterSecs}`, async () => {
  const cluster = await TestCluster.start(3, { 'remove-dead-after-secs': String(afterSecs) });
  try {
    const leader = await cluster.leader();
    const dead = cluster.members.find(({ id }) => id !== leader)!.id;
    const killedMs = performance.now();
    await cluster.processes.kill(dead, 'SIGKILL');
    const health = (): Promise<ClusterHealth> => cluster.client.get<ClusterHealth>('/health/cluster');
    expect((await health()).peers).toBe(3);
    await cluster.until('the dead voter to be removed', async () => (await health()).peers === 2);
    // The leader counts from the member's last message, at most one heartbeat before the kill.
    expect(performance.now() - killedMs).toBeGreaterThan(afterSecs * 1000 - 1000);
    const said = cluster.members.flatMap(({ id }) => cluster.log(id)).map(({ msg }) => msg);
    expect(said).toContainEqual(expect.stringMatching(new RegExp(`^removing ${dead}: .* 1\\d s$`)));
  } finally {
    await cluster.stop();
  }
});
