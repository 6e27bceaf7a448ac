import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { tutti } from './support/tutti.ts';

it('tutti submit --wait says that the run goes on when its only tunnel ends, even with --quiet', async () => {
  const tunnel = createServer((request, response) => {
    if (request.method === 'POST') response.end(JSON.stringify({ run_id: 'run-1', created: true, missing: [] }));
    else response.destroy();
  });
  await once(tunnel.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void tunnel.close());
  const url = `http://127.0.0.1:${(tunnel.address() as AddressInfo).port}`;
  const { code, stderr } = await tutti(['submit', url, '--wait', '--quiet', '--patience=3', '--node', url]);
  expect([code, stderr]).toEqual([122, expect.stringMatching(/run-1 may still be running.*tutti watch/)]);
});
