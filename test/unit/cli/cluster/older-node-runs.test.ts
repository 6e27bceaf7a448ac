import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { openResult } from '../../../../node/src/cli/results/open-result.ts';
import { runs } from '../../../../node/src/cli/results/runs.ts';

it('a node of an earlier release gives its last run, and is named as the cause for any other', async () => {
  const last = { run: { id: 'run-last' }, books: {} };
  const server = createServer(({ url }, response) => {
    if (url === '/result?run_id=run-last') response.end(JSON.stringify(last));
    else response.writeHead(404).end(JSON.stringify({ error: { code: 'NOT_FOUND', message: 'no such route' } }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const options = { node: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  expect(await openResult('run-last', options)).toEqual(last);
  await expect(openResult('run-earlier', options)).rejects.toThrow('the node runs an older version');
  await expect(runs(undefined, { ...options, limit: 20 })).rejects.toThrow('the node runs an older version');
});
