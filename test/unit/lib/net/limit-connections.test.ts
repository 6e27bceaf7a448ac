import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { afterEach, expect, it } from 'vitest';
import { limitConnections } from '../../../../node/src/lib/net/limit-connections.ts';
import { TestAuthority } from '../../../integration/consensus/transport/support/certificates.ts';

const closers: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0).toReversed()) await close();
});

async function listen(
  listener: RequestListener,
  limits: { readonly connections: number; readonly unreadBytes: number },
  keys: { readonly cert: string; readonly key: string } | null = null,
): Promise<{ readonly port: number; readonly answering: () => number }> {
  const server = keys === null ? createServer(listener) : createHttpsServer(keys, listener);
  const answering = limitConnections(server, limits);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  closers.push(() => {
    server.closeAllConnections();
    return new Promise((resolve) => server.close(resolve));
  });
  return { port: (server.address() as AddressInfo).port, answering };
}

async function open(port: number, text = ''): Promise<Socket> {
  const socket = connect(port, '127.0.0.1').on('error', () => undefined);
  closers.push(() => socket.destroy());
  await once(socket, 'connect');
  if (text !== '') socket.write(text);
  return socket;
}
const request = 'GET / HTTP/1.1\r\nHost: localhost\r\n\r\n';

it('closes the connection that has been idle for the longest time, not the oldest one', async () => {
  const { port } = await listen((_request, response) => response.end('x'), { connections: 2, unreadBytes: 1 });
  const first = await open(port);
  const second = await open(port);
  first.write(request);
  await once(first, 'data');
  const closed = once(second.resume(), 'close');
  const third = await open(port, request);
  await Promise.all([closed, once(third, 'data')]);
  expect(first.readyState).toBe('open');
});

it('closes the slowest reader if no connection is idle', { tags: 'long' }, async () => {
  const answer = Buffer.alloc(64 * 1024 * 1024);
  const ended = [Promise.withResolvers<undefined>(), Promise.withResolvers<undefined>()];
  let answers = 0;
  const { port, answering } = await listen(
    (_request, response) => {
      response.end(answer);
      ended[answers++]?.resolve(undefined);
    },
    { connections: 2, unreadBytes: Infinity },
  );
  const slowest = (await open(port, request)).pause();
  await ended[0]!.promise;
  const slow = (await open(port, request)).pause();
  await ended[1]!.promise;
  expect(answering()).toBe(2);
  const third = await open(port, request);
  await Promise.all([once(third, 'data'), once(slowest.resume(), 'close')]);
  expect(slow.readyState).toBe('open');
});

it('closes the slowest readers if too many bytes are unread', { tags: 'long' }, async () => {
  const answer = Buffer.alloc(64 * 1024 * 1024);
  const { port } = await listen((_request, response) => response.end(answer), {
    connections: 100,
    unreadBytes: 1.5 * answer.length,
  });
  const readers: Socket[] = [];
  for (let count = 0; count < 3; count++) {
    const reader = await open(port, request);
    await once(reader, 'data');
    readers.push(reader.pause());
  }
  // The answers are counted when the next request arrives.
  await once(await open(port, request), 'data');
  await once(readers[0]!.resume(), 'close');
  expect(readers[2]!.readyState).toBe('open');
});

it('knows the requests of HTTPS connections', async () => {
  const authority = new TestAuthority();
  const { cert, key } = authority.keysOf('localhost');
  const asked = Promise.withResolvers<() => void>();
  const limits = { connections: 2, unreadBytes: 1 };
  const { port, answering } = await listen((_request, response) => asked.resolve(() => response.end('x')), limits, {
    cert: String(cert),
    key: String(key),
  });
  const client = connectTls({ port, host: '127.0.0.1', ca: authority.pem, servername: 'localhost' });
  closers.push(() => client.destroy());
  await once(client, 'secureConnect');
  client.write(request);
  const answer = await asked.promise;
  expect(answering()).toBe(1);
  for (let count = 0; count < 5; count++) await open(port);
  answer();
  await once(client, 'data');
});
