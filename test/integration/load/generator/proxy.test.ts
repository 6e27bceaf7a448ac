import { createServer as createHttp, request, type IncomingMessage, type Server } from 'node:http';
import { createSecureServer, createServer as createHttp2 } from 'node:http2';
import { createServer as createHttps } from 'node:https';
import { connect, type Socket } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { proxyMarker } from '../../../../node/src/load/generator/http/connect/proxy-variable.ts';
import { aClient, ask, closeAll, closeLast, get, http, listen, raw } from './a-client.ts';
import { selfSigned } from './self-signed.ts';

afterEach(closeAll);

const credentials = 'ada:p%40ss';

/** A proxy for ada. Every name leads to this machine, and port 1 is forbidden. */
async function startProxy(server: Server = createHttp()) {
  const seen: string[] = [];
  const refusal = ({ method, url, headers }: IncomingMessage): number | null => {
    seen.push(`${method} ${url}`);
    if (headers['proxy-authorization'] !== `Basic ${btoa('ada:p@ss')}`) return 407;
    return url!.endsWith(':1') ? 403 : null;
  };
  server.on('request', (asked, response) => {
    const status = refusal(asked);
    if (status !== null) return void response.writeHead(status).end();
    const { port, pathname: path } = new URL(asked.url!);
    asked.pipe(request({ host: '127.0.0.1', port, path, method: asked.method }, (answer) => answer.pipe(response)));
  });
  server.on('connect', (asked: IncomingMessage, socket: Socket) => {
    const status = refusal(asked);
    if (status !== null) return void socket.end(`HTTP/1.1 ${status} No\r\nContent-Length: 0\r\n\r\n`);
    const target = connect(Number(asked.url!.split(':')[1]), '127.0.0.1', () => {
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      socket.pipe(target).pipe(socket);
    });
    socket.on('error', () => undefined).on('close', () => target.destroy());
    target.on('error', () => socket.destroy());
  });
  return { seen, address: `127.0.0.1:${await listen(server)}` };
}

const noNames = (host: string, callback: (error: Error, addresses: []) => void): void =>
  callback(new Error(`${host} is unknown`), []);

it.each(['http', 'https'])('an %s proxy carries every version, and only it sees its credentials', async (scheme) => {
  const proxy = await startProxy(scheme === 'https' ? createHttps(selfSigned) : createHttp());
  const tell = (
    asked: Pick<IncomingMessage, 'httpVersion' | 'headers'>,
    response: { end(text: string): unknown },
  ): void => void response.end(`${asked.httpVersion}${asked.headers['proxy-authorization'] ?? ''}`);
  const plain = await http(tell);
  const secure = await listen(createSecureServer({ ...selfSigned, allowHTTP1: true }, tell));
  const cleartext = await listen(createHttp2(tell));
  const settings = { proxy: `${scheme}://${credentials}@${proxy.address}/`, skipTlsVerify: true };
  const [old, modern] = [aClient(settings, noNames), aClient({ ...settings, httpVersion: '2' }, noNames)];
  for (let round = 0; round < 2; round++) {
    expect(await get(old, `http://shop.test:${plain}/a`)).toBe('200 1.1');
    expect(await get(old, `https://shop.test:${secure}/`)).toBe('200 1.1');
    expect(await get(modern, `https://shop.test:${secure}/`)).toBe('200 2.0');
    expect(await get(modern, `http://shop.test:${cleartext}/`)).toBe('200 2.0');
  }
  const resolve = { host: 'shop.test', address: '127.0.0.1', port: plain };
  expect(await get(aClient({ ...settings, resolve }, noNames), 'http://shop.test/')).toBe('200 1.1');
  expect(proxy.seen).toEqual([
    `GET http://shop.test:${plain}/a`,
    `CONNECT shop.test:${secure}`,
    `CONNECT shop.test:${secure}`,
    `CONNECT shop.test:${cleartext}`,
    `GET http://shop.test:${plain}/a`,
    `CONNECT 127.0.0.1:${plain}`,
  ]);
});

it('a failure names the proxy and the cause, but no password', async () => {
  const { address } = await startProxy();
  const secure = await listen(createHttps(selfSigned));
  const silent = `127.0.0.1:${await raw((socket) => socket.end())}`;
  const other = `127.0.0.1:${await raw((socket) => socket.write('SSH-2.0\r\n'))}`;
  const closed = `127.0.0.1:${await raw(() => undefined)}`;
  closeLast();
  for (const [proxy, url, expected] of [
    [address, 'https://shop.test', `connect_error the proxy ${address} requires authentication (status 407)`],
    [`ada:wrong@${address}`, 'http://shop.test', `connect_error the proxy ${address} refused the user and password`],
    [`${credentials}@${address}`, 'https://shop.test:1', 'did not open a tunnel to shop.test:1 (status 403)'],
    [
      `${credentials}@${address}`,
      `https://shop.test:${secure}`,
      'tls_error the certificate of shop.test is signed by an unknown authority',
    ],
    [silent, 'https://shop.test', `connect_error the proxy ${silent} closed the connection`],
    [other, 'https://shop.test', 'did not respond like an HTTP proxy'],
    [`ada:wrong@${closed}`, 'http://shop.test', `connect_error the proxy ${closed}: ECONNREFUSED`],
    ['proxy.test:3128', 'http://shop.test', 'dns_error cannot find the proxy: proxy.test is unknown'],
  ] as const) {
    const { outcome, reason } = await ask(aClient({ proxy }, noNames), url);
    expect(`${outcome} ${reason}`).toContain(expected);
    expect(reason).not.toMatch(/wrong|p%40ss|p@ss/);
  }
});

it('a proxy in the environment is not used, but a failed connection mentions it', async () => {
  const { address, seen } = await startProxy();
  const environment = { https_proxy: `http://${credentials}@${address}` };
  expect(JSON.stringify(proxyMarker(environment))).not.toContain('ada');
  const url = `http://127.0.0.1:${await http((_, response) => response.end('ok'))}`;
  expect(await get(aClient({}, noNames, undefined, environment), url)).toBe('200 ok');
  expect(seen).toEqual([]);
  closeAll();
  const hint = 'https_proxy is set but not used; to use it, write proxy: ${env.https_proxy}';
  for (const each of [environment, proxyMarker(environment)])
    for (const target of [url, 'http://shop.test'])
      expect((await ask(aClient({}, noNames, undefined, each), target)).reason).toContain(hint);
});
