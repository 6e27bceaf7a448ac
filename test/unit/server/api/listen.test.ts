import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import fastify from 'fastify';
import { expect, it } from 'vitest';
import { addressesOf, listen } from '../../../../node/src/server/api/http/http-server.ts';

// Not every system has 127.0.0.2.
it('one server answers on every address, until it closes', { tags: 'long' }, async () => {
  const server = fastify({ forceCloseConnections: true });
  server.get('/', (request) => request.socket.localAddress);
  let requests = 0;
  server.server.on('request', () => (requests += 1));
  const hosts = ['127.0.0.1', '127.0.0.2'];
  await listen(server, hosts, 0);
  const { port } = server.server.address() as AddressInfo;
  const ask = async (host: string): Promise<string> => (await fetch(`http://${host}:${port}/`)).text();
  expect(await Promise.all(hosts.map(ask))).toEqual(hosts);
  expect(requests).toBe(2);
  await server.close();
  for (const host of hosts) await expect(ask(host)).rejects.toThrow('fetch failed');
});

it('an address that is in use does not keep the server from its first one', { tags: 'long' }, async () => {
  const taken = createServer().listen(0, '127.0.0.2');
  await once(taken, 'listening');
  const { port } = taken.address() as AddressInfo;
  const server = fastify();
  server.get('/', () => 'here');
  await listen(server, ['127.0.0.1', '127.0.0.2'], port);
  expect(await (await fetch(`http://127.0.0.1:${port}/`)).text()).toBe('here');
  await server.close();
  taken.close();
});

it('only localhost is looked up', async () => {
  expect(await addressesOf('127.0.0.1')).toEqual(['127.0.0.1']);
  expect(await addressesOf('Localhost')).toContain('127.0.0.1');
});
