import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { ConsulAddress } from '../../../../node/src/integrations/consul/http.ts';
import { deleteKeyIf, readKey, writeKeyIf } from '../../../../node/src/integrations/consul/kv.ts';
import { deregisterService, healthyInstances, readService } from '../../../../node/src/integrations/consul/services.ts';
import { FakeConsul, kvBody } from './fake-consul.ts';
import { errorWith } from '../../../support/error-with.ts';
import { byDepth } from '../../../support/depth.ts';

const nothing = { token: null, ca: null, cert: null, key: null, serverName: null, verify: true };
const json = 'HTTP/1.1 200 OK\r\ncontent-type: application/json\r\n';
/** Only the tests of a server that never finishes its answer shorten this. */
let timeoutMs: number;
const signal = new AbortController().signal;
const blocking = { index: 1, wait: '10s' };

const calls = {
  'the reading of a key': (consul) => readKey(consul, 'k', { timeoutMs }),
  'a wait for a key': (consul) => readKey(consul, 'k', { timeoutMs, blocking, signal }),
  'the writing of a key': (consul) => writeKeyIf(consul, 'k', 'text', { cas: 0, timeoutMs }),
  'the deletion of a key': (consul) => deleteKeyIf(consul, 'k', { cas: 1, timeoutMs }),
  'the removal of a service': (consul) => deregisterService(consul, 'id', timeoutMs),
  'a wait for the instances of a service': (consul) =>
    healthyInstances(consul, { name: 's', tag: 't' }, { timeoutMs, blocking, signal }),
} satisfies Record<string, (consul: ConsulAddress) => Promise<unknown>>;

describe('a server that is no Consul, or a broken one', () => {
  let server: Server;
  let consul: ConsulAddress;
  let sockets: Socket[];
  let answer: (socket: Socket) => void;

  beforeEach(async () => {
    [sockets, timeoutMs] = [[], 20_000];
    answer = () => undefined;
    server = createServer((socket) => {
      sockets.push(socket);
      socket.on('error', () => undefined).once('data', () => answer(socket));
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    consul = { ...nothing, url: new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`) };
  });
  afterEach(async () => {
    for (const socket of sockets) socket.destroy();
    server.close();
    await once(server, 'close');
  });

  /** Waits until the client has closed all its connections. */
  const closed = (): Promise<void> =>
    vi.waitFor(() => expect(sockets.every((socket) => socket.readableEnded || socket.destroyed)).toBe(true), {
      timeout: 10_000,
      interval: 5,
    });

  describe.each(Object.entries(calls))('ends %s with CONSUL_FAILED and leaves no connection open', (_call, call) => {
    it.each([
      ['does not answer', '', /no response within 0\.1 s/],
      ['stops within its answer', `${json}content-length: 9\r\n\r\n[{`, /no response within 0\.1 s/],
      ['does not speak HTTP', 'SSH-2.0-OpenSSH_9.2\r\n', /Parse Error/],
    ])('when it %s', async (_what, sent, reason) => {
      answer = (socket) => socket.write(sent);
      if (reason.source.includes('no response')) timeoutMs = 100;
      await expect(call(consul)).rejects.toMatchObject(errorWith('CONSUL_FAILED', reason));
      await closed();
    });

    it('at once, when it closes the connection within its answer', async () => {
      answer = (socket) => socket.end(`${json}content-length: 9\r\n\r\n[{`);
      await expect(call(consul)).rejects.toMatchObject(errorWith('CONSUL_FAILED', 'closed the connection'));
      await closed();
    });
  });

  it.each(['', '<html>', '{}', '[null]', '[{"hasOwnProperty":1}]', '{"Service":null}', '[{"Value":7}]'])(
    'is recognised when it answers %j',
    // An error within the package would leave the call without an end.
    { timeout: 30_000 },
    async (body) => {
      answer = (socket) => socket.end(`${json}content-length: ${body.length}\r\n\r\n${body}`);
      const message = /HTTP API/;
      await expect(readKey(consul, 'k', { timeoutMs })).rejects.toThrow(message);
      await expect(readService(consul, 'id')).rejects.toThrow(message);
      // In a list of instances, an entry that cannot be read does not hide the others.
      if (body.startsWith('[')) return;
      const asked = { timeoutMs, blocking, signal };
      await expect(healthyInstances(consul, { name: 's', tag: 't' }, asked)).rejects.toThrow(message);
    },
  );

  it('is named with the reason when nobody listens there, but without credentials', async () => {
    server.close();
    await once(server, 'close');
    const { host } = consul.url;
    const url = new URL('/proxy', consul.url);
    await expect(readKey({ ...consul, url, token: 'secret' }, 'k', { timeoutMs })).rejects.toThrow(
      `Consul at http://${host}/proxy: connect ECONNREFUSED ${host}`,
    );
    server.listen(0, '127.0.0.1');
  });

  it('is left as soon as the caller gives up', async () => {
    const caller = new AbortController();
    const waiting = readKey(consul, 'k', { timeoutMs: 60_000, blocking, signal: caller.signal });
    const failed = expect(waiting).rejects.toMatchObject({ code: 'CONSUL_FAILED' });
    await vi.waitFor(() => expect(sockets[0]?.bytesRead).toBeGreaterThan(0), { timeout: 10_000, interval: 5 });
    caller.abort();
    await failed;
    await closed();
    await expect(readKey(consul, 'k', { timeoutMs, signal: caller.signal })).rejects.toThrow('aborted');
    expect(sockets).toHaveLength(1);
  });
});

describe('the address of Consul', () => {
  let consul: FakeConsul | null = null;

  afterEach(async () => {
    await consul?.stop();
    consul = null;
  });

  it.each([
    ['127.0.0.1', ''],
    ['127.0.0.1', '/a%20proxy/'],
    // Not every machine has IPv6.
    [byDepth({ quick: '127.0.0.1', all: '[::1]' }), '/proxy'],
  ])('may be http://%s%s', async (host, path) => {
    consul = await FakeConsul.start(host.replace(/[[\]]/g, ''));
    consul.onRequest = (request) => request.answer(200, 7, kvBody('text', 7));
    const url = new URL(path, `http://${host}:${consul.address.url.port}`);
    const { value } = await readKey({ ...nothing, url }, 'a/key', { timeoutMs: 10_000 });
    expect(value).toEqual({ modifyIndex: 7, text: 'text' });
    expect(consul.requests.map((request) => request.path)).toEqual([`${path.replace(/\/$/, '')}/v1/kv/a/key`]);
  });
});
