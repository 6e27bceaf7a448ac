import { readFileSync } from 'node:fs';
import { afterEach, describe, expect, it } from 'vitest';
import { makeTlsIdentity } from '../integration/consensus/transport/support/certificates.ts';
import type { ConsulAgent } from '../support/consul/agent.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { startConsul } from './support/consul.ts';
import { ConsulCluster } from './support/consul-cluster.ts';

const timeout = buildTimeoutMs + 240_000;
const founders = ['a', 'b', 'c'];

describe('DISCOVERY_MODE=consul, with a real Consul that has problems', { timeout }, () => {
  let consul: ConsulAgent | null = null;
  let cluster: ConsulCluster | null = null;

  afterEach(async () => {
    await cluster?.stop();
    await consul?.stop();
    [consul, cluster] = [null, null];
  });

  /** Starts a node with these variables, waits until it logs the reason for its refusal, and stops it. */
  const refused = async (id: string, env: Record<string, string>, reason: RegExp): Promise<void> => {
    const { nodes } = cluster!;
    cluster!.start([id], {}, env);
    await nodes.until(`${id} to log ${reason.source}`, () => reason.test(cluster!.logText(id)));
    await nodes.processes.kill(id, 'SIGTERM');
  };

  it('nodes register again after Consul has lost its data, and remain one cluster', async (context) => {
    consul = await startConsul(context);
    cluster = await ConsulCluster.prepare(consul, 4);
    cluster.start(founders);
    const id = await cluster.formed(founders);
    await consul.kill('SIGKILL');
    consul.forget();
    await consul.startAgain();
    await cluster.correctlyTagged(founders);
    cluster.start(['d']);
    expect(await cluster.formed()).toBe(id);
  });

  it('with ACLs, a token with the rights in docs/reference/discovery.md is sufficient, and no node registers without one', async (context) => {
    consul = await startConsul(context, { acl: true });
    const rules = /```hcl\n# discovery\n([^`]*)```/.exec(readFileSync('docs/reference/discovery.md', 'utf8'))![1]!;
    cluster = await ConsulCluster.prepare(consul, 4, {}, { CONSUL_HTTP_TOKEN: await consul.createToken(rules) });
    cluster.start(founders);
    const id = await cluster.formed(founders);
    await cluster.correctlyTagged(founders);
    await refused('d', { CONSUL_HTTP_TOKEN: '' }, /set CONSUL_HTTP_TOKEN/);
    cluster.start(['d']);
    expect(await cluster.formed()).toBe(id);
    await cluster.nodes.processes.kill('d', 'SIGTERM');
    expect((await cluster.catalogue()).map(({ node }) => node).sort()).toEqual(founders);
  });

  it('TLS needs every variable of Consul itself, and no node registers without them', async (context) => {
    const serverName = 'server.dc1.consul';
    consul = await startConsul(context, { tls: { ...makeTlsIdentity(`DNS:${serverName}`), serverName } });
    cluster = await ConsulCluster.prepare(consul, 4, { 'consul-addr': '' }, consul.environment);
    cluster.start(founders);
    const id = await cluster.formed(founders);
    await cluster.correctlyTagged(founders);
    await refused('d', { CONSUL_CACERT: '' }, /Consul at https:.*(unable to verify|self-signed)/);
    await refused('d', { CONSUL_TLS_SERVER_NAME: '' }, /Consul at https:.*does not match certificate/);
    await refused(
      'd',
      { CONSUL_CLIENT_CERT: '', CONSUL_CLIENT_KEY: '' },
      /Consul at https:.*(certificate required|bad certificate)/,
    );
    await refused(
      'd',
      { CONSUL_HTTP_SSL: '' },
      /it responded with 400: Client sent an HTTP request to an HTTPS server/,
    );
    cluster.start(['d'], {}, { CONSUL_CACERT: '', CONSUL_TLS_SERVER_NAME: '', CONSUL_HTTP_SSL_VERIFY: 'false' });
    expect(await cluster.formed()).toBe(id);
  });
});
