import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from 'pg';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createPostgresStore } from '../../../../../node/src/consensus/storage/key-value/postgres.ts';
import { waitFor } from '../../../../../scripts/lib/wait-for.ts';
import { availableOrSkip } from '../../../../support/available.ts';
import { endWithUs } from '../../../../support/end-with-us.ts';
import { findProgram } from '../../../../support/find-program.ts';
import { freePorts } from '../../../../support/ports.ts';
import { PostgresServer } from '../../../../support/postgres/server.ts';
import { Unavailable } from '../../../../support/unavailable.ts';
import { makeTlsIdentity } from '../../transport/support/certificates.ts';

/** PostgreSQL and PgBouncer refuse to run as root. */
const user = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : null;
let directory: string;
let server: PostgresServer;
let port: number;

function write(name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text, { mode: 0o600 });
  if (user !== null) chownSync(path, user.uid, user.gid);
  return path;
}

const urlOf = (role: string, rest = 'postgres', at = port): string => `postgres://${role}@127.0.0.1:${at}/${rest}`;

async function sql(text: string, url = urlOf('tutti')): Promise<readonly object[]> {
  const client = new Client(url);
  await client.connect();
  return (await client.query<object>(text).finally(() => client.end())).rows;
}

async function restart(...settings: readonly string[]): Promise<void> {
  await server.kill();
  await server.run('listen_addresses=127.0.0.1', `port=${port}`, ...settings);
}

/** Opens a store and writes to it. Resolves with what the server has seen of its session. */
async function sessionOf(url: string): Promise<object> {
  const store = createPostgresStore({ url, nodeId: 'a' });
  await store.open();
  await store.set('key', Buffer.from('value')).finally(() => store.close());
  return (await sql('SELECT * FROM seen'))[0]!;
}

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'tutti-postgres-keys-'));
  if (user !== null) chownSync(directory, user.uid, user.gid);
  [port = 0] = await freePorts(1);
  server = await PostgresServer.start();
  await restart();
  const store = createPostgresStore({ url: urlOf('tutti'), nodeId: 'a' });
  await store.open();
  await store.close();
  await sql(`
    CREATE TABLE seen AS SELECT false AS ssl, '' AS timeout;
    CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
      UPDATE public.seen SET timeout = current_setting('tcp_user_timeout'),
        ssl = (SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid());
      RETURN NULL;
    END $$;
    CREATE TRIGGER see AFTER INSERT ON tutti_storage EXECUTE FUNCTION see()`);
});
afterAll(async () => {
  await server.close();
  rmSync(directory, { recursive: true });
});

it('makes the server give up a connection after 11 seconds, also if a reply is unacknowledged', async () => {
  expect(await sessionOf(urlOf('tutti'))).toMatchObject({ timeout: '11000' });
});

describe('a role without the right to create', () => {
  const failureOf = (url: string): Promise<string> => sessionOf(url).then(() => 'none', String);

  it('is told which statements it needs, and works once they have run', async () => {
    await sql('CREATE ROLE plain LOGIN');
    await sql('CREATE DATABASE empty');
    await sql('REVOKE CREATE ON SCHEMA public FROM PUBLIC', urlOf('tutti', 'empty'));
    const [, create] = /run (CREATE TABLE .*); GRANT/.exec(await failureOf(urlOf('plain', 'empty')))!;
    await sql(create!, urlOf('tutti', 'empty'));
    const [, grant] = /run (GRANT .* TO plain)$/.exec(await failureOf(urlOf('plain', 'empty')))!;
    await sql(grant!, urlOf('tutti', 'empty'));
    expect(await failureOf(urlOf('plain', 'empty'))).toBe('none');
  });

  it('shares the lock with a role that reaches the same table from another schema', async () => {
    await sql('CREATE ROLE guest LOGIN; CREATE SCHEMA guest; GRANT USAGE ON SCHEMA guest TO guest');
    await sql('GRANT ALL ON tutti_storage TO guest');
    const first = createPostgresStore({ url: urlOf('tutti'), nodeId: 'b' });
    await first.open();
    const second = createPostgresStore({ url: urlOf('guest'), nodeId: 'b', lockTimeoutMs: 50 });
    await expect(second.open().finally(() => first.close())).rejects.toThrow('is in use by another process');
  });
});

