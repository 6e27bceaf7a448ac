import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { instancesByDns } from '../../../../node/src/integrations/consul/dns.ts';
import type { HostAndPort } from '../../../../node/src/lib/net/address.ts';
import { dnsAnswer, FakeDns, recordsOf } from './fake-dns.ts';
import { errorWith } from '../../../support/error-with.ts';

describe('the instances of a service in Consul’s DNS', () => {
  let dns: FakeDns;

  beforeEach(async () => {
    dns = await FakeDns.start();
  });
  afterEach(() => dns.stop());

  const ask = (signal = new AbortController().signal): Promise<readonly HostAndPort[]> =>
    instancesByDns(dns.address, { name: 'svc', tag: 'cluster-c' }, signal);

  it('are read whole, however many there are and in however many pieces they arrive', async () => {
    const instances = Array.from({ length: 300 }, (_, at) => ({ host: `10.0.${at % 7}.${at % 251}`, port: 7000 + at }));
    dns.onQuery = (query, socket) => {
      const bytes = dnsAnswer(query, recordsOf(instances));
      socket.write(bytes.subarray(0, 1), () => {
        setImmediate(() =>
          socket.write(bytes.subarray(1, 9_000), () => setImmediate(() => socket.write(bytes.subarray(9_000)))),
        );
      });
    };
    expect(await ask()).toEqual(instances);
    expect(dns.names).toEqual(['SRV cluster-c.svc.service.consul']);
    await vi.waitFor(() => expect(dns.openConnections).toBe(0), { timeout: 10_000, interval: 5 });
  });

  it('may be registered by host name, which Consul does not resolve', async () => {
    const instances = [
      { host: '10.0.0.1', port: 7000 },
      { host: 'node-2.example', port: 7001 },
    ];
    dns.onQuery = (query, socket) => socket.write(dnsAnswer(query, recordsOf(instances)));
    expect(await ask()).toEqual(instances);
  });

  it('are none if Consul does not know the name', async () => {
    dns.onQuery = (query, socket) => socket.write(dnsAnswer(query, {}, 3));
    expect(await ask()).toEqual([]);
  });

  it.each<[string, FakeDns['onQuery'], RegExp]>([
    ['refuses', (query, socket) => socket.write(dnsAnswer(query, {}, 5)), /responded with REFUSED/],
    ['hangs up', (_query, socket) => socket.end(), /closed the connection/],
    ['answers nonsense', (_query, socket) => socket.write(Buffer.from([0, 3, 255, 255, 255])), /CONSUL_DNS/],
    [
      'leaves out the addresses',
      (query, socket) =>
        socket.write(dnsAnswer(query, { ...recordsOf([{ host: '10.0.0.1', port: 1 }]), additionals: [] })),
      /no address for 0a000001\.addr\.dc1\.consul/,
    ],
  ])('cannot be read from a server that %s, and no connection remains', async (_what, answer, reason) => {
    dns.onQuery = answer;
    await expect(ask()).rejects.toMatchObject(errorWith('CONSUL_FAILED', reason));
    await vi.waitFor(() => expect(dns.openConnections).toBe(0), { timeout: 10_000, interval: 5 });
  });

  it('are not waited for longer than two seconds, and no connection remains', async () => {
    const late = new AbortController();
    const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(late.signal);
    onTestFinished(() => timeout.mockRestore());
    dns.onQuery = (_query, socket) => socket.write(Buffer.from([1, 0, 7]), () => late.abort());
    await expect(ask()).rejects.toMatchObject(errorWith('CONSUL_FAILED', 'no response within 2 s'));
    await vi.waitFor(() => expect(dns.openConnections).toBe(0), { timeout: 10_000, interval: 5 });
  });

  it('are no longer asked for once the caller gives up', async () => {
    const caller = new AbortController();
    dns.onQuery = () => caller.abort();
    await expect(ask(caller.signal)).rejects.toThrow('aborted');
    await vi.waitFor(() => expect(dns.openConnections).toBe(0), { timeout: 10_000, interval: 5 });
  });
});
