import { expect, it } from 'vitest';
import { freePorts } from '../support/ports.ts';
import { type Relay, relayForTest } from '../support/relay.ts';
import type { TestCluster } from './support/cluster.ts';
import { clusterForTest, recorderForTest } from './support/for-test.ts';

const secret = 'the secret of this cluster';
const words = ['plan-of-the-shop', 'path-of-the-basket', 'password-of-the-customer'] as const;

/** Starts a plan on three nodes that reach each other only through relays. */
async function startBehindRelays(
  environment: Record<string, string>,
): Promise<{ readonly cluster: TestCluster; readonly relays: readonly Relay[]; readonly seen: readonly string[] }> {
  const [cluster, recorder, ports] = [await clusterForTest(3), await recorderForTest(), await freePorts(3)];
  const relays = await Promise.all(
    cluster.members.map(({ raft }, at) => relayForTest(Number(raft.split(':')[1]), ports[at]!)),
  );
  for (const [at, { id }] of cluster.members.entries())
    cluster.startNode(id, { 'bind-addr': `127.0.0.1:${ports[at]}` }, environment);
  await cluster.formed();
  const request = { path: `/${words[1]}`, headers: { 'X-Word': words[2] } };
  const plan = {
    config: { baseUrl: recorder.baseUrl, duration: '10m' },
    load: { model: 'rps', target: 30 },
    scenarios: [{ name: words[0], steps: [{ request }] }],
  };
  await cluster.submit(JSON.stringify(plan), 'first');
  const applied = (): Promise<number[]> =>
    Promise.all(cluster.members.map(async ({ id }) => (await cluster.health(id)).applied_index));
  const withPlan = Math.max(...(await applied()));
  await cluster.until('all nodes to have the plan', async () => Math.min(...(await applied())) >= withPlan);
  const traffic = relays.map((relay) => relay.recorded()).join('');
  return { cluster, relays, seen: [...words, secret].filter((word) => traffic.includes(word)) };
}

it.each(['grpc', 'tcp'])(
  'with only a secret, the traffic of %s holds no word of the plan, and a changed byte ends its connection',
  async (transport) => {
    const { cluster, relays, seen } = await startBehindRelays({ CLUSTER_SECRET: secret, CLUSTER_TRANSPORT: transport });
    expect(seen).toEqual([]);
    await Promise.all(relays.map((relay) => relay.changeByte(1)));
    await cluster.wellFormed();
  },
);

it('without a secret, the same recording holds every word', async () => {
  expect((await startBehindRelays({})).seen).toEqual(words);
});
