import { chmodSync, writeFileSync } from 'node:fs';
import type { TestContext } from 'vitest';
import { selfSigned } from '../../integration/load/generator/self-signed.ts';
import { availableOrSkip } from '../../support/available.ts';
import { findDebianProgram } from '../../support/find-program.ts';
import { freePorts } from '../../support/ports.ts';
import { Sandbox } from './application.ts';
import { pythonFor } from './install.ts';
import { statusOf } from './plain-client.ts';

interface Setting {
  readonly folder: string;
  readonly address: string;
  /** The file with the certificate and its key, or null without TLS. */
  readonly pem: string | null;
  readonly connections: number;
  /** Writes the configuration, and returns its path. */
  readonly config: (text: string) => string;
}

const commands = {
  /** Serves one connection at a time, whatever the limit, and closes it after the response. */
  gunicorn: async ({ address, pem }) => [
    await pythonFor('gunicorn'),
    ...`-B -m gunicorn --pythonpath=test/apps/gunicorn --bind=${address} page`.split(' '),
    ...(pem === null ? [] : [`--certfile=${pem}`]),
  ],
  /** Leaves further connections waiting. */
  apache: async ({ folder, address, pem, connections, config }) => [
    await findDebianProgram('apache2', 'apache2-bin'),
    // Unlike FOREGROUND, this gives Apache its own process group, all of which it signals when it ends.
    '-DNO_DETACH',
    '-f',
    config(`${['mpm_prefork', 'authz_core', 'ssl'].map(apacheModule).join('\n')}
      ServerName localhost
      ServerRoot ${folder}
      DocumentRoot ${folder}
      PidFile apache.pid
      ErrorLog logs/server.log
      User nobody
      Group nogroup
      Listen ${address}
      StartServers ${connections}
      MaxSpareServers ${connections}
      MaxRequestWorkers ${connections}
      ${pem === null ? '' : `SSLEngine on\nSSLCertificateFile ${pem}`}`),
  ],
  /** Leaves further connections waiting, and sends status 408 on silent ones. */
  haproxy: async ({ address, pem, connections, config }) => [
    await findDebianProgram('haproxy', 'haproxy'),
    '-db',
    '-f',
    config(`global
        maxconn ${connections}
      frontend site
        mode http
        timeout client 30s
        timeout http-request 3s
        bind ${address} ${pem === null ? '' : `ssl crt ${pem}`}
        http-request return status 200`),
  ],
  /** Closes idle connections to make room, or else the new one. Its listener counts as a connection. */
  nginx: async ({ folder, address, pem, connections, config }) => [
    await findDebianProgram('nginx', 'nginx'),
    ...`-e stderr -p ${folder} -c`.split(' '),
    config(`daemon off; master_process off; pid nginx.pid; events { worker_connections ${connections + 1}; }
      http { access_log off; server {
        listen ${address} ${pem === null ? '' : `ssl; ssl_certificate ${pem}; ssl_certificate_key ${pem}`};
        root ${folder};
      } }`),
  ],
} satisfies Record<string, (setting: Setting) => Promise<readonly string[]>>;

const apacheModule = (name: string): string => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`;

export type SmallServer = keyof typeof commands;
export const smallServers = Object.keys(commands) as readonly SmallServer[];

/** Starts a server with room for this many connections, until the end of the test. Returns the URL of its page. */
export async function startSmallServer(
  context: TestContext,
  server: SmallServer,
  scheme: string,
  connections: number,
): Promise<URL> {
  const sandbox = new Sandbox((await freePorts(1))[0]!);
  context.onTestFinished(() => sandbox.remove());
  const { folder, port } = sandbox;
  const written = (name: string, text: string): string => {
    writeFileSync(sandbox.path(name), `${text}\n`);
    return sandbox.path(name);
  };
  // Apache's workers run as another user.
  chmodSync(folder, 0o755);
  written('page', 'ok');
  const pem = scheme === 'https' ? written('site.pem', `${selfSigned.cert}\n${selfSigned.key}`) : null;
  const url = new URL(`${scheme}://127.0.0.1:${port}/page`);
  const setting: Setting = { folder, address: url.host, pem, connections, config: (text) => written('config', text) };
  sandbox.serve('server', await availableOrSkip(context, () => commands[server](setting)), { HOME: folder });
  await sandbox.until(`${server} to answer`, async () => (await statusOf(url, false)) === 200);
  return url;
}
