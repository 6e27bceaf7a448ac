import { afterEach, describe, expect, it } from 'vitest';
import { monotonicMs } from '../../../../node/src/lib/clock.ts';
import { aClient, closeAll, closeLast, get, http, raw } from './a-client.ts';

afterEach(closeAll);

const ok = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';

describe('connections', () => {
  it('are reused after any kind of response, including HEAD, 204 and chunked', async () => {
    const port = await http((request, response) => {
      if (request.url === '/empty') response.writeHead(204).end();
      else if (request.url === '/chunked') response.write('one ', () => response.end('two'));
      else response.end('fixed');
    });
    const client = aClient();
    const base = `http://127.0.0.1:${port}`;
    expect(await get(client, `${base}/fixed`)).toBe('200 fixed');
    expect(await get(client, `${base}/fixed`, { method: 'HEAD' })).toBe('200 ');
    expect(await get(client, `${base}/empty`)).toBe('204 ');
    expect(await get(client, `${base}/chunked`)).toBe('200 one two');
    expect(client.counts().connectionsOpened).toBe(1);
  });

  it('are not reused if the response ends with the connection', async () => {
    const port = await raw((socket) => socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\n\r\nuntil the end')));
    const client = aClient();
    expect(await get(client, `http://127.0.0.1:${port}/`)).toBe('200 until the end');
    expect(await get(client, `http://127.0.0.1:${port}/`)).toBe('200 until the end');
    expect(client.counts().connectionsOpened).toBe(2);
  });

  it('are kept up to maxIdlePerHost, and for the idle timeout', async () => {
    const port = await http((_, response) => response.end('x'));
    const client = aClient({ pool: { maxIdlePerHost: 1, idleTimeoutMs: 60_000 } });
    const url = `http://127.0.0.1:${port}/`;
    await Promise.all([get(client, url), get(client, url)]);
    await get(client, url);
    expect(client.counts().connectionsOpened).toBe(2);
    client.expire(monotonicMs() + 60_001);
    await get(client, url);
    expect(client.counts().connectionsOpened).toBe(3);
  });

  it.each([
    ['timeout=4', 2999, 1],
    ['timeout=4', 3001, 2],
    ['max=7, Timeout = 1', 499, 1],
    ['max=7, Timeout = 1', 501, 2],
    ['timeout=0', 0, 2],
    ['timeout=100', 4999, 1],
    ['timeout=100', 5001, 2],
  ])('are reused for almost as long as the server keeps them, with Keep-Alive: %s', async (hint, afterMs, opened) => {
    const port = await raw((socket) =>
      socket.on('data', () => socket.write(ok.replace('\r\n', `\r\nkeep-alive: ${hint}\r\n`))),
    );
    const clock = { nowMs: 0 };
    const client = aClient({}, undefined, () => clock.nowMs);
    const url = `http://127.0.0.1:${port}/`;
    expect(await get(client, url)).toBe('200 ok');
    clock.nowMs = afterMs;
    expect(await get(client, url)).toBe('200 ok');
    expect(client.counts().connectionsOpened).toBe(opened);
  });

  it.each([
    ['GET', '200 ok, resent 1 times', 2],
    ['PROPFIND', '200 ok, resent 1 times', 2],
    ['POST', 'reset_error', 1],
    ['CHARGE', 'reset_error', 1],
  ] as const)('that fail when reused for %s: %s (RFC 9110, section 9.2.2)', async (method, outcome, connections) => {
    const port = await raw((socket, number) => {
      let requests = 0;
      socket.on('data', () => (number === 0 && ++requests === 2 ? socket.resetAndDestroy() : socket.write(ok)));
    });
    const client = aClient();
    expect(await get(client, `http://127.0.0.1:${port}/`, { method })).toBe('200 ok');
    expect(await get(client, `http://127.0.0.1:${port}/`, { method })).toBe(outcome);
    expect(client.counts().connectionsOpened).toBe(connections);
  });

  it('are not retried after part of the response has arrived', async () => {
    const port = await raw((socket) => {
      let requests = 0;
      socket.on('data', () => {
        if (++requests === 1) socket.write(ok);
        else socket.write('HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\npart', () => socket.resetAndDestroy());
      });
    });
    const client = aClient();
    expect(await get(client, `http://127.0.0.1:${port}/`)).toBe('200 ok');
    expect(await get(client, `http://127.0.0.1:${port}/`)).toBe('reset_error');
  });

  it('are closed if the server sends unexpected bytes', async () => {
    const port = await raw((socket) => socket.on('data', () => socket.write(`${ok}HTTP/1.1 200 OK\r\n`)));
    const client = aClient();
    await get(client, `http://127.0.0.1:${port}/`);
    await get(client, `http://127.0.0.1:${port}/`);
    expect(client.counts().connectionsOpened).toBe(2);
  });
});

describe('errors', () => {
  it('have one category each', async () => {
    const port = await http(() => undefined);
    const closed = await http(() => undefined);
    closeLast();
    const client = aClient({}, (host, callback) => callback(new Error(`no ${host}`), []));
    expect(await get(client, `http://127.0.0.1:${closed}/`)).toBe('connect_error');
    expect(await get(client, 'http://nowhere.example/')).toBe('dns_error');
    const reset = await raw((socket) => socket.once('data', () => socket.resetAndDestroy()));
    expect(await get(client, `http://127.0.0.1:${reset}/`)).toBe('reset_error');
    const short = await raw((socket) =>
      socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\npart')),
    );
    expect(await get(client, `http://127.0.0.1:${short}/`)).toBe('reset_error');
    const noise = await raw((socket) => socket.once('data', () => socket.end('220 mail.example ESMTP\r\n')));
    expect(await get(client, `http://127.0.0.1:${noise}/`)).toBe('protocol_error');
    expect(client.inFlight).toBe(0);
    const impatient = aClient({ timeoutMs: 150 });
    const before = monotonicMs();
    expect(await get(impatient, `http://127.0.0.1:${port}/`)).toBe('timeout_error');
    expect(monotonicMs() - before).toBeGreaterThanOrEqual(150);
    expect(impatient.inFlight).toBe(0);
  });

  it('include a timeout for the whole request, even if its body keeps arriving', async () => {
    const port = await http((_, response) => {
      const timer = setInterval(() => response.write('x'), 20);
      response.on('close', () => clearInterval(timer));
    });
    expect(await get(aClient({ timeoutMs: 200 }), `http://127.0.0.1:${port}/`)).toBe('timeout_error');
  });

  it('of name lookups are remembered for a second, which saves a query per request', async () => {
    let queries = 0;
    const client = aClient({}, (host, callback) => {
      queries++;
      setImmediate(() => callback(new Error(`no ${host}`), []));
    });
    const asked = Array.from({ length: 20 }, () => get(client, 'http://nowhere.example/'));
    expect(new Set(await Promise.all(asked))).toEqual(new Set(['dns_error']));
    expect(await get(client, 'http://nowhere.example/')).toBe('dns_error');
    expect(queries).toBe(1);
  });
});

describe('addresses', () => {
  it('can be replaced by the plan, which does not change the Host header', async () => {
    const port = await http((request, response) => response.end(request.headers.host));
    const client = aClient({ resolve: { host: 'shop.example', address: '127.0.0.1', port } });
    expect(await get(client, 'http://shop.example/')).toBe('200 shop.example');
  });

  it('can be IPv6', { tags: 'long' }, async () => {
    const port = await http((request, response) => response.end(request.headers.host), '::1');
    expect(await get(aClient(), `http://[::1]:${port}/`)).toBe(`200 [::1]:${port}`);
  });
});
