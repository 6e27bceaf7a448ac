import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { makeTlsIdentity } from '../integration/consensus/transport/support/certificates.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { ConsulCluster } from './support/consul-cluster.ts';
import { everyoneReports, startConsul } from './support/consul.ts';
import { expectFiredOnce } from './support/fired-once.ts';
import { recorderForTest } from './support/for-test.ts';

const timeout = buildTimeoutMs + 240_000;

it(
  'nodes find each other and their plan in a Consul with TLS and the documented ACLs',
  { timeout },
  async (context) => {
    const serverName = 'server.dc1.consul';
    const consul = await startConsul(context, {
      acl: true,
      tls: { ...makeTlsIdentity(`DNS:${serverName}`), serverName },
    });
    onTestFinished(() => consul.stop());
    const pages = ['discovery', 'uploads'].map((page) => readFileSync(`docs/reference/${page}.md`, 'utf8'));
    const rules = [...pages.join('').matchAll(/```hcl\n((?:key_prefix "loadtest\/"|# discovery)[^`]*)```/g)];
    expect(rules).toHaveLength(2);
    const token = await consul.createToken(rules.map(([, text]) => text).join(''));
    const variables = { ...consul.environment, CONSUL_HTTP_TOKEN: token, CONSUL_CONFIG_WATCH: 'true' };
    const cluster = await ConsulCluster.prepare(
      consul,
      3,
      { 'consul-addr': '', 'config-source': 'consul-kv' },
      variables,
    );
    onTestFinished(() => cluster.stop());
    const { nodes } = cluster;

    cluster.start(['a']);
    await cluster.tagged('forming', ['a']);
    await nodes.until('the first health check of the forming node', async () => {
      const isAsked = (await cluster.checked()).includes('/health/cluster: 200 OK');
      return isAsked && (await cluster.portsByDns('forming')).length === 1;
    });
    cluster.start(['b', 'c']);
    await cluster.formed();
    await cluster.correctlyTagged();
    const addresses = (await cluster.catalogue()).map(({ address }) => address);
    expect(addresses.sort()).toEqual(nodes.members.map(({ raft }) => raft).sort());

    const put = (text: string): Promise<string> => consul.cli(['kv', 'put', 'loadtest/config', text]);
    await everyoneReports(nodes, /has no key loadtest\/config; .*consul kv put loadtest\/config @config\.yaml/);
    await put('version: "1.0"\nload: 7\n');
    await everyoneReports(nodes, /consul-kv:loadtest\/config:2:7/);
    const recorder = await recorderForTest();
    await put(recorder.plan('1s'));
    await nodes.runReaches('finished');
    expect(await expectFiredOnce(nodes, recorder, 20)).toBe(0);
    await nodes.until('the status key to tell of both plans', async () =>
      /state: refused[^]*state: started[^]*state: ended/.test(
        await consul.cli(['kv', 'get', 'loadtest/config.status']),
      ),
    );

    // The entry of a killed node may remain, but no longer as a healthy one. A node that stops removes its own.
    const leader = await cluster.leader();
    const others = cluster.ids.filter((id) => id !== leader);
    await nodes.processes.kill(leader, 'SIGKILL');
    await cluster.correctlyTagged(others);
    await nodes.processes.kill(others[0]!, 'SIGTERM');
    expect((await cluster.catalogue()).map(({ node }) => node)).not.toContain(others[0]);
  },
);
