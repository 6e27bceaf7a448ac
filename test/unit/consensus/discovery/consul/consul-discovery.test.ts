import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { consulDiscovery } from '../../../../../node/src/consensus/discovery/consul/consul-discovery.ts';
import { NodeList } from '../../../../../node/src/consensus/discovery/node-list.ts';
import { systemClock } from '../../../../../node/src/lib/clock.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { FakeConsul } from '../../../integrations/consul/fake-consul.ts';
import { dnsAnswer, FakeDns, recordsOf } from '../../../integrations/consul/fake-dns.ts';

const patience = { timeout: 20_000, interval: 5 };
const entry = (address: unknown, port = 7000): object => ({
  Node: { Address: '10.0.0.9' },
  Service: { Address: address, Port: port },
});

describe('the addresses of the other nodes', () => {
  let consul: FakeConsul;
  let dns: FakeDns;
  let watched: NodeList | null = null;
  let warned: string[];
  let answers: number;

  beforeEach(async () => {
    [consul, dns] = [await FakeConsul.start(), await FakeDns.start()];
    [warned, answers] = [[], 0];
  });
  afterEach(async () => {
    watched?.close();
    await Promise.all([consul.stop(), dns.stop()]);
  });

  /** Resolves with the addresses after this number of answers. */
  const watch = async (consulDns: FakeDns['address'] | null, count: number): Promise<readonly string[]> => {
    const log = { ...silentLog, warn: (_fields: object, message: string) => void warned.push(message) };
    const discovery = consulDiscovery({
      dns: consulDns,
      consul: consul.address,
      serviceName: 'svc',
      cluster: 'c',
      healthUrl: null,
      log,
      lookup: (host, _options, callback) =>
        host === 'known'
          ? callback(null, '10.0.0.3', 4)
          : callback(Object.assign(new Error(), { code: 'ENOTFOUND' }), '', 4),
    });
    const counting: typeof discovery.watch = (onNodes, onFailure) =>
      discovery.watch((addresses) => {
        answers += 1;
        onNodes(addresses);
      }, onFailure);
    watched = new NodeList({ discovery: { watch: counting }, onChange: () => undefined, clock: systemClock, log });
    await vi.waitFor(() => expect(answers).toBeGreaterThanOrEqual(count), patience);
    return watched.current()!;
  };

  it('do not suffer from bad entries beside them, each of which is logged once', async () => {
    const entries = [
      entry('10.0.0.1'),
      entry(''),
      entry('fd00::1'),
      entry('known'),
      entry('unknown'),
      entry('10.0.0.2', 0),
      entry('no address'),
      entry(7),
      null,
    ];
    consul.onRequest = (request) => request.answer(200, 1, JSON.stringify(entries));
    expect(await watch(null, 2)).toEqual([
      '10.0.0.1:7000',
      '10.0.0.9:7000',
      '[fd00::1]:7000',
      'known:7000',
      'unknown:7000',
    ]);
    expect(warned.map((message) => /"(.*?)", but/.exec(message)?.[1])).toEqual([
      'unknown:7000',
      '10.0.0.2:0',
      'no address:7000',
      ':0',
    ]);
    expect(warned[0]).toMatch(/does not know that host name.*CLUSTER_SELF_ADDR/);
  });

  it('come from DNS with CONSUL_DNS, with those of nodes that are registered by host name', async () => {
    const instances = ['10.0.0.1', 'known'].map((host) => ({ host, port: 7000 }));
    dns.onQuery = (query, socket) => socket.write(dnsAnswer(query, recordsOf(instances)));
    expect(await watch(dns.address, 1)).toEqual(['10.0.0.1:7000', 'known:7000']);
    expect([consul.requests, warned]).toEqual([[], []]);
  });

  it('come from the HTTP API while DNS does not answer, which is logged once', async () => {
    dns.onQuery = (_query, socket) => socket.end();
    consul.onRequest = (request) => request.answer(200, 1, JSON.stringify([entry('10.0.0.1')]));
    expect(await watch(dns.address, 2)).toEqual(['10.0.0.1:7000']);
    expect(warned).toEqual([
      expect.stringMatching(/^Consul's DNS \(CONSUL_DNS\).*; asking Consul's HTTP API instead$/),
    ]);
  });

  it('are kept while Consul does not answer at all, and are asked for again', async () => {
    dns.onQuery = (query, socket) => {
      if (dns.names.length === 2) return socket.end();
      return socket.write(dnsAnswer(query, recordsOf([{ host: `10.0.0.${dns.names.length}`, port: 7000 }])));
    };
    const before = await watch(dns.address, 1);
    consul.onRequest = (request) => {
      expect(watched!.current()).toEqual(before);
      request.answer(500, null, 'no cluster leader');
    };
    await vi.waitFor(() => expect(watched!.current()).toEqual(['10.0.0.3:7000']), patience);
    expect(consul.requests).toHaveLength(1);
    expect(warned).toEqual([
      expect.stringContaining('CONSUL_DNS'),
      expect.stringMatching(/cannot look up the other nodes: .*no cluster leader/),
    ]);
  });
});
