import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { sendRequest } from '../../../../node/src/cli/cluster/node-request.ts';
import { TestAuthority } from '../../../integration/consensus/transport/support/certificates.ts';

const authority = new TestAuthority();
const { cert, key } = authority.keysOf('a');
const trusted = { ca: [authority.pem] };

let server: Server;
afterEach(() => {
  server.closeAllConnections();
  server.close();
});

async function listen(created: Server): Promise<string> {
  server = created.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
const healthy: RequestListener = (_request, response) => void response.end('{"runId":"run-1"}');
const serveSecurely = (listener = healthy, keys = { cert, key }): Promise<string> =>
  listen(createSecureServer(keys, listener));

const get = (url: string, connection = {}, timeoutMs = 10_000): Promise<object> =>
  sendRequest(url, { method: 'GET', path: '/run', headers: {}, body: null }, timeoutMs, connection);

describe('a request to a node that speaks HTTPS', () => {
  it('succeeds if its authority is trusted, and says how to trust it otherwise', async () => {
    const address = await serveSecurely();
    expect(await get(`https://${address}`, trusted)).toEqual({ runId: 'run-1' });
    await expect(get(`https://${address}`)).rejects.toMatchObject({
      code: 'PEER_UNREACHABLE',
      message: expect.stringMatching(/authority that is not trusted.*--ca/) as string,
    });
  });

  it('sends nothing to a server whose certificate is for another address', async () => {
    let requests = 0;
    const other = authority.keysOf('a', { address: 'IP:127.0.0.2' });
    const address = await serveSecurely(() => void (requests += 1), { cert: other.cert, key: other.key });
    await expect(get(`https://${address}`, trusted)).rejects.toThrow(/certificate is for another address/);
    expect(requests).toBe(0);
  });

  it('names the right scheme if the address has the wrong one', async () => {
    await expect(get(`http://${await serveSecurely()}`)).rejects.toThrow(/https:\/\//);
    server.close();
    await expect(get(`https://${await listen(createServer(healthy))}`)).rejects.toThrow(/http:\/\//);
  });

  it('gives up if the answer stops in the middle', async () => {
    const address = await serveSecurely((_request, response) => void response.write('{'));
    await expect(get(`https://${address}`, trusted, 300)).rejects.toMatchObject({ code: 'TIMEOUT' });
  });
});
