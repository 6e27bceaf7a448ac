import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { afterEach, expect, it, vi } from 'vitest';
import { Registrar } from '../../../../node/src/consensus/discovery/consul/registrar.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { availableOrSkip } from '../../../support/available.ts';
import { ConsulAgent } from '../../../support/consul/agent.ts';
import { findConsul } from '../../../support/consul/find.ts';
import { buildTimeoutMs } from '../../../support/go-build.ts';
import { makeTlsIdentity } from '../../consensus/transport/support/certificates.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const name = 'loadtest-cluster';
/** Consul's health check runs every 5 s. */
const patience = { timeout: 60_000, interval: 100 };
let agent: ConsulAgent | null = null;
let registrar: Registrar | null = null;
let api: Server | null = null;

afterEach(async () => {
  await registrar?.close();
  await agent?.stop();
  api?.close();
  [registrar, agent, api] = [null, null, null];
});

it(
  'a node registers with a real Consul, and notices when its health check fails',
  { timeout: buildTimeoutMs + 120_000 },
  async (context) => {
    agent = await ConsulAgent.start(await availableOrSkip(context, findConsul));
    // Consul does not know the authority of this certificate.
    const { cert, key } = makeTlsIdentity();
    api = createServer({ cert, key }, (_request, response) => response.end('{}')).listen(0, '127.0.0.1');
    await once(api, 'listening');
    const apiAddress = `127.0.0.1:${(api.address() as AddressInfo).port}`;
    const clock = new ManualClock();
    const warned: string[] = [];
    registrar = new Registrar({
      consul: { token: null, ca: null, cert: null, key: null, serverName: null, verify: true, url: agent.url },
      node: {
        serviceName: name,
        cluster: 'c',
        nodeId: 'a "node"',
        incarnation: '0123456789',
        region: 'north',
        host: '10.0.0.1',
        port: 7000,
        apiAddress,
        healthUrl: `https://${apiAddress}/health/cluster`,
      },
      clock,
      random: () => 0,
      log: { ...silentLog, warn: (_fields, message) => void warned.push(message) },
    });
    registrar.set('forming');
    await vi.waitFor(async () => {
      clock.advance(1_000);
      expect(JSON.parse(await agent!.get(`/v1/health/service/${name}?passing`))).toMatchObject([
        {
          Service: {
            Address: '10.0.0.1',
            Port: 7000,
            Tags: ['forming', 'cluster-c'],
            Meta: { node_id: 'a "node"', region: 'north', cluster_id: 'c', api: apiAddress },
          },
          Checks: [{ CheckID: 'serfHealth' }, { Type: 'http' }],
        },
      ]);
    }, patience);
    // The check begins as passing, so only its output shows that Consul has reached the node.
    await vi.waitFor(async () => {
      const checks = JSON.parse(await agent!.get('/v1/agent/checks')) as Record<string, { readonly Output: string }>;
      const url = `https://${apiAddress}/health/cluster`;
      expect(Object.values(checks).map(({ Output }) => Output)).toEqual([expect.stringContaining(`${url}: 200 OK`)]);
    }, patience);
    api.close();
    api.closeAllConnections();
    await vi.waitFor(() => {
      clock.advance(1_000);
      expect(warned.join()).toMatch(/health check of this node is failing/);
      // Only newer versions of Consul quote the URL.
      expect(warned.join().replaceAll('"', '')).toContain(`Get https://${apiAddress}/health/cluster`);
    }, patience);
  },
);
