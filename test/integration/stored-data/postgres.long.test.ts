import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client } from 'pg';
import { expect, it } from 'vitest';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { tutti } from '../../e2e/support/tutti.ts';
import { availableOrSkip } from '../../support/available.ts';
import { PostgresServer } from '../../support/postgres/server.ts';
import { checkFinished, checkUnfinished, expectFigures } from './checks.ts';
import { isSince, type Moment, recordedVersions, unpackRecording } from './recording.ts';

it('opens what each release has stored in PostgreSQL', async (context) => {
  const server = await availableOrSkip(context, () => PostgresServer.start());
  const folder = mkdtempSync(join(tmpdir(), 'tutti-stored-'));
  const client = new Client(server.url);
  context.onTestFinished(async () => {
    await client.end();
    await server.close();
    rmSync(folder, { recursive: true });
  });
  await client.connect();
  // All releases create this table.
  await client.query(
    'CREATE TABLE tutti_storage (node text, key text COLLATE "C", value bytea NOT NULL, PRIMARY KEY (node, key))',
  );
  const load = async ({ postgresRows }: Moment): Promise<void> => {
    await client.query('DELETE FROM tutti_storage');
    const sql = "INSERT INTO tutti_storage SELECT node, key, decode(value, 'base64') FROM json_to_recordset($1)";
    await client.query(`${sql} AS given (node text, key text, value text)`, [JSON.stringify(postgresRows)]);
  };

  for (const version of recordedVersions().filter((each) => isSince(each, '0.2.0'))) {
    const { consul } = unpackRecording(version, join(folder, version)).clusters;
    for (const [moment, check] of [
      ['finished', checkFinished],
      ['unfinished', checkUnfinished],
    ] as const) {
      await load(consul[moment]);
      const directory = join(folder, version, 'consul', moment, 'c');
      await check({ id: 'c', directory, storage: 'postgres', postgresUrl: server.url }, consul);
    }
    await load(consul.finished);
    const args = ['result', '--data-dir', join(folder, version, 'consul/finished/c'), '--json'];
    const { code, stdout, stderr } = await tutti(args, { CLUSTER_POSTGRES_URL: server.url });
    expect(code, `${version}: ${stderr}`).toBe(0);
    expectFigures(JSON.parse(stdout) as RunReport, consul.finished.result);
  }
});
