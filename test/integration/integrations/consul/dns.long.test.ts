import { afterEach, expect, it, vi } from 'vitest';
import { instancesByDns } from '../../../../node/src/integrations/consul/dns.ts';
import type { ConsulAddress } from '../../../../node/src/integrations/consul/http.ts';
import { registerService } from '../../../../node/src/integrations/consul/services.ts';
import { parseAddress } from '../../../../node/src/lib/net/address.ts';
import { availableOrSkip } from '../../../support/available.ts';
import { ConsulAgent } from '../../../support/consul/agent.ts';
import { findConsul } from '../../../support/consul/find.ts';
import { buildTimeoutMs } from '../../../support/go-build.ts';

/** More than fit into a datagram. */
const size = 60;
let agent: ConsulAgent | null = null;

afterEach(async () => {
  await agent?.stop();
  agent = null;
});

it(
  'one look at a real Consul’s DNS shows a large cluster whole, with a node that is registered by host name',
  { timeout: buildTimeoutMs + 120_000 },
  async (context) => {
    agent = await ConsulAgent.start(await availableOrSkip(context, findConsul));
    const consul: ConsulAddress = {
      url: agent.url,
      token: null,
      ca: null,
      cert: null,
      key: null,
      serverName: null,
      verify: true,
    };
    const instances = Array.from({ length: size }, (_, at) => ({
      host: at === 0 ? 'node-0.example' : at === 1 ? 'fd00::1' : `10.0.0.${at}`,
      port: 7000 + at,
    }));
    for (const { host, port } of instances) {
      const check = { name: 'c', http: `http://127.0.0.1:${port}`, interval: '1h', timeout: '1s', status: 'passing' };
      await registerService(consul, {
        id: `${port}`,
        name: 'svc',
        address: host,
        port,
        tags: ['cluster-c'],
        meta: {},
        check,
      });
    }
    const server = parseAddress(agent.dnsAddress, 0) as { readonly host: string; readonly port: number };
    // The agent passes on what it knows to the catalogue, which DNS reads.
    const expected = expect.arrayContaining(instances) as unknown;
    await vi.waitFor(
      async () => {
        const { signal } = new AbortController();
        expect(await instancesByDns(server, { name: 'svc', tag: 'cluster-c' }, signal)).toEqual(expected);
      },
      { timeout: 60_000, interval: 100 },
    );
  },
);