it('refuses PgBouncer in transaction mode, and works behind it in session mode', async (context) => {
  const program = await availableOrSkip(context, async () => {
    const found = await findProgram('pgbouncer', '/usr/sbin');
    if (found !== null) return found;
    throw new Unavailable('pgbouncer was not found: install it (on Debian it is in the package pgbouncer)');
  });
  const [poolerPort = 0] = await freePorts(1);
  const target = `host=127.0.0.1 port=${port} dbname=postgres user=tutti`;
  const settings = write(
    'pgbouncer.ini',
    `[databases]\nshared = ${target} pool_mode=transaction\nown = ${target} pool_mode=session\n` +
      `[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = ${poolerPort}\nunix_socket_dir =\nauth_type = any\n`,
  );
  const pooler = endWithUs(spawn(program, [settings], { ...user, cwd: directory, stdio: 'ignore' }));
  const ended = once(pooler, 'exit');
  try {
    await waitFor('PgBouncer', 60_000, () => sql('SELECT 1', urlOf('tutti', 'own', poolerPort)));
    await expect(sessionOf(urlOf('tutti', 'shared', poolerPort))).rejects.toMatchObject({
      code: 'SETTINGS_INVALID',
      message: expect.stringMatching(/PgBouncer in transaction mode.*pool_mode = session/) as string,
    });
    await sessionOf(urlOf('tutti', 'own', poolerPort));
  } finally {
    pooler.kill('SIGKILL');
    await ended;
  }
});

describe('encryption', () => {
  const withParameters = (parameters: string): Promise<object> => sessionOf(urlOf('tutti', `postgres?${parameters}`));

  it('is left out if the server has none, unless the URL requires it', async () => {
    expect(await withParameters('sslmode=prefer')).toMatchObject({ ssl: false });
    await expect(withParameters('sslmode=require')).rejects.toThrow('set ssl = on on the server');
  });

  it('is used if the server offers it, and verified if the URL requires it', async () => {
    const { ca, cert, key } = makeTlsIdentity('DNS:db.example');
    const rules = write('hba', 'hostssl all unencrypted all reject\nhost all all all trust\n');
    const files = [`ssl_cert_file=${write('cert', String(cert))}`, `ssl_key_file=${write('key', String(key))}`];
    await sql('CREATE ROLE unencrypted LOGIN SUPERUSER');
    await restart('ssl=on', `hba_file=${rules}`, ...files);
    const authority = `sslrootcert=${write('ca', String(ca))}`;
    expect(await sessionOf(urlOf('tutti'))).toMatchObject({ ssl: true });
    expect(await sessionOf(urlOf('unencrypted'))).toMatchObject({ ssl: false });
    expect(await withParameters('sslmode=prefer')).toMatchObject({ ssl: true });
    expect(await withParameters('sslmode=disable')).toMatchObject({ ssl: false });
    await expect(withParameters('sslmode=require')).rejects.toThrow(/add sslrootcert=FILE.*sslmode=no-verify/);
    expect(await withParameters('sslmode=no-verify')).toMatchObject({ ssl: true });
    await expect(withParameters(`sslmode=require&${authority}`)).rejects.toThrow('set sslmode=verify-ca');
    expect(await withParameters(`sslmode=verify-ca&${authority}`)).toMatchObject({ ssl: true });
    const other = `sslrootcert=${write('other', String(makeTlsIdentity().ca))}`;
    await expect(withParameters(`sslmode=verify-ca&${other}`)).rejects.toThrow('add sslrootcert=FILE');
  });
});
