import { describe, expect, it, onTestFinished } from 'vitest';
import {
  createDiscovery,
  type Discovery,
  type DiscoveryOptions,
  type Registration,
} from '../../../../node/src/consensus/index.ts';
import { FakeApiServer } from '../../../e2e/support/fake-api-server.ts';
import { FakeConsul } from '../../integrations/consul/fake-consul.ts';
import { NameServer } from './name-server.ts';
import { errorWith } from '../../../support/error-with.ts';

const patience = { timeout: 30_000, interval: 5 };
const node: Registration = {
  nodeId: 'a',
  incarnation: '0123456789',
  address: '127.0.0.9:7009',
  role: 'forming',
  region: '',
  apiAddress: '',
};

/** Returns a function that gives the last list or error code that the discovery has reported. */
function watched(discovery: Discovery): () => unknown {
  let last: unknown = null;
  onTestFinished(
    discovery.watch(
      (addresses) => (last = addresses),
      ({ code }) => (last = code),
    ),
  );
  return () => last;
}

it('static discovery lists its text and the registered nodes', async () => {
  const discovery = await createDiscovery({ type: 'static', nodes: '127.0.0.1, b=[::1]:7002' });
  const listed = ['127.0.0.1:7000', '[::1]:7002'];
  const last = watched(discovery);
  await expect.poll(last, patience).toEqual(listed);
  await discovery.register(node);
  expect([last(), await discovery.getNodes()]).toEqual([0, 1].map(() => [...listed, node.address]));
  await discovery.unregister('a');
  expect(last()).toEqual(listed);
});

describe('discovery by DNS', () => {
  async function start(port?: number): Promise<{ readonly dns: NameServer; readonly discovery: Discovery }> {
    const dns = new NameServer();
    const options = { name: 'kv.test', servers: [await dns.start()], intervalMs: 10 };
    onTestFinished(() => dns.stop());
    return { dns, discovery: await createDiscovery({ type: 'dns', ...options, ...(port !== undefined && { port }) }) };
  }

  it('takes the A records with a port, or else the AAAA records', async () => {
    const { dns, discovery } = await start(7001);
    expect(await discovery.getNodes()).toEqual([]);
    dns.records.push({ type: 'AAAA', name: 'kv.test', data: '::1' });
    expect(await discovery.getNodes()).toEqual(['[::1]:7001']);
    for (const data of ['127.0.0.2', '127.0.0.1']) dns.records.push({ type: 'A', name: 'kv.test', data });
    expect(await discovery.getNodes()).toEqual(['127.0.0.1:7001', '127.0.0.2:7001']);
  });

  it('takes the SRV records without a port, and reports a failing server instead of an empty list', async () => {
    const { dns, discovery } = await start();
    const last = watched(discovery);
    dns.records = [
      { type: 'SRV', name: 'kv.test', data: { target: 'one.test', port: 7005 } },
      { type: 'A', name: 'one.test', data: '127.0.0.5' },
    ];
    await expect.poll(last, patience).toEqual(['127.0.0.5:7005']);
    dns.isFailing = true;
    await expect.poll(last, patience).toBe('DNS_FAILED');
    await expect(discovery.getNodes()).rejects.toThrow(/DNS gave no answer for kv\.test/);
    dns.isFailing = false;
    await expect.poll(last, patience).toEqual(['127.0.0.5:7005']);
  });
});

it('discovery by the api-server lists its hosts, without those that are no address', async () => {
  const server = new FakeApiServer();
  const discovery = await createDiscovery({ type: 'api-server', url: await server.start() });
  server.hosts = ['one', 'two:7002', 'no host'];
  expect(await discovery.getNodes()).toEqual(['one:7000', 'two:7002']);
  server.stop();
  await expect(discovery.getNodes()).rejects.toMatchObject({ code: 'API_SERVER_FAILED' });
});

it('discovery by Consul registers with its token, and rejects until Consul has confirmed that', async () => {
  const consul = await FakeConsul.start();
  onTestFinished(() => consul.stop());
  const options = { url: consul.address.url.href, serviceName: 'kv', cluster: 'blue', token: 'acl' };
  const discovery = await createDiscovery({ type: 'consul', ...options });
  consul.onRequest = (request) => request.answer(500, null, 'no cluster leader');
  await expect(discovery.register(node)).rejects.toMatchObject({ code: 'CONSUL_FAILED' });
  consul.onRequest = (request) => request.answer(200, null, '');
  await expect.poll(() => discovery.register(node), patience).toBeUndefined();
  await discovery.unregister('a');
  const [first, last] = [consul.requests[0]!, consul.requests.at(-1)!];
  expect([first.token, JSON.parse(first.body)]).toMatchObject([
    'acl',
    { Name: 'kv', Address: '127.0.0.9', Port: 7009, Tags: ['forming', 'cluster-blue'], Check: { TCP: node.address } },
  ]);
  expect(last.path).toBe('/v1/agent/service/deregister/kv-blue-a-01234567');
});

it.each([
  [{ type: 'etcd' }, /must be static, dns, consul or api-server/],
  [{ type: 'static', nodes: 'one:port' }, /nodes: element 1.*is not a port/],
  [{ type: 'dns', name: 'kv.test:7000' }, /must be a DNS name/],
  [{ type: 'dns', name: 'kv.test', port: 0 }, /port is 0/],
  [{ type: 'dns', name: 'kv.test', intervalMs: 0 }, /intervalMs is 0/],
  [{ type: 'dns', name: 'kv.test', servers: ['name'] }, /servers must be IP addresses/],
  [{ type: 'consul', url: 'localhost:8500', serviceName: 'kv' }, /url must be http/],
  [{ type: 'consul', url: 'http://127.0.0.1:1' }, /serviceName is missing/],
  [{ type: 'consul', url: 'http://127.0.0.1:1', serviceName: 'kv', tls: {} }, /does not begin with https/],
  [{ type: 'api-server', url: 'http://me:secret@127.0.0.1:1' }, /^discovery: url must be [^@]*$/],
])('%j is refused', async (options, message) => {
  const refusal = errorWith('SETTINGS_INVALID', message);
  await expect(createDiscovery(options as DiscoveryOptions)).rejects.toMatchObject(refusal);
});
