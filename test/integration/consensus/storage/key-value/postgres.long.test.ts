import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from 'pg';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createKeyValueLog } from '../../../../../node/src/consensus/storage/key-value/key-value-log.ts';
import { createPostgresStore } from '../../../../../node/src/consensus/storage/key-value/postgres.ts';
import { openStorage } from '../../../../../node/src/consensus/storage/open-stores.ts';
import { PostgresServer } from '../../../../support/postgres/server.ts';
import { batch, entry } from '../../../../unit/consensus/storage/wal/log-model.ts';
import { checkKills } from '../killed-writer.ts';
import { checkContract } from './contract.ts';

/** No directory can be made here, even by root. */
const nowhere = '/dev/null/data';

let server: PostgresServer;
beforeAll(async () => void (server = await PostgresServer.start()));
afterAll(() => server.close());

// Each directory of a test stands for a node.
checkContract(
  'postgres',
  (directory) => createPostgresStore({ url: server.url, nodeId: directory }),
  async (directory, text) => {
    const client = new Client(server.url);
    await client.connect();
    const at = 'position($2::bytea IN value)';
    const flip = `UPDATE tutti_storage SET value = set_byte(value, ${at}, get_byte(value, ${at}) # 1) WHERE node = $1 AND ${at} > 0`;
    await client.query(flip, [directory, Buffer.from(text)]).finally(() => client.end());
  },
);

describe('a node whose state is on a server', () => {
  const open = (directory: string, id: string) =>
    openStorage(directory, { nodeId: id, fallbackNodeId: id }, 'postgres', server.url);

  it('needs no directory that it can write, and returns as the same member from another one', async () => {
    const first = await open(`${nowhere}/one`, 'returns');
    const again = await open(`${nowhere}/two`, 'returns');
    expect(again.incarnation).toBe(first.incarnation);
    await again.forget();
    expect((await open(`${nowhere}/two`, 'returns')).incarnation).not.toBe(first.incarnation);
  });

  it('belongs to one process at a time, and to the next one as soon as that has been killed', async () => {
    await checkKills(nowhere, 'postgres', server.url);
    const options = { url: server.url, nodeId: 'shared' };
    const first = createPostgresStore(options);
    await first.open();
    const second = createPostgresStore({ ...options, lockTimeoutMs: 50 });
    await expect(second.open()).rejects.toMatchObject({
      code: 'DATA_DIR_UNUSABLE',
      message: expect.stringContaining('/postgres/shared is in use by another process') as string,
    });
    await first.close();
    await second.open();
    await second.close();
  });

  it('is refused while its data directory holds its state in other storage', async () => {
    const parent = mkdtempSync(join(tmpdir(), 'tutti-other-storage-'));
    const ids = { nodeId: 'other', fallbackNodeId: 'other' };
    (await openStorage(parent, ids, 'wal', '')).close();
    await expect(open(parent, 'other')).rejects.toMatchObject({ code: 'SETTINGS_INVALID' });
    rmSync(parent, { recursive: true });
  });

  it('can forget its state, and then starts as a new member in the same directory', async () => {
    const parent = mkdtempSync(join(tmpdir(), 'tutti-forget-'));
    const first = await open(parent, 'forgets');
    await first.forget();
    expect((await open(parent, 'forgets')).incarnation).not.toBe(first.incarnation);
    rmSync(parent, { recursive: true });
  });

  it('reports at once that the server has gone, and has everything acknowledged when both are back', async () => {
    const identity = { nodeId: 'crash', incarnation: 'c0ffee' };
    const create = () =>
      createKeyValueLog({ store: createPostgresStore({ url: server.url, nodeId: 'crash' }), ...identity });
    const log = create();
    await log.open();
    const failed = new Promise((resolve) => log.watch?.(resolve));
    await log.append(batch(1, [entry(1, 1, 'one')]));
    await server.kill();
    expect(await failed).toMatchObject({ code: 'DISK_FAILED' });
    await expect(log.append(batch(2, [entry(2, 1, 'two')]))).rejects.toMatchObject({ code: 'DISK_FAILED' });
    await log.close();
    await expect(create().open()).rejects.toMatchObject({
      code: 'DATA_DIR_UNUSABLE',
      message: expect.stringMatching(/^cannot connect to postgres:.*: .+; check that the server runs/) as string,
    });
    await server.run();
    const again = create();
    expect((await again.open()).entries).toHaveLength(1);
    await again.close();
  });

  it('notices that the server no longer answers, although nothing is written', async () => {
    const store = createPostgresStore({ url: server.url, nodeId: 'silent' });
    await store.open();
    const failed = new Promise((resolve) => store.watch?.(resolve));
    server.signalConnections('SIGSTOP');
    try {
      expect(await failed).toBeInstanceOf(Error);
      await store.close();
    } finally {
      server.signalConnections('SIGCONT');
    }
  });

  it('is refused by a server that does not sync', async () => {
    await server.kill();
    await server.run('fsync=off');
    await expect(open(nowhere, 'unsafe')).rejects.toMatchObject({
      code: 'SETTINGS_INVALID',
      message: expect.stringMatching(/fsync turned off.*turn it on/) as string,
    });
    await server.kill();
    await server.run();
  });
});
