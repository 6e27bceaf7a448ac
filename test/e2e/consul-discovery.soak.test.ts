import { afterAll, afterEach, describe, expect, it, type TestContext } from 'vitest';
import type { ConsulAgent } from '../support/consul/agent.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { startConsul } from './support/consul.ts';
import { ConsulCluster, ownService } from './support/consul-cluster.ts';

const timeout = buildTimeoutMs + 240_000;

describe('DISCOVERY_MODE=consul, with a real Consul', { timeout }, () => {
  /** All tests share one Consul, each with its own service. */
  let consul: ConsulAgent | null = null;
  let cluster: ConsulCluster | null = null;

  afterEach(async () => {
    await cluster?.stop();
    cluster = null;
  });
  afterAll(() => consul?.stop());

  const prepare = async (
    context: TestContext,
    size: number,
    flags: Record<string, string> = {},
    env: Record<string, string> = {},
  ): Promise<ConsulCluster> => {
    consul ??= await startConsul(context);
    return (cluster = await ConsulCluster.prepare(consul, size, { ...ownService(), ...flags }, env));
  };
  const others = (...gone: readonly string[]): readonly string[] => cluster!.ids.filter((id) => !gone.includes(id));

  it('a fourth node joins and becomes a voter, and nodes that leave are removed and can come back', async (context) => {
    const cluster = await prepare(context, 4, {}, { CLUSTER_LEAVE_ON_STOP: 'true' });
    cluster.start(['a', 'b', 'c']);
    const id = await cluster.formed(['a', 'b', 'c']);
    cluster.start(['d']);
    expect(await cluster.formed()).toBe(id);
    const leader = await cluster.leader();
    await cluster.nodes.processes.kill(leader, 'SIGTERM');
    expect(await cluster.formed(others(leader))).toBe(id);
    const second = others(leader)[0]!;
    await cluster.nodes.processes.kill(second, 'SIGTERM');
    expect(await cluster.formed(others(leader, second))).toBe(id);
    cluster.start([leader, second]);
    expect(await cluster.formed()).toBe(id);
  });

  it('all nodes can leave at the same time and start again, and form one cluster each time', async (context) => {
    const cluster = await prepare(context, 3, {}, { CLUSTER_LEAVE_ON_STOP: 'true' });
    for (let round = 1; round <= 3; round += 1) {
      cluster.start();
      expect(await cluster.formed()).not.toBe('');
      await Promise.all(cluster.ids.map((node) => cluster.nodes.processes.kill(node, 'SIGTERM')));
    }
  });

  it('founders that lost their disks join the existing cluster, even if only one member is left', async (context) => {
    const cluster = await prepare(context, 3, {}, { CLUSTER_LEAVE_ON_STOP: 'true' });
    cluster.start();
    const id = await cluster.formed();
    const last = await cluster.leader();
    const gone = others(last);
    for (const node of gone) await cluster.nodes.processes.kill(node, 'SIGTERM');
    await cluster.formed([last]);
    await cluster.nodes.processes.kill(last, 'SIGKILL');
    cluster.start(gone);
    await cluster.tagged('forming', gone);
    cluster.start([last]);
    expect(await cluster.formed()).toBe(id);
  });

  it('the entry of a killed node does not count as a founder', async (context) => {
    const cluster = await prepare(context, 4);
    cluster.start(['a', 'b']);
    await cluster.tagged('forming', ['a', 'b']);
    await cluster.nodes.processes.kill('b', 'SIGKILL');
    cluster.start(['c']);
    await cluster.nodes.until('three to be registered', async () => (await cluster.catalogue()).length === 3);
    // If the dead node were a founder, nobody could be admitted, and d would never become a voter.
    cluster.start(['d']);
    expect(await cluster.formed(['a', 'c', 'd'])).not.toBe('');
  });

  it('nodes keep their identity when each starts again at the address of another', async (context) => {
    const cluster = await prepare(context, 4);
    cluster.start(['a', 'b', 'c']);
    await cluster.formed(['a', 'b', 'c']);
    cluster.start(['d']);
    const id = await cluster.formed();
    await Promise.all(cluster.ids.map((node) => cluster.nodes.processes.kill(node, 'SIGTERM')));
    const moved = ['b', 'c', 'd', 'a'].map((node) => cluster.nodes.member(node));
    cluster.ids.forEach((node, index) => cluster.start([node], { 'bind-addr': moved[index]!.raft }));
    expect(await cluster.formed()).toBe(id);
  });

  it(
    'seven nodes that start at the same time, with three expected, form one cluster',
    { repeats: 19 },
    async (context) => {
      const service = ownService();
      const cluster = await prepare(context, 7, service);
      cluster.start();
      await cluster.formed();
      const stored = await consul!.cli(['kv', 'get', `${service['consul-service-name']}/default/founders`]);
      expect((JSON.parse(stored) as { readonly founders: readonly object[] }).founders).toHaveLength(3);
    },
  );

  it('nodes also find each other by DNS, even if one starts later', async (context) => {
    consul ??= await startConsul(context);
    const port = consul.dnsAddress.split(':')[1]!;
    // CLUSTER_MIN_PEERS does not count the node itself, unlike CLUSTER_EXPECT_NODES.
    const counted = { 'expect-nodes': '', 'min-peers': '2' };
    const cluster = await prepare(context, 4, { 'consul-dns': `localhost:${port}`, ...counted });
    cluster.start(['a', 'b', 'c']);
    const id = await cluster.formed(['a', 'b', 'c']);
    cluster.start(['d']);
    expect(await cluster.formed()).toBe(id);
  });
});
