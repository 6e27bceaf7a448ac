import type { TestContext } from 'vitest';
import { availableOrSkip } from '../../support/available.ts';
import { ConsulAgent, type ConsulOptions } from '../../support/consul/agent.ts';
import { findConsul } from '../../support/consul/find.ts';
import type { TestCluster } from './cluster.ts';

/** Starts a real Consul. Skips the test if this machine has none and cannot build it; in CI that fails. */
export async function startConsul(context: TestContext, options: ConsulOptions = {}): Promise<ConsulAgent> {
  return ConsulAgent.start(await availableOrSkip(context, findConsul), options);
}

/** Waits until every node reports a problem with this reason. */
export async function everyoneReports(cluster: TestCluster, reason: RegExp): Promise<void> {
  for (const { id } of cluster.members) {
    await cluster.until(`${id} to report ${reason.source}`, async () => {
      const { cluster_ready: isReady, problems } = await cluster.health(id);
      return !isReady && problems.some((problem) => reason.test(problem.reason));
    });
  }
}
