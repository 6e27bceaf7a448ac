import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import type { IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectSecurely, type TLSSocket } from 'node:tls';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type ApiServer, startApi } from '../../../../node/src/server/api/server.ts';
import { ApiKeys } from '../../../../node/src/server/keys/api-keys.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { TestAuthority } from '../../../integration/consensus/transport/support/certificates.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { fakeBackend } from './fake-backend.ts';

const authority = new TestAuthority();
const [first, second] = [authority.keysOf('first'), authority.keysOf('second')];

let folder: string;
let keys: ApiKeys;
let api: ApiServer;

const place = ({ cert, key }: Pick<typeof first, 'cert' | 'key'>): { cert: string; key: string } => {
  const files = { cert: join(folder, 'cert'), key: join(folder, 'key') };
  writeFileSync(files.cert, cert);
  writeFileSync(files.key, key);
  return files;
};
const listen = (host: string, requestTimeoutMs = 300): Promise<ApiServer> =>
  startApi({
    backend: fakeBackend(),
    host,
    port: 0,
    token: () => null,
    ownNames: new Set(['localhost']),
    log: silentLog,
    certificate: keys,
    limits: { requestTimeoutMs, timeoutCheckMs: 50 },
  });

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'tutti-https-'));
  keys = new ApiKeys(place(first));
  api = await listen('127.0.0.1');
});
afterEach(async () => {
  await api.close();
  rmSync(folder, { recursive: true });
});

/** Sends a request on a connection of its own, and returns its status and the names in the certificate. */
async function ask(origin?: string): Promise<{ status: number | undefined; names: string | undefined }> {
  const headers = origin === undefined ? {} : { origin };
  const url = `https://127.0.0.1:${api.address.port}/health`;
  const request = get(url, { ca: authority.pem, agent: false, headers });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  const names = (response.socket as TLSSocket).getPeerCertificate().subjectaltname;
  response.resume();
  return { status: response.statusCode, names };
}

describe('the API with a certificate', () => {
  it('speaks HTTPS and nothing else', async () => {
    expect(await ask()).toEqual({ status: 200, names: expect.stringContaining('DNS:first') as string });
    await expect(fetch(`http://127.0.0.1:${api.address.port}/health`)).rejects.toThrow();
  });

  it.each(['127.0.0.1', 'localhost'])(
    'uses renewed files for new connections to %s, without a restart',
    async (host) => {
      await api.close();
      api = await listen(host);
      const clock = new ManualClock();
      const stop = keys.watch({ clock, unixMs: Date.now, log: silentLog });
      place(second);
      await vi.waitFor(async () => {
        clock.advance(5_000);
        expect((await ask()).names).toContain('DNS:second');
      }, 15_000);
      await stop();
    },
  );

  it('accepts web pages of its own, which have an https address', async () => {
    expect((await ask(`https://127.0.0.1:${api.address.port}`)).status).toBe(200);
    expect((await ask(`http://127.0.0.1:${api.address.port}`)).status).toBe(403);
  });
});

describe('a client of HTTPS that does not go on', () => {
  it('is disconnected before the handshake', async () => {
    const socket = connect(api.address.port, '127.0.0.1');
    await once(socket, 'close');
  });

  it('does not keep the node from stopping', async () => {
    await api.close();
    api = await listen('127.0.0.1', 60_000);
    const socket = connect(api.address.port, '127.0.0.1');
    await once(socket, 'connect');
    // The server has accepted the connection above by the time it answers on a later one.
    await ask();
    await Promise.all([once(socket, 'close'), api.close()]);
  });

  it('is disconnected before its request is complete', async () => {
    const socket = connectSecurely({ port: api.address.port, host: '127.0.0.1', ca: authority.pem });
    socket.write('GET /health HTTP/1.1\r\nHos');
    let answer = '';
    socket.setEncoding('utf8').on('data', (text: string) => (answer += text));
    await once(socket, 'close');
    expect(answer).toContain('REQUEST_TIMEOUT');
  });
});

describe('the files of the API’s certificate', () => {
  it('are refused by the name of the setting if they do not belong together', () => {
    const files = place({ cert: first.cert, key: second.key });
    expect(() => new ApiKeys(files)).toThrow(/^API_TLS_KEY_FILE: .*API_TLS_CERT_FILE/);
    expect(() => new ApiKeys({ ...files, cert: '/nowhere' })).toThrow(/^API_TLS_CERT_FILE: cannot read \/nowhere/);
  });
});
