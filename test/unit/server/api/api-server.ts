import { request } from 'node:http';
import { type ApiServer, startApi } from '../../../../node/src/server/api/server.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { fakeBackend } from './fake-backend.ts';

const servers: ApiServer[] = [];

/** Call this after each test. */
export async function closeServers(): Promise<void> {
  await Promise.all(servers.splice(0).map((server) => server.close()));
}

export async function start(
  backend = fakeBackend(),
  token: string | null | (() => string | null) = null,
  log = silentLog,
): Promise<ApiServer> {
  const server = await startApi({
    backend,
    host: '127.0.0.1',
    port: 0,
    token: typeof token === 'function' ? token : () => token,
    ownNames: new Set(['localhost']),
    log,
  });
  servers.push(server);
  return server;
}

export interface Reply {
  readonly status: number;
  readonly body: string;
}

/** Uses node:http, because fetch does not let a test choose the Host header. */
export function call(
  server: ApiServer,
  method: string,
  path: string,
  headers: Record<string, string> = {},
  body: string | Buffer = '',
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const outgoing = request({ host: '127.0.0.1', port: server.address.port, method, path, headers }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
      response.on('end', () => resolve({ status: response.statusCode ?? 0, body: text }));
    });
    outgoing.on('error', reject);
    outgoing.end(body);
  });
}

export const yaml = { 'content-type': 'application/yaml' };
