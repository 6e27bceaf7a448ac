import { afterAll, afterEach, describe, expect, it, type TestContext } from 'vitest';
import type { ConsulAgent } from '../support/consul/agent.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { startConsul } from './support/consul.ts';
import { expectFiredOnce } from './support/fired-once.ts';
import { type Recorder, startRecorder } from './support/recorder.ts';
import { ConsulCluster, ownService } from './support/consul-cluster.ts';
import { byDepth } from '../support/depth.ts';

const plan = (baseUrl: string): string => `
version: "1.0"
config: { baseUrl: "${baseUrl}", duration: 2s }
load: { model: rps, target: 20 }
scenarios: [{ name: hit, steps: [{ request: { method: GET, path: "/hit/\${iteration}" } }] }]
`;

const timeout = buildTimeoutMs + 240_000;

describe('DISCOVERY_MODE=consul, with a real Consul', { timeout }, () => {
  /** All tests share one Consul, each with its own service. */
  let consul: ConsulAgent | null = null;
  let cluster: ConsulCluster | null = null;
  let recorder: Recorder | null = null;

  afterEach(async () => {
    await cluster?.stop();
    await recorder?.stop();
    [cluster, recorder] = [null, null];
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

  it('nodes register and deregister, and their tags in the catalogue and by DNS show the new leader after a kill', async (context) => {
    const cluster = await prepare(context, 3);
    cluster.start(['a']);
    await cluster.tagged('forming', ['a']);
    await cluster.nodes.until('the first health check of the forming node', async () => {
      const isAsked = (await cluster.checked()).includes('/health/cluster: 200 OK');
      return isAsked && (await cluster.portsByDns('forming')).length === 1;
    });
    cluster.start(['b', 'c']);
    await cluster.formed();
    const leader = await cluster.correctlyTagged();
    const entries = await cluster.catalogue();
    expect(entries.map(({ address }) => address).sort()).toEqual(cluster.nodes.members.map(({ raft }) => raft).sort());

    await cluster.nodes.processes.kill(leader, 'SIGKILL');
    // The entry of the killed node may remain, but no longer as a healthy one.
    const next = await cluster.correctlyTagged(others(leader));
    cluster.start([leader]);
    await cluster.formed();
    await cluster.correctlyTagged();
    const stopped = await Promise.all(
      cluster.ids.map(async (id) => {
        await cluster.nodes.processes.kill(id, id === next ? 'SIGINT' : 'SIGTERM');
        return (await cluster.catalogue()).some(({ node }) => node === id);
      }),
    );
    expect(stopped).toEqual([false, false, false]);
  });

  it('a learner does not count as an expected node, and stays a learner', async (context) => {
    const cluster = await prepare(context, 4);
    cluster.start(['d'], { role: 'learner' });
    cluster.start(['a', 'b']);
    await cluster.tagged('forming', ['a', 'b', 'd']);
    const said = '2 of 3 expected nodes';
    await cluster.nodes.until('a to wait for a third voter', () => cluster.logText('a').includes(said));
    cluster.start(['c']);
    const id = await cluster.formed(['a', 'b', 'c']);
    const roles = await cluster.nodes.until('d to see the cluster', async () => {
      const { cluster_formed: isFormed, cluster_id: seen, members } = await cluster.health('d');
      return isFormed && seen === id && members.map((member) => `${member.id ?? ''} ${member.role ?? ''}`);
    });
    expect(roles.sort()).toEqual(['a voter', 'b voter', 'c voter', 'd learner']);
  });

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
    for (let round = 1; round <= byDepth({ all: 2, soak: 3 }); round += 1) {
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

  it('the second of two nodes with the same id is refused, and the first goes on', async (context) => {
    const cluster = await prepare(context, 4);
    cluster.start(['a', 'b', 'c']);
    const id = await cluster.formed(['a', 'b', 'c']);
    cluster.start(['d'], { 'node-id': 'b' });
    await cluster.nodes.endOfNode();
    await cluster.nodes.processes.kill('d', 'SIGTERM');
    const [first, second] = ['b', 'd'].map((node) => cluster.nodes.member(node).raft);
    expect(cluster.logText('d')).toContain(
      `two processes call themselves "b": one at ${first}, and this one at ${second}`,
    );
    expect(await cluster.formed(['a', 'b', 'c'])).toBe(id);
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

  it('putting a plan starts one run', async (context) => {
    recorder = await startRecorder();
    const cluster = await prepare(context, 3, { 'config-source': 'consul-kv' });
    cluster.start();
    await cluster.formed();
    await consul!.cli(['kv', 'put', 'loadtest/config', plan(recorder.baseUrl)]);
    await cluster.nodes.until('the run to have begun', async () => (await recorder!.hits()).numbers.length > 0);
    await cluster.correctlyTagged();
    await cluster.nodes.runReaches('finished');
    expect(await expectFiredOnce(cluster.nodes, recorder, 40)).toBe(0);
  });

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
