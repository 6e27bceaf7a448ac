import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fastify from 'fastify';
import { expect, it, onTestFinished } from 'vitest';
import { History } from '../../../../node/src/load/history/history.ts';
import { historyRoutes } from '../../../../node/src/server/api/history-routes.ts';

it('tells a damaged result from a run that the history does not have', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-history-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, '2001-01-01T000000.000Z-run-damaged.json.gz'), 'not a result');
  const server = fastify();
  onTestFinished(() => server.close());
  historyRoutes(server, new History(folder));

  expect((await server.inject('/runs/run-damaged')).json()).toMatchObject({ code: 'RESULT_UNREADABLE' });
  expect((await server.inject('/runs/run-other')).json()).toMatchObject({ code: 'RUN_NOT_FOUND' });
});
