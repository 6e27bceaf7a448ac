// Real nginx, Apache and gunicorn, each with a drawn format of its access log.
import { once } from 'node:events';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import { findDebianProgram } from '../../support/find-program.ts';
import { freePorts } from '../../support/ports.ts';
import type { Sandbox } from './application.ts';
import { pythonFor } from './install.ts';

export const programs = ['nginx', 'apache', 'gunicorn'] as const;
export type Program = (typeof programs)[number];

/** How each program spells a part of its format, in the order of `programs`. */
const spellings = {
  client: ['$remote_addr - $remote_user', '%h %l %u', '%(h)s %(l)s %(u)s'],
  /** As gunicorn logs it on a Unix socket. It strips its format, so there an empty field keeps the space. */
  noClient: [' - $remote_user', ' %l %u', '%(h).0s %(l)s %(u)s'],
  namedClient: [
    '$http_x_account.example.com - $remote_user',
    '%{X-Account}i.example.com %l %u',
    '%({x-account}i)s.example.com %(l)s %(u)s',
  ],
  forwarded: ['$http_x_forwarded_for', '%{X-Forwarded-For}i', '%({x-forwarded-for}i)s'],
  host: ['$host', '%{Host}i', '%({host}i)s'],
  request: ['[$time_local] "$request"', '%t "%r"', '%(t)s "%(r)s"'],
  length: ['$http_x_length', '%{X-Length}i', '%({x-length}i)s'],
  status: ['$status $body_bytes_sent', '%>s %b', '%(s)s %(b)s'],
  headers: ['"$http_referer" "$http_user_agent"', '"%{Referer}i" "%{User-Agent}i"', '"%(f)s" "%(a)s"'],
  user: ['$remote_user', '%u', '%(u)s'],
  account: ['$http_x_account', '%{X-Account}i', '%({x-account}i)s'],
  duration: ['$request_time', '%D', '%(L)s'],
  process: ['$pid', '%P', '%(p)s'],
  protocol: ['$server_protocol', '%H', '%(H)s'],
  id: ['$request_id', '%{usec}t', '%(D)s'],
  cache: ['$http_x_cache', '%{X-Cache}i', '%({x-cache}i)s'],
} as const;

export interface Server {
  readonly name: string;
  readonly program: Program;
  /** `<client>` and the like stand for the program's own spelling. */
  readonly format: string;
  /** Makes nginx a proxy, with the port for each first segment of a path. */
  readonly backends?: Readonly<Record<string, number>>;
}

/** The size of /files/manual.pdf. */
export const fileBytes = 200_000;

/** Finds the programs. @throws Unavailable */
export const findServers = async (): Promise<Record<Program, string>> => ({
  nginx: await findDebianProgram('nginx', 'nginx'),
  apache: await findDebianProgram('apache2', 'apache2-bin'),
  gunicorn: await pythonFor('gunicorn'),
});

/** Starts a server that logs to NAME.log in the sandbox, and returns its port. */
export async function startServer(sandbox: Sandbox, { name, program, format, backends = {} }: Server): Promise<number> {
  const [port] = (await freePorts(1)) as [number];
  const [log, config, file] = [`${name}.log`, `${name}.conf`, 'file'].map((each) => sandbox.path(each)) as [
    string,
    string,
    string,
  ];
  const own = format.replace(
    /<(\w+)>/g,
    (_, part: keyof typeof spellings) => spellings[part][programs.indexOf(program)]!,
  );
  // Apache's workers run as another user.
  chmodSync(sandbox.folder, 0o755);
  writeFileSync(file, Buffer.alloc(fileBytes));
  const proxies = Object.entries(backends).map(
    ([segment, to]) =>
      `location /${segment} { set $service ${segment || 'all'}-web-80; proxy_pass http://127.0.0.1:${to}; }`,
  );
  const pages = `location / { return 200 ok; } location ~ /files/ { root ${sandbox.folder}; try_files /file =404; }`;
  const configs = {
    nginx: `daemon off; master_process off; pid ${name}.pid; events {}
      http { log_format drawn '${own}'; access_log ${log} drawn;
        server { listen 127.0.0.1:${port}; location /moved { return 308 /; } ${proxies.join(' ') || pages} } }`,
    apache: `${['mpm_prefork', 'authz_core', 'alias'].map((each) => `LoadModule ${each}_module /usr/lib/apache2/modules/mod_${each}.so`).join('\n')}
      ServerName localhost
      ServerRoot ${sandbox.folder}
      PidFile ${name}.pid
      ErrorLog logs/${name}.log
      User nobody
      Group nogroup
      Listen 127.0.0.1:${port}
      StartServers 2
      AliasMatch ^/ ${file}
      CustomLog ${log} ${JSON.stringify(own)}\n`,
    gunicorn: '',
  };
  writeFileSync(config, configs[program]);
  const words = {
    nginx: ['-e', 'stderr', '-p', sandbox.folder, '-c', config],
    apache: ['-DNO_DETACH', '-f', config],
    gunicorn: [
      ...`-B -m gunicorn --pythonpath=test/apps/gunicorn --bind=127.0.0.1:${port} page`.split(' '),
      `--access-logfile=${log}`,
      `--access-logformat=${own}`,
    ],
  };
  sandbox.serve(name, [(await findServers())[program], ...words[program]], { HOME: sandbox.folder });
  // A request would be logged.
  await sandbox.until(`${name} to listen`, async () => {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect').finally(() => socket.destroy());
  });
  return port;
}

/** Returns the lines of a server's log, once it has this many. */
export async function linesOf(sandbox: Sandbox, name: string, count: number): Promise<readonly string[]> {
  const read = (): string[] =>
    readFileSync(sandbox.path(`${name}.log`), 'latin1')
      .split('\n')
      .slice(0, -1);
  await sandbox.until(`${count} lines of ${name}`, () => Promise.resolve(read().length >= count));
  return read();
}

/** Resolves with the status and the size of the response. */
export function send(
  port: number,
  method: string,
  path: string,
  headers: Record<string, string>,
): Promise<{ readonly status: number; readonly bytes: number }> {
  return new Promise((resolve, reject) => {
    let bytes = 0;
    request({ host: '127.0.0.1', port, method, path, headers, agent: false }, (response) =>
      response
        .on('data', ({ length }: Buffer) => (bytes += length))
        .on('end', () => resolve({ status: response.statusCode!, bytes })),
    )
      .on('error', reject)
      .end();
  });
}
