import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { onTestFinished, type TestContext } from 'vitest';
import { planFile } from '../../e2e/support/plan-file.ts';
import { tutti } from '../../e2e/support/tutti.ts';
import { makeTlsIdentity } from '../../integration/consensus/transport/support/certificates.ts';
import type { Log } from '../../simulation/ailments/checker/log.ts';
import { availableOrSkip } from '../../support/available.ts';
import { exists, findDebianProgram } from '../../support/find-program.ts';
import { freePorts } from '../../support/ports.ts';
import { PostgresServer } from '../../support/postgres/server.ts';
import { Sandbox } from './application.ts';
import { copyWithPackages } from './install.ts';

export interface Shop {
  readonly sandbox: Sandbox;
  /** The address of nginx. Its authority is ca.pem in the sandbox. */
  readonly url: string;
  /** Runs statements in a session of its own, which keeps its locks until the test ends. */
  sql(statements: string): Promise<void>;
  killDatabase(): Promise<void>;
  startDatabase(): Promise<void>;
  /** Runs a command of tutti and returns its JSON result. Each visit sees all pages, or one page by these `weights`. */
  load(command: readonly string[], load: object, seconds: number, weights?: readonly number[]): Promise<unknown>;
  /** What nginx has logged over HTTPS, with times since this Unix time. */
  log(startMs: number): Log;
  /** Saves a file if TUTTI_TEST_RESULTS names a folder. */
  keep(name: string, text: string): void;
}

/** nginx logs this status if the client closed the connection first. */
const clientClosed = '499';

/** Starts test/apps/row-locks with PostgreSQL, behind nginx. `settings` are the variables that its server.mjs reads. */
export async function startShop(context: TestContext, settings: Record<string, string> = {}): Promise<Shop> {
  const nginx = await availableOrSkip(context, () => findDebianProgram('nginx', 'nginx'));
  const database = await availableOrSkip(context, () => PostgresServer.start());
  onTestFinished(() => database.close());
  const [port, securePort] = await freePorts(2);
  const sandbox = new Sandbox(port!);
  onTestFinished(() => sandbox.remove());
  await availableOrSkip(context, () => copyWithPackages('row-locks', sandbox.path('app')));
  const shop: Shop = {
    sandbox,
    url: `https://127.0.0.1:${securePort}`,
    killDatabase: () => database.kill(),
    startDatabase: () => database.run('max_connections=100', 'fsync=off'),
    async sql(statements) {
      const client = new pg.Client(database.url).on('error', () => {});
      await client.connect();
      await client.query(statements);
    },
    async load(command, load, seconds, weights) {
      const steps = ['product', 'list', 'search', 'checkout'].map((name) => ({ name, request: { path: `/${name}` } }));
      const config = { baseUrl: shop.url, duration: `${seconds}s`, timeout: '25s' };
      const plan = planFile(
        sandbox.folder,
        JSON.stringify({
          config,
          load: { model: 'rps', maxInFlight: 1_000, ...load },
          scenarios: weights
            ? steps.map((step, at) => ({ name: step.name, weight: weights[at], steps: [step] }))
            : [{ name: 'shop', steps }],
        }),
      );
      const result = sandbox.path('result.json');
      const { stdout, stderr } = await tutti([...command, plan, '--generators=1', `--out=${result}`], {
        SSL_CERT_FILE: sandbox.path('ca.pem'),
      });
      shop.keep('output.txt', stderr + stdout);
      if (!(await exists(result))) throw new Error(`tutti wrote no result:\n${stderr}`);
      const text = readFileSync(result, 'utf8');
      shop.keep('result.json', text);
      return JSON.parse(text) as unknown;
    },
    log: (startMs) =>
      readFileSync(sandbox.path('access.log'), 'utf8')
        .split('\n')
        .slice(0, -1)
        .map((line) => {
          const [ended, seconds, status, path] = line.split(' ');
          const endMs = Number(ended) * 1_000 - startMs;
          return {
            step: `shop${path!}`,
            region: '',
            startMs: endMs - Number(seconds) * 1_000,
            endMs,
            status: status === clientClosed ? null : Number(status),
          };
        }),
    keep(name, text) {
      if (!process.env.TUTTI_TEST_RESULTS) return;
      const folder = join(process.env.TUTTI_TEST_RESULTS, context.task.name.replaceAll(/\W+/g, '-'));
      mkdirSync(folder, { recursive: true });
      writeFileSync(join(folder, name), text);
    },
  };
  await shop.killDatabase();
  await shop.startDatabase();
  await shop.sql(`CREATE TABLE stock AS SELECT 0 AS sold, 0.04 AS payment_seconds;
    CREATE TABLE pages (name, seconds) AS VALUES ('product', 0.04), ('list', 0.05), ('search', 0.06)`);
  sandbox.serve('shop', [process.execPath, sandbox.path('app/server.mjs')], {
    DATABASE_URL: database.url,
    PORT: String(port),
    ...settings,
  });
  const { cert, key, ca } = makeTlsIdentity();
  for (const [name, pem] of Object.entries({ cert, key, ca })) writeFileSync(sandbox.path(`${name}.pem`), pem);
  writeFileSync(sandbox.path('access.log'), '');
  writeFileSync(
    sandbox.path('nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events { worker_connections 4000; }
    http {
      log_format brief '$msec $request_time $status $uri $request_uri'; access_log access.log brief;
      log_format timed '$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent '
        '"$http_referer" "$http_user_agent" rt=$request_time msec=$msec';
      access_log combined.log combined; access_log timed.log timed;
      server {
        listen 127.0.0.1:${securePort} ssl; ssl_certificate cert.pem; ssl_certificate_key key.pem;
        location / { proxy_pass ${sandbox.url}; }
      }
    }`,
  );
  sandbox.serve('nginx', [nginx, '-e', 'stderr', '-p', sandbox.folder, '-c', 'nginx.conf']);
  await sandbox.until('nginx', () => exists(sandbox.path('nginx.pid')));
  // Several requests at once open the connections whose start would otherwise be a trouble of its own.
  await Promise.all(
    ['/product', '/list', '/search', '/checkout']
      .flatMap((path) => [path, path])
      .map((path) => sandbox.untilServing(path)),
  );
  return shop;
}
